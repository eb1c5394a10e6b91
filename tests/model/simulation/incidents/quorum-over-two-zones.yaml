story: An ensemble tied by its disks to two zones has no majority when the fuller zone fails. Fixed here by
  a third zone.
expect: {service: shop/ensemble, broken: [out, stuck], fixed: [ok, part, out], broken_at_least_s: 60, fixed_at_most_s: 60,
  input: snapshot, scenario: zone}
common:
- {apiVersion: apps/v1, kind: StatefulSet, metadata: {name: ensemble, namespace: shop}, spec: {replicas: 3,
    selector: {matchLabels: {app: ensemble}}, serviceName: ensemble-peers, volumeClaimTemplates: [{metadata: {
          name: data}, spec: {accessModes: [ReadWriteOnce], storageClassName: block, resources: {requests: {
              storage: 5Gi}}}}], template: {metadata: {labels: {app: ensemble}}, spec: {topologySpreadConstraints: &a3 [
          {maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: ScheduleAnyway, labelSelector: {
              matchLabels: {app: ensemble}}}, {maxSkew: 1, topologyKey: topology.kubernetes.io/zone, whenUnsatisfiable: ScheduleAnyway,
            labelSelector: {matchLabels: {app: ensemble}}}], containers: &a4 [{name: ensemble, image: 'zookeeper:3.9.3',
            ports: [{containerPort: 2181}], resources: {requests: {cpu: 100m, memory: 256Mi}, limits: {memory: 256Mi}},
            readinessProbe: {tcpSocket: {port: 2181}, initialDelaySeconds: 15, periodSeconds: 3}, livenessProbe: {
              tcpSocket: {port: 2181}, initialDelaySeconds: 60, periodSeconds: 10}, lifecycle: {preStop: {
                sleep: {seconds: 5}}}, volumeMounts: [{name: data, mountPath: /data}]}]}}}, status: {replicas: 3,
    updatedReplicas: 3, readyReplicas: 3, availableReplicas: 3}}
- {apiVersion: v1, kind: Service, metadata: {name: ensemble, namespace: shop}, spec: {selector: {app: ensemble},
    ports: &a1 [{name: main, port: 2181, targetPort: 2181}]}}
- {apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: ensemble, namespace: shop}, spec: {
    selector: {matchLabels: {app: ensemble}}, maxUnavailable: 1, unhealthyPodEvictionPolicy: AlwaysAllow},
  status: {expectedPods: 3, currentHealthy: 3, desiredHealthy: 2, disruptionsAllowed: 1}}
- {apiVersion: v1, kind: Service, metadata: {name: ensemble-peers, namespace: shop}, spec: {selector: {app: ensemble},
    ports: *a1, clusterIP: None}}
- {apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: block}, provisioner: ebs.csi.aws.com,
  volumeBindingMode: WaitForFirstConsumer, reclaimPolicy: Retain}
- {apiVersion: v1, kind: Node, metadata: {name: node-a1, labels: {kubernetes.io/hostname: node-a1, topology.kubernetes.io/zone: zone-a}},
  status: &a2 {allocatable: {cpu: '4', memory: 16Gi, pods: '110'}, conditions: [{type: Ready, status: 'True'}]}}
- {apiVersion: v1, kind: Node, metadata: {name: node-b1, labels: {kubernetes.io/hostname: node-b1, topology.kubernetes.io/zone: zone-b}},
  status: *a2}
- {apiVersion: v1, kind: Pod, metadata: {name: ensemble-0, namespace: shop, labels: {app: ensemble}, creationTimestamp: '2026-01-01T00:00:00Z',
    ownerReferences: &a5 [{apiVersion: apps/v1, kind: StatefulSet, name: ensemble, uid: statefulset-ensemble,
        controller: true}]}, spec: {topologySpreadConstraints: *a3, containers: *a4, volumes: [{name: data,
        persistentVolumeClaim: {claimName: data-ensemble-0}}], nodeName: node-a1, tolerations: &a6 [{key: node.kubernetes.io/not-ready,
        operator: Exists, effect: NoExecute, tolerationSeconds: 300}, {key: node.kubernetes.io/unreachable,
        operator: Exists, effect: NoExecute, tolerationSeconds: 300}]}, status: {phase: Running, conditions: &a7 [
      {type: Ready, status: 'True', lastTransitionTime: '2026-01-01T00:00:20Z'}], containerStatuses: &a8 [
      {name: ensemble, image: 'zookeeper:3.9.3', imageID: '', ready: true, restartCount: 0, state: {running: {
            startedAt: '2026-01-01T00:00:00Z'}}}], podIP: 10.1.0.10}}
- {apiVersion: v1, kind: Pod, metadata: {name: ensemble-1, namespace: shop, labels: {app: ensemble}, creationTimestamp: '2026-01-01T00:00:00Z',
    ownerReferences: *a5}, spec: {topologySpreadConstraints: *a3, containers: *a4, volumes: [{name: data,
        persistentVolumeClaim: {claimName: data-ensemble-1}}], nodeName: node-b1, tolerations: *a6}, status: {
    phase: Running, conditions: *a7, containerStatuses: *a8, podIP: 10.1.0.11}}
- {apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data-ensemble-0, namespace: shop}, spec: {
    accessModes: [ReadWriteOnce], storageClassName: block, resources: {requests: {storage: 5Gi}}, volumeName: pv-data-ensemble-0},
  status: {phase: Bound}}
- {apiVersion: v1, kind: PersistentVolume, metadata: {name: pv-data-ensemble-0}, spec: {accessModes: [ReadWriteOnce],
    capacity: {storage: 5Gi}, storageClassName: block, persistentVolumeReclaimPolicy: Retain, claimRef: {
      namespace: shop, name: data-ensemble-0}, csi: {driver: ebs.csi.aws.com, volumeHandle: data-ensemble-0},
    nodeAffinity: &a9 {required: {nodeSelectorTerms: [{matchExpressions: [{key: topology.kubernetes.io/zone,
                operator: In, values: [zone-a]}]}]}}}, status: {phase: Bound}}
- {apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data-ensemble-1, namespace: shop}, spec: {
    accessModes: [ReadWriteOnce], storageClassName: block, resources: {requests: {storage: 5Gi}}, volumeName: pv-data-ensemble-1},
  status: {phase: Bound}}
- {apiVersion: v1, kind: PersistentVolume, metadata: {name: pv-data-ensemble-1}, spec: {accessModes: [ReadWriteOnce],
    capacity: {storage: 5Gi}, storageClassName: block, persistentVolumeReclaimPolicy: Retain, claimRef: {
      namespace: shop, name: data-ensemble-1}, csi: {driver: ebs.csi.aws.com, volumeHandle: data-ensemble-1},
    nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: topology.kubernetes.io/zone, operator: In,
                values: [zone-b]}]}]}}}, status: {phase: Bound}}
- {apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data-ensemble-2, namespace: shop}, spec: {
    accessModes: [ReadWriteOnce], storageClassName: block, resources: {requests: {storage: 5Gi}}, volumeName: pv-data-ensemble-2},
  status: {phase: Bound}}
- {apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {kubernetes.io/metadata.name: shop}}}
- {apiVersion: v1, kind: ServiceAccount, metadata: {name: default, namespace: shop}}
- {apiVersion: v1, kind: Service, metadata: {name: kubernetes, namespace: default}, spec: {ports: [{name: https,
        port: 443}]}}
- {apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, metadata: {name: kubernetes, namespace: default,
    labels: {kubernetes.io/service-name: kubernetes}}, addressType: IPv4, ports: [{name: https, port: 443}],
  endpoints: [{addresses: [192.0.2.1], conditions: {ready: true}}, {addresses: [192.0.2.2], conditions: {
        ready: true}}, {addresses: [192.0.2.3], conditions: {ready: true}}]}
broken:
- {apiVersion: v1, kind: Node, metadata: {name: node-a2, labels: {kubernetes.io/hostname: node-a2, topology.kubernetes.io/zone: zone-a}},
  status: *a2}
- {apiVersion: v1, kind: Pod, metadata: &a11 {name: ensemble-2, namespace: shop, labels: {app: ensemble},
    creationTimestamp: '2026-01-01T00:00:00Z', ownerReferences: *a5}, spec: {topologySpreadConstraints: *a3,
    containers: *a4, volumes: &a12 [{name: data, persistentVolumeClaim: {claimName: data-ensemble-2}}], nodeName: node-a2,
    tolerations: *a6}, status: &a13 {phase: Running, conditions: *a7, containerStatuses: *a8, podIP: 10.1.0.12}}
- {apiVersion: v1, kind: PersistentVolume, metadata: {name: pv-data-ensemble-2}, spec: {accessModes: [ReadWriteOnce],
    capacity: {storage: 5Gi}, storageClassName: block, persistentVolumeReclaimPolicy: Retain, claimRef: &a14 {
      namespace: shop, name: data-ensemble-2}, csi: &a15 {driver: ebs.csi.aws.com, volumeHandle: data-ensemble-2},
    nodeAffinity: *a9}, status: {phase: Bound}}
- {apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, metadata: &a16 {name: ensemble-1, namespace: shop,
    labels: {kubernetes.io/service-name: ensemble}}, addressType: IPv4, ports: [{name: main, port: 2181}],
  endpoints: &a10 [&a17 {addresses: [10.1.0.10], conditions: {ready: true}, nodeName: node-a1, targetRef: {
        kind: Pod, namespace: shop, name: ensemble-0}}, &a18 {addresses: [10.1.0.11], conditions: {ready: true},
      nodeName: node-b1, targetRef: {kind: Pod, namespace: shop, name: ensemble-1}}, {addresses: [10.1.0.12],
      conditions: {ready: true}, nodeName: node-a2, targetRef: &a19 {kind: Pod, namespace: shop, name: ensemble-2}}]}
- {apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, metadata: &a20 {name: ensemble-peers-1, namespace: shop,
    labels: {kubernetes.io/service-name: ensemble-peers}}, addressType: IPv4, ports: [{name: main, port: 2181}],
  endpoints: *a10}
fixed:
- {apiVersion: v1, kind: Node, metadata: {name: node-c1, labels: {kubernetes.io/hostname: node-c1, topology.kubernetes.io/zone: zone-c}},
  status: *a2}
- {apiVersion: v1, kind: Pod, metadata: *a11, spec: {topologySpreadConstraints: *a3, containers: *a4, volumes: *a12,
    nodeName: node-c1, tolerations: *a6}, status: *a13}
- {apiVersion: v1, kind: PersistentVolume, metadata: {name: pv-data-ensemble-2}, spec: {accessModes: [ReadWriteOnce],
    capacity: {storage: 5Gi}, storageClassName: block, persistentVolumeReclaimPolicy: Retain, claimRef: *a14,
    csi: *a15, nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: topology.kubernetes.io/zone,
                operator: In, values: [zone-c]}]}]}}}, status: {phase: Bound}}
- {apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, metadata: *a16, addressType: IPv4, ports: [{name: main,
      port: 2181}], endpoints: &a21 [*a17, *a18, {addresses: [10.1.0.12], conditions: {ready: true}, nodeName: node-c1,
      targetRef: *a19}]}
- {apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, metadata: *a20, addressType: IPv4, ports: [{name: main,
      port: 2181}], endpoints: *a21}
