story: Each deploy produced server errors, since pods closed their port while the ingress still sent to them.
expect: {finding_about: Deployment shop/web, input: manifests}
common:
- {apiVersion: v1, kind: Service, metadata: {name: web, namespace: shop}, spec: {selector: {app: web}, ports: &a1 [
      {name: main, port: 8080, targetPort: 8080}]}}
- {apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: web, namespace: shop}, spec: {selector: {
      matchLabels: {app: web}}, maxUnavailable: 1, unhealthyPodEvictionPolicy: AlwaysAllow}}
- {apiVersion: apps/v1, kind: Deployment, metadata: {name: edge, namespace: edge}, spec: {replicas: 3, selector: {
      matchLabels: {app: edge}}, template: {metadata: {labels: {app: edge, app.kubernetes.io/name: ingress-nginx}},
      spec: {topologySpreadConstraints: [{maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: ScheduleAnyway,
            labelSelector: {matchLabels: {app: edge}}}, {maxSkew: 1, topologyKey: topology.kubernetes.io/zone,
            whenUnsatisfiable: ScheduleAnyway, labelSelector: {matchLabels: {app: edge}}}], containers: [
          {name: edge, image: 'registry.k8s.io/ingress-nginx/controller:v1.12.1', ports: [{containerPort: 8080}],
            resources: &a2 {requests: {cpu: 100m, memory: 256Mi}, limits: {memory: 256Mi}}, readinessProbe: &a3 {
              tcpSocket: {port: 8080}, initialDelaySeconds: 15, periodSeconds: 3}, livenessProbe: &a4 {tcpSocket: {
                port: 8080}, initialDelaySeconds: 60, periodSeconds: 10}, lifecycle: {preStop: {sleep: {seconds: 5}}},
            args: [/nginx-ingress-controller, --controller-class=k8s.io/ingress-nginx]}]}}}}
- {apiVersion: v1, kind: Service, metadata: {name: edge, namespace: edge}, spec: {selector: {app: edge}, ports: *a1,
    type: LoadBalancer}}
- {apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: edge, namespace: edge}, spec: {selector: {
      matchLabels: {app: edge}}, maxUnavailable: 1, unhealthyPodEvictionPolicy: AlwaysAllow}}
- {apiVersion: networking.k8s.io/v1, kind: IngressClass, metadata: {name: nginx}, spec: {controller: k8s.io/ingress-nginx}}
- {apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: web, namespace: shop}, spec: {ingressClassName: nginx,
    rules: [{host: web.example, http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: web,
                  port: {number: 8080}}}}]}}]}}
broken:
- {apiVersion: apps/v1, kind: Deployment, metadata: {name: web, namespace: shop}, spec: {replicas: 3, selector: {
      matchLabels: {app: web}}, template: {metadata: {labels: {app: web}}, spec: {topologySpreadConstraints: &a5 [
          {maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: ScheduleAnyway, labelSelector: {
              matchLabels: {app: web}}}, {maxSkew: 1, topologyKey: topology.kubernetes.io/zone, whenUnsatisfiable: ScheduleAnyway,
            labelSelector: {matchLabels: {app: web}}}], containers: [{name: web, image: 'registry.example/web:1.0.0',
            ports: [{containerPort: 8080}], resources: *a2, readinessProbe: *a3, livenessProbe: *a4}]}}}}
fixed:
- {apiVersion: apps/v1, kind: Deployment, metadata: {name: web, namespace: shop}, spec: {replicas: 3, selector: {
      matchLabels: {app: web}}, template: {metadata: {labels: {app: web}}, spec: {topologySpreadConstraints: *a5,
        containers: [{name: web, image: 'registry.example/web:1.0.0', ports: [{containerPort: 8080}], resources: *a2,
            readinessProbe: *a3, livenessProbe: *a4, lifecycle: {preStop: {sleep: {seconds: 15}}}}]}}}}
