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
  spec: {maxUnavailable: 1, selector: {matchLabels: {app: web}}}

cases:
  passes-selected: {}

  passes-empty-selector-is-the-namespace:
    change:
      PodDisruptionBudget shop/web spec.selector: {}

  passes-not-in-an-absent-label:
    change:
      PodDisruptionBudget shop/web spec.selector: {matchExpressions: [{key: track, operator: NotIn, values: [canary]}]}

  fails-labels-must-all-match:
    change:
      PodDisruptionBudget shop/web spec.selector.matchExpressions: [{key: tier, operator: Exists}]
    finds: Deployment shop/web

  fails-none:
    change:
      PodDisruptionBudget shop/web: null
    finds: Deployment shop/web

  fails-other-namespace:
    change:
      PodDisruptionBudget shop/web metadata.namespace: other
    finds: Deployment shop/web

  skips-single-replica:
    change:
      Deployment shop/web spec.replicas: 1
      PodDisruptionBudget shop/web: null

  skips-pods-that-must-share-a-node:
    change:
      Deployment shop/web spec.template.spec.affinity:
        podAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
          - {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: web}}}
      PodDisruptionBudget shop/web: null
