objects:
- apiVersion: apps/v1
  kind: StatefulSet
  metadata: {name: redis, namespace: shop}
  spec:
    replicas: 3
    selector: {matchLabels: {app: redis}}
    template:
      metadata: {labels: {app: redis}}
      spec:
        containers:
        - name: redis
          image: redis:8
          resources: {limits: {memory: 256Mi}}
          args: [--maxmemory, 200mb, --replicaof, redis-0.redis, "6379"]
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: sentinel, namespace: shop}
  spec:
    replicas: 3
    selector: {matchLabels: {app: sentinel}}
    template:
      metadata: {labels: {app: sentinel}}
      spec:
        containers:
        - name: sentinel
          image: redis:8
          command: [redis-sentinel, /etc/sentinel.conf]

cases:
  passes-sentinel: {}

  passes-operator:
    objects:
    - apiVersion: databases.spotahome.com/v1
      kind: RedisFailover
      metadata: {name: cache, namespace: shop}
      spec: {redis: {customConfig: ["maxmemory 100mb"], resources: {limits: {memory: 128Mi}}}, sentinel: {replicas: 3}}
    - apiVersion: redis.redis.opstreelabs.in/v1beta2
      kind: RedisReplication
      metadata: {name: sessions, namespace: shop}
      spec: {clusterSize: 3}
    - apiVersion: redis.redis.opstreelabs.in/v1beta2
      kind: RedisSentinel
      metadata: {name: sessions, namespace: shop}
      spec: {clusterSize: 3, redisSentinelConfig: {redisReplicationName: sessions}}

  # 256mb is exactly 256Mi, so it is OOMKilled before it evicts keys
  fails-maxmemory-above-limit:
    change:
      StatefulSet shop/redis spec.template.spec.containers[0].args[1]: 256mb
    finds: StatefulSet shop/redis maxmemory 268435456

  # Reported once, on the primary
  fails-master-and-replicas-without-sentinel:
    change:
      Deployment shop/sentinel: null
      StatefulSet shop/redis spec.replicas: 1
      StatefulSet shop/redis spec.template.spec.containers[0].args: [--maxmemory, 200mb]
      StatefulSet shop/redis spec.template.spec.containers[0].env: [{name: REDIS_REPLICATION_MODE, value: master}]
    add:
    - apiVersion: apps/v1
      kind: StatefulSet
      metadata: {name: replicas, namespace: shop}
      spec:
        replicas: 2
        selector: {matchLabels: {app: replicas}}
        template:
          metadata: {labels: {app: replicas}}
          spec:
            containers:
            - name: redis
              image: redis:8
              resources: {limits: {memory: 256Mi}}
              args: [--maxmemory, 200mb]
              env: [{name: REDIS_REPLICATION_MODE, value: replica}]
    finds: StatefulSet shop/redis no Sentinel

  fails-no-sentinel:
    change:
      Deployment shop/sentinel: null
    finds: StatefulSet shop/redis no Sentinel

  fails-one:
    change:
      StatefulSet shop/redis spec.replicas: 1
      StatefulSet shop/redis spec.template.spec.containers[0].args: [--maxmemory, 200mb]
      Deployment shop/sentinel: null
    finds: StatefulSet shop/redis a single Redis

  fails-operator-even-sentinels:
    objects:
    - apiVersion: databases.spotahome.com/v1
      kind: RedisFailover
      metadata: {name: cache, namespace: shop}
      spec: {redis: {replicas: 3, customConfig: ["maxmemory 100mb"]}, sentinel: {replicas: 4}}
    finds: RedisFailover shop/cache spec.sentinel.replicas 4

  fails-operator-standalone:
    objects:
    - apiVersion: redis.redis.opstreelabs.in/v1beta2
      kind: Redis
      metadata: {name: cache, namespace: shop}
      spec: {}
    finds: Redis shop/cache a single Redis

  fails-sentinel-with-nothing-to-promote:
    change:
      StatefulSet shop/redis spec.replicas: 1
      StatefulSet shop/redis spec.template.spec.containers[0].args: [--maxmemory, 200mb]
    finds: StatefulSet shop/redis no replica to promote

  fails-two-behind-one-service:
    objects:
    - apiVersion: v1
      kind: Service
      metadata: {name: redis-cache, namespace: shop}
      spec: {selector: {app: redis-cache}, ports: [{port: 6379, targetPort: 6379}]}
    - apiVersion: apps/v1
      kind: Deployment
      metadata: {name: redis-deployment, namespace: shop}
      spec:
        replicas: 2
        selector: {matchLabels: {app: redis-deployment}}
        template:
          metadata: {labels: {app: redis-deployment}}
          spec:
            containers:
            - name: redis-deployment
              image: redis:alpine
              resources: {requests: {memory: 128Mi, cpu: 100m}}
    finds:
    - Deployment shop/redis-deployment spec.replicas 2 without replication
    - Deployment shop/redis-deployment maxmemory

  fails-two-sentinels:
    change:
      Deployment shop/sentinel spec.replicas: 2
    finds: Deployment shop/sentinel spec.replicas 2

  skips-exporter:
    objects:
    - apiVersion: apps/v1
      kind: Deployment
      metadata: {name: redis-exporter, namespace: shop}
      spec:
        replicas: 1
        selector: {matchLabels: {app: redis-exporter}}
        template:
          metadata: {labels: {app: redis-exporter}}
          spec:
            containers:
            - name: redis-exporter
              image: oliver006/redis_exporter:v1.77

  fails-whatever-its-labels-say:
    finds: [Deployment argocd/argocd-redis spec.replicas, Deployment argocd/argocd-redis maxmemory]
    objects:
    - apiVersion: apps/v1
      kind: Deployment
      metadata:
        name: argocd-redis
        namespace: argocd
        labels: {app.kubernetes.io/name: argocd-redis, app.kubernetes.io/part-of: argocd}
      spec:
        replicas: 1
        selector: {matchLabels: {app: argocd-redis}}
        template:
          metadata: {labels: {app: argocd-redis}}
          spec:
            containers:
            - name: argocd-redis
              image: redis:8
---
objects:
- apiVersion: apps/v1
  kind: StatefulSet
  metadata: {name: redis, namespace: shop}
  spec:
    replicas: 3
    selector: {matchLabels: {app: redis}}
    template:
      metadata: {labels: {app: redis}}
      spec:
        volumes: [{name: config, configMap: {name: redis}}]
        containers:
        - name: redis
          image: redis:8
          resources: {limits: {memory: 256Mi}}
- apiVersion: v1
  kind: ConfigMap
  metadata: {name: redis, namespace: shop}
  data: {redis.conf: "cluster-enabled yes\nmaxmemory 100m"}

cases:
  passes-cluster:
    change:
      StatefulSet shop/redis spec.replicas: 6

  passes-sentinel-beside-each:
    change:
      StatefulSet shop/redis spec.template.spec.containers[1]: {name: sentinel, image: bitnami/redis-sentinel:8}
      ConfigMap shop/redis data[redis.conf]: maxmemory 255mb

  fails-cluster-of-three:
    change:
      ConfigMap shop/redis data: {redis.conf: "cluster-enabled yes\nmaxmemory 100mb"}
    finds: StatefulSet shop/redis 3 member(s) 6

  unknown-configuration-not-seen:
    change:
      StatefulSet shop/redis spec.template.spec.containers[0].args: [--maxmemory, 200mb]
      ConfigMap shop/redis: null
---
objects:
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: memcached, namespace: shop}
  spec:
    replicas: 2
    selector: {matchLabels: {app: memcached}}
    template:
      metadata: {labels: {app: memcached}}
      spec:
        containers:
        - name: memcached
          image: memcached:1.6
          args: ["-m", "100"]
          resources: {limits: {memory: 128Mi}}

cases:
  passes-memcached: {}

  fails-memcached:
    change:
      Deployment shop/memcached spec.replicas: 1
      Deployment shop/memcached spec.template.spec.containers:
      - {name: memcached, image: memcached:1.6, resources: {limits: {memory: 64Mi}}}
    finds:
    - Deployment shop/memcached spec.replicas 1
    - Deployment shop/memcached args[-m] 67108864
