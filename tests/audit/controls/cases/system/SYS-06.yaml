taken: 2026-01-01T12:00:10+00:00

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
- apiVersion: coordination.k8s.io/v1
  kind: Lease
  metadata: {name: kube-scheduler, namespace: kube-system}
  spec: {holderIdentity: master-2_77ab, leaseDurationSeconds: 15, renewTime: "2026-01-01T12:00:09.000000Z"}
- apiVersion: coordination.k8s.io/v1
  kind: Lease
  metadata: {name: kube-controller-manager, namespace: kube-system}
  spec: {holderIdentity: master-1_6f2c, leaseDurationSeconds: 15, renewTime: "2026-01-01T12:00:08.123456Z"}

cases:
  passes-fresh:
    add:
    - apiVersion: coordination.k8s.io/v1
      kind: Lease
      metadata: {name: worker-9, namespace: kube-node-lease}
      spec: {holderIdentity: worker-9, leaseDurationSeconds: 40, renewTime: "2026-01-01T11:00:00.000000Z"}
    - apiVersion: coordination.k8s.io/v1
      kind: Lease
      metadata:
        name: apiserver-abc
        namespace: kube-system
        labels: {apiserver.kubernetes.io/identity: kube-apiserver}
      spec: {holderIdentity: apiserver-abc_1, leaseDurationSeconds: 3600, renewTime: "2026-01-01T11:00:00.000000Z"}
    - apiVersion: coordination.k8s.io/v1
      kind: Lease
      metadata: {name: gone-operator, namespace: tools}
      spec: {holderIdentity: gone_1, leaseDurationSeconds: 15, renewTime: "2025-11-01T12:00:00.000000Z"}

  passes-just-within-its-duration:
    change:
      Lease kube-system/kube-controller-manager spec.renewTime: 2026-01-01T11:59:54.000000Z

  passes-managed:
    objects:
    - apiVersion: v1
      kind: Node
      metadata: {name: worker-1, labels: {kubernetes.io/hostname: worker-1}}
      status:
        conditions: [{type: Ready, status: "True"}]
        addresses: [{type: InternalIP, address: 10.0.0.1}]
    - apiVersion: coordination.k8s.io/v1
      kind: Lease
      metadata: {name: operator, namespace: tools}
      spec: {holderIdentity: operator-5d_1, leaseDurationSeconds: 15, renewTime: "2026-01-01T12:00:00.000000Z"}
    profile: managed

  fails-holder-is-not-ready:
    change:
      Pod kube-system/kube-controller-manager-master-1 status.conditions[0].status: "False"
      Pod kube-system/kube-scheduler-master-1: null
      Pod kube-system/kube-scheduler-master-2: null
      Lease kube-system/kube-scheduler: null
    finds: Lease kube-system/kube-controller-manager spec.holderIdentity master-1

  fails-nobody-holds:
    change:
      Lease kube-system/kube-scheduler: null
    finds: Lease kube-system/kube-scheduler no leader

  fails-not-renewed:
    change:
      Lease kube-system/kube-scheduler spec.renewTime: 2026-01-01T11:59:50.000000Z
    finds: Lease kube-system/kube-scheduler spec.renewTime

  fails-stopped-add-on:
    add:
    - apiVersion: coordination.k8s.io/v1
      kind: Lease
      metadata: {name: operator, namespace: tools}
      spec: {holderIdentity: operator-5d_1, leaseDurationSeconds: 15, renewTime: "2026-01-01T11:40:00.000000Z"}
    finds: Lease tools/operator spec.renewTime

  unknown-holder-cannot-be-placed:
    change:
      Lease kube-system/kube-controller-manager spec.holderIdentity: elsewhere_6f2c
