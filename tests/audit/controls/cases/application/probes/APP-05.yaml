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
          livenessProbe: {httpGet: {path: /live, port: http}, periodSeconds: 2, failureThreshold: 1}
- apiVersion: v1
  kind: Service
  metadata: {name: web, namespace: shop}
  spec: {selector: {app: web}, ports: [{port: 80, targetPort: http}]}

cases:
  passes-another-check-as-tight: {}

  # One second longer is enough
  passes-same-check-later:
    change:
      Deployment shop/web spec.template.spec.containers[0].readinessProbe:
        httpGet: {path: /health, port: http}
        periodSeconds: 5
      Deployment shop/web spec.template.spec.containers[0].livenessProbe:
        httpGet: {path: /health, port: 8080}
        periodSeconds: 5
        timeoutSeconds: 2

  # Failing readiness doesn't reduce a controller's load, which comes from watches
  passes-same-check-of-a-controller:
    change:
      Deployment shop/web spec.template.spec.containers[0].readinessProbe: {httpGet: {path: /health, port: http}}
      Deployment shop/web spec.template.spec.containers[0].livenessProbe: {httpGet: {path: /health, port: http}}
    add:
    - apiVersion: rbac.authorization.k8s.io/v1
      kind: Role
      metadata: {name: web, namespace: shop}
      rules: [{apiGroups: [apps], resources: [deployments], verbs: [watch, patch]}]
    - apiVersion: rbac.authorization.k8s.io/v1
      kind: RoleBinding
      metadata: {name: web, namespace: shop}
      roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: web}
      subjects: [{kind: ServiceAccount, name: default, namespace: shop}]

  fails-none:
    change:
      Deployment shop/web spec.template.spec.containers[0].livenessProbe: null
    finds: Deployment shop/web containers[0].livenessProbe

  # The same check, by the port's name and by its number; both give up after 5 x 3 + 1 s
  fails-same-check-as-tight:
    change:
      Deployment shop/web spec.template.spec.containers[0].readinessProbe:
        httpGet: {path: /health, port: http}
        periodSeconds: 5
      Deployment shop/web spec.template.spec.containers[0].livenessProbe:
        httpGet: {path: /health, port: 8080}
        periodSeconds: 5
    finds: Deployment shop/web containers[0].livenessProbe 16

  fails-same-check-tighter:
    change:
      Deployment shop/web spec.template.spec.containers[0].readinessProbe: {tcpSocket: {port: 8080}}
      Deployment shop/web spec.template.spec.containers[0].livenessProbe: {tcpSocket: {port: http}, failureThreshold: 1}
    finds: Deployment shop/web containers[0].livenessProbe 11

  skips-scaled-to-zero:
    change:
      Deployment shop/web spec.replicas: 0
      Deployment shop/web spec.template.spec.containers[0].livenessProbe: null

  skips-worker-without-ports:
    change:
      Deployment shop/web spec.template.spec.containers: [{name: web, image: registry.example/web:1}]
      Service shop/web: null
