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
  metadata: {name: worker-1, labels: {kubernetes.io/hostname: worker-1}}
  status:
    conditions: [{type: Ready, status: "True"}]
    addresses: [{type: InternalIP, address: 10.0.0.1}]
- apiVersion: v1
  kind: Node
  metadata: {name: worker-2, labels: {kubernetes.io/hostname: worker-2}}
  status:
    conditions: [{type: Ready, status: "True"}]
    addresses: [{type: InternalIP, address: 10.0.0.1}]

cases:
  passes-two: {}

  passes-untainted-control-plane:
    change:
      Node master-1 spec: null
      Node worker-2: null

  fails-cordoned:
    change:
      Node worker-2 spec: {unschedulable: true}
    finds: cluster worker-2

  fails-not-ready:
    change:
      Node worker-2 status.conditions[0].status: "False"
    finds: cluster worker-2

  fails-tainted:
    change:
      Node worker-2 spec: {taints: [{key: dedicated, effect: NoSchedule}]}
    finds: cluster worker-2
