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
    containers: [{name: kube-apiserver, command: [kube-apiserver, --default-unreachable-toleration-seconds=1]}]
  status: {phase: Running, conditions: [{type: Ready, status: "True"}]}
- apiVersion: v1
  kind: Pod
  metadata:
    name: kube-controller-manager-master-1
    namespace: kube-system
    labels: {component: kube-controller-manager, tier: control-plane}
    ownerReferences: [{kind: Node, name: master-1, controller: true}]
  spec:
    nodeName: master-1
    containers:
    - name: kube-controller-manager
      command: [kube-controller-manager, --node-monitor-grace-period=3s, --node-monitor-period=500ms]
  status: {phase: Running, conditions: [{type: Ready, status: "True"}]}

cases:
  fails-slow-access-layer:
    settings: {access_detection_s: 10}
    finds: [kube-controller-manager-master-1 13.5, replaced]

  passes-within: {}

  passes-lab:
    change:
      Pod kube-system/kube-controller-manager-master-1 spec.containers[0].command[1]: --node-monitor-grace-period=4s
    profile: lab

  fails-defaults:
    change:
      Pod kube-system/kube-apiserver-master-1 spec.containers[0].command[1]: null
      Pod kube-system/kube-controller-manager-master-1 spec.containers[0].command: [kube-controller-manager]
    finds:
    - Pod kube-system/kube-controller-manager-master-1 55 s
    - Pod kube-system/kube-controller-manager-master-1 355 s

  fails-just-above:
    change:
      Pod kube-system/kube-controller-manager-master-1 spec.containers[0].command[1]: --node-monitor-grace-period=4s
    finds: Pod kube-system/kube-controller-manager-master-1 5.5 s replaced

  fails-one-api-server-tolerates-long:
    add:
    - apiVersion: v1
      kind: Pod
      metadata:
        name: kube-apiserver-master-2
        namespace: kube-system
        labels: {component: kube-apiserver, tier: control-plane}
        ownerReferences: [{kind: Node, name: master-2, controller: true}]
      spec:
        nodeName: master-2
        containers: [{name: kube-apiserver, command: [kube-apiserver, --default-unreachable-toleration-seconds=30]}]
      status: {phase: Running, conditions: [{type: Ready, status: "True"}]}
    finds: Pod kube-system/kube-controller-manager-master-1 toleration 30 s

  skips-managed:
    objects:
    - apiVersion: v1
      kind: Node
      metadata: {name: worker-1, labels: {kubernetes.io/hostname: worker-1}}
      status:
        conditions: [{type: Ready, status: "True"}]
        addresses: [{type: InternalIP, address: 10.0.0.1}]
    profile: managed
