story: A scale-in evicted the only database pod and its replicated clients failed with it. Fixed here by a
  managed database outside the cluster.
expect: {service: shop/web, broken: [out], fixed: [ok], input: manifests, scenario: drain}
common:
- {apiVersion: v1, kind: Service, metadata: {name: web, namespace: shop}, spec: {selector: {app: web}, ports: [
      {name: main, port: 8080, targetPort: 8080}]}}
- {apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: web, namespace: shop}, spec: {selector: {
      matchLabels: {app: web}}, maxUnavailable: 1, unhealthyPodEvictionPolicy: AlwaysAllow}}
broken:
- {apiVersion: apps/v1, kind: Deployment, metadata: {name: web, namespace: shop}, spec: {replicas: 3, selector: {
      matchLabels: {app: web}}, template: {metadata: {labels: {app: web}}, spec: {topologySpreadConstraints: &a3 [
          {maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: ScheduleAnyway, labelSelector: {
              matchLabels: {app: web}}}, {maxSkew: 1, topologyKey: topology.kubernetes.io/zone, whenUnsatisfiable: ScheduleAnyway,
            labelSelector: {matchLabels: {app: web}}}], containers: [{name: web, image: 'registry.example/web:1.0.0',
            ports: [{containerPort: 8080}], resources: &a1 {requests: {cpu: 100m, memory: 256Mi}, limits: {
                memory: 256Mi}}, readinessProbe: &a4 {tcpSocket: {port: 8080}, initialDelaySeconds: 15, periodSeconds: 3},
            livenessProbe: &a5 {tcpSocket: {port: 8080}, initialDelaySeconds: 60, periodSeconds: 10}, lifecycle: {
              preStop: {sleep: {seconds: 5}}}, env: [{name: DATABASE_URL, value: 'postgres://db.shop.svc:5432/shop'}]}]}}}}
- {apiVersion: apps/v1, kind: StatefulSet, metadata: {name: db, namespace: shop}, spec: {replicas: 1, selector: {
      matchLabels: {app: db}}, serviceName: db-peers, volumeClaimTemplates: [{metadata: {name: data}, spec: {
          accessModes: [ReadWriteOnce], storageClassName: block, resources: {requests: {storage: 5Gi}}}}],
    template: {metadata: {labels: {app: db}}, spec: {topologySpreadConstraints: [{maxSkew: 1, topologyKey: kubernetes.io/hostname,
            whenUnsatisfiable: ScheduleAnyway, labelSelector: {matchLabels: {app: db}}}, {maxSkew: 1, topologyKey: topology.kubernetes.io/zone,
            whenUnsatisfiable: ScheduleAnyway, labelSelector: {matchLabels: {app: db}}}], containers: [{name: db,
            image: 'postgres:17.2', ports: [{containerPort: 5432}], resources: *a1, readinessProbe: {tcpSocket: {
                port: 5432}, initialDelaySeconds: 15, periodSeconds: 3}, livenessProbe: {tcpSocket: {port: 5432},
              initialDelaySeconds: 60, periodSeconds: 10}, lifecycle: {preStop: {sleep: {seconds: 5}}}, volumeMounts: [
              {name: data, mountPath: /data}]}]}}}}
- {apiVersion: v1, kind: Service, metadata: {name: db, namespace: shop}, spec: {selector: {app: db}, ports: &a2 [
      {name: main, port: 5432, targetPort: 5432}]}}
- {apiVersion: v1, kind: Service, metadata: {name: db-peers, namespace: shop}, spec: {selector: {app: db},
    ports: *a2, clusterIP: None}}
- {apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: block}, provisioner: ebs.csi.aws.com,
  volumeBindingMode: WaitForFirstConsumer, reclaimPolicy: Retain}
fixed:
- {apiVersion: apps/v1, kind: Deployment, metadata: {name: web, namespace: shop}, spec: {replicas: 3, selector: {
      matchLabels: {app: web}}, template: {metadata: {labels: {app: web}}, spec: {topologySpreadConstraints: *a3,
        containers: [{name: web, image: 'registry.example/web:1.0.0', ports: [{containerPort: 8080}], resources: *a1,
            readinessProbe: *a4, livenessProbe: *a5, lifecycle: {preStop: {sleep: {seconds: 5}}}, env: [{
                name: DATABASE_URL, value: 'postgres://db.managed.example:5432/shop'}]}]}}}}
