objects:
- apiVersion: networking.istio.io/v1
  kind: VirtualService
  metadata: {name: web, namespace: shop}
  spec:
    hosts: [web]
    http:
      - route: [{destination: {host: web, subset: v1}, weight: 90}, {destination: {host: web, subset: v2}, weight: 10}]
- apiVersion: networking.istio.io/v1
  kind: DestinationRule
  metadata: {name: web, namespace: shop}
  spec:
    host: web
    subsets: [{name: v1, labels: {version: v1}}, {name: v2, labels: {version: v2}}]
- apiVersion: v1
  kind: Service
  metadata: {name: web, namespace: shop}
  spec: {selector: {app: web}, ports: [{port: 80, targetPort: 8080}]}
- apiVersion: v1
  kind: Pod
  metadata: {name: a, namespace: shop, labels: {app: web, version: v1}}
  spec: {nodeName: n1, containers: [{name: main}]}
  status: {phase: Running, conditions: [{type: Ready, status: "True", lastTransitionTime: "2026-01-01T11:00:00Z"}]}
- apiVersion: v1
  kind: Pod
  metadata: {name: b, namespace: shop, labels: {app: web, version: v1}}
  spec: {nodeName: n1, containers: [{name: main}]}
  status: {phase: Running, conditions: [{type: Ready, status: "True", lastTransitionTime: "2026-01-01T11:00:00Z"}]}
- apiVersion: v1
  kind: Pod
  metadata: {name: c, namespace: shop, labels: {app: web, version: v2}}
  spec: {nodeName: n1, containers: [{name: main}]}
  status: {phase: Running, conditions: [{type: Ready, status: "True", lastTransitionTime: "2026-01-01T11:00:00Z"}]}
- apiVersion: v1
  kind: Pod
  metadata: {name: d, namespace: shop, labels: {app: web, version: v2}}
  spec: {nodeName: n1, containers: [{name: main}]}
  status: {phase: Running, conditions: [{type: Ready, status: "True", lastTransitionTime: "2026-01-01T11:00:00Z"}]}

cases:
  passes-two-each: {}

  passes-nothing-goes-to-the-empty-one:
    change:
      VirtualService shop/web spec.http[0].route[0].weight: 100
      VirtualService shop/web spec.http[0].route[1].weight: 0
      Pod shop/c: null
      Pod shop/d: null

  fails-another-services-pods:
    change:
      Pod shop/c metadata.labels.app: other
      Pod shop/d metadata.labels.app: other
    finds: DestinationRule shop/web 0 Ready subset v2

  fails-labels-of-nobody:
    change:
      Pod shop/c metadata.labels.version: 2
      Pod shop/d metadata.labels.version: 2
    finds: DestinationRule shop/web 0 Ready subset v2

  fails-one-pod:
    change:
      Pod shop/d: null
    finds: DestinationRule shop/web spec.subsets[1].labels 1 Ready

  fails-second-not-ready:
    change:
      Pod shop/d status.conditions[0].status: "False"
    finds: DestinationRule shop/web 1 Ready subset v2

  skips-subsets-without-a-route:
    change:
      VirtualService shop/web spec.http[0].route: [{destination: {host: web}}]
      Pod shop/a: null
      Pod shop/b: null
      Pod shop/c: null
      Pod shop/d: null
