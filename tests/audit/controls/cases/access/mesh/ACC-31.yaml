objects:
- apiVersion: v1
  kind: Namespace
  metadata: {name: shop, labels: {istio-injection: enabled}}
- apiVersion: v1
  kind: Pod
  metadata:
    name: a
    namespace: shop
    labels: {app: web}
    ownerReferences: [{kind: ReplicaSet, name: web-1, controller: true}]
  spec: {nodeName: n1, containers: [{name: web}]}
  status: {phase: Running}

cases:
  passes-exits-on-zero-connections:
    change:
      Pod shop/a spec.containers:
      - name: istio-proxy
        env: [{name: EXIT_ON_ZERO_ACTIVE_CONNECTIONS, value: "true"}]
        lifecycle: {postStart: {exec: {command: [pilot-agent, wait]}}}
      - {name: web}

  passes-held-and-drained:
    change:
      Pod shop/a spec.containers:
      - name: istio-proxy
        lifecycle: {postStart: {exec: {command: [pilot-agent, wait]}}, preStop: {exec: {command: [sleep, "15"]}}}
      - {name: web}

  passes-native:
    change:
      Pod shop/a spec.initContainers: [{name: istio-proxy, restartPolicy: Always}]

  fails-application-may-start-first:
    change:
      Pod shop/a spec.containers: [{name: istio-proxy}, {name: web}]
    finds: Pod shop/a spec.containers[0].lifecycle.postStart

  fails-asked-for-by-the-pod:
    change:
      Namespace shop: null
      Pod shop/a metadata.labels[sidecar.istio.io/inject]: "true"
    finds: Pod shop/a no sidecar

  fails-hook-but-not-first:
    change:
      Pod shop/a spec.containers[1]:
        name: istio-proxy
        lifecycle: {postStart: {exec: {command: [pilot-agent, wait]}}, preStop: {exec: {command: [sleep, "15"]}}}
    finds: Pod shop/a spec.containers[1].lifecycle.postStart

  fails-no-sidecar:
    add:
    - apiVersion: v1
      kind: Pod
      metadata:
        name: b
        namespace: shop
        labels: {app: web}
        ownerReferences: [{kind: ReplicaSet, name: web-1, controller: true}]
      spec: {nodeName: n1, containers: [{name: web}]}
      status: {phase: Running}
    finds: Pod shop/a no sidecar

  fails-ordinary-init-container:
    change:
      Pod shop/a spec.initContainers: [{name: istio-proxy}]
    finds: Pod shop/a no sidecar

  fails-stops-first:
    change:
      Pod shop/a spec.containers:
      - {name: istio-proxy, lifecycle: {postStart: {exec: {command: [pilot-agent, wait]}}}}
      - {name: web}
    finds: Pod shop/a spec.containers[0].lifecycle.preStop

  skips-ambient:
    change:
      Namespace shop metadata.labels: {istio.io/dataplane-mode: ambient}

  skips-opted-out-finished-and-on-the-hosts-network:
    change:
      Pod shop/a metadata.labels[sidecar.istio.io/inject]: "false"
    add:
    - apiVersion: v1
      kind: Pod
      metadata:
        name: b
        namespace: shop
        labels: {app: web}
        ownerReferences: [{kind: ReplicaSet, name: web-1, controller: true}]
      spec: {nodeName: n1, containers: [{name: web}]}
      status: {phase: Succeeded}
    - apiVersion: v1
      kind: Pod
      metadata:
        name: c
        namespace: shop
        labels: {app: web}
        ownerReferences: [{kind: ReplicaSet, name: web-1, controller: true}]
      spec: {nodeName: n1, hostNetwork: true, containers: [{name: web}]}
      status: {phase: Running}
    - apiVersion: v1
      kind: Pod
      metadata:
        name: d
        namespace: shop
        labels: {app: web}
        ownerReferences: [{kind: ReplicaSet, name: web-1, controller: true}]
      spec: {nodeName: n1, containers: [{name: istio-proxy}]}
      status: {phase: Running}

  unknown-namespaces-forbidden:
    change:
      Namespace shop: null
    unreadable: {Namespace: forbidden}
