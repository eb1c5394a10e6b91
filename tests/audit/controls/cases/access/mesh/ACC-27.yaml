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
- apiVersion: networking.istio.io/v1
  kind: DestinationRule
  metadata: {name: web, namespace: shop}
  spec:
    host: web
    trafficPolicy: {connectionPool: {tcp: {maxConnections: 100}}}
    subsets: [{name: v1, labels: {version: v1}, trafficPolicy: {outlierDetection: {}}}]

cases:
  passes-pending-requests:
    change:
      DestinationRule shop/web spec:
        host: web
        trafficPolicy: {connectionPool: {http: {http1MaxPendingRequests: 100, maxRequestsPerConnection: 10}}}

  passes-subset-inherits:
    add:
    - apiVersion: v1
      kind: Namespace
      metadata: {name: shop, labels: {istio-injection: enabled}}

  fails-no-limits:
    change:
      DestinationRule shop/web spec:
        host: web
        trafficPolicy: {outlierDetection: {consecutive5xxErrors: 5, maxEjectionPercent: 50}}
    finds: DestinationRule shop/web spec.trafficPolicy.connectionPool

  fails-no-rule:
    change:
      DestinationRule shop/web: null
    add:
    - apiVersion: v1
      kind: Namespace
      metadata: {name: shop, labels: {istio-injection: enabled}}
    finds: Service shop/web no DestinationRule

  fails-only-reuse-is-bounded:
    change:
      DestinationRule shop/web spec:
        host: web
        trafficPolicy: {connectionPool: {tcp: {connectTimeout: 1s}, http: {maxRequestsPerConnection: 1}}}
    finds: DestinationRule shop/web spec.trafficPolicy.connectionPool

  fails-subset-of-its-own:
    change:
      DestinationRule shop/web spec.subsets[0].trafficPolicy: {connectionPool: {http: {maxRequestsPerConnection: 1}}}
    finds: DestinationRule shop/web spec.subsets[0].trafficPolicy.connectionPool

  skips-not-in-the-mesh:
    change:
      DestinationRule shop/web: null
