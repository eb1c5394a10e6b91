story: A manifest named one replica beside an autoscaler, so every release first shrank the service to one
  pod.
expect: {finding_about: [Deployment shop/web, HorizontalPodAutoscaler shop/web], input: manifests}
common:
- {apiVersion: v1, kind: Service, metadata: {name: web, namespace: shop}, spec: {selector: {app: web}, ports: [
      {name: main, port: 8080, targetPort: 8080}]}}
- {apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: web, namespace: shop}, spec: {selector: {
      matchLabels: {app: web}}, maxUnavailable: 1, unhealthyPodEvictionPolicy: AlwaysAllow}}
- {apiVersion: autoscaling/v2, kind: HorizontalPodAutoscaler, metadata: {name: web, namespace: shop}, spec: {
    scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}, minReplicas: 6, maxReplicas: 20, metrics: [
      {type: Resource, resource: {name: cpu, target: {type: Utilization, averageUtilization: 70}}}]}}
broken:
- {apiVersion: apps/v1, kind: Deployment, metadata: {name: web, namespace: shop}, spec: {replicas: 1, selector: {
      matchLabels: {app: web}}, template: &a1 {metadata: {labels: {app: web}}, spec: {topologySpreadConstraints: [
          {maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: ScheduleAnyway, labelSelector: {
              matchLabels: {app: web}}}, {maxSkew: 1, topologyKey: topology.kubernetes.io/zone, whenUnsatisfiable: ScheduleAnyway,
            labelSelector: {matchLabels: {app: web}}}], containers: [{name: web, image: 'registry.example/web:1.0.0',
            ports: [{containerPort: 8080}], resources: {requests: {cpu: 100m, memory: 256Mi}, limits: {memory: 256Mi}},
            readinessProbe: {tcpSocket: {port: 8080}, initialDelaySeconds: 15, periodSeconds: 3}, livenessProbe: {
              tcpSocket: {port: 8080}, initialDelaySeconds: 60, periodSeconds: 10}, lifecycle: {preStop: {
                sleep: {seconds: 5}}}}]}}}}
fixed:
- {apiVersion: apps/v1, kind: Deployment, metadata: {name: web, namespace: shop}, spec: {selector: {matchLabels: {
        app: web}}, template: *a1}}
