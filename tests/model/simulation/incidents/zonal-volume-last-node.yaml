story: A pod's disk belonged to a zone with no other node, so the pod stayed Pending once its node was removed.
expect: {service: shop/store, broken: [stuck], fixed: [out], input: snapshot, scenario: drain}
common:
- {apiVersion: apps/v1, kind: StatefulSet, metadata: {name: store, namespace: shop}, spec: {replicas: 1, selector: {
      matchLabels: {app: store}}, serviceName: store-peers, volumeClaimTemplates: [{metadata: {name: data},
        spec: {accessModes: [ReadWriteOnce], storageClassName: block, resources: {requests: {storage: 5Gi}}}}],
    template: {metadata: {labels: {app: store}}, spec: {topologySpreadConstraints: &a3 [{maxSkew: 1, topologyKey: kubernetes.io/hostname,
            whenUnsatisfiable: ScheduleAnyway, labelSelector: {matchLabels: {app: store}}}, {maxSkew: 1, topologyKey: topology.kubernetes.io/zone,
            whenUnsatisfiable: ScheduleAnyway, labelSelector: {matchLabels: {app: store}}}], containers: &a4 [
          {name: store, image: 'registry.example/store:1.0.0', ports: [{containerPort: 8080}], resources: {
              requests: {cpu: 100m, memory: 256Mi}, limits: {memory: 256Mi}}, readinessProbe: {tcpSocket: {
                port: 8080}, initialDelaySeconds: 15, periodSeconds: 3}, livenessProbe: {tcpSocket: {port: 8080},
              initialDelaySeconds: 60, periodSeconds: 10}, lifecycle: {preStop: {sleep: {seconds: 5}}}, volumeMounts: [
              {name: data, mountPath: /data}]}]}}}, status: {replicas: 1, updatedReplicas: 1, readyReplicas: 1,
    availableReplicas: 1}}
- {apiVersion: v1, kind: Service, metadata: {name: store, namespace: shop}, spec: {selector: {app: store},
    ports: &a1 [{name: main, port: 8080, targetPort: 8080}]}}
- {apiVersion: v1, kind: Service, metadata: {name: store-peers, namespace: shop}, spec: {selector: {app: store},
    ports: *a1, clusterIP: None}}
- {apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: block}, provisioner: ebs.csi.aws.com,
  volumeBindingMode: WaitForFirstConsumer, reclaimPolicy: Retain}
- {apiVersion: v1, kind: Node, metadata: {name: node-a1, labels: {kubernetes.io/hostname: node-a1, topology.kubernetes.io/zone: zone-a}},
  status: &a2 {allocatable: {cpu: '4', memory: 16Gi, pods: '110'}, conditions: [{type: Ready, status: 'True'}]}}
- {apiVersion: v1, kind: Node, metadata: {name: node-b1, labels: {kubernetes.io/hostname: node-b1, topology.kubernetes.io/zone: zone-b}},
  status: *a2}
- {apiVersion: v1, kind: Pod, metadata: {name: store-0, namespace: shop, labels: {app: store}, creationTimestamp: '2026-01-01T00:00:00Z',
    ownerReferences: [{apiVersion: apps/v1, kind: StatefulSet, name: store, uid: statefulset-store, controller: true}]},
  spec: {topologySpreadConstraints: *a3, containers: *a4, volumes: [{name: data, persistentVolumeClaim: {
          claimName: data-store-0}}], nodeName: node-a1, tolerations: [{key: node.kubernetes.io/not-ready,
        operator: Exists, effect: NoExecute, tolerationSeconds: 300}, {key: node.kubernetes.io/unreachable,
        operator: Exists, effect: NoExecute, tolerationSeconds: 300}]}, status: {phase: Running, conditions: [
      {type: Ready, status: 'True', lastTransitionTime: '2026-01-01T00:00:20Z'}], containerStatuses: [{name: store,
        image: 'registry.example/store:1.0.0', imageID: '', ready: true, restartCount: 0, state: {running: {
            startedAt: '2026-01-01T00:00:00Z'}}}], podIP: 10.1.0.10}}
- {apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data-store-0, namespace: shop}, spec: {accessModes: [
      ReadWriteOnce], storageClassName: block, resources: {requests: {storage: 5Gi}}, volumeName: pv-data-store-0},
  status: {phase: Bound}}
- {apiVersion: v1, kind: PersistentVolume, metadata: {name: pv-data-store-0}, spec: {accessModes: [ReadWriteOnce],
    capacity: {storage: 5Gi}, storageClassName: block, persistentVolumeReclaimPolicy: Retain, claimRef: {
      namespace: shop, name: data-store-0}, csi: {driver: ebs.csi.aws.com, volumeHandle: data-store-0}, nodeAffinity: {
      required: {nodeSelectorTerms: [{matchExpressions: [{key: topology.kubernetes.io/zone, operator: In,
                values: [zone-a]}]}]}}}, status: {phase: Bound}}
- {apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, metadata: {name: store-1, namespace: shop, labels: {
      kubernetes.io/service-name: store}}, addressType: IPv4, ports: [{name: main, port: 8080}], endpoints: &a5 [
    {addresses: [10.1.0.10], conditions: {ready: true}, nodeName: node-a1, targetRef: {kind: Pod, namespace: shop,
        name: store-0}}]}
- {apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, metadata: {name: store-peers-1, namespace: shop,
    labels: {kubernetes.io/service-name: store-peers}}, addressType: IPv4, ports: [{name: main, port: 8080}],
  endpoints: *a5}
- {apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {kubernetes.io/metadata.name: shop}}}
- {apiVersion: v1, kind: ServiceAccount, metadata: {name: default, namespace: shop}}
- {apiVersion: v1, kind: Service, metadata: {name: kubernetes, namespace: default}, spec: {ports: [{name: https,
        port: 443}]}}
- {apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, metadata: {name: kubernetes, namespace: default,
    labels: {kubernetes.io/service-name: kubernetes}}, addressType: IPv4, ports: [{name: https, port: 443}],
  endpoints: [{addresses: [192.0.2.1], conditions: {ready: true}}, {addresses: [192.0.2.2], conditions: {
        ready: true}}, {addresses: [192.0.2.3], conditions: {ready: true}}]}
broken:
- {apiVersion: v1, kind: Node, metadata: {name: node-b2, labels: {kubernetes.io/hostname: node-b2, topology.kubernetes.io/zone: zone-b}},
  status: *a2}
fixed:
- {apiVersion: v1, kind: Node, metadata: {name: node-a2, labels: {kubernetes.io/hostname: node-a2, topology.kubernetes.io/zone: zone-a}},
  status: *a2}
