objects:
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: istiod, namespace: istio-system}
  spec:
    replicas: 2
    selector: {matchLabels: {app: istiod}}
    template:
      metadata: {labels: {app: istiod}}
      spec:
        containers: [{name: istiod, image: "docker.io/istio/pilot:1.27.0"}]
- apiVersion: policy/v1
  kind: PodDisruptionBudget
  metadata: {name: istiod, namespace: istio-system}
  spec: {minAvailable: 1, selector: {matchLabels: {app: istiod}}}

cases:
  passes-old-revision-scaled-to-zero:
    add:
    - apiVersion: apps/v1
      kind: Deployment
      metadata: {name: istiod-1-26, namespace: istio-system}
      spec:
        replicas: 0
        selector: {matchLabels: {app: istiod, istio.io/rev: 1-26}}
        template:
          metadata: {labels: {app: istiod, istio.io/rev: 1-26}}
          spec:
            containers: [{name: istiod-1-26, image: "docker.io/istio/pilot:1.26.0"}]

  passes-two:
    change:
      Deployment istio-system/istiod spec.replicas: 1
    add:
    - apiVersion: autoscaling/v2
      kind: HorizontalPodAutoscaler
      metadata: {name: istiod, namespace: istio-system}
      spec: {scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: istiod}, minReplicas: 2, maxReplicas: 5}

  fails-autoscaler-minimum-of-one:
    change:
      Deployment istio-system/istiod spec.replicas: 3
    add:
    - apiVersion: autoscaling/v2
      kind: HorizontalPodAutoscaler
      metadata: {name: istiod, namespace: istio-system}
      spec: {scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: istiod}, minReplicas: 1, maxReplicas: 5}
    finds: Deployment istio-system/istiod minReplicas

  fails-no-budget:
    change:
      PodDisruptionBudget istio-system/istiod: null
    finds: Deployment istio-system/istiod PodDisruptionBudget

  fails-one-replica:
    change:
      Deployment istio-system/istiod spec.replicas: 1
    finds: Deployment istio-system/istiod spec.replicas 1

  fails-sail:
    objects:
    - apiVersion: sailoperator.io/v1
      kind: Istio
      metadata: {name: default}
      spec: {version: v1.27.0, values: {pilot: {autoscaleMin: 1}}}
    finds: Istio default spec.values.pilot.autoscaleMin

  skips-no-mesh:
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
    - apiVersion: v1
      kind: Service
      metadata: {name: web, namespace: shop}
      spec: {selector: {app: web}, ports: [{port: 80, targetPort: 8080}]}

  unknown-control-plane-elsewhere:
    objects:
    - apiVersion: networking.istio.io/v1
      kind: VirtualService
      metadata: {name: web, namespace: shop}
      spec: {hosts: [web], http: [{route: [{destination: {host: web}}]}]}
    taken: 2026-01-01T12:00:00+00:00
---
objects:
- apiVersion: install.istio.io/v1alpha1
  kind: IstioOperator
  metadata: {name: installed, namespace: istio-system}
  spec:
    profile: default
    components: {pilot: {k8s: {hpaSpec: {minReplicas: 2}}}}

cases:
  passes-operator: {}

  passes-operator-without-autoscaling:
    change:
      IstioOperator istio-system/installed spec.components.pilot.k8s: {replicaCount: 2}
      IstioOperator istio-system/installed spec.values: {pilot: {autoscaleEnabled: false}}

  fails-operator-without-budget:
    change:
      IstioOperator istio-system/installed spec.values: {global: {defaultPodDisruptionBudget: {enabled: false}}}
    finds: IstioOperator istio-system/installed PodDisruptionBudget

  fails-operators-default:
    change:
      IstioOperator istio-system/installed spec.components.pilot.k8s: {resources: {requests: {cpu: 500m}}}
    finds: IstioOperator istio-system/installed spec.components.pilot.k8s.hpaSpec.minReplicas istiod

  unknown-replicas-are-no-number:
    change:
      IstioOperator istio-system/installed spec.components.pilot.k8s.hpaSpec.minReplicas: ${PILOTS}
