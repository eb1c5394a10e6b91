story: A cloud balancer sent straight to pods; without a readiness gate a rollout retired the old targets
  before the new ones were in service.
expect: {service: shop/web, broken: [part, out], fixed: [ok], input: manifests, scenario: rollout}
common:
- {apiVersion: apps/v1, kind: Deployment, metadata: {name: web, namespace: shop}, spec: {replicas: 2, selector: {
      matchLabels: {app: web}}, template: {metadata: {labels: {app: web}}, spec: {topologySpreadConstraints: [
          {maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: ScheduleAnyway, labelSelector: {
              matchLabels: {app: web}}}, {maxSkew: 1, topologyKey: topology.kubernetes.io/zone, whenUnsatisfiable: ScheduleAnyway,
            labelSelector: {matchLabels: {app: web}}}], containers: [{name: web, image: 'registry.example/web:1.0.0',
            ports: [{containerPort: 8080}], resources: {requests: {cpu: 100m, memory: 256Mi}, limits: {memory: 256Mi}},
            readinessProbe: {tcpSocket: {port: 8080}, periodSeconds: 2}, livenessProbe: {tcpSocket: {port: 8080},
              initialDelaySeconds: 60, periodSeconds: 10}, lifecycle: {preStop: {sleep: {seconds: 30}}}}],
        terminationGracePeriodSeconds: 60}}}}
- {apiVersion: v1, kind: Service, metadata: {name: web, namespace: shop}, spec: {selector: {app: web}, ports: [
      {name: main, port: 8080, targetPort: 8080}]}}
- {apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: web, namespace: shop}, spec: {selector: {
      matchLabels: {app: web}}, maxUnavailable: 1, unhealthyPodEvictionPolicy: AlwaysAllow}}
- {apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: web, namespace: shop, annotations: {
      alb.ingress.kubernetes.io/target-type: ip}}, spec: {ingressClassName: alb, rules: [{host: web.example,
        http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: web, port: {number: 8080}}}}]}}]}}
broken:
- {apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {kubernetes.io/metadata.name: shop}}}
fixed:
- {apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {kubernetes.io/metadata.name: shop, elbv2.k8s.aws/pod-readiness-gate-inject: enabled}}}
