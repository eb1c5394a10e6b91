objects:
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: web, namespace: shop}
  spec:
    replicas: 3
    selector: {matchLabels: {app: web}}
    template:
      metadata: {labels: {app: web}}
      spec:
        containers:
        - name: web
          image: registry.example/web:1
- apiVersion: policy/v1
  kind: PodDisruptionBudget
  metadata: {name: web, namespace: shop}
  spec: {minAvailable: 2, selector: {matchLabels: {app: web}}}

cases:
  # An unhealthy pod has used up the allowed disruptions; another control reports that
  passes-observed-unhealthy:
    change:
      PodDisruptionBudget shop/web status:
        expectedPods: 3
        currentHealthy: 2
        desiredHealthy: 2
        disruptionsAllowed: 0
    taken: 2026-01-01T12:00:00+00:00

  # The controller expects no pod then, and so allows no disruption
  fails-no-number:
    change:
      PodDisruptionBudget shop/web spec.minAvailable: null
    finds: PodDisruptionBudget shop/web spec.maxUnavailable None

  fails-no-number-in-a-cluster:
    change:
      PodDisruptionBudget shop/web spec.minAvailable: null
      PodDisruptionBudget shop/web status: {expectedPods: 0, currentHealthy: 3, disruptionsAllowed: 0}
    taken: 2026-01-01T12:00:00+00:00
    finds: PodDisruptionBudget shop/web spec.maxUnavailable None

  # 1 % of 2 is 0.02, and rounds up: one pod may go
  passes-percentage-rounds-up:
    change:
      Deployment shop/web spec.replicas: 2
      PodDisruptionBudget shop/web spec: {maxUnavailable: 1%, selector: {matchLabels: {app: web}}}

  # Both workloads carry the label: three pods, of which two must stay
  passes-two-workloads-together:
    change:
      Deployment shop/web spec.replicas: 2
    add:
    - apiVersion: apps/v1
      kind: Deployment
      metadata: {name: web-canary, namespace: shop}
      spec:
        replicas: 1
        selector: {matchLabels: {app: web}}
        template:
          metadata: {labels: {app: web}}
          spec:
            containers:
            - name: web
              image: registry.example/web:1

  fails-against-the-autoscalers-minimum:
    change:
      Deployment shop/web spec.replicas: 8
    add:
    - apiVersion: autoscaling/v2
      kind: HorizontalPodAutoscaler
      metadata: {name: web, namespace: shop}
      spec: {scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}, minReplicas: 2, maxReplicas: 5}
    finds: PodDisruptionBudget shop/web 2

  fails-all-must-stay:
    change:
      Deployment shop/web spec.replicas: 2
    finds: PodDisruptionBudget shop/web spec.minAvailable 2

  fails-none-may-go:
    change:
      PodDisruptionBudget shop/web spec: {maxUnavailable: 0, selector: {matchLabels: {app: web}}}
    finds: PodDisruptionBudget shop/web spec.maxUnavailable 0

  fails-observed-no-room:
    change:
      PodDisruptionBudget shop/web status:
        expectedPods: 2
        currentHealthy: 2
        desiredHealthy: 2
        disruptionsAllowed: 0
    taken: 2026-01-01T12:00:00+00:00
    finds: PodDisruptionBudget shop/web status.disruptionsAllowed

  # 80 % of 3 is 2.4, and rounds up to 3
  fails-percentage-rounds-up:
    change:
      PodDisruptionBudget shop/web spec.minAvailable: 80%
    finds: PodDisruptionBudget shop/web 80%

  # Whatever it selects in other manifests
  fails-keeps-all-of-a-workload-elsewhere:
    change:
      PodDisruptionBudget shop/web spec: {minAvailable: 100%, selector: {matchLabels: {app: elsewhere}}}
    finds: PodDisruptionBudget shop/web spec.minAvailable 100% never

  skips-selects-nothing:
    change:
      Deployment shop/web spec.replicas: 2
      PodDisruptionBudget shop/web spec.selector.matchLabels.app: gone
