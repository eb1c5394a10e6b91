objects:
- apiVersion: v1
  kind: Node
  metadata: {name: master-1, labels: {kubernetes.io/hostname: master-1, node-role.kubernetes.io/control-plane: ""}}
  spec: {taints: [{key: node-role.kubernetes.io/control-plane, effect: NoSchedule}]}
  status:
    conditions: [{type: Ready, status: "True"}]
    addresses: [{type: InternalIP, address: 10.0.0.1}]
- apiVersion: v1
  kind: Node
  metadata: {name: master-2, labels: {kubernetes.io/hostname: master-2, node-role.kubernetes.io/control-plane: ""}}
  spec: {taints: [{key: node-role.kubernetes.io/control-plane, effect: NoSchedule}]}
  status:
    conditions: [{type: Ready, status: "True"}]
    addresses: [{type: InternalIP, address: 10.0.0.2}]
- apiVersion: v1
  kind: Node
  metadata: {name: worker-1, labels: {kubernetes.io/hostname: worker-1}}
  status:
    conditions: [{type: Ready, status: "True"}]
    addresses: [{type: InternalIP, address: 10.0.0.1}]
- apiVersion: v1
  kind: Node
  metadata: {name: master-3, labels: {kubernetes.io/hostname: master-3, node-role.kubernetes.io/control-plane: ""}}
  spec: {taints: [{key: node-role.kubernetes.io/control-plane, effect: NoSchedule}]}
  status:
    conditions: [{type: Ready, status: "True"}]
    addresses: [{type: InternalIP, address: 10.0.0.3}]

cases:
  passes-old-label:
    change:
      Node master-1 metadata.labels: {kubernetes.io/hostname: master-1, node-role.kubernetes.io/master: ""}
      Node master-2 metadata.labels: {kubernetes.io/hostname: master-2, node-role.kubernetes.io/master: ""}
      Node worker-1: null
      Node master-3 metadata.labels: {kubernetes.io/hostname: master-3, node-role.kubernetes.io/master: ""}

  passes-three-of-four-ready:
    change:
      Node worker-1: null
    add:
    - apiVersion: v1
      kind: Node
      metadata: {name: master-4, labels: {kubernetes.io/hostname: master-4, node-role.kubernetes.io/control-plane: ""}}
      spec: {taints: [{key: node-role.kubernetes.io/control-plane, effect: NoSchedule}]}
      status:
        conditions: [{type: Ready, status: "False"}]
        addresses: [{type: InternalIP, address: 10.0.0.4}]

  fails-one-not-ready:
    change:
      Node worker-1: null
      Node master-3 status.conditions[0].status: "False"
    finds: cluster master-3

  fails-two:
    change:
      Node master-3: null
    finds: cluster 2

  skips-managed:
    change:
      Node master-1: null
      Node master-2: null
      Node master-3: null
    profile: managed

  unknown-nodes-forbidden:
    change:
      Node worker-1: null
    unreadable: {Node: 'nodes is forbidden: User "auditor" cannot list resource "nodes"'}

  unknown-none-labelled:
    change:
      Node master-1: null
      Node master-2: null
      Node master-3: null
