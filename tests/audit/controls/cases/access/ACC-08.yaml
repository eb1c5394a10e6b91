objects:
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: ingress-nginx, namespace: ingress}
  spec:
    replicas: 2
    selector: {matchLabels: {app: ingress-nginx}}
    template:
      metadata: {labels: {app: ingress-nginx}}
      spec:
        containers: [{name: ingress-nginx, image: "registry.k8s.io/ingress-nginx/controller:v1.13.0"}]
- apiVersion: v1
  kind: Service
  metadata: {name: ingress-nginx, namespace: ingress}
  spec: {type: LoadBalancer, selector: {app: ingress-nginx}, ports: [{port: 80, targetPort: 8080}]}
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

cases:
  passes-behind-the-gateway: {}

  passes-node-agents:
    change:
      Deployment shop/web: null
      Service shop/web: null
    add:
    - apiVersion: apps/v1
      kind: DaemonSet
      metadata: {name: agent, namespace: shop}
      spec:
        selector: {matchLabels: {app: agent}}
        template:
          metadata: {labels: {app: agent}}
          spec:
            hostNetwork: true
            containers: [{name: agent, image: "registry.example/web:1", ports: [{containerPort: 4240}]}]

  passes-one-entry-without-a-gateway:
    change:
      Deployment ingress/ingress-nginx: null
      Service ingress/ingress-nginx: null
      Service shop/web spec.type: LoadBalancer

  fails-external-address:
    change:
      Service shop/web spec.externalIPs: [192.0.2.1]
    finds: Service shop/web spec.externalIPs

  fails-host-network:
    change:
      Deployment shop/web spec.template.spec.containers[0].ports: [{containerPort: 8080}]
      Deployment shop/web spec.template.spec.hostNetwork: true
      Service shop/web: null
    finds: Deployment shop/web hostPort 8080

  fails-host-port:
    change:
      Deployment shop/web spec.template.spec.containers[0].ports: [{containerPort: 8080, hostPort: 80}]
      Service shop/web: null
    finds: Deployment shop/web hostPort 80

  fails-node-port-beside-the-gateway:
    change:
      Service shop/web spec.type: NodePort
    finds: Service shop/web spec.type NodePort in addition to Deployment ingress/ingress-nginx

  fails-two-entries-without-a-gateway:
    change:
      Deployment ingress/ingress-nginx: null
      Service ingress/ingress-nginx: null
      Service shop/web spec.type: LoadBalancer
    add:
    - apiVersion: apps/v1
      kind: Deployment
      metadata: {name: api, namespace: shop}
      spec:
        replicas: 2
        selector: {matchLabels: {app: api}}
        template:
          metadata: {labels: {app: api}}
          spec:
            containers: [{name: api, image: "registry.example/web:1"}]
    - apiVersion: v1
      kind: Service
      metadata: {name: api, namespace: shop}
      spec: {type: NodePort, selector: {app: api}, ports: [{port: 80, targetPort: 8080}]}
    finds:
    - Service shop/web one of 2
    - Service shop/api one of 2

  skips-nothing-is-exposed:
    change:
      Deployment ingress/ingress-nginx: null
      Service ingress/ingress-nginx: null
