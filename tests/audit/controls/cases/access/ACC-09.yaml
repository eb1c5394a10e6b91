objects:
- apiVersion: networking.k8s.io/v1
  kind: Ingress
  metadata:
    name: shop
    namespace: shop
    annotations:
      nginx.ingress.kubernetes.io/auth-url: "http://auth/check"
      nginx.ingress.kubernetes.io/limit-rps: "50"
      nginx.ingress.kubernetes.io/proxy-read-timeout: "5"
      nginx.ingress.kubernetes.io/proxy-next-upstream: "error timeout"
  spec:
    ingressClassName: nginx
    rules:
    - host: shop.example
      http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: web, port: {number: 80}}}}]}
- apiVersion: v1
  kind: Service
  metadata: {name: web, namespace: shop}
  spec: {selector: {app: web}, ports: [{port: 80, targetPort: 8080}]}
- apiVersion: networking.istio.io/v1
  kind: DestinationRule
  metadata: {name: web, namespace: shop}
  spec:
    host: web
    trafficPolicy: {outlierDetection: {maxEjectionPercent: 50}}

cases:
  passes-circuit-breaking-is-not-required:
    change:
      DestinationRule shop/web: null
    settings: {access: {gateway_policies: [authentication, rate-limit, timeout, retry]}}

  passes-nginx: {}

  passes-envoy-gateway:
    objects:
    - apiVersion: gateway.networking.k8s.io/v1
      kind: HTTPRoute
      metadata: {name: shop, namespace: shop}
      spec: {parentRefs: [{name: front}], rules: [{backendRefs: [{name: web, port: 80}]}]}
    - apiVersion: v1
      kind: Service
      metadata: {name: web, namespace: shop}
      spec: {selector: {app: web}, ports: [{port: 80, targetPort: 8080}]}
    - apiVersion: gateway.envoyproxy.io/v1alpha1
      kind: SecurityPolicy
      metadata: {name: shop, namespace: shop}
      spec: {targetRefs: [{group: gateway.networking.k8s.io, kind: Gateway, name: front}], oidc: {clientID: shop}}
    - apiVersion: gateway.envoyproxy.io/v1alpha1
      kind: BackendTrafficPolicy
      metadata: {name: shop, namespace: shop}
      spec:
        targetRefs: [{group: gateway.networking.k8s.io, kind: HTTPRoute, name: shop}]
        rateLimit: {type: Local}
        timeout: {http: {requestTimeout: 2s}}
        retry: {numRetries: 2}
        circuitBreaker: {maxConnections: 100}

  passes-traefik-with-the-gateway-api:
    change:
      Ingress shop/shop: null
    add:
    - apiVersion: gateway.networking.k8s.io/v1
      kind: HTTPRoute
      metadata: {name: shop, namespace: shop}
      spec:
        parentRefs: [{name: front}]
        rules:
        - timeouts: {request: 2s}
          filters:
          - {type: ExtensionRef, extensionRef: {group: traefik.io, kind: Middleware, name: all}}
          backendRefs: [{name: web, port: 80}]
        - timeouts: {request: 2s}
          filters:
          - {type: ExtensionRef, extensionRef: {group: traefik.io, kind: Middleware, name: all}}
          backendRefs: [{name: web, port: 80}]
    - apiVersion: traefik.io/v1alpha1
      kind: Middleware
      metadata: {name: all, namespace: shop}
      spec:
        basicAuth: {secret: shop}
        rateLimit: {average: 20}
        retry: {attempts: 2}
        circuitBreaker: {expression: NetworkErrorRatio() > 0.5}

  passes-kong:
    change:
      Ingress shop/shop metadata.annotations: {konghq.com/plugins: "keys, limit"}
      Ingress shop/shop spec.ingressClassName: kong
      Service shop/web metadata.annotations:
        konghq.com/read-timeout: "2000"
        konghq.com/retries: "2"
        konghq.com/upstream-policy: checks
      DestinationRule shop/web: null
    add:
    - apiVersion: configuration.konghq.com/v1
      kind: KongPlugin
      metadata: {name: keys, namespace: shop}
      plugin: key-auth
    - apiVersion: configuration.konghq.com/v1
      kind: KongPlugin
      metadata: {name: limit, namespace: shop}
      plugin: rate-limiting

  passes-nginx-by-its-own-settings:
    change:
      Ingress shop/shop metadata.annotations: {nginx.ingress.kubernetes.io/limit-rps: "50"}
    add:
    - apiVersion: v1
      kind: ConfigMap
      metadata: {name: ingress-nginx-controller, namespace: ingress, labels: {app.kubernetes.io/name: ingress-nginx}}
      data: {global-auth-url: http://auth/check, proxy-read-timeout: "5", proxy-next-upstream: error timeout}

  passes-traefik:
    change:
      Ingress shop/shop metadata.annotations:
        traefik.ingress.kubernetes.io/router.middlewares: shop-guard@kubernetescrd, shop-breaker@kubernetescrd
      Ingress shop/shop spec.ingressClassName: traefik
      DestinationRule shop/web: null
    add:
    - apiVersion: traefik.io/v1alpha1
      kind: Middleware
      metadata: {name: guard, namespace: shop}
      spec: {forwardAuth: {address: http://auth}, rateLimit: {average: 50}, retry: {attempts: 2}}
    - apiVersion: traefik.io/v1alpha1
      kind: Middleware
      metadata: {name: breaker, namespace: shop}
      spec: {circuitBreaker: {expression: "NetworkErrorRatio() > 0.3"}}
    - apiVersion: traefik.io/v1alpha1
      kind: ServersTransport
      metadata: {name: short, namespace: shop}
      spec: {forwardingTimeouts: {responseHeaderTimeout: 2s}}

  fails-bare-ingress:
    change:
      Ingress shop/shop metadata.annotations: null
      DestinationRule shop/web: null
    finds: Ingress shop/shop authentication rate-limit timeout retry circuit-breaking

  fails-keyless-tyk:
    objects:
    - apiVersion: tyk.tyk.io/v1alpha1
      kind: ApiDefinition
      metadata: {name: shop, namespace: shop}
      spec: {use_keyless: true, global_rate_limit: {rate: 50, per: 1}}
    finds: ApiDefinition shop/shop authentication

  fails-middleware-of-another-name:
    change:
      Ingress shop/shop metadata.annotations:
        traefik.ingress.kubernetes.io/router.middlewares: shop-guard@kubernetescrd
      Ingress shop/shop spec.ingressClassName: traefik
    add:
    - apiVersion: traefik.io/v1alpha1
      kind: Middleware
      metadata: {name: gard, namespace: shop}
      spec: {basicAuth: {secret: users}, rateLimit: {average: 50}, retry: {attempts: 2}}
    finds: Ingress shop/shop authentication rate-limit timeout retry

  fails-no-circuit-breaking:
    change:
      DestinationRule shop/web: null
    finds: Ingress shop/shop has no circuit-breaking

  fails-policy-of-another-gateway:
    change:
      Ingress shop/shop: null
    add:
    - apiVersion: gateway.networking.k8s.io/v1
      kind: HTTPRoute
      metadata: {name: shop, namespace: shop}
      spec:
        parentRefs: [{name: front}]
        rules: [{timeouts: {request: 2s}, retry: {attempts: 2}, backendRefs: [{name: web, port: 80}]}]
    - apiVersion: gateway.envoyproxy.io/v1alpha1
      kind: SecurityPolicy
      metadata: {name: shop, namespace: shop}
      spec:
        targetRefs: [{group: gateway.networking.k8s.io, kind: Gateway, name: front}]
        jwt: {providers: [{name: shop}]}
    - apiVersion: gateway.envoyproxy.io/v1alpha1
      kind: BackendTrafficPolicy
      metadata: {name: shop, namespace: shop}
      spec: {targetRefs: [{group: gateway.networking.k8s.io, kind: Gateway, name: back}], rateLimit: {type: Local}}
    finds: HTTPRoute shop/shop has no rate-limit

  fails-traefik-leaves-a-rule-out:
    change:
      Ingress shop/shop: null
      DestinationRule shop/web: null
    add:
    - apiVersion: gateway.networking.k8s.io/v1
      kind: HTTPRoute
      metadata: {name: shop, namespace: shop}
      spec:
        parentRefs: [{name: front}]
        rules:
        - timeouts: {request: 2s}
          filters:
          - {type: ExtensionRef, extensionRef: {group: traefik.io, kind: Middleware, name: all}}
          backendRefs: [{name: web, port: 80}]
        - timeouts: {request: 2s}
          filters:
          - {type: ExtensionRef, extensionRef: {group: traefik.io, kind: Middleware, name: again}}
          backendRefs: [{name: web, port: 80}]
    - apiVersion: traefik.io/v1alpha1
      kind: Middleware
      metadata: {name: all, namespace: shop}
      spec:
        basicAuth: {secret: shop}
        rateLimit: {average: 20}
        retry: {attempts: 2}
        circuitBreaker: {expression: NetworkErrorRatio() > 0.5}
    - apiVersion: traefik.io/v1alpha1
      kind: Middleware
      metadata: {name: again, namespace: shop}
      spec: {retry: {attempts: 2}}
    finds: HTTPRoute shop/shop no authentication, no rate-limit, no circuit-breaking

  fails-retry-switched-off:
    change:
      Ingress shop/shop metadata.annotations[nginx.ingress.kubernetes.io/proxy-next-upstream]: "off"
    finds: Ingress shop/shop has no retry

  skips-routes-inside-the-mesh:
    change:
      Ingress shop/shop: null
      DestinationRule shop/web: null
    add:
    - apiVersion: networking.istio.io/v1
      kind: VirtualService
      metadata: {name: web, namespace: shop}
      spec: {hosts: [web], http: [{route: [{destination: {host: web}}]}]}
    - apiVersion: gateway.networking.k8s.io/v1
      kind: HTTPRoute
      metadata: {name: shop, namespace: shop}
      spec: {parentRefs: [{group: "", kind: Service, name: web}], rules: [{backendRefs: [{name: web, port: 80}]}]}

  unknown-controller:
    change:
      Ingress shop/shop metadata.annotations: null
      Ingress shop/shop spec.ingressClassName: alb
      DestinationRule shop/web: null

  unknown-no-class:
    change:
      Ingress shop/shop metadata.annotations: null
      Ingress shop/shop spec.ingressClassName: null
      DestinationRule shop/web: null
---
objects:
- apiVersion: networking.istio.io/v1
  kind: VirtualService
  metadata: {name: shop, namespace: shop}
  spec:
    hosts: [shop.example]
    gateways: [istio-system/front]
    http: [{timeout: 2s, retries: {attempts: 2}, route: [{destination: {host: web}}]}]
- apiVersion: networking.istio.io/v1
  kind: Gateway
  metadata: {name: front, namespace: istio-system}
  spec: {selector: {istio: ingressgateway}}
- apiVersion: security.istio.io/v1
  kind: RequestAuthentication
  metadata: {name: shop, namespace: istio-system}
  spec: {selector: {matchLabels: {istio: ingressgateway}}}
- apiVersion: networking.istio.io/v1alpha3
  kind: EnvoyFilter
  metadata: {name: limit, namespace: istio-system}
  spec: {configPatches: [{applyTo: HTTP_FILTER, patch: {value: {name: envoy.filters.http.local_ratelimit}}}]}
- apiVersion: v1
  kind: Service
  metadata: {name: web, namespace: shop}
  spec: {selector: {app: web}, ports: [{port: 80, targetPort: 8080}]}
- apiVersion: networking.istio.io/v1
  kind: DestinationRule
  metadata: {name: web, namespace: shop}
  spec:
    host: web
    trafficPolicy: {outlierDetection: {maxEjectionPercent: 50}}

cases:
  passes-istio: {}

  fails-istio-without-rate-limit:
    change:
      EnvoyFilter istio-system/limit: null
    finds: VirtualService shop/shop has no rate-limit

  fails-a-route-for-the-mesh-and-a-gateway:
    change:
      VirtualService shop/shop spec.gateways: [mesh, istio-system/front]
      EnvoyFilter istio-system/limit: null
    finds: VirtualService shop/shop has no rate-limit
