objects:
- apiVersion: v1
  kind: ServiceAccount
  metadata: {name: front, namespace: shop}
- apiVersion: security.istio.io/v1
  kind: AuthorizationPolicy
  metadata: {name: web, namespace: shop}
  spec:
    rules:
    - from:
      - source:
          principals: [cluster.local/ns/shop/sa/front, cluster.local/ns/shop/sa/default, cluster.local/ns/other/sa/*]

cases:
  passes-accounts: {}

  passes-account-of-a-workload:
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
            serviceAccountName: front
            containers: [{name: web, image: "registry.example/web:1"}]
    - apiVersion: security.istio.io/v1
      kind: AuthorizationPolicy
      metadata: {name: web, namespace: shop}
      spec: {rules: [{from: [{source: {principals: [cluster.local/ns/shop/sa/front]}}]}]}

  passes-operators-gateway:
    objects:
    - apiVersion: install.istio.io/v1alpha1
      kind: IstioOperator
      metadata: {name: installed, namespace: istio-system}
      spec: {components: {ingressGateways: [{name: istio-ingressgateway, enabled: true}]}}
    - apiVersion: security.istio.io/v1
      kind: AuthorizationPolicy
      metadata: {name: web, namespace: shop}
      spec:
        rules:
        - {from: [{source: {principals: [cluster.local/ns/istio-system/sa/istio-ingressgateway-service-account]}}]}

  passes-own-trust-domain:
    change:
      AuthorizationPolicy shop/web spec.rules[0].from[0].source.principals: [shop.example/ns/shop/sa/front]
    add:
    - apiVersion: v1
      kind: ConfigMap
      metadata: {name: istio, namespace: istio-system}
      data:
        mesh: |
          rootNamespace: istio-system
          trustDomain: shop.example

  fails-no-such-account:
    change:
      AuthorizationPolicy shop/web spec.rules[0].from[0].source.principals: [cluster.local/ns/shop/sa/fornt]
    finds: AuthorizationPolicy shop/web shop/fornt

  fails-no-such-namespace:
    change:
      ServiceAccount shop/front: null
      AuthorizationPolicy shop/web spec.rules[0].from[0].source: {namespaces: [fornt]}
    add:
    - apiVersion: v1
      kind: Namespace
      metadata: {name: shop}
    taken: 2026-01-01T12:00:00+00:00
    finds: AuthorizationPolicy shop/web source.namespaces fornt

  fails-not-a-principal:
    change:
      AuthorizationPolicy shop/web spec.rules[0].from[0].source.principals: [front]
    finds: AuthorizationPolicy shop/web form

  fails-spiffe-prefix:
    change:
      AuthorizationPolicy shop/web spec.rules[0].from[0].source.principals: [spiffe://cluster.local/ns/shop/sa/front]
    finds: AuthorizationPolicy shop/web form

  fails-wrong-namespace:
    change:
      ServiceAccount shop/front: null
      AuthorizationPolicy shop/web spec:
        rules: [{from: [{source: {principals: [cluster.local/ns/default/sa/istio-ingressgateway-service-account]}}]}]
    add:
    - apiVersion: install.istio.io/v1alpha1
      kind: IstioOperator
      metadata: {name: installed, namespace: default}
      spec: {components: {ingressGateways: [{name: istio-ingressgateway, enabled: true}]}}
    finds: AuthorizationPolicy shop/web spec.rules[0].from[0].source.principals default/istio-ingressgateway-service-account

  skips-out-of-sight:
    change:
      ServiceAccount shop/front: null
      AuthorizationPolicy shop/web spec:
        rules: [{from: [{source: {principals: [cluster.local/ns/other/sa/front, other.example/ns/shop/sa/front]}}]}]
