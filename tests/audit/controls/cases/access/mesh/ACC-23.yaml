objects:
- apiVersion: networking.istio.io/v1
  kind: VirtualService
  metadata: {name: web, namespace: shop}
  spec:
    hosts: [web]
    http:
      - {route: [{destination: {host: web, subset: v0}, weight: 0}]}

cases:
  passes-one-destination-of-weight-zero: {}

  passes-90-10:
    change:
      VirtualService shop/web spec.http:
      - route: [{destination: {host: web, subset: v0}, weight: 90}, {destination: {host: web, subset: v1}, weight: 10}]

  passes-gateway-api-default:
    objects:
    - apiVersion: gateway.networking.k8s.io/v1
      kind: HTTPRoute
      metadata: {name: web, namespace: shop}
      spec: {rules: [{backendRefs: [{name: web, port: 80}, {name: old, port: 80, weight: 0}]}]}

  passes-not-100:
    change:
      VirtualService shop/web spec.http:
      - {route: [{destination: {host: web, subset: v0}, weight: 1}, {destination: {host: web, subset: v1}, weight: 2}]}

  fails-all-absent:
    change:
      VirtualService shop/web spec.http:
      - {redirect: {uri: /}}
      - {route: [{destination: {host: web, subset: v0}}, {destination: {host: web, subset: v1}}]}
    finds: VirtualService shop/web spec.http[1].route

  fails-all-zero:
    change:
      VirtualService shop/web spec.http[0].route[1]: {destination: {host: web, subset: v1}, weight: 0}
    finds: VirtualService shop/web spec.http[0].route add up to 0

  fails-gateway-api:
    objects:
    - apiVersion: gateway.networking.k8s.io/v1
      kind: HTTPRoute
      metadata: {name: web, namespace: shop}
      spec: {rules: [{backendRefs: [{name: web, port: 80, weight: 0}]}]}
    finds: HTTPRoute shop/web spec.rules[0].backendRefs

  fails-negative:
    change:
      VirtualService shop/web spec.http[0].route:
      - {destination: {host: web, subset: v0}, weight: 120}
      - {destination: {host: web, subset: v1}, weight: -20}
    finds: VirtualService shop/web negative

  skips-no-destinations:
    change:
      VirtualService shop/web spec.http: [{redirect: {uri: /}}]

  unknown-weight-is-text:
    change:
      VirtualService shop/web spec.http[0].route[0].weight: ${WEIGHT}
