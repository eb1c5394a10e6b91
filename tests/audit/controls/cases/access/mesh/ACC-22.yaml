objects:
- apiVersion: networking.istio.io/v1
  kind: VirtualService
  metadata: {name: web, namespace: shop}
  spec: {hosts: [web], http: [{route: [{destination: {host: web}}]}]}
- apiVersion: v1
  kind: Service
  metadata: {name: web, namespace: shop}
  spec: {selector: {app: web}, ports: [{port: 80, targetPort: 8080}]}

cases:
  passes-hosts-of-a-gateway:
    change:
      VirtualService shop/web spec.hosts: [shop.example]
      VirtualService shop/web spec.gateways: [front]
    add:
    - apiVersion: networking.istio.io/v1
      kind: Gateway
      metadata: {name: front, namespace: shop}
      spec: {selector: {istio: ingressgateway}}

  passes-service-entry:
    change:
      VirtualService shop/web spec:
        hosts: [api.example.com]
        http: [{route: [{destination: {host: api.example.com}}]}]
      Service shop/web: null
    add:
    - apiVersion: networking.istio.io/v1
      kind: ServiceEntry
      metadata: {name: api, namespace: shop}
      spec: {hosts: ["*.example.com"], resolution: DNS}

  fails-entry-not-shown-here:
    change:
      VirtualService shop/web spec.http[0].route[0].destination.host: api.example.com
    add:
    - apiVersion: networking.istio.io/v1
      kind: ServiceEntry
      metadata: {name: api, namespace: other}
      spec: {hosts: [api.example.com], resolution: DNS, exportTo: [.]}
    taken: 2026-01-01T12:00:00+00:00
    finds: VirtualService shop/web api.example.com

  fails-host-it-is-for:
    change:
      VirtualService shop/web spec.hosts[1]: wbe
    finds: VirtualService shop/web spec.hosts[1] wbe

  fails-mirror:
    change:
      VirtualService shop/web spec.http[0].mirror: {host: shadow}
    finds: VirtualService shop/web spec.http[0].mirror shadow

  fails-name-and-namespace-only:
    change:
      VirtualService shop/web spec.http[0].route[0].destination.host: web.shop
    finds: VirtualService shop/web web.shop.svc.cluster.local

  fails-no-such-gateway:
    change:
      VirtualService shop/web spec.hosts: [shop.example]
      VirtualService shop/web spec.gateways: [front]
    add:
    - apiVersion: networking.istio.io/v1
      kind: Gateway
      metadata: {name: back, namespace: shop}
      spec: {selector: {istio: ingressgateway}}
    finds: VirtualService shop/web spec.gateways[0] front

  fails-no-such-service:
    change:
      VirtualService shop/web spec.http[0].route[0].destination.host: wbe
    finds: VirtualService shop/web destination.host wbe

  fails-port:
    change:
      VirtualService shop/web spec.http[0].route[0].destination.port: {number: 8080}
    finds: VirtualService shop/web port.number 8080

  fails-reviews-without-a-destination-rule:
    change:
      VirtualService shop/web spec.http:
      - route: [{destination: {host: web, subset: v1}, weight: 80}, {destination: {host: web, subset: v2}, weight: 20}]
    finds:
    - VirtualService shop/web route[0].destination.subset v1
    - VirtualService shop/web route[1].destination.subset v2

  skips-out-of-sight:
    change:
      VirtualService shop/web spec:
        hosts: [shop.example]
        gateways: [other/front]
        http: [{route: [{destination: {host: web.other.svc.cluster.local}}]}]
      Service shop/web: null

  unknown-an-operator-may-make-it:
    change:
      VirtualService shop/web spec.http[0].route[0].destination.host: web-public
    add:
    - apiVersion: web.example/v1
      kind: Site
      metadata: {name: web, namespace: shop}

  unknown-entry-elsewhere:
    change:
      VirtualService shop/web spec.http[0].route[0].destination.host: api.example.com

  unknown-wrongly-typed:
    change:
      VirtualService shop/web spec.http[0].route: {destination: {host: web}}
---
objects:
- apiVersion: networking.istio.io/v1
  kind: VirtualService
  metadata: {name: web, namespace: shop}
  spec:
    hosts: [web]
    http:
      - {route: [{destination: {host: web, subset: v1}}]}
- apiVersion: v1
  kind: Service
  metadata: {name: web, namespace: shop}
  spec: {selector: {app: web}, ports: [{port: 80, targetPort: 8080}]}
- apiVersion: networking.istio.io/v1
  kind: DestinationRule
  metadata: {name: web, namespace: shop}
  spec:
    host: web
    subsets: [{name: v1, labels: {version: v1}}, {name: v2, labels: {version: v2}}]

cases:
  passes-short-and-full-names:
    change:
      VirtualService shop/web spec.http:
      - {route: [{destination: {host: web, subset: v1, port: {number: 80}}}]}
      - {route: [{destination: {host: web.shop.svc.cluster.local, subset: v2}}]}
      DestinationRule shop/web spec.host: web.shop.svc.cluster.local

  passes-subset-under-a-wildcard:
    change:
      DestinationRule shop/web spec.host: "*.shop.svc.cluster.local"

  fails-rule-for-another-namespace:
    change:
      DestinationRule shop/web metadata.namespace: other
    add:
    - apiVersion: v1
      kind: Service
      metadata: {name: web, namespace: other}
      spec: {selector: {app: web}, ports: [{port: 80, targetPort: 8080}]}
    finds: VirtualService shop/web destination.subset

  fails-subset-of-another-name:
    change:
      VirtualService shop/web spec.http[0].route[0].destination.subset: v3
    finds: VirtualService shop/web subset v3 v1, v2
