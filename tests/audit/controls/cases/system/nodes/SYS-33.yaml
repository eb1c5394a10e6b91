cases:
  passes-two:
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
      metadata: {name: worker-1, labels: {kubernetes.io/hostname: worker-1}}
      status:
        conditions: [{type: Ready, status: "True"}]
        addresses: [{type: InternalIP, address: 10.0.0.1}]
    - apiVersion: v1
      kind: Node
      metadata: {name: worker-2, labels: {kubernetes.io/hostname: worker-2}}
      status:
        conditions: [{type: Ready, status: "True"}]
        addresses: [{type: InternalIP, address: 10.0.0.1}]

  fails-single-node:
    objects:
    - apiVersion: v1
      kind: Node
      metadata: {name: worker-1, labels: {kubernetes.io/hostname: worker-1}}
      status:
        conditions: [{type: Ready, status: "True"}]
        addresses: [{type: InternalIP, address: 10.0.0.1}]
    finds: Node worker-1 other
