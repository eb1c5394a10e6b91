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
- apiVersion: evenkeel.dev/v1
  kind: Evidence
  metadata: {name: etcd}
  data:
    members:
    - {ID: 1, name: "master-1", peerURLs: ["https://10.0.0.1:2380"]}
    - {ID: 2, name: "master-2", peerURLs: ["https://10.0.0.2:2380"]}
    - {ID: 3, name: "master-3", peerURLs: ["https://10.0.0.3:2380"]}
    statuses: []
    alarms: []

cases:
  passes-no-zones: {}

  passes-three-zones:
    change:
      Node master-1 metadata.labels[topology.kubernetes.io/zone]: a
      Node master-2 metadata.labels[topology.kubernetes.io/zone]: b
      Node master-3 metadata.labels[topology.kubernetes.io/zone]: c

  passes-two-zones-only:
    change:
      Node master-1 metadata.labels[topology.kubernetes.io/zone]: a
      Node master-2 metadata.labels[topology.kubernetes.io/zone]: a
      Node master-3 metadata.labels[topology.kubernetes.io/zone]: b

  fails-majority-in-one-zone:
    change:
      Node master-1 metadata.labels[topology.kubernetes.io/zone]: a
      Node master-2 metadata.labels[topology.kubernetes.io/zone]: a
      Node master-3 metadata.labels[topology.kubernetes.io/zone]: b
    add:
    - apiVersion: v1
      kind: Node
      metadata: {name: worker-1, labels: {kubernetes.io/hostname: worker-1, topology.kubernetes.io/zone: c}}
      status:
        conditions: [{type: Ready, status: "True"}]
        addresses: [{type: InternalIP, address: 10.0.0.9}]
    finds: etcd zone a 2 of 3

  fails-majority-of-voters-beside-a-learner:
    change:
      Node master-1 metadata.labels[topology.kubernetes.io/zone]: a
      Node master-2 metadata.labels[topology.kubernetes.io/zone]: a
      Node master-3 metadata.labels[topology.kubernetes.io/zone]: b
      Evidence etcd data.members[3]: {ID: 4, name: master-4, isLearner: true, peerURLs: [https://10.0.0.4:2380]}
    add:
    - apiVersion: v1
      kind: Node
      metadata: {name: master-4, labels: {kubernetes.io/hostname: master-4, topology.kubernetes.io/zone: c}}
      status:
        conditions: [{type: Ready, status: "True"}]
        addresses: [{type: InternalIP, address: 10.0.0.4}]
    finds: etcd zone a 2 of 3

  fails-same-node:
    change:
      Evidence etcd data.members[3]: {ID: 4, name: extra, peerURLs: [https://10.0.0.1:2380]}
    finds: etcd extra shares master-1

  unknown-outside-the-cluster:
    change:
      Evidence etcd data.members:
      - {ID: 1, name: e1, peerURLs: [https://10.9.9.1:2380]}
      - {ID: 2, name: e2, peerURLs: [https://10.9.9.2:2380]}
      - {ID: 3, name: e3, peerURLs: [https://10.9.9.3:2380]}
