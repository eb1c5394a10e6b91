objects:
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: web, namespace: shop, generation: 1}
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

cases:
  passes-two-nodes: {}

  fails-one-node:
    change:
      Pod shop/web-5d-2 spec.nodeName: a
    finds: Deployment shop/web nodeName

  fails-second-node-not-ready:
    change:
      Pod shop/web-5d-2 spec.nodeName: a
    add:
    - apiVersion: v1
      kind: Pod
      metadata:
        name: web-5d-3
        namespace: shop
        labels: {app: web}
        ownerReferences: [{kind: ReplicaSet, name: web-5d, controller: true}]
      spec:
        nodeName: b
        containers: [{name: main}]
      status: {phase: Running, conditions: [{type: Ready, status: "False"}]}
    finds: Deployment shop/web nodeName

  skips-none-ready:
    change:
      Pod shop/web-5d-1 status.conditions[0].status: "False"
      Pod shop/web-5d-2: null

  skips-single-replica:
    change:
      Deployment shop/web spec.replicas: 1
      Pod shop/web-5d-2: null
