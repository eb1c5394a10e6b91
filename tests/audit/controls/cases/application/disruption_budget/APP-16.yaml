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
  spec: {maxUnavailable: 1, unhealthyPodEvictionPolicy: AlwaysAllow, selector: {matchLabels: {app: web}}}

cases:
  passes-always: {}

  fails-default:
    change:
      PodDisruptionBudget shop/web spec.unhealthyPodEvictionPolicy: null
    finds: PodDisruptionBudget shop/web spec.unhealthyPodEvictionPolicy None

  fails-said-so:
    change:
      PodDisruptionBudget shop/web spec.unhealthyPodEvictionPolicy: IfHealthyBudget
    finds: PodDisruptionBudget shop/web spec.unhealthyPodEvictionPolicy IfHealthyBudget

  # APP-15 says that it selects nothing
  skips-budget-of-nothing:
    change:
      Deployment shop/web: null
      PodDisruptionBudget shop/web spec.unhealthyPodEvictionPolicy: null

  skips-an-operators:
    objects:
    - apiVersion: policy/v1
      kind: PodDisruptionBudget
      metadata: {name: web, namespace: shop, ownerReferences: [{kind: Cluster, name: db, controller: true}]}
      spec: {maxUnavailable: 1, selector: {matchLabels: {app: web}}}

  skips-system-namespace:
    taken: 2026-01-01T12:00:00Z
    objects:
    - apiVersion: policy/v1
      kind: PodDisruptionBudget
      metadata: {name: web, namespace: kube-system}
      spec: {maxUnavailable: 1, selector: {matchLabels: {app: web}}}
