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
  metadata: {name: master-3, labels: {kubernetes.io/hostname: master-3, node-role.kubernetes.io/control-plane: ""}}
  spec: {taints: [{key: node-role.kubernetes.io/control-plane, effect: NoSchedule}]}
  status:
    conditions: [{type: Ready, status: "True"}]
    addresses: [{type: InternalIP, address: 10.0.0.3}]
- apiVersion: v1
  kind: Pod
  metadata:
    name: kube-vip-master-1
    namespace: kube-system
    labels: {}
    ownerReferences: [{kind: Node, name: o, controller: true}]
  spec:
    nodeName: master-1
    hostNetwork: true
    containers: [{name: c, resources: {requests: {cpu: 500m, memory: 100Mi}}}]
  status: {phase: Running, conditions: [{type: Ready, status: "True"}]}
- apiVersion: v1
  kind: Pod
  metadata:
    name: kube-vip-master-2
    namespace: kube-system
    labels: {}
    ownerReferences: [{kind: Node, name: o, controller: true}]
  spec:
    nodeName: master-2
    hostNetwork: true
    containers: [{name: c, resources: {requests: {cpu: 500m, memory: 100Mi}}}]
  status: {phase: Running, conditions: [{type: Ready, status: "True"}]}

cases:
  passes-two: {}

  fails-one-ready:
    change:
      Pod kube-system/kube-vip-master-2 status.conditions[0].status: "False"
    finds: balancer kube-vip 1 node

  skips-managed:
    objects:
    - apiVersion: v1
      kind: Node
      metadata: {name: worker-1, labels: {kubernetes.io/hostname: worker-1}}
      status:
        conditions: [{type: Ready, status: "True"}]
        addresses: [{type: InternalIP, address: 10.0.0.1}]
    profile: managed

  unknown-outside:
    change:
      Pod kube-system/kube-vip-master-1: null
      Pod kube-system/kube-vip-master-2: null
