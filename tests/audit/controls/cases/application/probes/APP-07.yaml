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
          readinessProbe: {httpGet: {path: /ready, port: http}, periodSeconds: 2, failureThreshold: 2}
- apiVersion: v1
  kind: Service
  metadata: {name: web, namespace: shop}
  spec: {selector: {app: web}, ports: [{port: 80, targetPort: http}]}

cases:
  # 2 x 2 + 1 s of the 5 allowed
  passes-exactly-the-budget: {}

  # 9 x 3 + 3 s of the 30 allowed
  passes-slow-at-the-edge:
    change:
      Deployment shop/web spec.template.spec.containers[0].readinessProbe:
        httpGet: {path: /ready, port: http}
        periodSeconds: 9
        failureThreshold: 3
        timeoutSeconds: 3
    profile: edge

  # Looks like 5 s; it is 5 x 3 + 1
  fails-fifteen-seconds:
    change:
      Deployment shop/web spec.template.spec.containers[0].readinessProbe:
        httpGet: {path: /ready, port: http}
        initialDelaySeconds: 5
        periodSeconds: 5
    finds: Deployment shop/web containers[0].readinessProbe 16

  fails-timeout-counts:
    change:
      Deployment shop/web spec.template.spec.containers[0].readinessProbe.timeoutSeconds: 2
    finds: Deployment shop/web containers[0].readinessProbe 6

  skips-no-readiness-probe:
    change:
      Deployment shop/web spec.template.spec.containers[0].readinessProbe: null
