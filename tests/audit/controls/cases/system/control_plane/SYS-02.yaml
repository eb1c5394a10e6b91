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
    containers: [{name: kube-apiserver, command: [kube-apiserver]}]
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
    containers: [{name: kube-controller-manager, command: [kube-controller-manager]}]
  status: {phase: Running, conditions: [{type: Ready, status: "True"}]}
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
    name: etcd-master-1
    namespace: kube-system
    labels: {component: etcd, tier: control-plane}
    ownerReferences: [{kind: Node, name: master-1, controller: true}]
  spec:
    nodeName: master-1
    containers: [{name: etcd, command: [etcd]}]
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
    containers: [{name: kube-apiserver, command: [kube-apiserver]}]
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
    containers: [{name: kube-controller-manager, command: [kube-controller-manager]}]
  status: {phase: Running, conditions: [{type: Ready, status: "True"}]}
- apiVersion: v1
  kind: Pod
  metadata:
    name: kube-scheduler-master-2
    namespace: kube-system
    labels: {component: kube-scheduler, tier: control-plane}
    ownerReferences: [{kind: Node, name: master-2, controller: true}]
  spec:
    nodeName: master-2
    containers: [{name: kube-scheduler, command: [kube-scheduler]}]
  status: {phase: Running, conditions: [{type: Ready, status: "True"}]}
- apiVersion: v1
  kind: Pod
  metadata:
    name: etcd-master-2
    namespace: kube-system
    labels: {component: etcd, tier: control-plane}
    ownerReferences: [{kind: Node, name: master-2, controller: true}]
  spec:
    nodeName: master-2
    containers: [{name: etcd, command: [etcd]}]
  status: {phase: Running, conditions: [{type: Ready, status: "True"}]}
- apiVersion: v1
  kind: Pod
  metadata:
    name: kube-apiserver-master-3
    namespace: kube-system
    labels: {component: kube-apiserver, tier: control-plane}
    ownerReferences: [{kind: Node, name: master-3, controller: true}]
  spec:
    nodeName: master-3
    containers: [{name: kube-apiserver, command: [kube-apiserver]}]
  status: {phase: Running, conditions: [{type: Ready, status: "True"}]}
- apiVersion: v1
  kind: Pod
  metadata:
    name: kube-controller-manager-master-3
    namespace: kube-system
    labels: {component: kube-controller-manager, tier: control-plane}
    ownerReferences: [{kind: Node, name: master-3, controller: true}]
  spec:
    nodeName: master-3
    containers: [{name: kube-controller-manager, command: [kube-controller-manager]}]
  status: {phase: Running, conditions: [{type: Ready, status: "True"}]}
- apiVersion: v1
  kind: Pod
  metadata:
    name: kube-scheduler-master-3
    namespace: kube-system
    labels: {component: kube-scheduler, tier: control-plane}
    ownerReferences: [{kind: Node, name: master-3, controller: true}]
  spec:
    nodeName: master-3
    containers: [{name: kube-scheduler, command: [kube-scheduler]}]
  status: {phase: Running, conditions: [{type: Ready, status: "True"}]}
- apiVersion: v1
  kind: Pod
  metadata:
    name: etcd-master-3
    namespace: kube-system
    labels: {component: etcd, tier: control-plane}
    ownerReferences: [{kind: Node, name: master-3, controller: true}]
  spec:
    nodeName: master-3
    containers: [{name: etcd, command: [etcd]}]
  status: {phase: Running, conditions: [{type: Ready, status: "True"}]}

cases:
  passes-complete: {}

  fails-etcd-not-ready:
    change:
      Pod kube-system/etcd-master-3 status.conditions[0].status: "False"
    finds: Node master-3 etcd Ready

  fails-scheduler-missing:
    change:
      Pod kube-system/kube-scheduler-master-2: null
    finds: Node master-2 kube-scheduler run

  skips-managed:
    objects:
    - apiVersion: v1
      kind: Node
      metadata: {name: worker-1, labels: {kubernetes.io/hostname: worker-1}}
      status:
        conditions: [{type: Ready, status: "True"}]
        addresses: [{type: InternalIP, address: 10.0.0.1}]
    profile: managed

  unknown-no-component-runs-as-a-pod:
    change:
      Pod kube-system/kube-apiserver-master-1: null
      Pod kube-system/kube-controller-manager-master-1: null
      Pod kube-system/kube-scheduler-master-1: null
      Pod kube-system/etcd-master-1: null
      Pod kube-system/kube-apiserver-master-2: null
      Pod kube-system/kube-controller-manager-master-2: null
      Pod kube-system/kube-scheduler-master-2: null
      Pod kube-system/etcd-master-2: null
      Pod kube-system/kube-apiserver-master-3: null
      Pod kube-system/kube-controller-manager-master-3: null
      Pod kube-system/kube-scheduler-master-3: null
      Pod kube-system/etcd-master-3: null
---
objects:
- apiVersion: v1
  kind: Node
  metadata: {name: master-1, labels: {kubernetes.io/hostname: master-1, node-role.kubernetes.io/control-plane: ""}}
  spec: {taints: [{key: node-role.kubernetes.io/control-plane, effect: NoSchedule}]}
  status:
    conditions: [{type: Ready, status: "True"}]
    addresses: [{type: InternalIP, address: 10.0.0.1}]
- apiVersion: v1
  kind: Pod
  metadata:
    name: kube-apiserver-master-1
    namespace: kube-system
    labels: {component: kube-apiserver, tier: control-plane}
    ownerReferences: [{kind: Node, name: master-1, controller: true}]
  spec:
    nodeName: master-1
    containers: [{name: kube-apiserver, command: [kube-apiserver, --etcd-servers=https://10.9.9.9:2379]}]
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
    containers: [{name: kube-controller-manager, command: [kube-controller-manager]}]
  status: {phase: Running, conditions: [{type: Ready, status: "True"}]}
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

cases:
  passes-external-etcd: {}

  fails-api-server-asks-a-local-etcd-that-is-not-there:
    change:
      Pod kube-system/kube-apiserver-master-1 spec.containers[0].command[1]: --etcd-servers=https://127.0.0.1:2379
    finds: Node master-1 etcd
