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
    trafficPolicy: {outlierDetection: {consecutive5xxErrors: 5, maxEjectionPercent: 50}}

cases:
  passes-half-of-two: {}

  passes-gateway-errors-first:
    change:
      DestinationRule shop/web spec.trafficPolicy:
        outlierDetection: {consecutive5xxErrors: 0, consecutiveGatewayErrors: 3, maxEjectionPercent: 100}

  passes-subset-inherits:
    change:
      DestinationRule shop/web spec.subsets:
      - {name: v1, labels: {app: web}, trafficPolicy: {connectionPool: {tcp: {maxConnections: 9}}}}

  passes-ten-percent-of-ten:
    change:
      Deployment shop/web spec.replicas: 10
      DestinationRule shop/web spec.trafficPolicy.outlierDetection: {consecutive5xxErrors: 10}
    add:
    - apiVersion: v1
      kind: Namespace
      metadata: {name: shop, labels: {istio-injection: enabled}}

  passes-under-a-wildcard:
    change:
      DestinationRule shop/web spec.host: "*.shop.svc.cluster.local"
    add:
    - apiVersion: v1
      kind: Namespace
      metadata: {name: shop, labels: {istio-injection: enabled}}

  fails-live-endpoints:
    change:
      Deployment shop/web spec.replicas: 10
      DestinationRule shop/web spec.trafficPolicy.outlierDetection: {maxEjectionPercent: 10}
    add:
    - apiVersion: v1
      kind: Pod
      metadata: {name: w0, namespace: shop, labels: {app: web}}
      spec: {nodeName: n1, containers: [{name: main}]}
      status: {phase: Running, conditions: [{type: Ready, status: "True", lastTransitionTime: "2026-01-01T11:00:00Z"}]}
    - apiVersion: v1
      kind: Pod
      metadata: {name: w1, namespace: shop, labels: {app: web}}
      spec: {nodeName: n1, containers: [{name: main}]}
      status: {phase: Running, conditions: [{type: Ready, status: "True", lastTransitionTime: "2026-01-01T11:00:00Z"}]}
    - apiVersion: v1
      kind: Pod
      metadata: {name: w2, namespace: shop, labels: {app: web}}
      spec: {nodeName: n1, containers: [{name: main}]}
      status: {phase: Running, conditions: [{type: Ready, status: "True", lastTransitionTime: "2026-01-01T11:00:00Z"}]}
    - apiVersion: v1
      kind: Pod
      metadata: {name: w3, namespace: shop, labels: {app: web}}
      spec: {nodeName: n1, containers: [{name: main}]}
      status: {phase: Running, conditions: [{type: Ready, status: "True", lastTransitionTime: "2026-01-01T11:00:00Z"}]}
    - apiVersion: v1
      kind: Pod
      metadata: {name: w4, namespace: shop, labels: {app: web}}
      spec: {nodeName: n1, containers: [{name: main}]}
      status: {phase: Running, conditions: [{type: Ready, status: "True", lastTransitionTime: "2026-01-01T11:00:00Z"}]}
    - apiVersion: v1
      kind: Pod
      metadata: {name: w5, namespace: shop, labels: {app: web}}
      spec: {nodeName: n1, containers: [{name: main}]}
      status: {phase: Running, conditions: [{type: Ready, status: "True", lastTransitionTime: "2026-01-01T11:00:00Z"}]}
    - apiVersion: v1
      kind: Pod
      metadata: {name: w6, namespace: shop, labels: {app: web}}
      spec: {nodeName: n1, containers: [{name: main}]}
      status: {phase: Running, conditions: [{type: Ready, status: "True", lastTransitionTime: "2026-01-01T11:00:00Z"}]}
    - apiVersion: v1
      kind: Pod
      metadata: {name: w7, namespace: shop, labels: {app: web}}
      spec: {nodeName: n1, containers: [{name: main}]}
      status: {phase: Running, conditions: [{type: Ready, status: "True", lastTransitionTime: "2026-01-01T11:00:00Z"}]}
    - apiVersion: v1
      kind: Pod
      metadata: {name: w8, namespace: shop, labels: {app: web}}
      spec: {nodeName: n1, containers: [{name: main}]}
      status: {phase: Running, conditions: [{type: Ready, status: "True", lastTransitionTime: "2026-01-01T11:00:00Z"}]}
    taken: 2026-01-01T12:00:00+00:00
    finds: DestinationRule shop/web 10 % of 9

  fails-minimum-health:
    change:
      DestinationRule shop/web spec.trafficPolicy.outlierDetection: {maxEjectionPercent: 100, minHealthPercent: 60}
    finds: DestinationRule shop/web minHealthPercent 60

  fails-no-detection:
    change:
      DestinationRule shop/web spec.trafficPolicy: {connectionPool: {tcp: {maxConnections: 100}}}
    finds: DestinationRule shop/web spec.trafficPolicy.outlierDetection

  fails-no-rule:
    change:
      DestinationRule shop/web: null
    add:
    - apiVersion: v1
      kind: Namespace
      metadata: {name: shop, labels: {istio-injection: enabled}}
    finds: Service shop/web no DestinationRule

  fails-one-short:
    change:
      Deployment shop/web spec.replicas: 4
      DestinationRule shop/web spec.trafficPolicy.outlierDetection: {maxEjectionPercent: 24}
    finds: DestinationRule shop/web maxEjectionPercent 24

  fails-port-set-apart:
    change:
      DestinationRule shop/web spec.trafficPolicy.portLevelSettings:
      - {port: {number: 80}, connectionPool: {tcp: {maxConnections: 9}}}
    finds: DestinationRule shop/web spec.trafficPolicy.portLevelSettings[0].outlierDetection

  fails-subset-of-its-own:
    change:
      DestinationRule shop/web spec.subsets:
      - {name: v2, labels: {version: v2}, trafficPolicy: {outlierDetection: {maxEjectionPercent: 30}}}
    add:
    - apiVersion: apps/v1
      kind: Deployment
      metadata: {name: web-2, namespace: shop}
      spec:
        replicas: 2
        selector: {matchLabels: {app: web, version: v2}}
        template:
          metadata: {labels: {app: web, version: v2}}
          spec:
            containers: [{name: web-2, image: "registry.example/web:1"}]
    finds: DestinationRule shop/web spec.subsets[0].trafficPolicy.outlierDetection.maxEjectionPercent

  fails-switched-off:
    change:
      DestinationRule shop/web spec.trafficPolicy.outlierDetection.consecutive5xxErrors: 0
    finds: DestinationRule shop/web consecutive5xxErrors

  fails-ten-percent-of-four:
    change:
      Deployment shop/web spec.replicas: 4
      DestinationRule shop/web spec.trafficPolicy.outlierDetection:
        consecutive5xxErrors: 7
        interval: 30s
        baseEjectionTime: 30s
    finds: DestinationRule shop/web maxEjectionPercent 10 % of 4

  fails-too-many-errors:
    change:
      DestinationRule shop/web spec.trafficPolicy.outlierDetection.consecutive5xxErrors: 11
    finds: DestinationRule shop/web consecutive5xxErrors 5.5 s

  skips-headless:
    change:
      Service shop/web spec.clusterIP: None
      DestinationRule shop/web: null
    add:
    - apiVersion: v1
      kind: Namespace
      metadata: {name: shop, labels: {istio-injection: enabled}}

  skips-not-in-the-mesh:
    change:
      DestinationRule shop/web: null

  skips-opted-out:
    change:
      Deployment shop/web spec.template.metadata.labels[sidecar.istio.io/inject]: "false"
      DestinationRule shop/web: null
    add:
    - apiVersion: v1
      kind: Namespace
      metadata: {name: shop, labels: {istio-injection: enabled}}
