objects:
- apiVersion: apps/v1
  kind: StatefulSet
  metadata: {name: kafka, namespace: shop}
  spec:
    replicas: 3
    volumeClaimTemplates:
    - {metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 10Gi}}}}
    selector: {matchLabels: {app: kafka}}
    template:
      metadata: {labels: {app: kafka}}
      spec:
        containers:
        - name: kafka
          image: apache/kafka:4.1.0
          env:
          - {name: KAFKA_PROCESS_ROLES, value: "broker,controller"}
          - {name: KAFKA_DEFAULT_REPLICATION_FACTOR, value: "3"}
          - {name: KAFKA_MIN_INSYNC_REPLICAS, value: "2"}
          volumeMounts: [{name: data, mountPath: /var/lib/kafka/data}]

cases:
  passes-plain-kafka: {}

  # Brokers need not be odd: only those that vote
  passes-strimzi-pools:
    objects:
    - apiVersion: kafka.strimzi.io/v1
      kind: Kafka
      metadata: {name: events, namespace: shop}
      spec: {kafka: {config: {default.replication.factor: 3, min.insync.replicas: 2}}}
    - apiVersion: kafka.strimzi.io/v1
      kind: KafkaNodePool
      metadata: {name: controllers, namespace: shop, labels: {strimzi.io/cluster: events}}
      spec:
        replicas: 3
        roles: [controller]
        storage: {type: jbod, volumes: [{id: 0, type: persistent-claim, size: 100Gi}]}
    - apiVersion: kafka.strimzi.io/v1
      kind: KafkaNodePool
      metadata: {name: brokers, namespace: shop, labels: {strimzi.io/cluster: events}}
      spec:
        replicas: 4
        roles: [broker]
        storage: {type: jbod, volumes: [{id: 0, type: persistent-claim, size: 100Gi}]}
    - apiVersion: kafka.strimzi.io/v1
      kind: KafkaTopic
      metadata: {name: orders, namespace: shop}
      spec: {partitions: 3, replicas: 3, config: {min.insync.replicas: "2"}}

  fails-plain-kafka:
    change:
      StatefulSet shop/kafka spec.template.spec.containers[0].env[2]: null
    finds: StatefulSet shop/kafka KAFKA_MIN_INSYNC_REPLICAS 1

  # They vote too, so an even number is one too many
  fails-plain-kafka-of-four:
    change:
      StatefulSet shop/kafka spec.replicas: 4
    finds: StatefulSet shop/kafka spec.replicas 4

  skips-exporter:
    objects:
    - apiVersion: apps/v1
      kind: Deployment
      metadata: {name: exporter, namespace: shop}
      spec:
        replicas: 1
        selector: {matchLabels: {app: exporter}}
        template:
          metadata: {labels: {app: exporter}}
          spec:
            containers:
            - name: exporter
              image: danielqsj/kafka-exporter:v1.9.0

  skips-made-by-an-operator:
    change:
      StatefulSet shop/kafka metadata.ownerReferences: [{kind: Kafka, name: events, controller: true}]
      StatefulSet shop/kafka spec.replicas: 1
      StatefulSet shop/kafka spec.volumeClaimTemplates: null
      StatefulSet shop/kafka spec.template.spec.containers:
      - {name: kafka, image: quay.io/strimzi/kafka:0.49.0-kafka-4.1.0}

  unknown-configuration-not-seen:
    change:
      StatefulSet shop/kafka spec.template.spec.containers[0].env: null
---
objects:
- apiVersion: kafka.strimzi.io/v1
  kind: Kafka
  metadata: {name: events, namespace: shop}
  spec: {kafka: {config: {default.replication.factor: 3, min.insync.replicas: 2}}}
- apiVersion: kafka.strimzi.io/v1
  kind: KafkaNodePool
  metadata: {name: all, namespace: shop, labels: {strimzi.io/cluster: events}}
  spec:
    replicas: 3
    roles: [broker, controller]
    storage: {type: jbod, volumes: [{id: 0, type: persistent-claim, size: 100Gi}]}

cases:
  fails-all-copies-in-sync:
    change:
      Kafka shop/events spec.kafka.config[min.insync.replicas]: 3
    finds: Kafka shop/events as soon as one broker is down

  # Kafka keeps one copy unless told otherwise
  fails-default-copies:
    change:
      Kafka shop/events spec.kafka: {}
    finds:
    - Kafka shop/events default.replication.factor 1
    - Kafka shop/events min.insync.replicas 1

  fails-ephemeral:
    change:
      KafkaNodePool shop/all spec.storage.volumes: [{id: 0, type: ephemeral}]
    finds: KafkaNodePool shop/all spec.storage.type lost

  fails-even-controllers:
    change:
      KafkaNodePool shop/all spec.replicas: 4
    finds: Kafka shop/events KafkaNodePool all controllers 4

  fails-topic:
    add:
    - apiVersion: kafka.strimzi.io/v1
      kind: KafkaTopic
      metadata: {name: orders, namespace: shop}
      spec: {partitions: 3, replicas: 2}
    finds: KafkaTopic shop/orders spec.replicas 2
---
objects:
- apiVersion: rabbitmq.com/v1beta1
  kind: RabbitmqCluster
  metadata: {name: jobs, namespace: shop}
  spec: {replicas: 3}

cases:
  # The operator defaults to pause_minority and a claim
  passes-rabbitmq-operator: {}

  fails-rabbitmq-autoheal:
    change:
      RabbitmqCluster shop/jobs spec.rabbitmq: {additionalConfig: cluster_partition_handling = autoheal}
    finds: RabbitmqCluster shop/jobs additionalConfig autoheal

  fails-rabbitmq-forgets:
    change:
      RabbitmqCluster shop/jobs spec.persistence: {storage: 0Gi}
    finds: RabbitmqCluster shop/jobs persistence.storage

  fails-rabbitmq-of-two:
    change:
      RabbitmqCluster shop/jobs spec.replicas: 2
    finds: RabbitmqCluster shop/jobs spec.replicas 2
---
objects:
- apiVersion: apps/v1
  kind: StatefulSet
  metadata: {name: rabbitmq, namespace: shop}
  spec:
    replicas: 3
    volumeClaimTemplates:
    - {metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 10Gi}}}}
    selector: {matchLabels: {app: rabbitmq}}
    template:
      metadata: {labels: {app: rabbitmq}}
      spec:
        volumes: [{name: config, configMap: {name: rabbitmq}}]
        containers:
        - name: rabbitmq
          image: rabbitmq:4.1
          volumeMounts:
          - {name: data, mountPath: /var/lib/rabbitmq}
          - {name: config, mountPath: /etc/rabbitmq}
- apiVersion: v1
  kind: ConfigMap
  metadata: {name: rabbitmq, namespace: shop}
  data:
    rabbitmq.conf: "cluster_partition_handling = pause_minority"

cases:
  passes-rabbitmq: {}

  # RabbitMQ itself ignores partitions
  fails-rabbitmq-default-handling:
    change:
      ConfigMap shop/rabbitmq data[rabbitmq.conf]: listeners.tcp.default = 5672
    finds: StatefulSet shop/rabbitmq cluster_partition_handling ignore

  # A single member can't be partitioned, so only the member count is wrong
  fails-rabbitmq-of-one:
    change:
      StatefulSet shop/rabbitmq spec.replicas: 1
      ConfigMap shop/rabbitmq data[rabbitmq.conf]: listeners.tcp.default = 5672
    finds: StatefulSet shop/rabbitmq 1 member

  # a Secret is not read
  unknown-rabbitmq-configured-by-a-secret:
    change:
      StatefulSet shop/rabbitmq spec.template.spec.volumes:
      - {name: config, projected: {sources: [{secret: {name: rabbitmq}}]}}
      ConfigMap shop/rabbitmq: null

  fails-rabbitmq-without-claims:
    change:
      StatefulSet shop/rabbitmq spec.volumeClaimTemplates: null
      StatefulSet shop/rabbitmq spec.template.spec.containers[0].volumeMounts:
      - {name: config, mountPath: /etc/rabbitmq}
    finds: StatefulSet shop/rabbitmq volumeMounts lost
---
objects:
- apiVersion: kafka.strimzi.io/v1
  kind: Kafka
  metadata: {name: events, namespace: shop}
  spec:
    kafka:
      replicas: 3
      config: {default.replication.factor: 3, min.insync.replicas: 2}
      storage: {type: persistent-claim, size: 100Gi}
    zookeeper: {replicas: 3, storage: {type: persistent-claim, size: 100Gi}}

cases:
  passes-strimzi-with-zookeeper: {}

  fails-even-zookeeper:
    change:
      Kafka shop/events spec.zookeeper.replicas: 4
    finds: Kafka shop/events spec.zookeeper.replicas 4

  fails-two-brokers:
    change:
      Kafka shop/events spec.kafka.replicas: 2
    finds: Kafka shop/events spec.kafka.replicas 2
---
objects:
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: nsqlookupd, namespace: shop}
  spec:
    replicas: 2
    selector: {matchLabels: {app: nsqlookupd}}
    template:
      metadata: {labels: {app: nsqlookupd}}
      spec:
        containers:
        - name: nsqlookupd
          image: nsqio/nsq:v1.3.0
          command: [/nsqlookupd]
- apiVersion: apps/v1
  kind: StatefulSet
  metadata: {name: nsqd, namespace: shop}
  spec:
    replicas: 2
    volumeClaimTemplates:
    - {metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 10Gi}}}}
    selector: {matchLabels: {app: nsqd}}
    template:
      metadata: {labels: {app: nsqd}}
      spec:
        containers:
        - name: nsqd
          image: nsqio/nsq:v1.3.0
          command: [/nsqd]
          volumeMounts: [{name: data, mountPath: /data}]

cases:
  passes-nsq: {}

  fails-nsq:
    change:
      Deployment shop/nsqlookupd spec.replicas: 1
      StatefulSet shop/nsqd spec.replicas: 3
      StatefulSet shop/nsqd spec.volumeClaimTemplates: null
      StatefulSet shop/nsqd spec.template.spec:
        containers: [{name: nsqd, image: nsqio/nsq:v1.3.0, command: [/nsqd, --lookupd-tcp-address=nsqlookupd:4160]}]
    finds:
    - Deployment shop/nsqlookupd spec.replicas 1
    - StatefulSet shop/nsqd volumeMounts
