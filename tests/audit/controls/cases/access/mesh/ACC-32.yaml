objects:
- apiVersion: networking.istio.io/v1
  kind: DestinationRule
  metadata: {name: web, namespace: shop}
  spec:
    host: web
    trafficPolicy: {loadBalancer: {simple: LEAST_REQUEST}, outlierDetection: {consecutive5xxErrors: 7, interval: 30s}}
- apiVersion: networking.istio.io/v1
  kind: VirtualService
  metadata: {name: web, namespace: shop}
  spec:
    hosts: [web]
    gateways: [mesh]
    http:
      - name: r
        match: [{headers: {end-user: {exact: jason}}}]
        fault: {delay: {fixedDelay: 1s, percentage: {value: 1}}}
        timeout: 2s
        retries: {attempts: 2, perTryTimeout: 1s, retryOn: 5xx}
        corsPolicy: {allowOrigins: [{exact: "*"}]}
        route:
        - {destination: {host: web, port: {number: 80}, subset: v1}, weight: 100, headers: {request: {set: {a: b}}}}

cases:
  passes-a-cluster-has-dropped-what-it-does-not-know:
    change:
      DestinationRule shop/web spec.trafficPolicy: {somethingNewer: {}}
      VirtualService shop/web: null
    taken: 2026-01-01T12:00:00+00:00

  passes-everything-known:
    add:
    - apiVersion: networking.istio.io/v1
      kind: Sidecar
      metadata: {name: default, namespace: shop}
      spec: {}

  fails-consecutive-errors-of-a-subset:
    change:
      DestinationRule shop/web spec:
        host: web
        subsets: [{name: v1, labels: {version: v1}, trafficPolicy: {outlierDetection: {consecutiveErrors: 7}}}]
      VirtualService shop/web: null
    finds: DestinationRule shop/web spec.subsets[0].trafficPolicy.outlierDetection.consecutiveErrors

  fails-least-conn:
    change:
      DestinationRule shop/web spec.trafficPolicy: {loadBalancer: {simple: LEAST_CONN}, outlierDetection: {}}
      VirtualService shop/web: null
    finds: DestinationRule shop/web spec.trafficPolicy.loadBalancer.simple LEAST_CONN LEAST_REQUEST

  fails-meshconfig-as-an-object:
    objects:
    - apiVersion: networking.istio.io/v1beta1
      kind: MeshConfig
      metadata: {name: istio-mesh-config}
      spec: {enablePrometheusMerge: true}
    finds: MeshConfig istio-mesh-config kind IstioOperator

  fails-mirror-percent:
    change:
      DestinationRule shop/web: null
      VirtualService shop/web spec:
        hosts: [web]
        http: [{mirror: {host: shadow}, mirrorPercent: 10, route: [{destination: {host: web}}]}]
    finds: VirtualService shop/web spec.http[0].mirrorPercent

  fails-misplaced-field:
    change:
      DestinationRule shop/web: null
      VirtualService shop/web spec: {hosts: [web], http: [{route: [{destination: {host: web}, timeout: 2s}]}]}
    finds: VirtualService shop/web spec.http[0].route[0].timeout

  fails-misspelt-field:
    change:
      DestinationRule shop/web spec.trafficPolicy: {outlierDetecton: {consecutive5xxErrors: 7}}
      VirtualService shop/web: null
    finds: DestinationRule shop/web spec.trafficPolicy.outlierDetecton

  fails-old-policy:
    objects:
    - apiVersion: authentication.istio.io/v1alpha1
      kind: Policy
      metadata: {name: default, namespace: shop}
      spec: {}
    finds: Policy shop/default PeerAuthentication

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
