objects:
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: ingress-nginx, namespace: ingress}
  spec:
    replicas: 2
    selector: {matchLabels: {app: ingress-nginx}}
    template:
      metadata: {labels: {app: ingress-nginx}}
      spec:
        containers: [{name: ingress-nginx, image: "registry.k8s.io/ingress-nginx/controller:v1.13.0"}]
- apiVersion: apps/v1
  kind: ReplicaSet
  metadata:
    name: ingress-nginx-1
    namespace: ingress
    ownerReferences: [{kind: Deployment, name: ingress-nginx, controller: true}]
- apiVersion: v1
  kind: Pod
  metadata:
    name: ingress-nginx-0
    namespace: ingress
    labels: {app: ingress-nginx}
    ownerReferences: [{kind: ReplicaSet, name: ingress-nginx-1, controller: true}]
  spec: {nodeName: n1, containers: [{name: main}]}
  status: {phase: Running, conditions: [{type: Ready, status: "True", lastTransitionTime: "2026-01-01T11:00:00Z"}]}
- apiVersion: v1
  kind: Pod
  metadata:
    name: ingress-nginx-1
    namespace: ingress
    labels: {app: ingress-nginx}
    ownerReferences: [{kind: ReplicaSet, name: ingress-nginx-1, controller: true}]
  spec: {nodeName: n2, containers: [{name: main}]}
  status: {phase: Running, conditions: [{type: Ready, status: "True", lastTransitionTime: "2026-01-01T11:00:00Z"}]}
- apiVersion: policy/v1
  kind: PodDisruptionBudget
  metadata: {name: ingress-nginx, namespace: ingress}
  spec: {maxUnavailable: 1, selector: {matchLabels: {app: ingress-nginx}}}

cases:
  passes-two-nodes: {}

  passes-daemonset-without-budget:
    change:
      Deployment ingress/ingress-nginx kind: DaemonSet
      Deployment ingress/ingress-nginx spec.replicas: null
      ReplicaSet ingress/ingress-nginx-1: null
      Pod ingress/ingress-nginx-0 metadata.ownerReferences: [{kind: DaemonSet, name: ingress-nginx, controller: true}]
      Pod ingress/ingress-nginx-1 metadata.ownerReferences: [{kind: DaemonSet, name: ingress-nginx, controller: true}]
      PodDisruptionBudget ingress/ingress-nginx: null

  fails-no-budget:
    change:
      PodDisruptionBudget ingress/ingress-nginx: null
    finds: Deployment ingress/ingress-nginx PodDisruptionBudget

  fails-one-ready:
    change:
      Pod ingress/ingress-nginx-1 status.conditions[0].status: "False"
    finds: Deployment ingress/ingress-nginx 1 Ready

  fails-same-node:
    change:
      Pod ingress/ingress-nginx-1 spec.nodeName: n1
    finds: Deployment ingress/ingress-nginx nodeName n1

  skips-a-sidecar-is-no-gateway:
    objects:
    - apiVersion: apps/v1
      kind: Deployment
      metadata: {name: web, namespace: shop}
      spec:
        replicas: 2
        selector: {matchLabels: {app: web}}
        template:
          metadata: {labels: {app: web}}
          spec:
            initContainers: [{name: istio-proxy, image: docker.io/istio/proxyv2:1.27.0, restartPolicy: Always}]
            containers: [{name: web, image: "registry.example/web:1"}]

  skips-scaled-to-zero:
    change:
      Deployment ingress/ingress-nginx spec.replicas: 0
      ReplicaSet ingress/ingress-nginx-1: null
      Pod ingress/ingress-nginx-0: null
      Pod ingress/ingress-nginx-1: null
      PodDisruptionBudget ingress/ingress-nginx: null
---
objects:
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: front, namespace: shop}
  spec:
    replicas: 2
    selector: {matchLabels: {app: front}}
    template:
      metadata: {labels: {app: front}}
      spec:
        containers: [{name: front, image: "registry.example/edge:1"}]
- apiVersion: apps/v1
  kind: ReplicaSet
  metadata: {name: front-1, namespace: shop, ownerReferences: [{kind: Deployment, name: front, controller: true}]}
- apiVersion: v1
  kind: Pod
  metadata:
    name: front-0
    namespace: shop
    labels: {app: front}
    ownerReferences: [{kind: ReplicaSet, name: front-1, controller: true}]
  spec: {nodeName: n1, containers: [{name: main}]}
  status: {phase: Running, conditions: [{type: Ready, status: "True", lastTransitionTime: "2026-01-01T11:00:00Z"}]}
- apiVersion: policy/v1
  kind: PodDisruptionBudget
  metadata: {name: front, namespace: shop}
  spec: {maxUnavailable: 1, selector: {matchLabels: {app: front}}}

cases:
  fails-istio-gateway:
    change:
      Deployment shop/front metadata.namespace: istio-system
      Deployment shop/front spec.template.spec.containers[0].image: docker.io/istio/proxyv2:1.27.0
      ReplicaSet shop/front-1 metadata.namespace: istio-system
      Pod shop/front-0 metadata.namespace: istio-system
      PodDisruptionBudget shop/front metadata.namespace: istio-system
    finds: Deployment istio-system/front 1 Ready

  fails-selected-by-an-istio-gateway:
    add:
    - apiVersion: networking.istio.io/v1
      kind: Gateway
      metadata: {name: front, namespace: shop}
      spec: {selector: {app: front}, servers: []}
    finds: Deployment shop/front 1 Ready
