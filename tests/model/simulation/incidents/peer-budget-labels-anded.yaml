story: A linter took a budget as covering a workload that shared only one of its labels.
expect: {service: shop/web, broken: [out], fixed: [ok], input: manifests, scenario: drain}
common:
- {apiVersion: apps/v1, kind: Deployment, metadata: {name: web, namespace: shop}, spec: {replicas: 3, selector: {
      matchLabels: {app: web}}, template: {metadata: {labels: {app: web, suite: shop}}, spec: {containers: [
          {name: web, image: 'registry.example/web:1.0.0', ports: [{containerPort: 8080}], resources: &a1 {
              requests: {cpu: 100m, memory: 256Mi}, limits: {memory: 256Mi}}, readinessProbe: &a2 {tcpSocket: {
                port: 8080}, initialDelaySeconds: 15, periodSeconds: 3}, livenessProbe: &a3 {tcpSocket: {
                port: 8080}, initialDelaySeconds: 60, periodSeconds: 10}, lifecycle: {preStop: {sleep: {seconds: 5}}}}]}}}}
- {apiVersion: v1, kind: Service, metadata: {name: web, namespace: shop}, spec: {selector: {app: web}, ports: &a4 [
      {name: main, port: 8080, targetPort: 8080}]}}
- {apiVersion: apps/v1, kind: Deployment, metadata: {name: cart, namespace: shop}, spec: {replicas: 3, selector: {
      matchLabels: {app: cart}}, template: {metadata: {labels: {app: cart, suite: shop}}, spec: {topologySpreadConstraints: [
          {maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: ScheduleAnyway, labelSelector: {
              matchLabels: {app: cart}}}, {maxSkew: 1, topologyKey: topology.kubernetes.io/zone, whenUnsatisfiable: ScheduleAnyway,
            labelSelector: {matchLabels: {app: cart}}}], containers: [{name: cart, image: 'registry.example/cart:1.0.0',
            ports: [{containerPort: 8080}], resources: *a1, readinessProbe: *a2, livenessProbe: *a3, lifecycle: {
              preStop: {sleep: {seconds: 5}}}}]}}}}
- {apiVersion: v1, kind: Service, metadata: {name: cart, namespace: shop}, spec: {selector: {app: cart}, ports: *a4}}
- {apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: cart, namespace: shop}, spec: {selector: {
      matchLabels: {app: cart, suite: shop}}, maxUnavailable: 1, unhealthyPodEvictionPolicy: AlwaysAllow}}
broken: []
fixed:
- {apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: web, namespace: shop}, spec: {selector: {
      matchLabels: {app: web, suite: shop}}, maxUnavailable: 1, unhealthyPodEvictionPolicy: AlwaysAllow}}
