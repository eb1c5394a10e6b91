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
    containers:
    - name: etcd
      command:
      - etcd
      - --client-cert-auth=true
      - --peer-client-cert-auth=true
      - --listen-client-urls=https://127.0.0.1:2379,https://10.0.0.1:2379
      - --listen-peer-urls=https://10.0.0.1:2380
  status: {phase: Running, conditions: [{type: Ready, status: "True"}]}

cases:
  passes-defaults: {}

  passes-exactly-five-heartbeats:
    change:
      Pod kube-system/etcd-master-1 spec.containers[0].command[5]: --heartbeat-interval=100
      Pod kube-system/etcd-master-1 spec.containers[0].command[6]: --election-timeout=500

  fails-election-too-soon:
    change:
      Pod kube-system/etcd-master-1 spec.containers[0].command[5]: --election-timeout=400
    finds: Pod kube-system/etcd-master-1 --election-timeout 400

  fails-no-peer-certificates:
    change:
      Pod kube-system/etcd-master-1 spec.containers[0].command:
      - etcd
      - --client-cert-auth=true
      - --listen-client-urls=https://127.0.0.1:2379,https://10.0.0.1:2379
      - --listen-peer-urls=https://10.0.0.1:2380
    finds: Pod kube-system/etcd-master-1 --peer-client-cert-auth

  fails-plain-http:
    change:
      Pod kube-system/etcd-master-1 spec.containers[0].command[3]: --listen-client-urls=http://10.0.0.1:2379
    finds: Pod kube-system/etcd-master-1 --listen-client-urls

  skips-managed:
    objects:
    - apiVersion: v1
      kind: Node
      metadata: {name: worker-1, labels: {kubernetes.io/hostname: worker-1}}
      status:
        conditions: [{type: Ready, status: "True"}]
        addresses: [{type: InternalIP, address: 10.0.0.1}]
    profile: managed

  unknown-config-file:
    change:
      Pod kube-system/etcd-master-1 spec.containers[0].command: [etcd, --config-file=/etc/etcd.yaml]

  unknown-external:
    change:
      Pod kube-system/etcd-master-1: null
    add:
    - apiVersion: v1
      kind: Pod
      metadata:
        name: kube-apiserver-master-1
        namespace: kube-system
        labels: {component: kube-apiserver, tier: control-plane}
        ownerReferences: [{kind: Node, name: master-1, controller: true}]
      spec:
        nodeName: master-1
        containers: [{name: kube-apiserver, command: [kube-apiserver]}]
      status: {phase: Running, conditions: [{type: Ready, status: "True"}]}
