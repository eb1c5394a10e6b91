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
    name: etcd-master-1
    namespace: kube-system
    labels: {component: etcd, tier: control-plane}
    ownerReferences: [{kind: Node, name: master-1, controller: true}]
  spec:
    nodeName: master-1
    priorityClassName: system-node-critical
    containers: [{name: c, livenessProbe: {tcpSocket: {port: 1}}, startupProbe: {tcpSocket: {port: 1}}}]
  status: {phase: Running, conditions: [{type: Ready, status: "True"}]}

cases:
  passes-static: {}

  passes-numeric-priority:
    change:
      Pod kube-system/etcd-master-1 spec.priorityClassName: null
      Pod kube-system/etcd-master-1 spec.priority: 2000001000

  fails-bare-pod:
    change:
      Pod kube-system/etcd-master-1 metadata:
        name: my-scheduler
        namespace: kube-system
        labels: {component: kube-scheduler}
    finds: Pod kube-system/my-scheduler metadata.ownerReferences

  fails-no-probes:
    change:
      Pod kube-system/etcd-master-1 spec.containers: [{name: etcd, command: [etcd]}]
    finds:
    - Pod kube-system/etcd-master-1 livenessProbe
    - Pod kube-system/etcd-master-1 startupProbe

  fails-ordinary-priority:
    change:
      Pod kube-system/etcd-master-1 spec.priorityClassName: null
    finds: Pod kube-system/etcd-master-1 spec.priorityClassName

  skips-managed:
    objects:
    - apiVersion: v1
      kind: Node
      metadata: {name: worker-1, labels: {kubernetes.io/hostname: worker-1}}
      status:
        conditions: [{type: Ready, status: "True"}]
        addresses: [{type: InternalIP, address: 10.0.0.1}]
    profile: managed
