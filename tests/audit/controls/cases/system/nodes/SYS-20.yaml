objects:
- apiVersion: v1
  kind: Node
  metadata: {name: worker-1, labels: {kubernetes.io/hostname: worker-1, topology.kubernetes.io/zone: a}}
  status:
    conditions: [{type: Ready, status: "True"}]
    addresses: [{type: InternalIP, address: 10.0.0.1}]
- apiVersion: v1
  kind: Node
  metadata: {name: worker-2, labels: {kubernetes.io/hostname: worker-2, topology.kubernetes.io/zone: b}}
  status:
    conditions: [{type: Ready, status: "True"}]
    addresses: [{type: InternalIP, address: 10.0.0.1}]

cases:
  passes-two: {}

  passes-edge-site:
    change:
      Node worker-1 metadata.labels[topology.kubernetes.io/zone]: null
      Node worker-2 metadata.labels[topology.kubernetes.io/zone]: null
    profile: edge

  fails-one:
    change:
      Node worker-2 metadata.labels[topology.kubernetes.io/zone]: a
    add:
    - apiVersion: v1
      kind: Node
      metadata: {name: worker-3, labels: {kubernetes.io/hostname: worker-3, topology.kubernetes.io/zone: b}}
      spec: {unschedulable: true}
      status:
        conditions: [{type: Ready, status: "True"}]
        addresses: [{type: InternalIP, address: 10.0.0.1}]
    finds: cluster 1 zone

  fails-unlabelled:
    change:
      Node worker-2 metadata.labels[topology.kubernetes.io/zone]: null
    finds: cluster worker-2
