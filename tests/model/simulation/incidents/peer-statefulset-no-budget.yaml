story: A linter looked for budgets of Deployments only and passed an unguarded StatefulSet.
expect: {service: shop/store, broken: [out], fixed: [ok], input: manifests, scenario: drain}
common:
- {apiVersion: apps/v1, kind: StatefulSet, metadata: {name: store, namespace: shop}, spec: {replicas: 3, selector: {
      matchLabels: {app: store}}, serviceName: store-peers, volumeClaimTemplates: [{metadata: {name: data},
        spec: {accessModes: [ReadWriteOnce], storageClassName: block, resources: {requests: {storage: 5Gi}}}}],
    template: {metadata: {labels: {app: store}}, spec: {containers: [{name: store, image: 'registry.example/store:1.0.0',
            ports: [{containerPort: 8080}], resources: {requests: {cpu: 100m, memory: 256Mi}, limits: {memory: 256Mi}},
            readinessProbe: {tcpSocket: {port: 8080}, initialDelaySeconds: 15, periodSeconds: 3}, livenessProbe: {
              tcpSocket: {port: 8080}, initialDelaySeconds: 60, periodSeconds: 10}, lifecycle: {preStop: {
                sleep: {seconds: 5}}}, volumeMounts: [{name: data, mountPath: /data}]}]}}}}
- {apiVersion: v1, kind: Service, metadata: {name: store, namespace: shop}, spec: {selector: {app: store},
    ports: &a1 [{name: main, port: 8080, targetPort: 8080}]}}
- {apiVersion: v1, kind: Service, metadata: {name: store-peers, namespace: shop}, spec: {selector: {app: store},
    ports: *a1, clusterIP: None}}
- {apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: block}, provisioner: ebs.csi.aws.com,
  volumeBindingMode: WaitForFirstConsumer, reclaimPolicy: Retain}
broken: []
fixed:
- {apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: store, namespace: shop}, spec: {selector: {
      matchLabels: {app: store}}, maxUnavailable: 1, unhealthyPodEvictionPolicy: AlwaysAllow}}
