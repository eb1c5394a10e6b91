# A service in an Istio mesh: two versions behind a gateway. `evenkeel lab add istio` brings the mesh into the lab.
#
# 80 of 100 requests go to v1, and those with the header "x-user: tester" to v2. Clients need a certificate of the mesh,
# and may only GET. An endpoint that fails three times in a row gets no requests for a while. Each pod of the gateway takes
# at most 1000 requests a second, and answers 429 to the others.
apiVersion: v1
kind: Namespace
metadata:
  name: shop
  labels: {istio-injection: enabled}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: shop, namespace: shop}
automountServiceAccountToken: false
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: gateway, namespace: shop}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: shop-v1
  namespace: shop
  labels: {app: shop, version: v1}
spec:
  replicas: 2
  minReadySeconds: 1
  strategy: {rollingUpdate: {maxUnavailable: 0, maxSurge: 1}}
  selector: {matchLabels: {app: shop, version: v1}}
  template:
    metadata:
      labels: {app: shop, version: v1}
    spec:
      serviceAccountName: shop
      priorityClassName: serving
      terminationGracePeriodSeconds: 15
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: {matchLabels: {app: shop, version: v1}}
      containers:
        - name: shop
          image: registry.k8s.io/e2e-test-images/agnhost:2.63.0
          args: [netexec, --http-port=8080, --udp-port=8081, --delay-shutdown=5]
          ports: [{name: http, containerPort: 8080}]
          readinessProbe:
            httpGet: {path: /readyz, port: http}
            periodSeconds: 1
            failureThreshold: 2
          livenessProbe:
            httpGet: {path: /healthz, port: http}
            initialDelaySeconds: 20
            periodSeconds: 5
            timeoutSeconds: 2
          resources:
            requests: {cpu: 20m, memory: 32Mi}
            limits: {memory: 128Mi}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: shop-v2
  namespace: shop
  labels: {app: shop, version: v2}
spec:
  replicas: 2
  minReadySeconds: 1
  strategy: {rollingUpdate: {maxUnavailable: 0, maxSurge: 1}}
  selector: {matchLabels: {app: shop, version: v2}}
  template:
    metadata:
      labels: {app: shop, version: v2}
    spec:
      serviceAccountName: shop
      priorityClassName: serving
      terminationGracePeriodSeconds: 15
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: {matchLabels: {app: shop, version: v2}}
      containers:
        - name: shop
          image: registry.k8s.io/e2e-test-images/agnhost:2.63.0
          args: [netexec, --http-port=8080, --udp-port=8081, --delay-shutdown=5]
          ports: [{name: http, containerPort: 8080}]
          readinessProbe:
            httpGet: {path: /readyz, port: http}
            periodSeconds: 1
            failureThreshold: 2
          livenessProbe:
            httpGet: {path: /healthz, port: http}
            initialDelaySeconds: 20
            periodSeconds: 5
            timeoutSeconds: 2
          resources:
            requests: {cpu: 20m, memory: 32Mi}
            limits: {memory: 128Mi}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: shop, namespace: shop}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector: {matchLabels: {app: shop}}
---
apiVersion: v1
kind: Service
metadata:
  name: shop
  namespace: shop
  labels: {app: shop}
spec:
  selector: {app: shop}
  ports: [{name: http, port: 80, targetPort: http}]
---
# Istio writes the container of a gateway itself.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: gateway
  namespace: shop
  labels: {app: gateway}
spec:
  replicas: 2
  minReadySeconds: 1
  strategy: {rollingUpdate: {maxUnavailable: 0, maxSurge: 1}}
  selector: {matchLabels: {app: gateway}}
  template:
    metadata:
      labels: {app: gateway, sidecar.istio.io/inject: "true"}
      annotations: {inject.istio.io/templates: gateway}
    spec:
      serviceAccountName: gateway
      priorityClassName: serving
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: {matchLabels: {app: gateway}}
      containers:
        - name: istio-proxy
          image: auto
          imagePullPolicy: IfNotPresent  # an image without a tag, as this one is for now, would always be pulled
          ports: [{name: http, containerPort: 8080}]
          resources:
            requests: {cpu: 20m, memory: 64Mi}
            limits: {cpu: "1", memory: 256Mi}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: gateway, namespace: shop}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector: {matchLabels: {app: gateway}}
---
apiVersion: v1
kind: Service
metadata:
  name: gateway
  namespace: shop
  labels: {app: gateway}
spec:
  type: NodePort
  selector: {app: gateway}
  ports: [{name: http, port: 80, targetPort: http, nodePort: 30111}]
---
apiVersion: networking.istio.io/v1
kind: Gateway
metadata: {name: gateway, namespace: shop}
spec:
  selector: {app: gateway}
  servers:
    - port: {number: 8080, name: http, protocol: HTTP}
      hosts: ["*"]
---
apiVersion: networking.istio.io/v1alpha3
kind: EnvoyFilter
metadata: {name: limit, namespace: shop}
spec:
  workloadSelector: {labels: {app: gateway}}
  configPatches:
    - applyTo: HTTP_FILTER
      match:
        context: GATEWAY
        listener: {filterChain: {filter: {name: envoy.filters.network.http_connection_manager}}}
      patch:
        operation: INSERT_BEFORE
        value:
          name: envoy.filters.http.local_ratelimit
          typed_config:
            "@type": type.googleapis.com/udpa.type.v1.TypedStruct
            type_url: type.googleapis.com/envoy.extensions.filters.http.local_ratelimit.v3.LocalRateLimit
            value:
              stat_prefix: limit
              token_bucket: {max_tokens: 1000, tokens_per_fill: 1000, fill_interval: 1s}
              filter_enabled: &always {default_value: {numerator: 100, denominator: HUNDRED}}
              filter_enforced: *always
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: shop, namespace: shop}
spec:
  hosts: ["*"]
  gateways: [gateway]
  http:
    - match: [{headers: {x-user: {exact: tester}}}]
      timeout: 2s
      retries: &retries
        attempts: 2
        perTryTimeout: 500ms
        retryOn: connect-failure,refused-stream,gateway-error,reset
        # Outlier detection makes a gateway prefer its own zone, whose only pod would otherwise get every retry too.
        retryRemoteLocalities: true
      route:
        - destination: {host: shop.shop.svc.cluster.local, subset: v2, port: {number: 80}}
    - timeout: 2s
      retries: *retries
      route:
        - destination: {host: shop.shop.svc.cluster.local, subset: v1, port: {number: 80}}
          weight: 80
        - destination: {host: shop.shop.svc.cluster.local, subset: v2, port: {number: 80}}
          weight: 20
---
apiVersion: networking.istio.io/v1
kind: DestinationRule
metadata: {name: shop, namespace: shop}
spec:
  host: shop.shop.svc.cluster.local
  trafficPolicy:
    connectionPool:
      tcp: {connectTimeout: 300ms, maxConnections: 200}
      http: {http1MaxPendingRequests: 100}
    outlierDetection:
      consecutive5xxErrors: 3
      consecutiveGatewayErrors: 3
      interval: 1s
      baseEjectionTime: 5s
      maxEjectionPercent: 50
  subsets:
    - {name: v1, labels: {version: v1}}
    - {name: v2, labels: {version: v2}}
---
apiVersion: security.istio.io/v1
kind: PeerAuthentication
metadata: {name: default, namespace: istio-system} # the mesh's root namespace: it holds for all
spec:
  mtls: {mode: STRICT}
---
apiVersion: security.istio.io/v1
kind: AuthorizationPolicy
metadata: {name: shop, namespace: shop}
spec:
  selector: {matchLabels: {app: shop}}
  rules:
    - from: [{source: {principals: [cluster.local/ns/shop/sa/gateway]}}]
      to: [{operation: {methods: [GET]}}]
