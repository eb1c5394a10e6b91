story: Two budgets selected the same pods, so evictions were refused and expired nodes never emptied.
expect: {service: shop/web, broken: [stuck], fixed: [ok], input: manifests, scenario: drain}
common:
- {apiVersion: apps/v1, kind: Deployment, metadata: {name: web, namespace: shop}, spec: {replicas: 3, selector: {
      matchLabels: {app: web}}, template: {metadata: {labels: {app: web}}, spec: {topologySpreadConstraints: [
          {maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: ScheduleAnyway, labelSelector: {
              matchLabels: {app: web}}}, {maxSkew: 1, topologyKey: topology.kubernetes.io/zone, whenUnsatisfiable: ScheduleAnyway,
            labelSelector: {matchLabels: {app: web}}}], containers: [{name: web, image: 'registry.example/web:1.0.0',
            ports: [{containerPort: 8080}], resources: {requests: {cpu: 100m, memory: 256Mi}, limits: {memory: 256Mi}},
            readinessProbe: {tcpSocket: {port: 8080}, initialDelaySeconds: 15, periodSeconds: 3}, livenessProbe: {
              tcpSocket: {port: 8080}, initialDelaySeconds: 60, periodSeconds: 10}, lifecycle: {preStop: {
                sleep: {seconds: 5}}}}]}}}}
- {apiVersion: v1, kind: Service, metadata: {name: web, namespace: shop}, spec: {selector: {app: web}, ports: [
      {name: main, port: 8080, targetPort: 8080}]}}
- {apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: web, namespace: shop}, spec: &a1 {selector: {
      matchLabels: {app: web}}, maxUnavailable: 1, unhealthyPodEvictionPolicy: AlwaysAllow}}
broken:
- {apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: web-extra, namespace: shop}, spec: *a1}
fixed: []
