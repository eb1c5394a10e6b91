objects:
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: old, namespace: kube-system}
  spec:
    replicas: 0
    selector: {matchLabels: {app: x}}
    template:
      metadata: {labels: {app: x}}
      spec:
        containers: [{name: c}]
  status: {desiredNumberScheduled: 2, numberReady: 2, numberMisscheduled: 0}
- apiVersion: apps/v1
  kind: DaemonSet
  metadata: {name: kube-proxy, namespace: kube-system}
  spec:
    selector: {matchLabels: {app: x}}
    template:
      metadata: {labels: {app: x}}
      spec:
        priorityClassName: system-node-critical
        containers: [{name: c}]
  status: {desiredNumberScheduled: 2, numberReady: 2, numberMisscheduled: 0}

cases:
  passes-critical:
    change:
      Deployment kube-system/old: null

  fails-class-of-ones-own:
    change:
      Deployment kube-system/old: null
      DaemonSet kube-system/kube-proxy spec.template.spec.priorityClassName: important
    finds: DaemonSet kube-system/kube-proxy important

  fails-none:
    change:
      Deployment kube-system/old metadata.name: dashboard
      Deployment kube-system/old spec.replicas: null
      DaemonSet kube-system/kube-proxy: null
    finds: Deployment kube-system/dashboard priorityClassName

  skips-application-and-scaled-to-zero:
    change:
      DaemonSet kube-system/kube-proxy metadata: {name: web, namespace: shop}
      DaemonSet kube-system/kube-proxy spec.template.spec.priorityClassName: null
