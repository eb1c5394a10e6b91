objects:
- apiVersion: apps/v1
  kind: DaemonSet
  metadata: {name: agent, namespace: shop, generation: 2}
  spec:
    selector: {matchLabels: {app: agent}}
    template:
      metadata: {labels: {app: agent}}
      spec:
        containers:
        - name: agent
          image: registry.example/web:1
  status: {observedGeneration: 2, desiredNumberScheduled: 2, numberReady: 2}
- apiVersion: v1
  kind: Pod
  metadata:
    name: agent-5d-1
    namespace: shop
    labels: {app: agent}
    ownerReferences: [{kind: DaemonSet, name: agent, controller: true}]
  spec: {nodeName: a, containers: [{name: main}]}
  status: {phase: Running, conditions: [{type: Ready, status: "True"}]}
- apiVersion: v1
  kind: Pod
  metadata:
    name: agent-5d-2
    namespace: shop
    labels: {app: agent}
    ownerReferences: [{kind: DaemonSet, name: agent, controller: true}]
  spec: {nodeName: b, containers: [{name: main}]}
  status: {phase: Running, conditions: [{type: Ready, status: "True"}]}
- apiVersion: v1
  kind: Node
  metadata: {name: a, labels: {kubernetes.io/hostname: a}}
  spec: {}
  status: {conditions: [{type: Ready, status: "True"}]}
- apiVersion: v1
  kind: Node
  metadata: {name: b, labels: {kubernetes.io/hostname: b}}
  spec: {}
  status: {conditions: [{type: Ready, status: "True"}]}
- apiVersion: v1
  kind: Node
  metadata: {name: m, labels: {kubernetes.io/hostname: m}}
  spec: {taints: [{key: node-role.kubernetes.io/control-plane, effect: NoSchedule}]}
  status: {conditions: [{type: Ready, status: "True"}]}

cases:
  # A cordon does not keep a DaemonSet away; a control plane's taint does
  passes-every-eligible-node:
    change:
      Node b spec.unschedulable: true

  passes-node-selector:
    change:
      DaemonSet shop/agent spec.template.spec.nodeSelector: {disk: fast}
      DaemonSet shop/agent spec.template.spec.tolerations: [{operator: Exists}]
      DaemonSet shop/agent status: {observedGeneration: 2, desiredNumberScheduled: 1, numberReady: 1}
      Pod shop/agent-5d-1 spec.nodeName: m
      Pod shop/agent-5d-2: null
      Node b: null
      Node m metadata.labels.disk: fast

  # The controller's own count is enough
  passes-nodes-forbidden:
    change:
      Node a: null
      Node b: null
      Node m: null
    unreadable: {Node: forbidden}

  fails-node-that-the-controller-forgot:
    change:
      Node m: null
    add:
    - apiVersion: v1
      kind: Node
      metadata: {name: c, labels: {kubernetes.io/hostname: c}}
      spec: {taints: [{key: node.kubernetes.io/not-ready, effect: NoExecute}]}
      status: {conditions: [{type: Ready, status: "False"}]}
    finds: DaemonSet shop/agent pods.spec.nodeName c

  fails-not-seen:
    change:
      DaemonSet shop/agent status.observedGeneration: 1
      Node m: null
    finds: DaemonSet shop/agent status.observedGeneration 1

  fails-one-not-ready:
    change:
      DaemonSet shop/agent status.numberReady: 1
      Pod shop/agent-5d-2 status.conditions[0].status: "False"
      Node m: null
    finds: DaemonSet shop/agent status.numberReady 1 of 2

  skips-system-namespace:
    objects:
    - apiVersion: apps/v1
      kind: DaemonSet
      metadata: {name: web, namespace: kube-system}
      spec:
        selector: {matchLabels: {app: web}}
        template:
          metadata: {labels: {app: web}}
          spec:
            containers:
            - name: web
              image: registry.example/web:1
      status: {desiredNumberScheduled: 2, numberReady: 0}

  unknown-daemonsets-forbidden:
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
            containers: [{name: web, image: "registry.example/web:1"}]
    unreadable: {DaemonSet.apps: forbidden}
