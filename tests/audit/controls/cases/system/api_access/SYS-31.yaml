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
    name: kube-apiserver-master-1
    namespace: kube-system
    labels: {component: kube-apiserver, tier: control-plane}
    ownerReferences: [{kind: Node, name: master-1, controller: true}]
  spec:
    nodeName: master-1
    containers: [{name: kube-apiserver, command: [kube-apiserver, --shutdown-delay-duration=5s]}]
  status: {phase: Running, conditions: [{type: Ready, status: "True"}]}
- apiVersion: v1
  kind: Pod
  metadata:
    name: kube-apiserver-master-2
    namespace: kube-system
    labels: {component: kube-apiserver, tier: control-plane}
    ownerReferences: [{kind: Node, name: master-2, controller: true}]
  spec:
    nodeName: master-2
    containers: [{name: kube-apiserver, command: [kube-apiserver, --shutdown-delay-duration=5s, --goaway-chance=0.001]}]
  status: {phase: Running, conditions: [{type: Ready, status: "True"}]}

cases:
  passes-a-lone-server-sends-nobody-away:
    change:
      Node master-2: null
      Node master-3: null
      Pod kube-system/kube-apiserver-master-2: null

  passes-gentle:
    change:
      Pod kube-system/kube-apiserver-master-1 spec.containers[0].command[2]: --goaway-chance=0.001

  fails-defaults:
    change:
      Pod kube-system/kube-apiserver-master-1 spec.containers[0].command[1]: --goaway-chance=0.001
      Pod kube-system/kube-apiserver-master-2 spec.containers[0].command[2]: null
    finds:
    - Pod kube-system/kube-apiserver-master-1 --shutdown-delay-duration
    - Pod kube-system/kube-apiserver-master-2 --goaway-chance

  skips-managed:
    objects:
    - apiVersion: v1
      kind: Node
      metadata: {name: worker-1, labels: {kubernetes.io/hostname: worker-1}}
      status:
        conditions: [{type: Ready, status: "True"}]
        addresses: [{type: InternalIP, address: 10.0.0.1}]
    profile: managed
