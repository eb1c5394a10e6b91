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
  spec: {type: NodePort, externalTrafficPolicy: Local, selector: {app: web}, ports: [{port: 80, targetPort: 8080}]}
- apiVersion: discovery.k8s.io/v1
  kind: EndpointSlice
  metadata: {name: web-1, namespace: shop, labels: {kubernetes.io/service-name: web}}
  addressType: IPv4
  endpoints:
    - {addresses: [10.1.0.1], conditions: {ready: true}, targetRef: {kind: Pod, name: web-a}, nodeName: n1}
    - {addresses: [10.1.0.2], conditions: {ready: true}, targetRef: {kind: Pod, name: web-b}, nodeName: n2}

cases:
  passes-balancer-asks-first:
    change:
      EndpointSlice shop/web-1: null
    profile: lab

  passes-every-node-has-one:
    add:
    - apiVersion: v1
      kind: Node
      metadata: {name: n1}
      status: {conditions: [{type: Ready, status: "True"}]}
    - apiVersion: v1
      kind: Node
      metadata: {name: n2}
      status: {conditions: [{type: Ready, status: "True"}]}
    - apiVersion: v1
      kind: Node
      metadata: {name: master}
      spec: {taints: [{key: node-role.kubernetes.io/control-plane, effect: NoSchedule}]}
      status: {conditions: [{type: Ready, status: "True"}]}
    taken: 2026-01-01T12:00:00+00:00

  passes-load-balancer-checks-health:
    change:
      Service shop/web spec.type: LoadBalancer
      EndpointSlice shop/web-1: null

  fails-a-node-without-endpoint:
    add:
    - apiVersion: v1
      kind: Node
      metadata: {name: n1}
      status: {conditions: [{type: Ready, status: "True"}]}
    - apiVersion: v1
      kind: Node
      metadata: {name: n2}
      status: {conditions: [{type: Ready, status: "True"}]}
    - apiVersion: v1
      kind: Node
      metadata: {name: n3}
      status: {conditions: [{type: Ready, status: "True"}]}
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
    taken: 2026-01-01T12:00:00+00:00
    finds: Service shop/web spec.externalTrafficPolicy n3

  fails-internal-on-a-deployment:
    change:
      Service shop/web spec: {internalTrafficPolicy: Local, selector: {app: web}, ports: [{port: 80, targetPort: 8080}]}
      EndpointSlice shop/web-1: null
    finds: Service shop/web spec.internalTrafficPolicy Deployment shop/web

  fails-node-port-on-a-deployment:
    change:
      EndpointSlice shop/web-1: null
    finds: Service shop/web spec.externalTrafficPolicy

  skips-cluster-policy:
    change:
      Service shop/web spec.externalTrafficPolicy: Cluster
      Service shop/web spec.internalTrafficPolicy: Cluster
      EndpointSlice shop/web-1: null

  skips-policy-of-a-cluster-service-that-nobody-reads:
    change:
      Service shop/web spec.type: null
      EndpointSlice shop/web-1: null
---
objects:
- apiVersion: apps/v1
  kind: DaemonSet
  metadata: {name: web, namespace: shop}
  spec:
    selector: {matchLabels: {app: web}}
    template:
      metadata: {labels: {app: web}}
      spec:
        containers: [{name: web, image: "registry.example/web:1"}]
- apiVersion: v1
  kind: Service
  metadata: {name: web, namespace: shop}
  spec: {internalTrafficPolicy: Local, selector: {app: web}, ports: [{port: 80, targetPort: 8080}]}

cases:
  passes-daemonset: {}

  fails-daemonset-on-some-nodes:
    change:
      DaemonSet shop/web spec.template.spec.nodeSelector: {disk: ssd}
    finds: Service shop/web spec.internalTrafficPolicy
