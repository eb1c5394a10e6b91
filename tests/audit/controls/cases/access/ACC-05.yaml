objects:
- apiVersion: apps/v1
  kind: StatefulSet
  metadata: {name: db, namespace: shop}
  spec:
    replicas: 3
    serviceName: db-members
    selector: {matchLabels: {app: db}}
    template:
      metadata: {labels: {app: db}}
      spec:
        containers: [{name: db, image: "registry.example/web:1"}]
- apiVersion: v1
  kind: Service
  metadata: {name: db-members, namespace: shop}
  spec: {clusterIP: None, publishNotReadyAddresses: true, selector: {app: db}, ports: [{port: 5432}]}
- apiVersion: v1
  kind: Service
  metadata: {name: db, namespace: shop}
  spec: {selector: {app: db}, ports: [{port: 80, targetPort: 8080}]}

cases:
  passes-headless-and-one-for-clients: {}

  # An address for one member, which outlives its pod: the others find it before it is Ready
  passes-an-address-for-one-member:
    add:
    - apiVersion: v1
      kind: Service
      metadata: {name: db-0, namespace: shop}
      spec:
        publishNotReadyAddresses: true
        selector: {statefulset.kubernetes.io/pod-name: db-0}
        ports: [{port: 5432}]

  passes-an-address-for-one-index:
    add:
    - apiVersion: v1
      kind: Service
      metadata: {name: db-0, namespace: shop}
      spec:
        publishNotReadyAddresses: true
        selector: {app: db, apps.kubernetes.io/pod-index: "0"}
        ports: [{port: 5432}]

  fails-clients-service-publishes:
    change:
      Service shop/db spec.publishNotReadyAddresses: true
    finds: Service shop/db spec.publishNotReadyAddresses cluster IP

  fails-deployment-published:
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
      spec:
        clusterIP: None
        publishNotReadyAddresses: true
        selector: {app: web}
        ports: [{port: 80, targetPort: 8080}]
    finds: Service shop/web spec.publishNotReadyAddresses Deployment

  fails-no-such-service:
    change:
      Service shop/db-members: null
    finds: StatefulSet shop/db spec.serviceName db-members

  fails-not-headless:
    change:
      Service shop/db-members spec: {selector: {app: db}, ports: [{port: 80, targetPort: 8080}]}
      Service shop/db: null
    finds: StatefulSet shop/db is not headless

  fails-selects-others:
    change:
      Service shop/db-members spec: {clusterIP: None, selector: {app: other}, ports: [{port: 80, targetPort: 8080}]}
      Service shop/db: null
    finds: StatefulSet shop/db does not select

  skips-no-service-named:
    change:
      StatefulSet shop/db spec.serviceName: null
      Service shop/db-members: null
      Service shop/db: null

  skips-scaled-to-zero:
    change:
      StatefulSet shop/db spec.replicas: 0
      Service shop/db-members: null
      Service shop/db: null

  unknown-an-operator-may-make-it:
    change:
      Service shop/db-members: null
      Service shop/db: null
    add:
    - apiVersion: db.example/v1
      kind: Database
      metadata: {name: db, namespace: shop}
