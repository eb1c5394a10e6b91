objects:
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: front, namespace: istio-system}
  spec:
    replicas: 2
    selector: {matchLabels: {istio: ingressgateway}}
    template:
      metadata: {labels: {istio: ingressgateway}}
      spec:
        containers: [{name: front, image: "docker.io/istio/proxyv2:1.27.0"}]
- apiVersion: policy/v1
  kind: PodDisruptionBudget
  metadata: {name: front, namespace: istio-system}
  spec: {maxUnavailable: 1, selector: {matchLabels: {istio: ingressgateway}}}

cases:
  passes-two: {}

  passes-daemonset:
    change:
      Deployment istio-system/front kind: DaemonSet
      Deployment istio-system/front spec.replicas: null
      PodDisruptionBudget istio-system/front: null

  fails-injected-gateway:
    objects:
    - apiVersion: apps/v1
      kind: Deployment
      metadata: {name: egress, namespace: shop}
      spec:
        replicas: 1
        selector: {matchLabels: {app: egress}}
        template:
          metadata: {labels: {app: egress}, annotations: {inject.istio.io/templates: gateway}}
          spec:
            containers: [{name: egress, image: "auto"}]
    - apiVersion: policy/v1
      kind: PodDisruptionBudget
      metadata: {name: egress, namespace: shop}
      spec: {maxUnavailable: 1, selector: {matchLabels: {app: egress}}}
    finds: Deployment shop/egress spec.replicas

  fails-no-budget:
    change:
      PodDisruptionBudget istio-system/front: null
    finds: Deployment istio-system/front PodDisruptionBudget

  fails-one-replica:
    change:
      Deployment istio-system/front spec.replicas: 1
    finds: Deployment istio-system/front spec.replicas

  skips-scaled-to-zero:
    change:
      Deployment istio-system/front spec.replicas: 0
      PodDisruptionBudget istio-system/front: null

  skips-sidecars:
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
            initContainers: [{name: istio-proxy, image: docker.io/istio/proxyv2:1.27.0, restartPolicy: Always}]
            containers: [{name: web, image: "registry.example/web:1"}]
---
objects:
- apiVersion: install.istio.io/v1alpha1
  kind: IstioOperator
  metadata: {name: installed, namespace: istio-system}
  spec:
    profile: default
    components:
      ingressGateways:
        - {name: istio-ingressgateway, enabled: true, k8s: {hpaSpec: {minReplicas: 2}}}
        - {name: inner, enabled: false}

cases:
  passes-operators-gateways: {}

  fails-operators-gateway:
    change:
      IstioOperator istio-system/installed spec.components.ingressGateways:
      - {name: istio-ingressgateway, k8s: {resources: {requests: {cpu: 100m}}}}
    finds: IstioOperator istio-system/installed spec.components.ingressGateways[0].k8s.hpaSpec.minReplicas

  fails-profiles-own-gateway:
    change:
      IstioOperator istio-system/installed spec.components: null
    finds: IstioOperator istio-system/installed istio-ingressgateway 1 replica(s)
