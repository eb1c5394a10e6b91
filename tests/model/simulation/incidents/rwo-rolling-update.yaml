story: The new pod of a rolling update landed on another node and waited for ever for the disk that the old
  pod held.
expect: {service: shop/web, broken: [stuck], fixed: [out], input: snapshot, scenario: rollout}
common:
- {apiVersion: v1, kind: Service, metadata: {name: web, namespace: shop}, spec: {selector: {app: web}, ports: [
      {name: main, port: 8080, targetPort: 8080}]}}
- {apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: block}, provisioner: ebs.csi.aws.com,
  volumeBindingMode: WaitForFirstConsumer, reclaimPolicy: Retain}
- {apiVersion: v1, kind: Node, metadata: {name: node-a1, labels: {kubernetes.io/hostname: node-a1, topology.kubernetes.io/zone: zone-a}},
  status: &a1 {allocatable: {cpu: '4', memory: 16Gi, pods: '110'}, conditions: [{type: Ready, status: 'True'}]}}
- {apiVersion: v1, kind: Node, metadata: {name: node-a2, labels: {kubernetes.io/hostname: node-a2, topology.kubernetes.io/zone: zone-a}},
  status: *a1}
- {apiVersion: v1, kind: Node, metadata: {name: node-a3, labels: {kubernetes.io/hostname: node-a3, topology.kubernetes.io/zone: zone-a}},
  status: *a1}
- {apiVersion: apps/v1, kind: ReplicaSet, metadata: {name: web-7c9d, namespace: shop, ownerReferences: [{
        apiVersion: apps/v1, kind: Deployment, name: web, uid: deployment-web, controller: true}]}, spec: {
    replicas: 1, selector: {matchLabels: {app: web, pod-template-hash: 7c9d}}, template: {metadata: {labels: {
          app: web, pod-template-hash: 7c9d}}, spec: &a5 {topologySpreadConstraints: &a2 [{maxSkew: 1, topologyKey: kubernetes.io/hostname,
            whenUnsatisfiable: DoNotSchedule, labelSelector: {matchLabels: {app: web}}}], containers: &a3 [
          {name: web, image: 'registry.example/web:1.0.0', ports: [{containerPort: 8080}], resources: {requests: {
                cpu: 100m, memory: 256Mi}, limits: {memory: 256Mi}}, readinessProbe: {tcpSocket: {port: 8080},
              initialDelaySeconds: 15, periodSeconds: 3}, livenessProbe: {tcpSocket: {port: 8080}, initialDelaySeconds: 60,
              periodSeconds: 10}, lifecycle: {preStop: {sleep: {seconds: 5}}}, volumeMounts: [{name: data,
                mountPath: /data}]}], volumes: &a4 [{name: data, persistentVolumeClaim: {claimName: data}}]}}},
  status: {replicas: 1, readyReplicas: 1, availableReplicas: 1}}
- {apiVersion: v1, kind: Pod, metadata: {name: web-7c9d-0, namespace: shop, labels: {app: web, pod-template-hash: 7c9d},
    creationTimestamp: '2026-01-01T00:00:00Z', ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: web-7c9d,
        uid: replicaset-web-7c9d, controller: true}]}, spec: {topologySpreadConstraints: *a2, containers: *a3,
    volumes: *a4, nodeName: node-a1, tolerations: [{key: node.kubernetes.io/not-ready, operator: Exists, effect: NoExecute,
        tolerationSeconds: 300}, {key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute,
        tolerationSeconds: 300}]}, status: {phase: Running, conditions: [{type: Ready, status: 'True', lastTransitionTime: '2026-01-01T00:00:20Z'}],
    containerStatuses: [{name: web, image: 'registry.example/web:1.0.0', imageID: '', ready: true, restartCount: 0,
        state: {running: {startedAt: '2026-01-01T00:00:00Z'}}}], podIP: 10.1.0.10}}
- {apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data, namespace: shop}, spec: {accessModes: [
      ReadWriteOnce], storageClassName: block, resources: {requests: {storage: 5Gi}}, volumeName: pv-data},
  status: {phase: Bound}}
- {apiVersion: v1, kind: PersistentVolume, metadata: {name: pv-data}, spec: {accessModes: [ReadWriteOnce],
    capacity: {storage: 5Gi}, storageClassName: block, persistentVolumeReclaimPolicy: Retain, claimRef: {
      namespace: shop, name: data}, csi: {driver: ebs.csi.aws.com, volumeHandle: data}, nodeAffinity: {required: {
        nodeSelectorTerms: [{matchExpressions: [{key: topology.kubernetes.io/zone, operator: In, values: [
                  zone-a]}]}]}}}, status: {phase: Bound}}
- {apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, metadata: {name: web-1, namespace: shop, labels: {
      kubernetes.io/service-name: web}}, addressType: IPv4, ports: [{name: main, port: 8080}], endpoints: [
    {addresses: [10.1.0.10], conditions: {ready: true}, nodeName: node-a1, targetRef: {kind: Pod, namespace: shop,
        name: web-7c9d-0}}]}
- {apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {kubernetes.io/metadata.name: shop}}}
- {apiVersion: v1, kind: ServiceAccount, metadata: {name: default, namespace: shop}}
- {apiVersion: v1, kind: Service, metadata: {name: kubernetes, namespace: default}, spec: {ports: [{name: https,
        port: 443}]}}
- {apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, metadata: {name: kubernetes, namespace: default,
    labels: {kubernetes.io/service-name: kubernetes}}, addressType: IPv4, ports: [{name: https, port: 443}],
  endpoints: [{addresses: [192.0.2.1], conditions: {ready: true}}, {addresses: [192.0.2.2], conditions: {
        ready: true}}, {addresses: [192.0.2.3], conditions: {ready: true}}]}
broken:
- {apiVersion: apps/v1, kind: Deployment, metadata: {name: web, namespace: shop}, spec: {replicas: 1, selector: {
      matchLabels: {app: web}}, template: &a6 {metadata: {labels: {app: web}}, spec: *a5}}, status: &a7 {
    replicas: 1, updatedReplicas: 1, readyReplicas: 1, availableReplicas: 1}}
fixed:
- {apiVersion: apps/v1, kind: Deployment, metadata: {name: web, namespace: shop}, spec: {replicas: 1, selector: {
      matchLabels: {app: web}}, strategy: {type: Recreate}, template: *a6}, status: *a7}
