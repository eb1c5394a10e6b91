objects:
- apiVersion: apps/v1
  kind: StatefulSet
  metadata: {name: nacos, namespace: shop}
  spec:
    replicas: 3
    selector: {matchLabels: {app: nacos}}
    template:
      metadata: {labels: {app: nacos}}
      spec:
        containers: [{name: nacos, image: "nacos/nacos-server:v2.4", env: [{name: MODE, value: cluster}]}]
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: eureka, namespace: shop}
  spec:
    replicas: 2
    selector: {matchLabels: {app: eureka}}
    template:
      metadata: {labels: {app: eureka}}
      spec:
        containers: [{name: eureka, image: "registry.example/eureka-server:1"}]
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: orders, namespace: shop}
  spec:
    replicas: 2
    selector: {matchLabels: {app: orders}}
    template:
      metadata: {labels: {app: orders}}
      spec:
        containers:
        - name: orders
          image: registry.example/web:1
          env: [{name: SPRING_CLOUD_NACOS_DISCOVERY_METADATA_PRESERVED_HEART_BEAT_TIMEOUT, value: "5000"}]

cases:
  passes-nacos:
    change:
      Deployment shop/eureka: null

  passes-three-workloads-of-one-pod-each:
    objects:
    - apiVersion: apps/v1
      kind: StatefulSet
      metadata: {name: zk-1, namespace: shop}
      spec:
        replicas: 1
        selector: {matchLabels: {app: zk-1}}
        template:
          metadata: {labels: {app: zk-1}}
          spec:
            containers: [{name: zk-1, image: "zookeeper:3.9"}]
    - apiVersion: apps/v1
      kind: StatefulSet
      metadata: {name: zk-2, namespace: shop}
      spec:
        replicas: 1
        selector: {matchLabels: {app: zk-2}}
        template:
          metadata: {labels: {app: zk-2}}
          spec:
            containers: [{name: zk-2, image: "zookeeper:3.9"}]
    - apiVersion: apps/v1
      kind: StatefulSet
      metadata: {name: zk-3, namespace: shop}
      spec:
        replicas: 1
        selector: {matchLabels: {app: zk-3}}
        template:
          metadata: {labels: {app: zk-3}}
          spec:
            containers: [{name: zk-3, image: "zookeeper:3.9"}]

  passes-two-eureka-peers:
    change:
      StatefulSet shop/nacos: null
      Deployment shop/orders spec.template.spec.containers[0].env:
      - {name: EUREKA_INSTANCE_LEASE_EXPIRATION_DURATION_IN_SECONDS, value: "5"}

  fails-autoscaled-consul-in-development-mode:
    objects:
    - apiVersion: apps/v1
      kind: Deployment
      metadata: {name: consul, namespace: shop}
      spec:
        replicas: 3
        selector: {matchLabels: {app: consul}}
        template:
          metadata: {labels: {app: consul}}
          spec:
            containers: [{name: consul, image: "hashicorp/consul:1.21", args: [agent, -dev]}]
    finds: Deployment shop/consul -dev

  fails-eureka-expiry-in-env:
    change:
      StatefulSet shop/nacos: null
      Deployment shop/orders spec.template.spec.containers[0].env:
      - {name: EUREKA_INSTANCE_LEASEEXPIRATIONDURATIONINSECONDS, value: "90"}
    finds: Deployment shop/orders for 90 s

  fails-even:
    objects:
    - apiVersion: apps/v1
      kind: StatefulSet
      metadata: {name: etcd, namespace: shop}
      spec:
        replicas: 4
        selector: {matchLabels: {app: etcd}}
        template:
          metadata: {labels: {app: etcd}}
          spec:
            containers: [{name: etcd, image: "quay.io/coreos/etcd:v3.6.0"}]
    finds: StatefulSet shop/etcd etcd has 4 members

  fails-nacos-standalone:
    change:
      StatefulSet shop/nacos spec.template.spec.containers[0].env[0].value: standalone
      Deployment shop/eureka: null
      Deployment shop/orders spec.template.spec.containers[0].env:
      - {name: SPRING_CLOUD_NACOS_DISCOVERY_HEARTBEATTIMEOUT, value: "3000"}
    finds: StatefulSet shop/nacos MODE=standalone

  fails-one-eureka:
    change:
      StatefulSet shop/nacos: null
      Deployment shop/eureka spec.replicas: 1
      Deployment shop/orders: null
    finds: Deployment shop/eureka 1 member(s)

  skips-agents-and-the-clusters-own-etcd:
    taken: 2026-01-01T12:00:00Z
    objects:
    - apiVersion: apps/v1
      kind: DaemonSet
      metadata: {name: consul, namespace: shop}
      spec:
        selector: {matchLabels: {app: consul}}
        template:
          metadata: {labels: {app: consul}}
          spec:
            containers: [{name: consul, image: "hashicorp/consul:1.21"}]
    - apiVersion: apps/v1
      kind: StatefulSet
      metadata: {name: etcd, namespace: kube-system}
      spec:
        replicas: 1
        selector: {matchLabels: {app: etcd}}
        template:
          metadata: {labels: {app: etcd}}
          spec:
            containers: [{name: etcd, image: "registry.k8s.io/etcd:3.6.4-0"}]

  unknown-heartbeat-not-stated:
    change:
      StatefulSet shop/nacos spec.template.spec.containers[0].env: null
      Deployment shop/eureka: null
      Deployment shop/orders: null
---
objects:
- apiVersion: apps/v1
  kind: StatefulSet
  metadata: {name: zk, namespace: shop}
  spec:
    replicas: 3
    selector: {matchLabels: {app: zk}}
    template:
      metadata: {labels: {app: zk}}
      spec:
        containers: [{name: zk, image: "zookeeper:3.9"}]
- apiVersion: v1
  kind: ConfigMap
  metadata: {name: orders, namespace: shop}
  data:
    application.properties: |
      # discovery
      spring.cloud.consul.discovery.heartbeat.ttl = 30s

cases:
  passes-three-members-and-a-short-session:
    change:
      ConfigMap shop/orders data: {application.yml: "spring:\n  cloud:\n    zookeeper: {session-timeout: 5000}\n"}

  fails-consul-ttl-in-properties:
    change:
      StatefulSet shop/zk: null
    finds: ConfigMap shop/orders heartbeat.ttl for 30 s

  fails-two-members:
    change:
      StatefulSet shop/zk spec.replicas: 2
      ConfigMap shop/orders: null
    finds: StatefulSet shop/zk 2 member(s)

  fails-zookeeper-session-in-yaml:
    change:
      ConfigMap shop/orders data: {application.yml: "spring:\n  cloud:\n    zookeeper: {session-timeout: 60000}\n"}
    finds: ConfigMap shop/orders spring.cloud.zookeeper.session-timeout 60 s

  unknown-no-duration:
    change:
      ConfigMap shop/orders data: {application.properties: "spring.cloud.zookeeper.session-timeout=${TIMEOUT}\n"}
