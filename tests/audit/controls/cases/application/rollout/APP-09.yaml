objects:
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: web, namespace: shop}
  spec:
    replicas: 3
    selector: {matchLabels: {app: web}}
    template:
      metadata: {labels: {app: web}}
      spec:
        containers:
        - name: web
          image: registry.example/web:1

cases:
  passes-defaults:
    change:
      Deployment shop/web spec.replicas: 2

  # 60 % of 3 is 1.8, and rounds down to 1
  passes-percentage-rounds-down:
    change:
      Deployment shop/web spec.strategy: {type: RollingUpdate, rollingUpdate: {maxUnavailable: 60%, maxSurge: 0}}

  passes-single-replica-with-surge:
    change:
      Deployment shop/web spec.replicas: 1

  # Two at the same time would harm the claim: the old one must be gone first
  passes-recreate-of-one-with-a-claim:
    change:
      Deployment shop/web spec.replicas: 1
      Deployment shop/web spec.strategy: {type: Recreate}
      Deployment shop/web spec.template.spec.volumes: [{name: files, persistentVolumeClaim: {claimName: files}}]

  # Chosen on purpose, because two pods must not run at once; APP-01 reports that
  passes-recreate-of-one:
    change:
      Deployment shop/web spec.replicas: 1
      Deployment shop/web spec.strategy: {type: Recreate}

  # Two unavailable pods are few of ten, but all of the minimum of two
  fails-against-the-autoscalers-minimum:
    change:
      Deployment shop/web spec.replicas: 10
      Deployment shop/web spec.strategy: {type: RollingUpdate, rollingUpdate: {maxUnavailable: 2, maxSurge: 1}}
    add:
    - apiVersion: autoscaling/v2
      kind: HorizontalPodAutoscaler
      metadata: {name: web, namespace: shop}
      spec: {scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}, minReplicas: 2, maxReplicas: 5}
    finds: Deployment shop/web maxUnavailable

  fails-all-unavailable:
    change:
      Deployment shop/web spec.replicas: 2
      Deployment shop/web spec.strategy: {type: RollingUpdate, rollingUpdate: {maxUnavailable: 100%, maxSurge: 0}}
    finds: Deployment shop/web maxUnavailable

  fails-both-zero:
    change:
      Deployment shop/web spec.strategy: {type: RollingUpdate, rollingUpdate: {maxUnavailable: 0, maxSurge: 0%}}
    finds: Deployment shop/web both

  fails-malformed-percentage:
    change:
      Deployment shop/web spec.strategy: {type: RollingUpdate, rollingUpdate: {maxUnavailable: half, maxSurge: 1}}
    finds: Deployment shop/web percentage

  fails-recreate:
    change:
      Deployment shop/web spec.strategy: {type: Recreate}
    finds: Deployment shop/web spec.strategy.type Recreate

  fails-statefulset-on-delete:
    change:
      Deployment shop/web kind: StatefulSet
      Deployment shop/web metadata.name: db
      Deployment shop/web spec.updateStrategy: {type: OnDelete}
    finds: StatefulSet shop/db OnDelete
