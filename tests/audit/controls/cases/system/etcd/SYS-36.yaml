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
    containers:
    - name: kube-apiserver
      command:
      - kube-apiserver
      - --etcd-servers-overrides=/events#https://10.0.0.1:2381;https://10.0.0.2:2381;https://10.0.0.3:2381
  status: {phase: Running, conditions: [{type: Ready, status: "True"}]}
- apiVersion: v1
  kind: Pod
  metadata:
    name: etcd-master-1
    namespace: kube-system
    labels: {component: etcd, tier: control-plane}
    ownerReferences: [{kind: Node, name: master-1, controller: true}]
  spec: {nodeName: master-1, containers: [{name: etcd, command: [etcd, --advertise-client-urls=https://10.0.0.1:2381]}]}
  status: {phase: Running, conditions: [{type: Ready, status: "True"}]}
- apiVersion: v1
  kind: Pod
  metadata:
    name: etcd-master-2
    namespace: kube-system
    labels: {component: etcd, tier: control-plane}
    ownerReferences: [{kind: Node, name: master-2, controller: true}]
  spec: {nodeName: master-2, containers: [{name: etcd, command: [etcd, --advertise-client-urls=https://10.0.0.2:2381]}]}
  status: {phase: Running, conditions: [{type: Ready, status: "True"}]}
- apiVersion: v1
  kind: Pod
  metadata:
    name: etcd-master-3
    namespace: kube-system
    labels: {component: etcd, tier: control-plane}
    ownerReferences: [{kind: Node, name: master-3, controller: true}]
  spec: {nodeName: master-3, containers: [{name: etcd, command: [etcd, --advertise-client-urls=https://10.0.0.3:2381]}]}
  status: {phase: Running, conditions: [{type: Ready, status: "True"}]}

cases:
  passes-part-is-seen: {}

  fails-one-server:
    change:
      Pod kube-system/kube-apiserver-master-1 spec.containers[0].command[1]: --etcd-servers-overrides=/events#https://10.0.0.1:2381
    finds: Pod kube-system/kube-apiserver-master-1 1 server

  skips-not-split:
    change:
      Pod kube-system/kube-apiserver-master-1 spec.containers[0].command[1]: null
      Pod kube-system/etcd-master-1: null
      Pod kube-system/etcd-master-2: null
      Pod kube-system/etcd-master-3: null

  unknown-part-is-elsewhere:
    change:
      Pod kube-system/etcd-master-3: null
