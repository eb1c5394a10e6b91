objects:
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: cluster-autoscaler, namespace: kube-system}
  spec:
    selector: {matchLabels: {app: x}}
    template:
      metadata: {labels: {app: x}}
      spec:
        priorityClassName: system-node-critical
        containers: [{name: c}]
  status: {desiredNumberScheduled: 2, numberReady: 2, numberMisscheduled: 0}

cases:
  passes-autoscaler: {}

  passes-karpenter:
    objects:
    - apiVersion: karpenter.sh/v1
      kind: NodePool
      metadata: {name: default}

  passes-status:
    objects:
    - apiVersion: v1
      kind: ConfigMap
      metadata: {name: cluster-autoscaler-status, namespace: kube-system}

  fails-scaled-to-zero:
    change:
      Deployment kube-system/cluster-autoscaler spec.replicas: 0
    finds: cluster Karpenter

  unknown-managed:
    objects:
    - apiVersion: v1
      kind: Node
      metadata: {name: worker-1, labels: {kubernetes.io/hostname: worker-1}}
      status:
        conditions: [{type: Ready, status: "True"}]
        addresses: [{type: InternalIP, address: 10.0.0.1}]
    profile: managed
