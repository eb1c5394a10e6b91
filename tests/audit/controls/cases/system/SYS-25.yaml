objects:
- apiVersion: v1
  kind: Service
  metadata: {name: kube-dns, namespace: kube-system, labels: {k8s-app: kube-dns}}
  spec: {selector: {k8s-app: kube-dns}, ports: [{name: dns, port: 53, protocol: UDP}]}
- apiVersion: v1
  kind: Pod
  metadata: {name: coredns-1, namespace: kube-system, labels: {k8s-app: kube-dns}}
  spec:
    nodeName: worker-1
    containers: [{name: main}]
  status: {phase: Running, conditions: [{type: Ready, status: "True"}]}
- apiVersion: v1
  kind: Pod
  metadata: {name: coredns-2, namespace: kube-system, labels: {k8s-app: kube-dns}}
  spec:
    nodeName: worker-2
    containers: [{name: main}]
  status: {phase: Running, conditions: [{type: Ready, status: "True"}]}
- apiVersion: policy/v1
  kind: PodDisruptionBudget
  metadata: {name: coredns, namespace: kube-system}
  spec: {maxUnavailable: 1, selector: {matchLabels: {k8s-app: kube-dns}}}

cases:
  passes-redundant: {}

  fails-no-budget:
    change:
      PodDisruptionBudget kube-system/coredns: null
    finds: Service kube-system/kube-dns PodDisruptionBudget

  fails-one-ready:
    change:
      Pod kube-system/coredns-2 status.conditions[0].status: "False"
    finds: Service kube-system/kube-dns 1 Ready

  fails-same-node:
    change:
      Pod kube-system/coredns-2 spec.nodeName: worker-1
    finds: Service kube-system/kube-dns nodeName

  unknown-no-dns-service:
    change:
      Service kube-system/kube-dns: null
