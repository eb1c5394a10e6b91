objects:
- apiVersion: monitoring.coreos.com/v1
  kind: ServiceMonitor
  metadata: {name: web, namespace: shop, labels: {team: shop}}
  spec: {selector: {matchLabels: {app: web}}, endpoints: [{port: metrics}]}
- apiVersion: v1
  kind: Service
  metadata: {name: web, namespace: shop, labels: {app: web}}
  spec: {selector: {app: web}, ports: [{name: metrics, port: 9100}]}
- apiVersion: monitoring.coreos.com/v1
  kind: Prometheus
  metadata: {name: main, namespace: monitoring}
  spec:
    serviceMonitorSelector: {}
    podMonitorSelector: {}
    serviceMonitorNamespaceSelector: {}
    podMonitorNamespaceSelector: {}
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
          ports: [{containerPort: 9100}]

cases:
  passes-any-namespace:
    change:
      ServiceMonitor shop/web spec.namespaceSelector: {any: true}
      Service shop/web metadata.namespace: other
      Deployment shop/web: null

  # Prometheus' operator makes the Service of all kubelets
  unknown-service-in-a-namespace-that-others-fill:
    change:
      ServiceMonitor shop/web spec.namespaceSelector: {matchNames: [kube-system]}
    add:
    - apiVersion: v1
      kind: Service
      metadata: {name: etcd, namespace: kube-system, labels: {app: etcd}}
      spec: {selector: {component: etcd}, ports: [{name: metrics, port: 2381}]}

  passes-namespace-label:
    change:
      Prometheus monitoring/main spec:
        serviceMonitorSelector: {matchExpressions: [{key: team, operator: Exists}]}
        serviceMonitorNamespaceSelector: {matchLabels: {watch: "yes"}}
      Deployment shop/web: null
    add:
    - apiVersion: v1
      kind: Namespace
      metadata: {name: shop, labels: {watch: "yes"}}

  # Every cluster has the Service default/kubernetes
  passes-api-server:
    change:
      ServiceMonitor shop/web spec:
        selector: {matchLabels: {component: apiserver}}
        namespaceSelector: {matchNames: [default]}
        endpoints: [{port: https}]

  passes-selected:
    change:
      Deployment shop/web spec.template.spec.containers[0].ports[0].name: metrics
    add:
    - apiVersion: monitoring.coreos.com/v1
      kind: PodMonitor
      metadata: {name: web, namespace: shop}
      spec: {selector: {matchLabels: {app: web}}, podMetricsEndpoints: [{port: metrics}]}

  passes-target-port:
    change:
      ServiceMonitor shop/web spec.endpoints: [{targetPort: 9100}]
      Service shop/web spec.ports: [{name: http, port: 80}]

  fails-not-selected:
    change:
      Prometheus monitoring/main spec:
        serviceMonitorSelector: {matchLabels: {team: frontend}}
        serviceMonitorNamespaceSelector: {}
      Deployment shop/web: null
    finds: ServiceMonitor shop/web metadata.labels no Prometheus selects

  fails-only-its-own-namespace:
    change:
      Prometheus monitoring/main spec: {serviceMonitorSelector: {}}
      Deployment shop/web: null
    finds: ServiceMonitor shop/web metadata.labels

  # By default a monitor selects in its own namespace
  fails-other-namespace:
    change:
      Service shop/web metadata.namespace: other
      Deployment shop/web: null
    finds: ServiceMonitor shop/web spec.selector

  fails-pod-monitor:
    change:
      ServiceMonitor shop/web: null
      Service shop/web: null
      Deployment shop/web spec.template.spec.containers[0].ports: [{name: http, containerPort: 8080}]
    add:
    - apiVersion: monitoring.coreos.com/v1
      kind: PodMonitor
      metadata: {name: web, namespace: shop}
      spec: {selector: {matchLabels: {app: web}}, podMetricsEndpoints: [{port: metrics}]}
    finds: PodMonitor shop/web podMetricsEndpoints[0].port metrics http

  fails-selector-absent:
    change:
      Prometheus monitoring/main spec: {serviceMonitorNamespaceSelector: {}}
      Deployment shop/web: null
    finds: ServiceMonitor shop/web metadata.labels

  fails-service-without-label:
    change:
      Service shop/web metadata.labels: null
      Deployment shop/web: null
    finds: ServiceMonitor shop/web spec.selector no Service

  fails-unnamed-port:
    change:
      Service shop/web spec.ports[0].name: null
      Deployment shop/web: null
    finds: ServiceMonitor shop/web endpoints[0].port metrics

  skips-no-monitor:
    change:
      ServiceMonitor shop/web: null
      Prometheus monitoring/main: null
      Deployment shop/web: null

  unknown-no-prometheus:
    change:
      Prometheus monitoring/main: null
      Deployment shop/web: null

  unknown-services-of-any-namespace:
    change:
      ServiceMonitor shop/web spec.namespaceSelector: {any: true}
      Service shop/web: null

  # A permission in a namespace does not mean that the manifests describe it
  unknown-services-where-only-rights-are-known:
    change:
      ServiceMonitor shop/web spec.namespaceSelector: {matchNames: [kube-system]}
    add:
    - apiVersion: rbac.authorization.k8s.io/v1
      kind: Role
      metadata: {name: reads-services, namespace: kube-system}
      rules: [{apiGroups: [""], resources: [services], verbs: [get, list, watch]}]

  unknown-services-of-another-chart:
    change:
      ServiceMonitor shop/web spec.namespaceSelector: {matchNames: [elsewhere]}
      Service shop/web: null
      Deployment shop/web: null
