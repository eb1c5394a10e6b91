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
        - {name: exporter, image: exporter, ports: [{containerPort: 9113}]}
        - {name: web, image: web, ports: [{containerPort: 80}], readinessProbe: {tcpSocket: {port: 80}}}
        - {name: logs, image: logs}
- apiVersion: v1
  kind: Service
  metadata: {name: web, namespace: shop}
  spec:
    selector: {app: web}
    ports: [{name: http, port: 80}, {name: metrics, port: 9113}]

cases:
  passes-sidecars-need-none: {}

  fails-only-the-sidecars-have-one:
    change:
      Deployment shop/web spec.template.spec.containers[2].readinessProbe: {exec: {command: ["true"]}}
      Deployment shop/web spec.template.spec.containers[1].readinessProbe: null
      Deployment shop/web spec.template.spec.containers[0].readinessProbe: {tcpSocket: {port: 9113}}
    finds: Deployment shop/web containers[1].readinessProbe

  passes-the-probe-shows-who-serves-an-undeclared-port:
    change:
      Deployment shop/web spec.template.spec.containers[1].ports: null

  unknown-only-a-sidecar-has-one-and-the-port-is-undeclared:
    change:
      Deployment shop/web spec.template.spec.containers[0].readinessProbe: {tcpSocket: {port: 9113}}
      Deployment shop/web spec.template.spec.containers[1].ports: null
      Deployment shop/web spec.template.spec.containers[1].readinessProbe: null

  fails-none-has-one-and-the-port-is-undeclared:
    change:
      Deployment shop/web spec.template.spec.containers[1].ports: null
      Deployment shop/web spec.template.spec.containers[1].readinessProbe: null
