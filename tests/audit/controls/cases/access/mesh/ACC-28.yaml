objects:
- apiVersion: networking.istio.io/v1
  kind: VirtualService
  metadata: {name: web, namespace: shop}
  spec:
    hosts: [web]
    http:
      - {timeout: 2s, retries: {attempts: 3, perTryTimeout: 500ms}, route: [{destination: {host: web}}]}
      - {timeout: 500ms, route: [{destination: {host: web}}]}

cases:
  passes-bounded: {}

  passes-route-on-a-service:
    objects:
    - apiVersion: gateway.networking.k8s.io/v1
      kind: HTTPRoute
      metadata: {name: web, namespace: shop}
      spec:
        parentRefs: [{group: "", kind: Service, name: web, port: 80}]
        rules: [{timeouts: {request: 2s}, backendRefs: [{name: web, port: 80}]}]

  fails-many-retries:
    change:
      VirtualService shop/web spec.http: [{timeout: 2s, retries: {attempts: 10}, route: [{destination: {host: web}}]}]
    finds: VirtualService shop/web retries.attempts 10

  fails-no-timeout:
    change:
      VirtualService shop/web spec.http: [{route: [{destination: {host: web}}]}]
    finds: VirtualService shop/web spec.http[0].timeout

  fails-route-on-a-service:
    objects:
    - apiVersion: gateway.networking.k8s.io/v1
      kind: HTTPRoute
      metadata: {name: web, namespace: shop}
      spec:
        parentRefs: [{group: "", kind: Service, name: web, port: 80}]
        rules: [{backendRefs: [{name: web, port: 80}]}]
    finds: HTTPRoute shop/web spec.rules[0].timeouts

  fails-second-route:
    change:
      VirtualService shop/web spec.http[1].timeout: null
    finds: VirtualService shop/web spec.http[1].timeout

  fails-timeout-of-zero:
    change:
      VirtualService shop/web spec.http: [{timeout: 0s, route: [{destination: {host: web}}]}]
    finds: VirtualService shop/web spec.http[0].timeout 0s

  fails-try-longer-than-all:
    change:
      VirtualService shop/web spec.http:
      - {timeout: 2s, retries: {attempts: 2, perTryTimeout: 3s}, route: [{destination: {host: web}}]}
    finds: VirtualService shop/web retries.perTryTimeout

  skips-redirects:
    change:
      VirtualService shop/web spec.http: [{redirect: {uri: /new}}]

  unknown-no-duration:
    change:
      VirtualService shop/web spec.http: [{timeout: soon, route: [{destination: {host: web}}]}]
