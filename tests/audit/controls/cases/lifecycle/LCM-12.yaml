objects:
- apiVersion: apps/v1
  kind: StatefulSet
  metadata: {name: prometheus, namespace: monitoring}
  spec:
    replicas: 2
    volumeClaimTemplates:
    - {metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 10Gi}}}}
    selector: {matchLabels: {app: prometheus}}
    template:
      metadata: {labels: {app: prometheus}}
      spec:
        volumes: [{name: config, configMap: {name: prometheus}}]
        containers:
        - name: prometheus
          image: quay.io/prometheus/prometheus:v3.7.0
          args: ["--config.file=/etc/prometheus/prometheus.yml"]
          volumeMounts: [{name: config, mountPath: /etc/prometheus}]
- apiVersion: apps/v1
  kind: StatefulSet
  metadata: {name: alertmanager, namespace: monitoring}
  spec:
    replicas: 3
    selector: {matchLabels: {app: alertmanager}}
    template:
      metadata: {labels: {app: alertmanager}}
      spec:
        containers:
        - name: alertmanager
          image: quay.io/prometheus/alertmanager:v0.29.0
          args: ["--cluster.peer=alertmanager-0.alertmanager:9094"]
- apiVersion: v1
  kind: ConfigMap
  metadata: {name: prometheus, namespace: monitoring}
  data:
    prometheus.yml: |
      alerting:
        alertmanagers:
        - dns_sd_configs: [{names: [alertmanager.monitoring.svc], type: A, port: 9093}]
      scrape_configs: []

cases:
  passes-plain: {}

  passes-every-address:
    change:
      ConfigMap monitoring/prometheus data[prometheus.yml]: |
        alerting:
          alertmanagers:
          - static_configs: [{targets: ["a-0:9093", "a-1:9093", "a-2:9093"]}]
        scrape_configs: []

  fails-one-address-of-several:
    change:
      ConfigMap monitoring/prometheus data[prometheus.yml]: |
        alerting:
          alertmanagers:
          - static_configs: [{targets: ["alertmanager:9093"]}]
        scrape_configs: []
    finds: StatefulSet monitoring/prometheus static_configs 3 Alertmanagers 1

  fails-plain-single:
    change:
      StatefulSet monitoring/prometheus spec.replicas: 1
    finds: StatefulSet monitoring/prometheus spec.replicas 1

  fails-required-and-absent:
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
    settings: {lifecycle: {required: [monitoring]}}
    finds: cluster requires

  fails-strangers:
    change:
      StatefulSet monitoring/alertmanager spec.template.spec.containers[0].args: [--config.file=/etc/alertmanager.yml]
    finds: StatefulSet monitoring/alertmanager --cluster.peer

  unknown-peers-computed-at-startup:
    change:
      StatefulSet monitoring/alertmanager spec.template.spec.containers[0].args: [sh, -c, alertmanager $(cat /tmp/peers)]

  # It only forwards samples and evaluates no alerts
  skips-agent:
    change:
      StatefulSet monitoring/prometheus spec.replicas: 1
      StatefulSet monitoring/prometheus spec.template.spec.containers[0].args: [--agent]
      StatefulSet monitoring/alertmanager: null
      ConfigMap monitoring/prometheus: null

  skips-exporter:
    objects:
    - apiVersion: apps/v1
      kind: Deployment
      metadata: {name: web, namespace: shop}
      spec:
        replicas: 1
        selector: {matchLabels: {app: web}}
        template:
          metadata: {labels: {app: web}}
          spec:
            containers:
            - name: web
              image: prom/pushgateway:v1.11.0

  unknown-configuration-not-seen:
    change:
      ConfigMap monitoring/prometheus: null
---
objects:
- apiVersion: monitoring.coreos.com/v1
  kind: Prometheus
  metadata: {name: main, namespace: monitoring}
  spec:
    replicas: 2
    alerting: {alertmanagers: [{namespace: monitoring, name: alertmanager-operated, port: web}]}
    topologySpreadConstraints: [{maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: ScheduleAnyway}]
- apiVersion: monitoring.coreos.com/v1
  kind: Alertmanager
  metadata: {name: main, namespace: monitoring}
  spec:
    replicas: 3
    affinity:
      podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: kubernetes.io/hostname}]}

cases:
  passes-operator: {}

  fails-nothing-keeps-them-apart:
    change:
      Prometheus monitoring/main spec.topologySpreadConstraints: null
      Alertmanager monitoring/main spec.affinity: {nodeAffinity: {}}
    finds:
    - Prometheus monitoring/main spec.topologySpreadConstraints
    - Alertmanager monitoring/main spec.topologySpreadConstraints

  # The default is one
  fails-one-prometheus:
    change:
      Prometheus monitoring/main spec.replicas: null
    finds: Prometheus monitoring/main spec.replicas 1

  fails-tells-a-service-that-is-not-there:
    change:
      Prometheus monitoring/main spec.alerting.alertmanagers: [{name: alerts, port: web}]
    finds: Prometheus monitoring/main alertmanagers[0].name alerts

  fails-tells-nobody:
    change:
      Prometheus monitoring/main spec.alerting: null
    finds: Prometheus monitoring/main alertmanagers no Alertmanager

  fails-two-alertmanagers:
    change:
      Alertmanager monitoring/main spec.replicas: 2
    finds: Alertmanager monitoring/main spec.replicas 2

  unknown-alertmanager-of-another-chart:
    change:
      Prometheus monitoring/main spec.alerting.alertmanagers: [{namespace: alerting, name: alerts, port: web}]
      Alertmanager monitoring/main: null
