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
- apiVersion: coordination.k8s.io/v1
  kind: Lease
  metadata: {name: kube-scheduler, namespace: kube-system, creationTimestamp: "2026-01-01T12:00:00Z"}
  spec: {holderIdentity: master-1_1, leaseTransitions: 1}
- apiVersion: evenkeel.dev/v1
  kind: Evidence
  metadata: {name: etcd-metrics}
  data:
    etcd-master-1: {etcd_server_leader_changes_seen_total: 100, process_start_time_seconds: 1767268800}

cases:
  # Twelve in its first hour: less than a day counts as one
  passes-elections-of-a-start:
    change:
      Lease kube-system/kube-scheduler metadata.creationTimestamp: 2026-01-11T11:00:00Z
      Lease kube-system/kube-scheduler spec.leaseTransitions: 12
      Evidence etcd-metrics data.etcd-master-1:
        etcd_server_leader_changes_seen_total: 12
        process_start_time_seconds: 1768129344.0
    taken: 2026-01-11T12:00:00+00:00

  passes-steady:
    change:
      Lease kube-system/kube-scheduler spec.leaseTransitions: 100
    taken: 2026-01-11T12:00:00+00:00

  fails-etcd:
    change:
      Evidence etcd-metrics data.etcd-master-1.etcd_server_leader_changes_seen_total: 130
    taken: 2026-01-11T12:00:00+00:00
    finds: etcd etcd-master-1 etcd_server_leader_changes_seen_total

  fails-lease:
    change:
      Lease kube-system/kube-scheduler spec.leaseTransitions: 130
      Evidence etcd-metrics data.etcd-master-1.etcd_server_leader_changes_seen_total: 1
    taken: 2026-01-11T12:00:00+00:00
    finds: Lease kube-system/kube-scheduler spec.leaseTransitions

  skips-managed:
    objects:
    - apiVersion: v1
      kind: Node
      metadata: {name: worker-1, labels: {kubernetes.io/hostname: worker-1}}
      status:
        conditions: [{type: Ready, status: "True"}]
        addresses: [{type: InternalIP, address: 10.0.0.1}]
    profile: managed

  unknown-no-metrics:
    change:
      Evidence etcd-metrics data: {unreadable: refused}
    taken: 2026-01-11T12:00:00+00:00
