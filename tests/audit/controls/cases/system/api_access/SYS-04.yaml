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
  kind: ConfigMap
  metadata: {name: kube-proxy, namespace: kube-system}
  data:
    kubeconfig.conf: |
      apiVersion: v1
      clusters: [{name: default, cluster: {server: "https://10.0.0.100:6443"}}]
- apiVersion: v1
  kind: ConfigMap
  metadata: {name: cluster-info, namespace: kube-public}
  data:
    kubeconfig: |
      apiVersion: v1
      clusters: [{name: default, cluster: {server: "https://api.example:6443"}}]

cases:
  passes-balanced: {}

  fails-one-masters-address:
    change:
      ConfigMap kube-system/kube-proxy data[kubeconfig.conf]: |
        apiVersion: v1
        clusters: [{name: default, cluster: {server: "https://10.0.0.1:6443"}}]
      ConfigMap kube-public/cluster-info data.kubeconfig: |
        apiVersion: v1
        clusters: [{name: default, cluster: {server: "https://10.0.0.100:6443"}}]
    finds: ConfigMap kube-system/kube-proxy 10.0.0.1

  fails-one-masters-name:
    change:
      ConfigMap kube-public/cluster-info data:
        kubeconfig: |
          apiVersion: v1
          clusters: [{name: default, cluster: {server: "https://master-1:6443"}}]
    finds: ConfigMap kube-public/cluster-info master-1

  skips-managed:
    objects:
    - apiVersion: v1
      kind: Node
      metadata: {name: worker-1, labels: {kubernetes.io/hostname: worker-1}}
      status:
        conditions: [{type: Ready, status: "True"}]
        addresses: [{type: InternalIP, address: 10.0.0.1}]
    profile: managed

  unknown-no-kubeconfig-to-be-seen:
    change:
      ConfigMap kube-system/kube-proxy: null
      ConfigMap kube-public/cluster-info: null
