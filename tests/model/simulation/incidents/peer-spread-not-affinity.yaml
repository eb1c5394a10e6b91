story: A linter demanded anti-affinity of pods that spread constraints already kept apart.
expect: {service: shop/web, broken: [out], fixed: [ok, part], input: manifests, scenario: node}
common:
- {apiVersion: v1, kind: Service, metadata: {name: web, namespace: shop}, spec: {selector: {app: web}, ports: [
      {name: main, port: 8080, targetPort: 8080}]}}
- {apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: web, namespace: shop}, spec: {selector: {
      matchLabels: {app: web}}, maxUnavailable: 1, unhealthyPodEvictionPolicy: AlwaysAllow}}
broken:
- {apiVersion: apps/v1, kind: Deployment, metadata: {name: web, namespace: shop}, spec: {replicas: 6, selector: {
      matchLabels: {app: web}}, template: {metadata: {labels: {app: web}}, spec: {containers: &a1 [{name: web,
            image: 'registry.example/web:1.0.0', ports: [{containerPort: 8080}], resources: {requests: {cpu: 100m,
                memory: 256Mi}, limits: {memory: 256Mi}}, readinessProbe: {tcpSocket: {port: 8080}, initialDelaySeconds: 15,
              periodSeconds: 3}, livenessProbe: {tcpSocket: {port: 8080}, initialDelaySeconds: 60, periodSeconds: 10},
            lifecycle: {preStop: {sleep: {seconds: 5}}}}]}}}}
fixed:
- {apiVersion: apps/v1, kind: Deployment, metadata: {name: web, namespace: shop}, spec: {replicas: 6, selector: {
      matchLabels: {app: web}}, template: {metadata: {labels: {app: web}}, spec: {topologySpreadConstraints: [
          {maxSkew: 3, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: DoNotSchedule, labelSelector: {
              matchLabels: {app: web}}, matchLabelKeys: [pod-template-hash], minDomains: 2}, {maxSkew: 1,
            topologyKey: topology.kubernetes.io/zone, whenUnsatisfiable: DoNotSchedule, labelSelector: {matchLabels: {
                app: web}}, matchLabelKeys: [pod-template-hash], minDomains: 2}], containers: *a1}}}}
