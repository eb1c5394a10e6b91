objects:
- apiVersion: networking.istio.io/v1
  kind: DestinationRule
  metadata: {name: web, namespace: shop}
  spec:
    host: web
    trafficPolicy: {outlierDetection: {consecutive5xxErrors: 7}}
- apiVersion: networking.istio.io/v1
  kind: DestinationRule
  metadata: {name: web, namespace: other}
  spec:
    host: web.shop.svc.cluster.local
    trafficPolicy: {outlierDetection: {consecutive5xxErrors: 7}}

cases:
  passes-callers-own-rule: {}

  passes-other-selector:
    change:
      DestinationRule other/web: null
    add:
    - apiVersion: networking.istio.io/v1
      kind: DestinationRule
      metadata: {name: web-cart, namespace: shop}
      spec:
        host: web
        trafficPolicy: {outlierDetection: {consecutive5xxErrors: 7}}
        workloadSelector: {matchLabels: {app: cart}}

  passes-subsets-beside-a-policy:
    change:
      DestinationRule other/web: null
    add:
    - apiVersion: networking.istio.io/v1
      kind: DestinationRule
      metadata: {name: web-versions, namespace: shop}
      spec:
        host: web
        subsets: [{name: v1, labels: {version: v1}}, {name: v2, labels: {version: v2}}]

  fails-subset-twice:
    change:
      DestinationRule shop/web spec:
        host: web
        subsets: [{name: v1, labels: {version: v1}}, {name: v2, labels: {version: v2}}]
      DestinationRule other/web: null
    add:
    - apiVersion: networking.istio.io/v1
      kind: DestinationRule
      metadata: {name: web-v1, namespace: shop, creationTimestamp: "2026-01-02T00:00:00Z"}
      spec:
        host: web
        subsets: [{name: v1, labels: {version: "1"}}]
    finds: DestinationRule shop/web-v1 spec.subsets v1

  fails-two-policies:
    change:
      DestinationRule other/web metadata: {name: web-breaker, namespace: shop, creationTimestamp: 2026-01-02T00:00:00Z}
    finds: DestinationRule shop/web-breaker spec.trafficPolicy DestinationRule shop/web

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
---
objects:
- apiVersion: networking.istio.io/v1
  kind: VirtualService
  metadata: {name: web, namespace: shop}
  spec:
    hosts: [shop.example]
    gateways: [front]
    http:
      - {route: [{destination: {host: web}}]}

cases:
  passes-each-for-its-own-namespace:
    change:
      VirtualService shop/web spec: {hosts: [web], exportTo: [.], http: [{route: [{destination: {host: web}}]}]}
    add:
    - apiVersion: networking.istio.io/v1
      kind: VirtualService
      metadata: {name: web, namespace: other}
      spec:
        hosts: [web.shop.svc.cluster.local]
        exportTo: [.]
        http:
          - {route: [{destination: {host: web.shop.svc.cluster.local}}]}

  passes-merges-on-a-gateway:
    add:
    - apiVersion: networking.istio.io/v1
      kind: VirtualService
      metadata: {name: web-api, namespace: shop}
      spec:
        hosts: [shop.example]
        gateways: [front]
        http:
          - {match: [{uri: {prefix: /api}}], route: [{destination: {host: web}}]}

  fails-two-for-everything-on-a-gateway:
    add:
    - apiVersion: networking.istio.io/v1
      kind: VirtualService
      metadata: {name: web-2, namespace: shop, creationTimestamp: "2026-01-02T00:00:00Z"}
      spec:
        hosts: [shop.example]
        gateways: [shop/front]
        http:
          - {route: [{destination: {host: web}}]}
    finds: VirtualService shop/web-2 shop.example

  fails-two-virtual-services:
    change:
      VirtualService shop/web spec: {hosts: [web], http: [{route: [{destination: {host: web}}]}]}
    add:
    - apiVersion: networking.istio.io/v1
      kind: VirtualService
      metadata: {name: web-api, namespace: shop, creationTimestamp: "2026-01-02T00:00:00Z"}
      spec:
        hosts: [web]
        http:
          - {match: [{uri: {prefix: /api}}], route: [{destination: {host: web}}]}
    finds: VirtualService shop/web-api spec.hosts VirtualService shop/web
