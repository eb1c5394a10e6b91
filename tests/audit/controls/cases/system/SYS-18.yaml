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
    containers: [{name: kube-apiserver, image: registry.k8s.io/kube-apiserver:v1.36.3, command: [kube-apiserver]}]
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
    containers: [{name: kube-apiserver, image: registry.k8s.io/kube-apiserver:v1.34.3, command: [kube-apiserver]}]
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
    containers: [{name: kube-scheduler, image: registry.k8s.io/kube-scheduler:v1.35.0, command: [kube-scheduler]}]
  status: {phase: Running, conditions: [{type: Ready, status: "True"}]}
- apiVersion: v1
  kind: Node
  metadata: {name: worker-1, labels: {kubernetes.io/hostname: worker-1}}
  status:
    conditions: [{type: Ready, status: "True"}]
    addresses: [{type: InternalIP, address: 10.0.0.1}]
    nodeInfo: {kubeletVersion: v1.33.9, kubeProxyVersion: v1.33.9}

cases:
  passes-three-older:
    change:
      Pod kube-system/kube-apiserver-master-2: null

  fails-api-servers-two-apart:
    change:
      Pod kube-system/kube-scheduler-master-1: null
      Node worker-1: null
    finds: API servers 1.34

  fails-kubelet-four-older:
    change:
      Pod kube-system/kube-apiserver-master-2: null
      Pod kube-system/kube-scheduler-master-1: null
      Node worker-1 status.nodeInfo: {kubeletVersion: v1.32.9, kubeProxyVersion: v1.32.9}
    finds:
    - Node worker-1 kubeletVersion
    - Node worker-1 kubeProxyVersion

  fails-kubelet-newer:
    change:
      Pod kube-system/kube-apiserver-master-2: null
      Pod kube-system/kube-scheduler-master-1: null
      Node worker-1 status.nodeInfo: {kubeletVersion: v1.37.0, kubeProxyVersion: v1.37.0}
    finds:
    - Node worker-1 kubeletVersion newer
    - Node worker-1 kubeProxyVersion newer

  fails-scheduler-newer:
    change:
      Pod kube-system/kube-apiserver-master-2 spec.containers[0].image: registry.k8s.io/kube-apiserver:v1.35.3
      Pod kube-system/kube-scheduler-master-1 spec.containers[0].image: registry.k8s.io/kube-scheduler:v1.36.0
      Node worker-1: null
    finds: Pod kube-system/kube-scheduler-master-1 newer

  unknown-no-version:
    objects:
    - apiVersion: v1
      kind: Node
      metadata: {name: worker-1, labels: {kubernetes.io/hostname: worker-1}}
      status:
        conditions: [{type: Ready, status: "True"}]
        addresses: [{type: InternalIP, address: 10.0.0.1}]
        nodeInfo: {kubeletVersion: v1.36.0, kubeProxyVersion: v1.36.0}
    profile: managed
