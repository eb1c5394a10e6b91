objects:
- apiVersion: apiregistration.k8s.io/v1
  kind: APIService
  metadata: {name: v1.metrics.k8s.io}
  spec: {group: metrics.k8s.io, version: v1, service: {namespace: shop, name: check}}
  status: {conditions: [{type: Available, status: "True", reason: Said, message: so}]}
- apiVersion: discovery.k8s.io/v1
  kind: EndpointSlice
  metadata: {name: check-x, namespace: shop, labels: {kubernetes.io/service-name: check}}
  addressType: IPv4
  endpoints:
  - {addresses: [10.1.0.1], nodeName: worker-1, conditions: {ready: true}}
  - {addresses: [10.1.0.2], nodeName: worker-2, conditions: {ready: true}}

cases:
  passes-two:
    add:
    - apiVersion: apiregistration.k8s.io/v1
      kind: APIService
      metadata: {name: v1.apps}
      spec: {group: apps, version: v1}

  fails-nobody-serves-what-an-autoscaler-needs:
    objects:
    - apiVersion: autoscaling/v2
      kind: HorizontalPodAutoscaler
      metadata: {name: web, namespace: shop}
      spec:
        scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}
        maxReplicas: 3
        metrics: [{type: Resource, resource: {name: cpu, target: {type: Utilization, averageUtilization: 70}}}]
    finds: HorizontalPodAutoscaler shop/web spec.metrics

  fails-one-endpoint:
    change:
      EndpointSlice shop/check-x endpoints[1]: null
    finds: APIService v1.metrics.k8s.io 1 Ready

  fails-unavailable:
    change:
      APIService v1.metrics.k8s.io status.conditions[0].status: "False"
    finds: APIService v1.metrics.k8s.io available Said

  skips-external-metrics-only:
    objects:
    - apiVersion: autoscaling/v2
      kind: HorizontalPodAutoscaler
      metadata: {name: web, namespace: shop}
      spec:
        scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}
        maxReplicas: 3
        metrics: [{type: External, external: {metric: {name: queue}, target: {type: Value, value: 30}}}]

  skips-none:
    objects:
    - apiVersion: apiregistration.k8s.io/v1
      kind: APIService
      metadata: {name: v1.apps}
      spec: {group: apps, version: v1}
    - apiVersion: apiregistration.k8s.io/v1
      kind: APIService
      metadata: {name: v1.custom.metrics.k8s.io}
      spec: {group: custom.metrics.k8s.io, version: v1, service: {namespace: shop, name: check}}
      status: {conditions: [{type: Available, status: "False", reason: Said, message: so}]}
