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
    name: kube-scheduler-master-1
    namespace: kube-system
    labels: {component: kube-scheduler, tier: control-plane}
    ownerReferences: [{kind: Node, name: master-1, controller: true}]
  spec:
    nodeName: master-1
    containers: [{name: kube-scheduler, command: [kube-scheduler]}]
  status: {phase: Running, conditions: [{type: Ready, status: "True"}]}
- apiVersion: v1
  kind: Pod
  metadata:
    name: kube-controller-manager-master-2
    namespace: kube-system
    labels: {component: kube-controller-manager, tier: control-plane}
    ownerReferences: [{kind: Node, name: master-2, controller: true}]
  spec:
    nodeName: master-2
    containers:
    - name: kube-controller-manager
      command: [kube-controller-manager, --leader-elect=true, --master=https://10.0.0.2:6443]
  status: {phase: Running, conditions: [{type: Ready, status: "True"}]}

cases:
  passes-balanced-address:
    change:
      Pod kube-system/kube-scheduler-master-1: null
      Pod kube-system/kube-controller-manager-master-2: null
    add:
    - apiVersion: v1
      kind: Pod
      metadata:
        name: cloud-controller-manager-master-1
        namespace: kube-system
        labels: {component: cloud-controller-manager, tier: control-plane}
        ownerReferences: [{kind: Node, name: master-1, controller: true}]
      spec:
        nodeName: master-1
        containers:
        - {name: cloud-controller-manager, command: [cloud-controller-manager, --master=https://10.0.0.100:6443]}
      status: {phase: Running, conditions: [{type: Ready, status: "True"}]}

  passes-default-and-local:
    add:
    - apiVersion: v1
      kind: Pod
      metadata:
        name: kube-controller-manager-master-3
        namespace: kube-system
        labels: {component: kube-controller-manager, tier: control-plane}
        ownerReferences: [{kind: Node, name: master-3, controller: true}]
      spec:
        nodeName: master-3
        containers:
        - {name: kube-controller-manager, command: [kube-controller-manager, --master=https://127.0.0.1:6443]}
      status: {phase: Running, conditions: [{type: Ready, status: "True"}]}

  fails-bound-to-another-master:
    change:
      Pod kube-system/kube-scheduler-master-1: null
      Pod kube-system/kube-controller-manager-master-2 spec.containers[0].command:
      - kube-controller-manager
      - --master=https://10.0.0.1:6443
    finds: Pod kube-system/kube-controller-manager-master-2 --master 10.0.0.1

  fails-switched-off:
    change:
      Pod kube-system/kube-controller-manager-master-2: null
    add:
    - apiVersion: v1
      kind: Pod
      metadata:
        name: kube-scheduler-master-2
        namespace: kube-system
        labels: {component: kube-scheduler, tier: control-plane}
        ownerReferences: [{kind: Node, name: master-2, controller: true}]
      spec:
        nodeName: master-2
        containers: [{name: kube-scheduler, command: [kube-scheduler, --leader-elect=false]}]
      status: {phase: Running, conditions: [{type: Ready, status: "True"}]}
    finds: Pod kube-system/kube-scheduler-master-2 --leader-elect false

  skips-managed:
    objects:
    - apiVersion: v1
      kind: Node
      metadata: {name: worker-1, labels: {kubernetes.io/hostname: worker-1}}
      status:
        conditions: [{type: Ready, status: "True"}]
        addresses: [{type: InternalIP, address: 10.0.0.1}]
    profile: managed

  unknown-pods-forbidden:
    change:
      Pod kube-system/kube-scheduler-master-1: null
      Pod kube-system/kube-controller-manager-master-2: null
    unreadable: {Pod: pods is forbidden}
