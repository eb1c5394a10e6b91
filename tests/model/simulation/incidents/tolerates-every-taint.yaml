story: A controller tolerated every taint and so stayed bound to a dead node.
expect: {service: shop/worker, broken: [stuck], fixed: [out], input: manifests, scenario: node}
common: []
broken:
- {apiVersion: apps/v1, kind: Deployment, metadata: {name: worker, namespace: shop}, spec: {replicas: 1, selector: {
      matchLabels: {app: worker}}, template: {metadata: {labels: {app: worker}}, spec: {topologySpreadConstraints: &a1 [
          {maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: ScheduleAnyway, labelSelector: {
              matchLabels: {app: worker}}}, {maxSkew: 1, topologyKey: topology.kubernetes.io/zone, whenUnsatisfiable: ScheduleAnyway,
            labelSelector: {matchLabels: {app: worker}}}], containers: &a2 [{name: worker, image: 'registry.example/worker:1.0.0',
            ports: [{containerPort: 8080}], resources: {requests: {cpu: 100m, memory: 256Mi}, limits: {memory: 256Mi}},
            readinessProbe: {tcpSocket: {port: 8080}, initialDelaySeconds: 15, periodSeconds: 3}, livenessProbe: {
              tcpSocket: {port: 8080}, initialDelaySeconds: 60, periodSeconds: 10}, lifecycle: {preStop: {
                sleep: {seconds: 5}}}}], tolerations: [{operator: Exists}]}}}}
fixed:
- {apiVersion: apps/v1, kind: Deployment, metadata: {name: worker, namespace: shop}, spec: {replicas: 1, selector: {
      matchLabels: {app: worker}}, template: {metadata: {labels: {app: worker}}, spec: {topologySpreadConstraints: *a1,
        containers: *a2}}}}
