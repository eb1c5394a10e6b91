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
        priorityClassName: critical
        containers:
        - name: web
          image: registry.example/web:1
- apiVersion: v1
  kind: Service
  metadata: {name: web, namespace: shop}
  spec: {selector: {app: web}, ports: [{port: 80, targetPort: http}], type: LoadBalancer}
- apiVersion: networking.k8s.io/v1
  kind: Ingress
  metadata: {name: web, namespace: shop}
  spec: {rules: [{http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: web, port: {number: 80}}}}]}}]}

cases:
  passes-above:
    add:
    - apiVersion: scheduling.k8s.io/v1
      kind: PriorityClass
      metadata: {name: critical}
      value: 101
    - apiVersion: scheduling.k8s.io/v1
      kind: PriorityClass
      metadata: {name: normal}
      value: 100
      globalDefault: true

  passes-built-in:
    change:
      Deployment shop/web spec.template.spec.priorityClassName: system-cluster-critical
      Ingress shop/web: null

  fails-behind-an-ingress:
    change:
      Deployment shop/web spec.template.spec.priorityClassName: null
      Service shop/web spec.type: null
    finds: Deployment shop/web priorityClassName

  fails-no-class:
    change:
      Deployment shop/web spec.template.spec.priorityClassName: null
      Ingress shop/web: null
    finds: Deployment shop/web spec.template.spec.priorityClassName

  fails-no-more-than-the-default:
    change:
      Ingress shop/web: null
    add:
    - apiVersion: scheduling.k8s.io/v1
      kind: PriorityClass
      metadata: {name: critical}
      value: 100
    - apiVersion: scheduling.k8s.io/v1
      kind: PriorityClass
      metadata: {name: normal}
      value: 100
      globalDefault: true
    finds: Deployment shop/web critical is 100

  fails-no-such-class:
    change:
      Ingress shop/web: null
    taken: 2026-01-01T12:00:00+00:00
    finds: Deployment shop/web no PriorityClass critical

  skips-inside-only:
    change:
      Deployment shop/web spec.template.spec.priorityClassName: null
      Service shop/web spec.type: null
      Ingress shop/web: null

  unknown-class-not-here:
    change:
      Ingress shop/web: null
