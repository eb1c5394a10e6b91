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
  passes-scaled-to-zero:
    change:
      Deployment shop/web spec.replicas: 0

  # An empty selector is its own namespace only
  passes-side-by-side:
    add:
    - apiVersion: apps/v1
      kind: Deployment
      metadata: {name: api, namespace: shop}
      spec:
        replicas: 2
        selector: {matchLabels: {app: api, tier: back}}
        template:
          metadata: {labels: {app: api, tier: back}}
          spec:
            containers:
            - name: api
              image: registry.example/web:1
    - apiVersion: policy/v1
      kind: PodDisruptionBudget
      metadata: {name: api, namespace: shop}
      spec: {maxUnavailable: 1, selector: {matchExpressions: [{key: tier, operator: Exists}]}}
    - apiVersion: policy/v1
      kind: PodDisruptionBudget
      metadata: {name: web, namespace: shop-test}
      spec: {maxUnavailable: 1, selector: {}}
    - apiVersion: apps/v1
      kind: Deployment
      metadata: {name: web, namespace: shop-test}
      spec:
        replicas: 2
        selector: {matchLabels: {app: web}}
        template:
          metadata: {labels: {app: web}}
          spec:
            containers:
            - name: web
              image: registry.example/web:1

  fails-member-under-two:
    change:
      Deployment shop/web: null
      PodDisruptionBudget shop/web spec.selector.matchLabels.app: db
    add:
    - apiVersion: apps/v1
      kind: StatefulSet
      metadata: {name: db, namespace: shop}
      spec:
        replicas: 2
        selector: {matchLabels: {app: db}}
        template:
          metadata: {labels: {app: db}}
          spec:
            containers:
            - name: db
              image: registry.example/web:1
    - apiVersion: v1
      kind: Pod
      metadata:
        name: db-0
        namespace: shop
        labels: {app: db, statefulset.kubernetes.io/pod-name: db-0}
        ownerReferences: [{kind: StatefulSet, name: db, controller: true}]
      spec: {containers: [{name: db}]}
      status: {phase: Running}
    - apiVersion: policy/v1
      kind: PodDisruptionBudget
      metadata: {name: first, namespace: shop}
      spec: {maxUnavailable: 0, selector: {matchLabels: {statefulset.kubernetes.io/pod-name: db-0}}}
    taken: 2026-01-01T12:00:00+00:00
    finds: StatefulSet shop/db first, web

  fails-no-selector:
    change:
      PodDisruptionBudget shop/web spec.selector: null
    finds: PodDisruptionBudget shop/web spec.selector no selector

  fails-selects-nothing:
    change:
      PodDisruptionBudget shop/web spec.selector.matchLabels.app: wbe
    finds: PodDisruptionBudget shop/web spec.selector wbe

  fails-two:
    add:
    - apiVersion: policy/v1
      kind: PodDisruptionBudget
      metadata: {name: all, namespace: shop}
      spec: {minAvailable: 1, selector: {}}
    finds: Deployment shop/web all, web

  skips-no-budget:
    change:
      PodDisruptionBudget shop/web: null

  unknown-the-cluster-brings-the-pods:
    change:
      Deployment shop/web: null
      PodDisruptionBudget shop/web metadata.namespace: kube-system

  unknown-an-operator-makes-the-pods:
    change:
      Deployment shop/web: null
      PodDisruptionBudget shop/web spec.selector.matchLabels: {cluster: db}
    add:
    - apiVersion: postgresql.example.com/v1
      kind: Cluster
      metadata: {name: db, namespace: shop}
