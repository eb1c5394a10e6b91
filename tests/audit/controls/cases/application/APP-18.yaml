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
- apiVersion: apps/v1
  kind: ReplicaSet
  metadata: {name: web-5d, namespace: shop, ownerReferences: [{kind: Deployment, name: web, controller: true}]}
  spec: {replicas: 2, selector: {matchLabels: {app: web}}}
- apiVersion: v1
  kind: Pod
  metadata:
    name: web-5d-1
    namespace: shop
    labels: {app: web}
    ownerReferences: [{kind: ReplicaSet, name: web-5d, controller: true}]
  spec:
    nodeName: a
    containers: [{name: main}]
  status: {phase: Running, conditions: [{type: Ready, status: "True"}]}
- apiVersion: v1
  kind: Pod
  metadata:
    name: web-5d-2
    namespace: shop
    labels: {app: web}
    ownerReferences: [{kind: ReplicaSet, name: web-5d, controller: true}]
  spec:
    nodeName: b
    containers: [{name: main}]
  status: {phase: Running, conditions: [{type: Ready, status: "True"}]}
- apiVersion: v1
  kind: Pod
  metadata:
    name: web-5d-3
    namespace: shop
    labels: {app: web}
    ownerReferences: [{kind: ReplicaSet, name: web-5d, controller: true}]
  spec: {nodeName: c, containers: [{name: main}]}
  status: {phase: Running, conditions: [{type: Ready, status: "True"}]}
- apiVersion: v1
  kind: Node
  metadata: {name: a, labels: {kubernetes.io/hostname: a, topology.kubernetes.io/zone: north}}
  spec: {}
  status: {conditions: [{type: Ready, status: "True"}]}
- apiVersion: v1
  kind: Node
  metadata: {name: b, labels: {kubernetes.io/hostname: b, topology.kubernetes.io/zone: north}}
  spec: {}
  status: {conditions: [{type: Ready, status: "True"}]}
- apiVersion: v1
  kind: Node
  metadata: {name: c, labels: {kubernetes.io/hostname: c, topology.kubernetes.io/zone: south}}
  spec: {}
  status: {conditions: [{type: Ready, status: "True"}]}

cases:
  passes-two-zones:
    change:
      Deployment shop/web spec.replicas: 3

  fails-one-zone:
    change:
      Pod shop/web-5d-3: null
    finds: Deployment shop/web pods.spec.nodeName north

  fails-second-zone-not-ready:
    change:
      Deployment shop/web spec.replicas: 3
      Pod shop/web-5d-3 status.conditions[0].status: "False"
    finds: Deployment shop/web 2 Ready north

  # The second zone has only a control plane
  skips-one-zone-takes-pods:
    change:
      Pod shop/web-5d-3: null
      Node c: null
    add:
    - apiVersion: v1
      kind: Node
      metadata: {name: m, labels: {kubernetes.io/hostname: m, topology.kubernetes.io/zone: south}}
      spec: {taints: [{key: node-role.kubernetes.io/control-plane, effect: NoSchedule}]}
      status: {conditions: [{type: Ready, status: "True"}]}

  skips-single-replica-and-no-zones:
    change:
      Deployment shop/web spec.replicas: 1
      Pod shop/web-5d-2: null
      Pod shop/web-5d-3: null
      Node a metadata.labels: {kubernetes.io/hostname: a}
      Node b metadata.labels: {kubernetes.io/hostname: b}
      Node c: null

  unknown-node-without-zone:
    change:
      Pod shop/web-5d-2 spec.nodeName: d
      Pod shop/web-5d-3: null
    add:
    - apiVersion: v1
      kind: Node
      metadata: {name: d, labels: {kubernetes.io/hostname: d}}
      spec: {}
      status: {conditions: [{type: Ready, status: "True"}]}

  unknown-nodes-forbidden:
    change:
      Pod shop/web-5d-3: null
      Node a: null
      Node b: null
      Node c: null
    unreadable: {Node: forbidden}
