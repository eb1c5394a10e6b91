objects:
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: web, namespace: shop}
  spec:
    selector: {matchLabels: {app: web}}
    template:
      metadata: {labels: {app: web}}
      spec:
        containers:
        - name: web
          image: registry.example/web:1
- apiVersion: v1
  kind: Service
  metadata: {name: web, namespace: shop}
  spec: {selector: {app: web}, ports: [{port: 80, targetPort: http}]}

cases:
  passes-probed:
    change:
      Deployment shop/web spec.template.spec.containers:
      - name: web
        image: registry.example/web:1
        ports: [{containerPort: 8080, name: http}]
        readinessProbe: {httpGet: {path: /ready, port: http}}
      - {name: log-shipper, image: registry.example/ship:1}

  # The Service leads to a native sidecar, the proxy in front of the application
  passes-serving-sidecar:
    change:
      Deployment shop/web spec.template.spec.initContainers:
      - name: proxy
        image: registry.example/proxy:1
        restartPolicy: Always
        ports: [{containerPort: 8080}]
        readinessProbe: {tcpSocket: {port: 8080}}
      Service shop/web spec.ports[0].targetPort: 8080

  # Only advice, because the application has a probe
  fails-exporter-beside-it:
    change:
      Deployment shop/web spec.template.spec.containers:
      - name: web
        image: registry.example/web:1
        ports: [{containerPort: 8080, name: http}]
        readinessProbe: {httpGet: {path: /ready, port: http}}
      - {name: exporter, image: registry.example/exporter:1, ports: [{containerPort: 9121}]}
      Service shop/web spec.ports: [{name: http, port: 80, targetPort: http}, {name: metrics, port: 9121}]
    finds: Deployment shop/web exporter

  fails-behind-a-service:
    change:
      Deployment shop/web spec.template.spec.containers[0].ports: [{containerPort: 8080, name: http}]
      Service shop/web spec.ports[0].targetPort: 8080
    finds: Deployment shop/web containers[0].readinessProbe

  fails-behind-a-service-that-also-has-metrics:
    change:
      Deployment shop/web spec.template.spec.containers[0].ports:
      - {containerPort: 8080, name: http}
      - {containerPort: 9090, name: metrics}
      Service shop/web spec.ports: [{name: http, port: 80, targetPort: http}, {name: metrics, port: 9090}]
    finds: Deployment shop/web containers[0].readinessProbe

  fails-behind-a-service-about-metrics:
    change:
      Service shop/web spec.ports: [{name: metrics, port: 9666}]
    finds: Deployment shop/web containers[0].readinessProbe

  fails-declared-port-without-service:
    change:
      Deployment shop/web spec.template.spec.containers[0].ports: [{containerPort: 8080, name: http}]
      Service shop/web: null
    finds: Deployment shop/web containers[0].readinessProbe

  fails-probe-on-the-wrong-container:
    change:
      Deployment shop/web spec.template.spec.containers:
      - {name: web, image: registry.example/web:1, ports: [{containerPort: 8080, name: http}]}
      - {name: log-shipper, image: registry.example/ship:1, readinessProbe: {exec: {command: [/ready]}}}
    finds: Deployment shop/web web

  # No container declares the Service's port, and none has a probe
  fails-undeclared-port:
    change:
      Service shop/web spec.ports[0].targetPort: 8080
    finds: Deployment shop/web web

  fails-sidecar-behind-the-service:
    change:
      Deployment shop/web spec.template.spec.containers:
      - {name: web, image: registry.example/web:1}
      - {name: pdf, image: registry.example/pdf-exporter:1, ports: [{containerPort: 8081, name: pdf}]}
      Service shop/web spec.ports: [{name: pdf, port: 8081}]
    finds: Deployment shop/web pdf

  # Istio's injector replaces it with the proxy, which has probes
  skips-injected-proxy:
    change:
      Deployment shop/web spec.template.spec.containers[0].image: auto

  skips-worker-without-ports:
    change:
      Service shop/web: null
