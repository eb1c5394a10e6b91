objects:
- apiVersion: v1
  kind: Service
  metadata: {name: orders-db, namespace: shop}
  spec: {ports: [{port: 5432}]}
- apiVersion: discovery.k8s.io/v1
  kind: EndpointSlice
  metadata: {name: orders-db-1, namespace: shop, labels: {kubernetes.io/service-name: orders-db}}
  addressType: IPv4
  endpoints:
    - {addresses: [192.0.2.7], conditions: {ready: true}}
    - {addresses: [192.0.2.8], conditions: {ready: true}}
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: web, namespace: shop}
  spec:
    replicas: 2
    selector: {matchLabels: {app: web}}
    template:
      metadata: {labels: {app: web}}
      spec:
        containers:
        - name: web
          image: registry.example/web:1
          env:
          - {name: DATABASE_URL, value: postgres://app@orders-db:5432/orders}
          - {name: LISTEN_ADDR, value: 0.0.0.0:8080}
          - {name: AGENT_HOST, value: 127.0.0.1}
          - {name: POD_CIDR, value: 10.0.0.0/16}
          - {name: VERSION, value: 1.2.3.4}

cases:
  passes-a-name-elsewhere:
    change:
      Service shop/orders-db spec: {type: ExternalName, externalName: db.example.com}
      EndpointSlice shop/orders-db-1: null

  passes-old-endpoints:
    objects:
    - apiVersion: v1
      kind: Service
      metadata: {name: orders-db, namespace: shop}
      spec: {ports: [{port: 5432}]}
    - apiVersion: v1
      kind: Endpoints
      metadata: {name: orders-db, namespace: shop}
      subsets: [{addresses: [{ip: 192.0.2.7}, {ip: 192.0.2.8}], ports: [{port: 5432}]}]

  passes-two-addresses:
    change:
      Deployment shop/web: null

  fails-address-in-bare-host:
    change:
      Service shop/orders-db: null
      EndpointSlice shop/orders-db-1: null
      Deployment shop/web spec.template.spec.containers[0].env: [{name: DB_HOST, value: 192.0.2.7}]
    finds: Deployment shop/web env 192.0.2.7

  fails-address-in-brokers:
    change:
      Service shop/orders-db: null
      EndpointSlice shop/orders-db-1: null
      Deployment shop/web spec.template.spec.containers[0].env: [{name: KAFKA, value: "192.0.2.7:9092,192.0.2.7:9093"}]
    finds: Deployment shop/web env 192.0.2.7

  fails-address-in-url:
    change:
      Service shop/orders-db: null
      EndpointSlice shop/orders-db-1: null
      Deployment shop/web spec.template.spec.containers[0].env:
      - {name: DATABASE_URL, value: postgres://app@192.0.2.7:5432/orders}
    finds: Deployment shop/web env 192.0.2.7

  fails-name-is-an-address:
    objects:
    - apiVersion: v1
      kind: Service
      metadata: {name: orders-db, namespace: shop}
      spec: {type: ExternalName, externalName: 192.0.2.7}
    finds: Service shop/orders-db spec.externalName

  fails-no-address:
    change:
      EndpointSlice shop/orders-db-1: null
      Deployment shop/web: null
    finds: Service shop/orders-db 0 address(es)

  fails-one-address:
    change:
      EndpointSlice shop/orders-db-1 endpoints[1]: null
      Deployment shop/web: null
    finds: Service shop/orders-db 192.0.2.7

  fails-second-not-ready:
    change:
      EndpointSlice shop/orders-db-1 endpoints[1].conditions.ready: false
      Deployment shop/web: null
    finds: Service shop/orders-db 1 address(es)

  fails-static-service-entry:
    objects:
    - apiVersion: networking.istio.io/v1
      kind: ServiceEntry
      metadata: {name: orders-db, namespace: shop}
      spec: {hosts: [orders-db.example], resolution: STATIC, endpoints: [{address: 192.0.2.7}]}
    finds: ServiceEntry shop/orders-db spec.endpoints

  skips-made-by-a-controller:
    objects:
    - apiVersion: v1
      kind: Service
      metadata: {name: hello, namespace: shop, ownerReferences: [{kind: Route, name: hello, controller: true}]}
      spec: {ports: [{port: 80}]}
    - apiVersion: v1
      kind: Service
      metadata: {name: kubernetes, namespace: default}
      spec: {ports: [{port: 443}]}

  skips-the-leader-that-patroni-writes:
    objects:
    - &database
      apiVersion: v1
      kind: Service
      metadata: {name: orders-db, namespace: shop}
      spec: {ports: [{port: 5432}]}
    - &members
      apiVersion: apps/v1
      kind: StatefulSet
      metadata: {name: orders-db, namespace: shop}
      spec:
        replicas: 3
        selector: {matchLabels: {app: orders-db}}
        template:
          metadata: {labels: {app: orders-db}}
          spec: {serviceAccountName: orders-db, containers: [{name: postgres, image: registry.example/patroni:4}]}
    - &allowed
      apiVersion: rbac.authorization.k8s.io/v1
      kind: RoleBinding
      metadata: {name: orders-db, namespace: shop}
      roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: orders-db}
      subjects: [{kind: ServiceAccount, name: orders-db, namespace: shop}]
    - apiVersion: rbac.authorization.k8s.io/v1
      kind: Role
      metadata: {name: orders-db, namespace: shop}
      rules: [{apiGroups: [""], resources: [endpoints], verbs: [get, patch]}]

  # Its pods may only read endpoints, so they don't write them
  fails-nobody-writes-the-leader:
    objects:
    - *database
    - *members
    - *allowed
    - apiVersion: rbac.authorization.k8s.io/v1
      kind: Role
      metadata: {name: orders-db, namespace: shop}
      rules: [{apiGroups: [""], resources: [endpoints], verbs: [get]}]
    finds: Service shop/orders-db 0 address(es)
