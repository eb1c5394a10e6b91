objects:
- apiVersion: v1
  kind: Node
  metadata: {name: worker-1, labels: {kubernetes.io/hostname: worker-1}}
  status:
    conditions: [{type: Ready, status: "True"}]
    addresses: [{type: InternalIP, address: 10.0.0.1}]
    allocatable: {cpu: "1", memory: 1Gi, pods: "10"}
- apiVersion: v1
  kind: Node
  metadata: {name: worker-2, labels: {kubernetes.io/hostname: worker-2}}
  status:
    conditions: [{type: Ready, status: "True"}]
    addresses: [{type: InternalIP, address: 10.0.0.1}]
    allocatable: {cpu: "1", memory: 1Gi, pods: "10"}
- apiVersion: v1
  kind: Pod
  metadata:
    name: a
    namespace: shop
    labels: {app: web}
    ownerReferences: [{kind: ReplicaSet, name: o, controller: true}]
  spec:
    nodeName: worker-1
    containers: [{name: c, resources: {requests: {cpu: 500m, memory: 100Mi}}}]
  status: {phase: Running, conditions: [{type: Ready, status: "True"}]}
- apiVersion: v1
  kind: Pod
  metadata:
    name: b
    namespace: shop
    labels: {app: web}
    ownerReferences: [{kind: ReplicaSet, name: o, controller: true}]
  spec:
    nodeName: worker-2
    containers: [{name: c, resources: {requests: {cpu: 500m, memory: 100Mi}}}]
  status: {phase: Running, conditions: [{type: Ready, status: "True"}]}

cases:
  passes-exactly-fits: {}

  passes-daemons-stay:
    change:
      Pod shop/a metadata.ownerReferences[0].kind: DaemonSet
      Pod shop/a spec.containers[0].resources.requests.cpu: 900m
      Pod shop/b metadata.ownerReferences[0].kind: DaemonSet
      Pod shop/b spec.containers[0].resources.requests.cpu: 900m

  passes-tolerated-taint:
    change:
      Node worker-2 spec: {taints: [{key: dedicated, effect: NoSchedule}]}
      Pod shop/a spec.tolerations: [{operator: Exists}]
      Pod shop/b: null

  fails-anti-affinity:
    change:
      Pod shop/a spec.containers[0].resources.requests.cpu: 1m
      Pod shop/a spec.affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
          - {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: web}}}
      Pod shop/b spec.containers[0].resources.requests.cpu: 1m
      Pod shop/b spec.affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
          - {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: web}}}
    finds:
    - Node worker-1 shop/a
    - Node worker-2 shop/b

  fails-cpu:
    change:
      Pod shop/a spec.containers[0].resources.requests.cpu: 501m
    finds:
    - Node worker-1 shop/a
    - Node worker-2 shop/b

  fails-memory:
    change:
      Pod shop/a spec.containers[0].resources.requests.memory: 600Mi
      Pod shop/b spec.containers[0].resources.requests.memory: 600Mi
    finds:
    - Node worker-1 shop/a
    - Node worker-2 shop/b

  fails-node-selector:
    change:
      Node worker-1 metadata.labels.disk: ssd
      Pod shop/a spec.nodeSelector: {disk: ssd}
      Pod shop/b: null
    finds: Node worker-1 shop/a

  fails-pods-per-node:
    change:
      Node worker-2 status.allocatable.pods: "1"
      Pod shop/a spec.containers[0].resources.requests.cpu: 1m
      Pod shop/b metadata.ownerReferences[0].kind: DaemonSet
      Pod shop/b spec.containers[0].resources.requests.cpu: 1m
    finds: Node worker-1 shop/a

  fails-taint:
    change:
      Node worker-2 spec: {taints: [{key: dedicated, effect: NoSchedule}]}
      Pod shop/b: null
    finds: Node worker-1 shop/a
