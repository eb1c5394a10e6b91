objects:
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: web, namespace: shop, generation: 1}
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
  spec: {selector: {app: web}, ports: [{port: 80, targetPort: http}]}
- apiVersion: discovery.k8s.io/v1
  kind: EndpointSlice
  metadata: {name: web-ipv4, namespace: shop, labels: {kubernetes.io/service-name: web}}
  addressType: IPv4
  endpoints: [{addresses: [10.1.0.1], conditions: {ready: true}}, {addresses: [10.1.0.2], conditions: {ready: true}}]

cases:
  passes-two: {}

  passes-one-member-beside:
    change:
      Deployment shop/web kind: StatefulSet
      Deployment shop/web metadata.name: db
      Service shop/web metadata.name: db
      EndpointSlice shop/web-ipv4 metadata: {name: db-ipv4, namespace: shop, labels: {kubernetes.io/service-name: db}}
    add:
    - apiVersion: v1
      kind: Service
      metadata: {name: db-0, namespace: shop}
      spec: {selector: {statefulset.kubernetes.io/pod-name: db-0}, ports: [{port: 80, targetPort: http}]}
    - apiVersion: discovery.k8s.io/v1
      kind: EndpointSlice
      metadata: {name: db-0-ipv4, namespace: shop, labels: {kubernetes.io/service-name: db-0}}
      addressType: IPv4
      endpoints: [{addresses: [10.1.0.1], conditions: {ready: true}}]

  fails-none:
    change:
      EndpointSlice shop/web-ipv4: null
    finds: Service shop/web 0

  fails-one:
    change:
      EndpointSlice shop/web-ipv4 endpoints[1].conditions.ready: false
    finds: Service shop/web 10.1.0.1

  fails-published-but-not-serving:
    change:
      Service shop/web spec.publishNotReadyAddresses: true
      EndpointSlice shop/web-ipv4 endpoints[1].conditions.serving: false
    finds: Service shop/web 1 Ready

  skips-scaled-to-zero:
    change:
      Deployment shop/web spec.replicas: 0
      EndpointSlice shop/web-ipv4: null
