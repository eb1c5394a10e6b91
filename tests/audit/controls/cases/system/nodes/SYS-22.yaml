objects:
- apiVersion: v1
  kind: Node
  metadata: {name: worker-1, labels: {kubernetes.io/hostname: worker-1}}
  status:
    conditions: [{type: Ready, status: "True"}, {type: DiskPressure, status: "False"}]
    addresses: [{type: InternalIP, address: 10.0.0.1}]

cases:
  passes-none: {}

  fails-disk:
    change:
      Node worker-1 status.conditions[1]: {type: DiskPressure, status: "True", message: full}
    finds: Node worker-1 DiskPressure

  unknown-silent-kubelet:
    change:
      Node worker-1 status.conditions:
      - {type: Ready, status: Unknown}
      - {type: MemoryPressure, status: Unknown, message: Kubelet stopped posting node status.}
