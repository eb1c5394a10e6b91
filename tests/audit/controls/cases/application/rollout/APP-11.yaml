objects:
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: web, namespace: shop}
  spec:
    replicas: 2
    selector: {matchLabels: {app: web}}
    minReadySeconds: 5
    progressDeadlineSeconds: 306
    template:
      metadata: {labels: {app: web}}
      spec:
        containers:
        - name: web
          image: registry.example/web:1
          startupProbe: {exec: {command: [/up]}, periodSeconds: 10, failureThreshold: 30}

cases:
  passes-just-enough: {}

  passes-default-deadline:
    change:
      Deployment shop/web spec.minReadySeconds: 1
      Deployment shop/web spec.progressDeadlineSeconds: null
      Deployment shop/web spec.template.spec.containers:
      - {name: web, image: registry.example/web:1, readinessProbe: {exec: {command: [/up]}, initialDelaySeconds: 500}}

  # 10 x 30 + 5 s
  fails-deadline-before-start:
    change:
      Deployment shop/web spec.progressDeadlineSeconds: 300
    finds: Deployment shop/web spec.progressDeadlineSeconds 300 305

  fails-no-wait:
    change:
      Deployment shop/web spec:
        replicas: 2
        selector: {matchLabels: {app: web}}
        template: {metadata: {labels: {app: web}}, spec: {containers: [{name: web, image: registry.example/web:1}]}}
    finds: Deployment shop/web spec.minReadySeconds 0

  skips-replicaset:
    objects:
    - apiVersion: apps/v1
      kind: ReplicaSet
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
