objects:
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: activator, namespace: knative-serving}
  spec:
    replicas: 2
    selector: {matchLabels: {app: activator}}
    template:
      metadata: {labels: {app: activator}}
      spec:
        containers: [{name: activator, image: "gcr.io/knative-releases/knative.dev/serving/cmd/activator:v1.19"}]
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: autoscaler, namespace: knative-serving}
  spec:
    replicas: 2
    selector: {matchLabels: {app: autoscaler}}
    template:
      metadata: {labels: {app: autoscaler}}
      spec:
        containers: [{name: autoscaler, image: "gcr.io/knative-releases/knative.dev/serving/cmd/autoscaler:v1.19"}]
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: controller, namespace: knative-serving}
  spec:
    replicas: 2
    selector: {matchLabels: {app: controller}}
    template:
      metadata: {labels: {app: controller}}
      spec:
        containers: [{name: controller, image: "gcr.io/knative-releases/knative.dev/serving/cmd/controller:v1.19"}]
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: webhook, namespace: knative-serving}
  spec:
    replicas: 2
    selector: {matchLabels: {app: webhook}}
    template:
      metadata: {labels: {app: webhook}}
      spec:
        containers: [{name: webhook, image: "gcr.io/knative-releases/knative.dev/serving/cmd/webhook:v1.19"}]

cases:
  passes-eighty-percent-of-five:
    change:
      Deployment knative-serving/activator spec.replicas: 5
    add:
    - apiVersion: policy/v1
      kind: PodDisruptionBudget
      metadata: {name: activator-pdb, namespace: knative-serving}
      spec: {minAvailable: 80%, selector: {matchLabels: {app: activator}}}

  passes-live:
    change:
      Deployment knative-serving/activator status: {replicas: 2, readyReplicas: 2}
      Deployment knative-serving/autoscaler status: {replicas: 2, readyReplicas: 2}
      Deployment knative-serving/controller status: {replicas: 2, readyReplicas: 2}
      Deployment knative-serving/webhook status: {replicas: 2, readyReplicas: 2}
    taken: 2026-01-01T12:00:00+00:00

  passes-two-and-drainable:
    add:
    - apiVersion: policy/v1
      kind: PodDisruptionBudget
      metadata: {name: activator-pdb, namespace: knative-serving}
      spec: {minAvailable: 50%, selector: {matchLabels: {app: activator}}}
    - apiVersion: policy/v1
      kind: PodDisruptionBudget
      metadata: {name: webhook-pdb, namespace: knative-serving}
      spec: {maxUnavailable: 1, selector: {matchLabels: {app: webhook}}}

  fails-autoscaler-minimum-of-one:
    add:
    - apiVersion: autoscaling/v2
      kind: HorizontalPodAutoscaler
      metadata: {name: activator, namespace: knative-serving}
      spec: {scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: activator}, minReplicas: 1, maxReplicas: 5}
    finds: Deployment knative-serving/activator minReplicas

  fails-eighty-percent-of-one:
    change:
      Deployment knative-serving/activator spec.replicas: 1
    add:
    - apiVersion: autoscaling/v2
      kind: HorizontalPodAutoscaler
      metadata: {name: activator, namespace: knative-serving}
      spec: {scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: activator}, minReplicas: 1, maxReplicas: 5}
    - apiVersion: policy/v1
      kind: PodDisruptionBudget
      metadata: {name: activator-pdb, namespace: knative-serving}
      spec: {minAvailable: 80%, selector: {matchLabels: {app: activator}}}
    finds:
    - Deployment knative-serving/activator minReplicas
    - PodDisruptionBudget knative-serving/activator-pdb spec.minAvailable 80%

  fails-eighty-percent-of-two:
    add:
    - apiVersion: policy/v1
      kind: PodDisruptionBudget
      metadata: {name: webhook-pdb, namespace: knative-serving}
      spec: {minAvailable: 80%, selector: {matchLabels: {app: webhook}}}
    finds: PodDisruptionBudget knative-serving/webhook-pdb 2 of 2

  fails-not-ready-and-missing:
    change:
      Deployment knative-serving/activator status: {replicas: 2, readyReplicas: 1}
      Deployment knative-serving/autoscaler status: {replicas: 2, readyReplicas: 2}
      Deployment knative-serving/controller status: {replicas: 2, readyReplicas: 2}
      Deployment knative-serving/webhook: null
    taken: 2026-01-01T12:00:00+00:00
    finds:
    - Deployment knative-serving/activator status.readyReplicas
    - Deployment knative-serving/webhook does not exist

  fails-one-controller:
    change:
      Deployment knative-serving/controller spec.replicas: 1
    finds: Deployment knative-serving/controller spec.replicas

  skips-no-knative:
    objects:
    - apiVersion: apps/v1
      kind: Deployment
      metadata: {name: activator, namespace: shop}
      spec:
        replicas: 2
        selector: {matchLabels: {app: activator}}
        template:
          metadata: {labels: {app: activator}}
          spec:
            containers: [{name: activator, image: "registry.example/web:1"}]
---
objects:
- apiVersion: operator.knative.dev/v1beta1
  kind: KnativeServing
  metadata: {name: knative-serving, namespace: knative-serving}
  spec: {high-availability: {replicas: 2}}

cases:
  passes-operator: {}

  fails-operator-told-one:
    change:
      KnativeServing knative-serving/knative-serving spec.high-availability.replicas: 1
    finds: KnativeServing knative-serving/knative-serving spec.high-availability.replicas

  unknown-replicas-are-no-number:
    change:
      KnativeServing knative-serving/knative-serving spec.high-availability.replicas: ${N}

  unknown-the-operator-decides:
    change:
      KnativeServing knative-serving/knative-serving spec: {version: "1.19"}
