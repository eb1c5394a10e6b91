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
  kind: Pod
  metadata: {name: db-0, namespace: shop, ownerReferences: [{kind: StatefulSet, name: db, controller: true}]}
  spec: {containers: [{name: db}]}
  status: {phase: Running, podIP: 10.9.8.7}
- apiVersion: v1
  kind: Node
  metadata: {name: worker-1}
  spec: {podCIDR: 10.244.3.0/24}
  status: {addresses: [{type: InternalIP, address: 198.51.100.7}, {type: InternalIP, address: 172.20.0.7}]}

cases:
  # Outside the cluster: whether it stands behind a Service is ACC-12
  passes-somebody-elses-private-address:
    change:
      Deployment shop/web spec.template.spec.containers[0].env: [{name: MAINFRAME, value: 10.9.8.6}]
    taken: 2026-01-01T12:00:00+00:00

  # 10.2.3.4 may be a version
  fails-configmap:
    change:
      Pod shop/db-0: null
      Node worker-1: null
    add:
    - apiVersion: v1
      kind: ConfigMap
      metadata: {name: web-config, namespace: shop}
      data:
        db-host: 10.9.8.7
        app.yaml: |
          cache: {url: redis://10.9.8.8/0}
          version: 10.2.3.4
    finds:
    - ConfigMap shop/web-config data[db-host] 10.9.8.7
    - ConfigMap shop/web-config data[app.yaml] 10.9.8.8

  fails-node-of-the-cluster:
    change:
      Deployment shop/web spec.template.spec.containers[0].args: [--db=172.20.0.7, --also=198.51.100.7]
    taken: 2026-01-01T12:00:00+00:00
    finds:
    - Deployment shop/web containers[0].args[0] node worker-1
    - Deployment shop/web containers[0].args[1] node worker-1

  fails-pod-of-the-cluster:
    change:
      Deployment shop/web spec.template.spec.containers[0].env: [{name: DB, value: 10.9.8.7:5432}]
    taken: 2026-01-01T12:00:00+00:00
    finds: Deployment shop/web containers[0].env[0].value the address of pod shop/db-0

  # In the pod network of worker-1
  fails-pod-that-is-gone:
    change:
      Deployment shop/web spec.template.spec.containers[0].args: [--db=10.244.3.99]
    taken: 2026-01-01T12:00:00+00:00
    finds: Deployment shop/web containers[0].args[0] a pod

  unknown-pods-forbidden:
    change:
      Pod shop/db-0: null
      Node worker-1: null
    taken: 2026-01-01T12:00:00+00:00
    unreadable: {Pod: forbidden}
---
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
        containers:
        - name: web
          image: registry.example/web:1
          env:
          - {name: DB, value: db.shop.svc}
          - {name: TRUSTED, value: "10.0.0.0/8,192.168.0.0/16"}
          - {name: VERSION, value: v10.2.3.4}
          - {name: LISTEN, value: 0.0.0.0:8080}
          - {name: DNS, value: 169.254.20.10}
          - {name: BUILD, value: 10.2.3.4-rc1}
          args: [--bind=127.0.0.1, --dns=8.8.8.8, --range=10.1.2.3.4]

cases:
  passes-names-networks-and-versions: {}

  fails-url-and-flag:
    change:
      Deployment shop/web spec.template.spec.containers[0].env:
      - {name: DATABASE_URL, value: postgres://shop@192.168.4.5:5432/shop}
      Deployment shop/web spec.template.spec.containers[0].args:
      - --cache=172.16.0.9:6379
      - --peers
      - http://a:80,http://[fd00::7]:80
    finds:
    - Deployment shop/web containers[0].env[0].value 192.168.4.5
    - Deployment shop/web containers[0].args[0] 172.16.0.9
    - Deployment shop/web containers[0].args[2] fd00::7

  fails-variable:
    change:
      Deployment shop/web spec.template.spec:
        containers: [{name: web, image: registry.example/web:1, env: [{name: DB_HOST, value: 10.9.8.7}]}]
    finds: Deployment shop/web containers[0].env[0].value 10.9.8.7

  skips-system-namespace:
    taken: 2026-01-01T12:00:00Z
    change:
      Deployment shop/web metadata.namespace: kube-system
      Deployment shop/web spec.template.spec.containers:
      - {name: web, image: registry.example/web:1, env: [{name: DB, value: 10.9.8.7}]}
    add:
    - apiVersion: v1
      kind: ConfigMap
      metadata: {name: kube-root-ca.crt, namespace: shop}
      data:
        a: 10.9.8.7
