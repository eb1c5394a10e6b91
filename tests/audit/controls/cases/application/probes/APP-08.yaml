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
        - name: proxy
          image: registry.example/proxy:1
          livenessProbe: {tcpSocket: {port: 8080}}

cases:
  # Containers of a pod share its addresses
  passes-number-of-another-container: {}

  # A startup probe may be quick: it ends
  passes-command-every-five-seconds:
    change:
      Deployment shop/web spec.template.spec.containers:
      - name: web
        image: registry.example/web:1
        livenessProbe: {exec: {command: [/live]}, periodSeconds: 5}
        startupProbe: {exec: {command: [/up]}, periodSeconds: 1, failureThreshold: 60}

  passes-nothing-declared:
    change:
      Deployment shop/web spec.template.spec:
        containers: [{name: web, image: registry.example/web:1, readinessProbe: {grpc: {port: 9000}}}]

  # Containers may listen on ports that they don't declare
  passes-number-nobody-declares:
    change:
      Deployment shop/web spec.template.spec.containers:
      - name: web
        image: registry.example/web:1
        ports: [{containerPort: 8080, name: http}]
        startupProbe: {tcpSocket: {port: 8081}}

  fails-command-every-second:
    change:
      Deployment shop/web spec.template.spec.containers:
      - {name: web, image: registry.example/web:1, livenessProbe: {exec: {command: [/live]}, periodSeconds: 1}}
    finds: Deployment shop/web containers[0].livenessProbe.periodSeconds 1

  # A name is looked up in the probed container only
  fails-name-of-another-container:
    change:
      Deployment shop/web spec.template.spec.containers[1].livenessProbe.tcpSocket.port: http
    finds: Deployment shop/web containers[1].livenessProbe http

  fails-number-of-another-protocol:
    change:
      Deployment shop/web spec.template.spec.containers:
      - name: web
        image: registry.example/web:1
        ports: [{containerPort: 8080}, {containerPort: 53, protocol: UDP}]
        livenessProbe: {tcpSocket: {port: 53}}
    finds: Deployment shop/web containers[0].livenessProbe 53

  fails-name-of-another-protocol:
    change:
      Deployment shop/web spec.template.spec.containers:
      - name: web
        image: registry.example/web:1
        ports: [{containerPort: 5353, name: dns, protocol: UDP}]
        livenessProbe: {tcpSocket: {port: dns}}
    finds: Deployment shop/web containers[0].livenessProbe dns

  fails-no-port-number:
    change:
      Deployment shop/web spec.template.spec.containers[1].livenessProbe.tcpSocket.port: 80800
    finds: Deployment shop/web containers[1].livenessProbe 80800

  fails-unknown-name:
    change:
      Deployment shop/web spec.template.spec.containers:
      - name: web
        image: registry.example/web:1
        ports: [{containerPort: 8080, name: http}]
        readinessProbe: {httpGet: {path: /ready, port: web}}
    finds: Deployment shop/web containers[0].readinessProbe web

  skips-another-host:
    change:
      Deployment shop/web spec.template.spec.containers:
      - name: web
        image: registry.example/web:1
        ports: [{containerPort: 8080, name: http}]
        livenessProbe: {httpGet: {host: 192.0.2.1, port: 9999}}
