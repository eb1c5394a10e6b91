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
- apiVersion: v1
  kind: Pod
  metadata: {name: web-a, namespace: shop, labels: {app: web}}
  spec: {nodeName: n1, containers: [{name: main}]}
  status: {phase: Running, conditions: [{type: Ready, status: "True", lastTransitionTime: "2026-01-01T11:00:00Z"}]}
- apiVersion: v1
  kind: Pod
  metadata: {name: web-b, namespace: shop, labels: {app: web}}
  spec: {nodeName: n2, containers: [{name: main}]}
  status: {phase: Running, conditions: [{type: Ready, status: "True", lastTransitionTime: "2026-01-01T11:00:00Z"}]}
- apiVersion: v1
  kind: Pod
  metadata: {name: web-c, namespace: shop, labels: {app: web}}
  spec: {nodeName: n1, containers: [{name: main}]}
  status: {phase: Running, conditions: [{type: Ready, status: "False", lastTransitionTime: "2026-01-01T11:00:00Z"}]}
- apiVersion: discovery.k8s.io/v1
  kind: EndpointSlice
  metadata: {name: web-1, namespace: shop, labels: {kubernetes.io/service-name: web}}
  addressType: IPv4
  endpoints:
    - {addresses: [10.1.0.1], conditions: {ready: true}, targetRef: {kind: Pod, name: web-a}}
    - {addresses: [10.1.0.2], conditions: {ready: true}, targetRef: {kind: Pod, name: web-b}}

cases:
  passes-being-deleted:
    change:
      Pod shop/web-c metadata.deletionTimestamp: 2026-01-01T11:00:30Z
      Pod shop/web-c status.conditions[0].status: "True"
      EndpointSlice shop/web-1 endpoints[2]:
        addresses: [10.1.0.3]
        conditions: {ready: false, serving: true, terminating: true}
        targetRef: {kind: Pod, name: web-c}

  passes-equal:
    change:
      EndpointSlice shop/web-1 endpoints[1]:
        addresses: [10.1.0.3]
        conditions: {ready: false}
        targetRef: {kind: Pod, name: web-c}
    add:
    - apiVersion: discovery.k8s.io/v1
      kind: EndpointSlice
      metadata: {name: web-2, namespace: shop, labels: {kubernetes.io/service-name: web}}
      addressType: IPv4
      endpoints:
        - {addresses: [10.1.0.2], conditions: {ready: true}, targetRef: {kind: Pod, name: web-b}}

  passes-published-before-ready:
    change:
      Service shop/web spec.clusterIP: None
      Service shop/web spec.publishNotReadyAddresses: true
      EndpointSlice shop/web-1 endpoints[2]:
        addresses: [10.1.0.3]
        conditions: {ready: true, serving: false}
        targetRef: {kind: Pod, name: web-c}

  passes-two-address-families:
    change:
      Pod shop/web-c: null
    add:
    - apiVersion: discovery.k8s.io/v1
      kind: EndpointSlice
      metadata: {name: web-6, namespace: shop, labels: {kubernetes.io/service-name: web}}
      addressType: IPv6
      endpoints:
        - {addresses: ["fd00::1"], conditions: {ready: true}, targetRef: {kind: Pod, name: web-a}}
        - {addresses: ["fd00::2"], conditions: {ready: true}, targetRef: {kind: Pod, name: web-b}}

  fails-endpoint-by-hand-beside:
    change:
      Pod shop/web-c: null
    add:
    - apiVersion: discovery.k8s.io/v1
      kind: EndpointSlice
      metadata: {name: web-by-hand, namespace: shop, labels: {kubernetes.io/service-name: web}}
      addressType: IPv4
      endpoints:
        - {addresses: [192.0.2.7], conditions: {ready: true}}
    finds: "Service shop/web listed as endpoints, but not Ready: 192.0.2.7"

  fails-endpoint-not-ready-any-more:
    change:
      Pod shop/web-b spec.nodeName: n1
      Pod shop/web-b status.conditions[0].status: "False"
      Pod shop/web-c: null
    finds: "Service shop/web listed as endpoints, but not Ready: web-b"

  fails-endpoint-of-a-pod-that-is-gone:
    change:
      Pod shop/web-b: null
      Pod shop/web-c: null
      EndpointSlice shop/web-1 endpoints[1]:
        addresses: [10.1.0.9]
        conditions: {ready: true}
        targetRef: {kind: Pod, name: web-z}
    finds: "Service shop/web listed as endpoints, but not Ready: web-z"

  fails-ready-pod-without-endpoint:
    change:
      Pod shop/web-c: null
      EndpointSlice shop/web-1 endpoints[1]: null
    finds: "Service shop/web not listed as endpoints: web-b"

  skips-no-selector:
    change:
      Deployment shop/web: null
      Service shop/web spec.selector: null
      Pod shop/web-a: null
      Pod shop/web-b: null
      Pod shop/web-c: null
      EndpointSlice shop/web-1 endpoints: [{addresses: [192.0.2.7], conditions: {ready: true}}]

  unknown-changing-while-read:
    change:
      Pod shop/web-b spec.nodeName: n1
      Pod shop/web-b status.conditions[0].lastTransitionTime: 2026-01-01T11:59:55Z
      Pod shop/web-c: null
      EndpointSlice shop/web-1 endpoints[1]: null

  unknown-endpoints-forbidden:
    change:
      Pod shop/web-c: null
      EndpointSlice shop/web-1: null
    unreadable: {EndpointSlice.discovery.k8s.io: forbidden}
