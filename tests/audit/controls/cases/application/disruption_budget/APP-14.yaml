objects:
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: web, namespace: shop}
  spec:
    replicas: 2
    selector: {matchLabels: {app: web}}
    template:
      metadata: {labels: {app: web}}
      spec:
        containers: [{name: web, image: "registry.example/web:1"}]
- apiVersion: policy/v1
  kind: PodDisruptionBudget
  metadata: {name: web, namespace: shop}
  spec: {maxUnavailable: 50%, selector: {matchLabels: {app: web}}}

cases:
  passes-one-stays: {}

  # Rounded up: one pod
  passes-one-percent:
    change:
      PodDisruptionBudget shop/web spec: {minAvailable: 1%, selector: {matchLabels: {app: web}}}

  fails-all-may-go:
    change:
      Deployment shop/web spec.replicas: 3
      PodDisruptionBudget shop/web spec.maxUnavailable: 100%
    finds: PodDisruptionBudget shop/web spec.maxUnavailable 100%

  fails-as-many-as-there-are:
    change:
      PodDisruptionBudget shop/web spec.maxUnavailable: 2
    finds: PodDisruptionBudget shop/web spec.maxUnavailable 2

  # It blocks every eviction, which APP-13 reports
  passes-no-number:
    change:
      PodDisruptionBudget shop/web spec: {unhealthyPodEvictionPolicy: AlwaysAllow, selector: {matchLabels: {app: web}}}

  fails-none-must-stay:
    change:
      Deployment shop/web spec.replicas: 3
      PodDisruptionBudget shop/web spec: {minAvailable: 0, selector: {matchLabels: {app: web}}}
    finds: PodDisruptionBudget shop/web spec.minAvailable 0

  # 51 % of 2 is 2 pods
  fails-percentage-rounds-up:
    change:
      PodDisruptionBudget shop/web spec.maxUnavailable: 51%
    finds: PodDisruptionBudget shop/web 51%

  fails-pods-of-an-operator:
    objects:
    - apiVersion: policy/v1
      kind: PodDisruptionBudget
      metadata: {name: web, namespace: shop}
      spec: {maxUnavailable: 3, selector: {matchLabels: {app: web}}}
      status: {expectedPods: 3, desiredHealthy: 0, currentHealthy: 3, disruptionsAllowed: 3}
    taken: 2026-01-01T12:00:00+00:00
    finds: PodDisruptionBudget shop/web spec.maxUnavailable 3

  fails-below-the-quorum:
    objects:
    - apiVersion: apps/v1
      kind: StatefulSet
      metadata: {name: etcd, namespace: shop}
      spec:
        replicas: 3
        selector: {matchLabels: {app: etcd}}
        template:
          metadata: {labels: {app: etcd}}
          spec:
            containers: [{name: etcd, image: "registry.example/etcd:3", args: [--initial-cluster=a]}]
    - apiVersion: policy/v1
      kind: PodDisruptionBudget
      metadata: {name: etcd, namespace: shop}
      spec: {minAvailable: 1, selector: {matchLabels: {app: etcd}}}
    finds: PodDisruptionBudget shop/etcd their quorum is 2

  passes-with-the-quorum:
    objects:
    - apiVersion: apps/v1
      kind: StatefulSet
      metadata: {name: etcd, namespace: shop}
      spec:
        replicas: 3
        selector: {matchLabels: {app: etcd}}
        template:
          metadata: {labels: {app: etcd}}
          spec:
            containers: [{name: etcd, image: "registry.example/etcd:3", args: [--initial-cluster=a]}]
    - apiVersion: policy/v1
      kind: PodDisruptionBudget
      metadata: {name: etcd, namespace: shop}
      spec: {minAvailable: 2, selector: {matchLabels: {app: etcd}}}

  skips-single-replica:
    change:
      Deployment shop/web spec.replicas: 1
      PodDisruptionBudget shop/web spec.maxUnavailable: 1
