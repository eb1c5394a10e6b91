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
  passes-one: {}

  fails-none:
    change:
      PodDisruptionBudget shop/web: null
    finds: Deployment shop/web selects

  fails-two:
    add:
    - apiVersion: policy/v1
      kind: PodDisruptionBudget
      metadata: {name: all, namespace: shop}
      spec: {maxUnavailable: 1, selector: {}}
    finds: Deployment shop/web all, web

  fails-all-may-go:
    change:
      PodDisruptionBudget shop/web spec.maxUnavailable: 100%
    finds: Deployment shop/web evictions

  fails-the-pods-of-another-workload-make-up-the-number:
    change:
      PodDisruptionBudget shop/web spec.maxUnavailable: 2
    add:
    - apiVersion: apps/v1
      kind: Deployment
      metadata: {name: other, namespace: shop}
      spec:
        replicas: 3
        selector: {matchLabels: {app: web, name: other}}
        template:
          metadata: {labels: {app: web, name: other}}
          spec:
            containers: [{name: web, image: web}]
    finds: Deployment shop/web evictions
