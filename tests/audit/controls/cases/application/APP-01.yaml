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

cases:
  passes-two-replicas: {}

  # spec.replicas is absent: the autoscaler decides
  passes-autoscaler-minimum-of-two:
    change:
      Deployment shop/web spec.replicas: null
    add:
    - apiVersion: autoscaling/v2
      kind: HorizontalPodAutoscaler
      metadata: {name: web, namespace: shop}
      spec: {scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}, minReplicas: 2, maxReplicas: 5}

  fails-autoscaler-minimum-of-one:
    change:
      Deployment shop/web spec.replicas: 4
    add:
    - apiVersion: autoscaling/v2
      kind: HorizontalPodAutoscaler
      metadata: {name: web, namespace: shop}
      spec: {scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}, maxReplicas: 5}
    finds: Deployment shop/web spec.minReplicas

  fails-default-replicas:
    change:
      Deployment shop/web spec.replicas: null
    finds: Deployment shop/web spec.replicas

  fails-keda-minimum-of-one:
    change:
      Deployment shop/web spec.replicas: 3
    add:
    - apiVersion: keda.sh/v1alpha1
      kind: ScaledObject
      metadata: {name: web, namespace: shop}
      spec: {scaleTargetRef: {name: web}, minReplicaCount: 1, maxReplicaCount: 9}
    finds: Deployment shop/web spec.minReplicaCount

  fails-statefulset-of-one:
    change:
      Deployment shop/web kind: StatefulSet
      Deployment shop/web metadata.name: db
      Deployment shop/web spec.replicas: 1
    finds: StatefulSet shop/db

  skips-jobs-and-daemonsets:
    change:
      Deployment shop/web kind: DaemonSet
      Deployment shop/web metadata.name: agent
      Deployment shop/web spec.replicas: null
    add:
    - apiVersion: batch/v1
      kind: Job
      metadata: {name: migrate, namespace: shop}
      spec:
        template:
          spec:
            restartPolicy: Never
            containers: [{name: migrate, image: registry.example/migrate:1}]

  skips-scaled-to-zero:
    change:
      Deployment shop/web spec.replicas: 0

  skips-system-namespace:
    taken: 2026-01-01T12:00:00Z
    change:
      Deployment shop/web metadata.namespace: kube-system
      Deployment shop/web spec.replicas: null

  # The API server would refuse this one: it can neither pass nor fail
  unknown-wrongly-typed:
    add:
    - apiVersion: apps/v1
      kind: Deployment
      metadata: {name: other, namespace: shop}
      spec:
        replicas: "two"
        selector: {matchLabels: {app: web}}
        template:
          metadata: {labels: {app: web}}
          spec:
            containers:
            - name: web
              image: registry.example/web:1

  # Manifests for kube-system are in scope when they are passed explicitly
  fails-manifests-of-kube-system:
    change:
      Deployment shop/web metadata.namespace: kube-system
      Deployment shop/web spec.replicas: 1
    finds: Deployment kube-system/web spec.replicas

  skips-manifests-that-ones-own-scope-leaves-out:
    settings: {scope: {exclude: [kube-*]}}
    change:
      Deployment shop/web metadata.namespace: kube-system
      Deployment shop/web spec.replicas: 1
---
# A second replica would do harm: the finding says what helps
objects:
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: shop-operator, namespace: shop}
  spec:
    replicas: 1
    selector: {matchLabels: {app: op}}
    template:
      metadata: {labels: {app: op}}
      spec:
        serviceAccountName: op
        containers:
        - name: main
          image: registry.example/op:1
- apiVersion: rbac.authorization.k8s.io/v1
  kind: ClusterRole
  metadata: {name: op}
  rules:
  - {apiGroups: [apps], resources: [deployments], verbs: [get, list, watch, patch]}
  - {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get, create, update]}
- apiVersion: rbac.authorization.k8s.io/v1
  kind: ClusterRoleBinding
  metadata: {name: op}
  roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: op}
  subjects: [{kind: ServiceAccount, name: op, namespace: shop}]

cases:
  passes-two-that-elect-a-leader:
    change:
      Deployment shop/shop-operator spec.replicas: 2

  fails-controller-without-leader-election:
    change:
      ClusterRole op rules[1]: null
    finds: Deployment shop/shop-operator spec.replicas act at the same time

  fails-leader-election-switched-off:
    change:
      Deployment shop/shop-operator spec.template.spec.containers[0].args: [--leader-elect=false]
    finds: Deployment shop/shop-operator switch on leader-elect=false

  fails-claim-of-one-node:
    change:
      Deployment shop/shop-operator spec.template.spec.serviceAccountName: null
      Deployment shop/shop-operator spec.template.spec.volumes: [{name: files, persistentVolumeClaim: {claimName: files}}]
    add:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata: {name: files, namespace: shop}
      spec: {accessModes: [ReadWriteOnce]}
    finds: Deployment shop/shop-operator only one node can mount claim files

  fails-recreate-with-a-claim-that-is-not-here:
    change:
      Deployment shop/shop-operator spec.strategy: {type: Recreate}
      Deployment shop/shop-operator spec.template.spec.serviceAccountName: null
      Deployment shop/shop-operator spec.template.spec.volumes: [{name: files, persistentVolumeClaim: {claimName: files}}]
    finds: Deployment shop/shop-operator Recreate claim files

  fails-recreate:
    change:
      Deployment shop/shop-operator spec.strategy: {type: Recreate}
      Deployment shop/shop-operator spec.template.spec.serviceAccountName: null
    finds: Deployment shop/shop-operator Recreate RollingUpdate

  fails-member-with-a-volume-of-its-own:
    change:
      Deployment shop/shop-operator kind: StatefulSet
      Deployment shop/shop-operator spec.volumeClaimTemplates: [{metadata: {name: data}}]
    finds: StatefulSet shop/shop-operator empty volume

  # whatever its image is called
  fails-database-by-its-port:
    change:
      Deployment shop/shop-operator spec.template.spec.serviceAccountName: null
      Deployment shop/shop-operator spec.template.spec.containers[0]:
        {name: db, image: "registry.example/shop-data:1", ports: [{containerPort: 3306}]}
    finds: Deployment shop/shop-operator port 3306 suggests that it may be MySQL

  # It is a proxy and stores nothing
  fails-pool-of-connections:
    change:
      Deployment shop/shop-operator spec.template.spec.serviceAccountName: null
      Deployment shop/shop-operator spec.template.spec.containers[0]:
        {name: pool, image: "registry.example/pgbouncer:1", ports: [{containerPort: 5432}]}
    finds: Deployment shop/shop-operator its name suggests a controller

  fails-software-with-data-of-its-own:
    change:
      Deployment shop/shop-operator spec.template.spec.containers[0].image: registry.example/grafana:12
    finds: Deployment shop/shop-operator replicate data grafana

  # LCM-17 says that it needs a replica and a Sentinel
  skips-a-cache:
    change:
      Deployment shop/shop-operator spec.template.spec.containers[0].image: redis:8
