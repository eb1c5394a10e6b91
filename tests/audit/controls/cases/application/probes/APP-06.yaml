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
          ports: [{containerPort: 8080, name: http}]
          livenessProbe: {httpGet: {path: /live, port: http}}

cases:
  # 10 s x 2 is exactly the 20 s wanted
  passes-defaults: {}

  passes-startup-probe:
    change:
      Deployment shop/web spec.template.spec.containers:
      - name: web
        image: registry.example/web:1
        startupProbe: {exec: {command: [/up]}, periodSeconds: 1, failureThreshold: 60}
        livenessProbe: {exec: {command: [/live]}, periodSeconds: 5, failureThreshold: 1}

  passes-zeros-are-defaults:
    change:
      Deployment shop/web spec.template.spec.containers[0].livenessProbe.periodSeconds: 0
      Deployment shop/web spec.template.spec.containers[0].livenessProbe.failureThreshold: 0

  # Killed after 0 + 5 x 2 s
  fails-impatient:
    change:
      Deployment shop/web spec.template.spec.containers[0].livenessProbe.periodSeconds: 5
    finds: Deployment shop/web containers[0].livenessProbe 10

  fails-readiness-expects-longer:
    change:
      Deployment shop/web spec.template.spec.containers[0].livenessProbe.initialDelaySeconds: 30
      Deployment shop/web spec.template.spec.containers[0].readinessProbe:
        httpGet: {path: /ready, port: http}
        initialDelaySeconds: 60
    finds: Deployment shop/web containers[0].livenessProbe 50

  # The startup probe decides, not the slower liveness probe
  fails-startup-probe-without-room:
    change:
      Deployment shop/web spec.template.spec.containers:
      - name: web
        image: registry.example/web:1
        startupProbe: {exec: {command: [/up]}, periodSeconds: 1, failureThreshold: 10}
        livenessProbe: {exec: {command: [/live]}, periodSeconds: 60}
    finds: Deployment shop/web containers[0].startupProbe 9

  skips-no-liveness-probe:
    change:
      Deployment shop/web spec.template.spec.containers:
      - name: web
        image: registry.example/web:1
        ports: [{containerPort: 8080, name: http}]
        readinessProbe: {httpGet: {path: /ready, port: http}, periodSeconds: 2, failureThreshold: 2}
