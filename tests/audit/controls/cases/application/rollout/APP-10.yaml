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
  # 25 % of 7, rounded down, is 1
  passes-default-share-of-seven:
    change:
      Deployment shop/web spec.replicas: 7

  # The update rounds down, the budget up
  passes-same-percentage:
    change:
      Deployment shop/web spec.replicas: null
      Deployment shop/web spec.strategy: {rollingUpdate: {maxUnavailable: 34%}}
      PodDisruptionBudget shop/web spec.maxUnavailable: 34%
    add:
    - apiVersion: autoscaling/v2
      kind: HorizontalPodAutoscaler
      metadata: {name: web, namespace: shop}
      spec: {scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}, minReplicas: 2, maxReplicas: 50}

  # 6 pods together; each update leaves at least 4
  passes-shared-budget:
    change:
      Deployment shop/web spec.strategy: {rollingUpdate: {maxUnavailable: 1}}
      PodDisruptionBudget shop/web spec: {minAvailable: 4, selector: {matchLabels: {app: web}}}
    add:
    - apiVersion: apps/v1
      kind: Deployment
      metadata: {name: api, namespace: shop}
      spec:
        replicas: 4
        selector: {matchLabels: {app: web, part: api}}
        strategy: {rollingUpdate: {maxUnavailable: 2}}
        template:
          metadata: {labels: {app: web, part: api}}
          spec:
            containers:
            - name: api
              image: registry.example/web:1

  # 25 % of 8 is 2
  fails-default-share-of-eight:
    change:
      Deployment shop/web spec.replicas: 8
    finds: Deployment shop/web with 8 pods a rolling update leaves 6 requires 7

  # Fits with 4 to 7 replicas, not with 8
  fails-once-scaled-up:
    change:
      Deployment shop/web spec.replicas: null
    add:
    - apiVersion: autoscaling/v2
      kind: HorizontalPodAutoscaler
      metadata: {name: web, namespace: shop}
      spec: {scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}, minReplicas: 4, maxReplicas: 8}
    finds: Deployment shop/web with 8 pods

  # Half of 6 are unavailable; 51 % of 6 is 4
  fails-rounding-up-against-down:
    change:
      Deployment shop/web spec.replicas: 6
      Deployment shop/web spec.strategy: {rollingUpdate: {maxUnavailable: 50%}}
      PodDisruptionBudget shop/web spec: {minAvailable: 51%, selector: {matchLabels: {app: web}}}
    finds: Deployment shop/web leaves 3 requires 4

  fails-statefulset:
    change:
      Deployment shop/web: null
    add:
    - apiVersion: apps/v1
      kind: StatefulSet
      metadata: {name: db, namespace: shop}
      spec:
        replicas: 5
        selector: {matchLabels: {app: web}}
        updateStrategy: {rollingUpdate: {maxUnavailable: 2}}
        template:
          metadata: {labels: {app: web}}
          spec:
            containers:
            - name: db
              image: registry.example/web:1
    finds: StatefulSet shop/db spec.updateStrategy.rollingUpdate.maxUnavailable 2

  fails-update-takes-two:
    change:
      Deployment shop/web spec.replicas: 4
      Deployment shop/web spec.strategy: {rollingUpdate: {maxUnavailable: 2}}
    finds: Deployment shop/web maxUnavailable 2 with 4 pods a rolling update leaves 2

  skips-budget-that-keeps-all-and-no-budget:
    change:
      PodDisruptionBudget shop/web: null
    add:
    - apiVersion: apps/v1
      kind: DaemonSet
      metadata: {name: agent, namespace: shop}
      spec:
        selector: {matchLabels: {app: agent}}
        template:
          metadata: {labels: {app: agent}}
          spec:
            containers:
            - name: agent
              image: registry.example/web:1
