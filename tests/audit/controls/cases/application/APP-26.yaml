objects:
- apiVersion: apps/v1
  kind: StatefulSet
  metadata: {name: db, namespace: shop}
  spec:
    replicas: 3
    selector: {matchLabels: {app: db}}
    serviceName: db
    volumeClaimTemplates: [{metadata: {name: data}, spec: {accessModes: [ReadWriteOnce]}}]
    template:
      metadata: {labels: {app: db}}
      spec:
        containers:
        - name: db
          image: postgres:18
- apiVersion: v1
  kind: Service
  metadata: {name: db, namespace: shop}
  spec: {selector: {app: db}, ports: [{port: 80, targetPort: 5432}], clusterIP: None}

cases:
  passes-cache-without-volume:
    change:
      StatefulSet shop/db spec.replicas: 2
      StatefulSet shop/db spec.volumeClaimTemplates: null
      StatefulSet shop/db spec.template.spec.containers[0].image: memcached:1.6

  passes-complete:
    change:
      StatefulSet shop/db spec.template.spec.containers[0].image: registry.k8s.io/etcd:3.6.5

  passes-operators-own:
    change:
      StatefulSet shop/db metadata.ownerReferences: [{kind: EtcdCluster, name: db, controller: true}]
      StatefulSet shop/db spec:
        replicas: 3
        selector: {matchLabels: {app: db}}
        template: {metadata: {labels: {app: db}}, spec: {containers: [{name: db, image: registry.k8s.io/etcd:3.6.5}]}}
      Service shop/db: null

  # a StatefulSet only so that each member knows its shard
  passes-shards-without-volume:
    change:
      StatefulSet shop/db spec.replicas: 2
      StatefulSet shop/db spec.volumeClaimTemplates: null
      StatefulSet shop/db spec.template.spec.containers: [{name: shards, image: quay.io/argoproj/argocd:v3.1.8}]

  # a StatefulSet only so that its single pod never runs twice
  passes-controller-without-volume:
    change:
      StatefulSet shop/db spec.replicas: 1
      StatefulSet shop/db spec.volumeClaimTemplates: null
      StatefulSet shop/db spec.template.spec.containers: [{name: manager, image: registry.example/operator:1}]

  # A primary and its standby don't vote
  passes-two-databases:
    change:
      StatefulSet shop/db spec.replicas: 2

  fails-even-quorum:
    change:
      StatefulSet shop/db spec.replicas: 4
      StatefulSet shop/db spec.template.spec.containers[0].image: registry.k8s.io/etcd:3.6.5
    finds: StatefulSet shop/db spec.replicas 4 etcd

  fails-no-claim:
    change:
      StatefulSet shop/db spec.volumeClaimTemplates: null
    finds: StatefulSet shop/db spec.volumeClaimTemplates

  fails-no-claim-for-what-it-writes:
    change:
      StatefulSet shop/db spec.volumeClaimTemplates: null
      StatefulSet shop/db spec.template.spec.containers:
      - {name: ledger, image: registry.example/ledger:1, volumeMounts: [{name: data, mountPath: /data}]}
      StatefulSet shop/db spec.template.spec.volumes: [{name: data, emptyDir: {}}]
    finds: StatefulSet shop/db spec.volumeClaimTemplates

  fails-no-service-name:
    change:
      StatefulSet shop/db spec.serviceName: null
      Service shop/db: null
    finds: StatefulSet shop/db spec.serviceName

  fails-no-such-service:
    change:
      Service shop/db metadata.name: database
    finds: StatefulSet shop/db spec.serviceName does not exist

  fails-not-headless:
    change:
      Service shop/db spec.clusterIP: null
    finds: StatefulSet shop/db not headless

  fails-quorum-of-one-by-an-operator:
    change:
      StatefulSet shop/db metadata.ownerReferences: [{kind: ZookeeperCluster, name: db, controller: true}]
      StatefulSet shop/db spec:
        replicas: 1
        selector: {matchLabels: {app: db}}
        serviceName: x
        template: {metadata: {labels: {app: db}}, spec: {containers: [{name: db, image: zookeeper:3.9}]}}
      Service shop/db: null
    finds: StatefulSet shop/db zookeeper

  fails-selects-others:
    change:
      Service shop/db spec.selector.app: database
    finds: StatefulSet shop/db does not select

  skips-scaled-to-zero:
    change:
      StatefulSet shop/db spec.replicas: 0
      StatefulSet shop/db spec.serviceName: null
      StatefulSet shop/db spec.volumeClaimTemplates: null
      Service shop/db: null
