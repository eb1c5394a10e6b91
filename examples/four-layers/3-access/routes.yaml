# Where requests go, how long they may take, how often they are tried again, and when a backend is left alone.
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata:
  name: api
  namespace: edge
spec:
  hosts: [api.parcel.example]
  gateways: [edge/entry]
  http:
    - name: track
      match:
        - uri: {prefix: /track/}
      timeout: 3s
      retries: {attempts: 2, perTryTimeout: 1s, retryOn: "connect-failure,refused-stream,unavailable,503"}
      route:
        - destination: {host: tracking.parcel.svc.cluster.local, port: {number: 80}, subset: stable}
          weight: 90
        - destination: {host: tracking.parcel.svc.cluster.local, port: {number: 80}, subset: canary}
          weight: 10
    - name: book
      match:
        - uri: {prefix: /book/}
      timeout: 6s
      retries: {attempts: 2, perTryTimeout: 2s, retryOn: "connect-failure,refused-stream"}
      route:
        - destination: {host: booking.parcel.svc.cluster.local, port: {number: 80}}
    - name: quote
      match:
        - uri: {prefix: /quote/}
      timeout: 10s
      retries: {attempts: 1, perTryTimeout: 5s, retryOn: "connect-failure,refused-stream"}
      rewrite: {authority: quote.parcel.svc.cluster.local}
      route:
        - destination: {host: knative-local-gateway.edge.svc.cluster.local, port: {number: 80}}
---
# Failing endpoints are ejected before a client times out: after three consecutive errors, checked every second;
# never more than half of them.
apiVersion: networking.istio.io/v1
kind: DestinationRule
metadata:
  name: tracking
  namespace: parcel
spec:
  host: tracking.parcel.svc.cluster.local
  trafficPolicy:
    loadBalancer: {simple: LEAST_REQUEST}
    connectionPool:
      tcp: {maxConnections: 400, connectTimeout: 1s}
      http: {http1MaxPendingRequests: 100, http2MaxRequests: 800, maxRequestsPerConnection: 1000, maxRetries: 20}
    outlierDetection:
      consecutive5xxErrors: 3
      consecutiveGatewayErrors: 3
      interval: 1s
      baseEjectionTime: 30s
      maxEjectionPercent: 50
  subsets:
    - {name: stable, labels: {version: stable}}
    - {name: canary, labels: {version: canary}}
---
apiVersion: networking.istio.io/v1
kind: DestinationRule
metadata:
  name: booking
  namespace: parcel
spec:
  host: booking.parcel.svc.cluster.local
  trafficPolicy:
    loadBalancer: {simple: LEAST_REQUEST}
    connectionPool:
      tcp: {maxConnections: 200, connectTimeout: 1s}
      http: {http1MaxPendingRequests: 50, http2MaxRequests: 400, maxRequestsPerConnection: 1000, maxRetries: 10}
    outlierDetection:
      consecutive5xxErrors: 3
      consecutiveGatewayErrors: 3
      interval: 1s
      baseEjectionTime: 30s
      maxEjectionPercent: 50
---
# Payments are somebody else's: they stand behind a Service like everything else, with limits of their own, and the
# booking service knows what to answer when they don't (pay on delivery).
apiVersion: v1
kind: Service
metadata:
  name: payments
  namespace: parcel
  labels: {app.kubernetes.io/name: payments}
spec:
  type: ExternalName
  externalName: api.payments.example
  ports:
    - {name: http, port: 80}
---
apiVersion: networking.istio.io/v1
kind: ServiceEntry
metadata:
  name: payments
  namespace: parcel
spec:
  hosts: [api.payments.example]
  location: MESH_EXTERNAL
  resolution: DNS
  ports:
    - {number: 80, name: http, protocol: HTTP, targetPort: 443}
---
apiVersion: networking.istio.io/v1
kind: DestinationRule
metadata:
  name: payments
  namespace: parcel
spec:
  host: api.payments.example
  trafficPolicy:
    tls: {mode: SIMPLE, sni: api.payments.example}
    connectionPool:
      tcp: {maxConnections: 50, connectTimeout: 1s}
      http: {http1MaxPendingRequests: 20, maxRetries: 3}
    outlierDetection:
      consecutive5xxErrors: 5
      interval: 1s
      baseEjectionTime: 15s
      maxEjectionPercent: 100
---
# Who may call whom: the gateway the services, Prometheus their metrics, nobody else.
apiVersion: security.istio.io/v1
kind: AuthorizationPolicy
metadata:
  name: from-the-entry
  namespace: parcel
spec:
  action: ALLOW
  rules:
    - from:
        - source: {principals: [cluster.local/ns/edge/sa/entry]}
      to:
        - operation: {ports: ["8080"]}
    - from:
        - source: {namespaces: [knative-serving]}
    - from:
        - source: {namespaces: [monitoring]}
      to:
        - operation: {methods: [GET], ports: ["9090"]}
