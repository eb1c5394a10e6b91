objects:
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: web, namespace: shop}
  spec:
    selector: {matchLabels: {app: web}}
    template:
      metadata: {labels: {app: web}}
      spec:
        containers:
        - name: web
          image: registry.example/web:1
          resources: {requests: {cpu: 100m, memory: 64Mi}, limits: {memory: 128Mi}}
- apiVersion: autoscaling/v2
  kind: HorizontalPodAutoscaler
  metadata: {name: web, namespace: shop}
  spec: {scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}, minReplicas: 2, maxReplicas: 5}
  status:
    currentReplicas: 5
    conditions:
    - {type: AbleToScale, status: "True"}
    - {type: ScalingActive, status: "True"}
    - {type: ScalingLimited, status: "True", reason: TooManyReplicas, lastTransitionTime: 2026-01-01T11:45:00Z}

cases:
  # For 15 minutes exactly
  passes-at-the-maximum-for-a-while: {}

  passes-held-at-the-minimum:
    change:
      HorizontalPodAutoscaler shop/web status.currentReplicas: 2
      HorizontalPodAutoscaler shop/web status.conditions[2].reason: TooFewReplicas
      HorizontalPodAutoscaler shop/web status.conditions[2].lastTransitionTime: 2026-01-01T01:00:00Z

  # For 16 minutes
  fails-held-at-the-maximum:
    change:
      HorizontalPodAutoscaler shop/web status.conditions[2].lastTransitionTime: 2026-01-01T11:44:00Z
    finds: HorizontalPodAutoscaler shop/web spec.maxReplicas 5

  fails-no-metrics:
    change:
      HorizontalPodAutoscaler shop/web status.conditions:
      - {type: AbleToScale, status: "True"}
      - {type: ScalingActive, status: "False", reason: FailedGetResourceMetric, message: no metrics}
    finds: HorizontalPodAutoscaler shop/web ScalingActive FailedGetResourceMetric

  fails-no-target:
    change:
      Deployment shop/web: null
      HorizontalPodAutoscaler shop/web status.conditions: [{type: AbleToScale, status: "False", reason: FailedGetScale}]
    finds: HorizontalPodAutoscaler shop/web AbleToScale FailedGetScale

  skips-target-scaled-to-zero:
    change:
      Deployment shop/web spec.replicas: 0
      HorizontalPodAutoscaler shop/web status:
        currentReplicas: 0
        conditions:
        - {type: AbleToScale, status: "True"}
        - {type: ScalingActive, status: "False", reason: ScalingDisabled}

  unknown-not-looked-at:
    change:
      HorizontalPodAutoscaler shop/web status: null
