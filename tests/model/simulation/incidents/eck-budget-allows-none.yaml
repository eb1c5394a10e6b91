story: The budget that a search operator keeps allowed no member to leave, and a drain retried without end.
expect: {service: shop/search-es-main, broken: [stuck], fixed: [ok], input: snapshot, scenario: drain}
common:
- {apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: block}, provisioner: ebs.csi.aws.com,
  volumeBindingMode: WaitForFirstConsumer, reclaimPolicy: Retain}
- {apiVersion: apps/v1, kind: StatefulSet, metadata: &a1 {name: search-es-main, namespace: shop, ownerReferences: &a2 [
      {apiVersion: elasticsearch.k8s.elastic.co/v1, kind: Elasticsearch, name: search, uid: elasticsearch-search,
        controller: true}]}, spec: {replicas: 3, selector: {matchLabels: {app: search-es-main}}, serviceName: search-es-main-peers,
    volumeClaimTemplates: [{metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], storageClassName: block,
          resources: {requests: {storage: 5Gi}}}}], updateStrategy: {type: OnDelete}, template: {metadata: {
        labels: {app: search-es-main}}, spec: {topologySpreadConstraints: &a5 [{maxSkew: 1, topologyKey: kubernetes.io/hostname,
            whenUnsatisfiable: ScheduleAnyway, labelSelector: {matchLabels: {app: search-es-main}}}, {maxSkew: 1,
            topologyKey: topology.kubernetes.io/zone, whenUnsatisfiable: ScheduleAnyway, labelSelector: {
              matchLabels: {app: search-es-main}}}], containers: &a6 [{name: search-es-main, image: 'docker.elastic.co/elasticsearch/elasticsearch:8.17.0',
            ports: [{containerPort: 9200}], resources: {requests: {cpu: 100m, memory: 256Mi}, limits: {memory: 256Mi}},
            readinessProbe: {tcpSocket: {port: 9200}, initialDelaySeconds: 15, periodSeconds: 3}, livenessProbe: {
              tcpSocket: {port: 9200}, initialDelaySeconds: 60, periodSeconds: 10}, lifecycle: {preStop: {
                sleep: {seconds: 5}}}, volumeMounts: [{name: data, mountPath: /data}]}]}}}, status: {replicas: 3,
    updatedReplicas: 3, readyReplicas: 3, availableReplicas: 3}}
- {apiVersion: v1, kind: Service, metadata: *a1, spec: {selector: {app: search-es-main}, ports: &a3 [{name: main,
        port: 9200, targetPort: 9200}]}}
- {apiVersion: v1, kind: Service, metadata: {name: search-es-main-peers, namespace: shop, ownerReferences: *a2},
  spec: {selector: {app: search-es-main}, ports: *a3, clusterIP: None}}
- {apiVersion: v1, kind: Node, metadata: {name: node-a1, labels: {kubernetes.io/hostname: node-a1, topology.kubernetes.io/zone: zone-a}},
  status: &a4 {allocatable: {cpu: '4', memory: 16Gi, pods: '110'}, conditions: [{type: Ready, status: 'True'}]}}
- {apiVersion: v1, kind: Node, metadata: {name: node-b1, labels: {kubernetes.io/hostname: node-b1, topology.kubernetes.io/zone: zone-b}},
  status: *a4}
- {apiVersion: v1, kind: Node, metadata: {name: node-c1, labels: {kubernetes.io/hostname: node-c1, topology.kubernetes.io/zone: zone-c}},
  status: *a4}
- {apiVersion: v1, kind: Node, metadata: {name: node-a2, labels: {kubernetes.io/hostname: node-a2, topology.kubernetes.io/zone: zone-a}},
  status: *a4}
- {apiVersion: v1, kind: Node, metadata: {name: node-b2, labels: {kubernetes.io/hostname: node-b2, topology.kubernetes.io/zone: zone-b}},
  status: *a4}
- {apiVersion: v1, kind: Node, metadata: {name: node-c2, labels: {kubernetes.io/hostname: node-c2, topology.kubernetes.io/zone: zone-c}},
  status: *a4}
- {apiVersion: v1, kind: Pod, metadata: {name: search-es-main-0, namespace: shop, labels: {app: search-es-main},
    creationTimestamp: '2026-01-01T00:00:00Z', ownerReferences: &a7 [{apiVersion: apps/v1, kind: StatefulSet,
        name: search-es-main, uid: statefulset-search-es-main, controller: true}]}, spec: {topologySpreadConstraints: *a5,
    containers: *a6, volumes: [{name: data, persistentVolumeClaim: {claimName: data-search-es-main-0}}], nodeName: node-a1,
    tolerations: &a8 [{key: node.kubernetes.io/not-ready, operator: Exists, effect: NoExecute, tolerationSeconds: 300},
      {key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: 300}]},
  status: {phase: Running, conditions: &a9 [{type: Ready, status: 'True', lastTransitionTime: '2026-01-01T00:00:20Z'}],
    containerStatuses: &a10 [{name: search-es-main, image: 'docker.elastic.co/elasticsearch/elasticsearch:8.17.0',
        imageID: '', ready: true, restartCount: 0, state: {running: {startedAt: '2026-01-01T00:00:00Z'}}}],
    podIP: 10.1.0.10}}
- {apiVersion: v1, kind: Pod, metadata: {name: search-es-main-1, namespace: shop, labels: {app: search-es-main},
    creationTimestamp: '2026-01-01T00:00:00Z', ownerReferences: *a7}, spec: {topologySpreadConstraints: *a5,
    containers: *a6, volumes: [{name: data, persistentVolumeClaim: {claimName: data-search-es-main-1}}], nodeName: node-b1,
    tolerations: *a8}, status: {phase: Running, conditions: *a9, containerStatuses: *a10, podIP: 10.1.0.11}}
- {apiVersion: v1, kind: Pod, metadata: {name: search-es-main-2, namespace: shop, labels: {app: search-es-main},
    creationTimestamp: '2026-01-01T00:00:00Z', ownerReferences: *a7}, spec: {topologySpreadConstraints: *a5,
    containers: *a6, volumes: [{name: data, persistentVolumeClaim: {claimName: data-search-es-main-2}}], nodeName: node-c1,
    tolerations: *a8}, status: {phase: Running, conditions: *a9, containerStatuses: *a10, podIP: 10.1.0.12}}
- {apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data-search-es-main-0, namespace: shop},
  spec: {accessModes: [ReadWriteOnce], storageClassName: block, resources: {requests: {storage: 5Gi}}, volumeName: pv-data-search-es-main-0},
  status: {phase: Bound}}
- {apiVersion: v1, kind: PersistentVolume, metadata: {name: pv-data-search-es-main-0}, spec: {accessModes: [
      ReadWriteOnce], capacity: {storage: 5Gi}, storageClassName: block, persistentVolumeReclaimPolicy: Retain,
    claimRef: {namespace: shop, name: data-search-es-main-0}, csi: {driver: ebs.csi.aws.com, volumeHandle: data-search-es-main-0},
    nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: topology.kubernetes.io/zone, operator: In,
                values: [zone-a]}]}]}}}, status: {phase: Bound}}
- {apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data-search-es-main-1, namespace: shop},
  spec: {accessModes: [ReadWriteOnce], storageClassName: block, resources: {requests: {storage: 5Gi}}, volumeName: pv-data-search-es-main-1},
  status: {phase: Bound}}
- {apiVersion: v1, kind: PersistentVolume, metadata: {name: pv-data-search-es-main-1}, spec: {accessModes: [
      ReadWriteOnce], capacity: {storage: 5Gi}, storageClassName: block, persistentVolumeReclaimPolicy: Retain,
    claimRef: {namespace: shop, name: data-search-es-main-1}, csi: {driver: ebs.csi.aws.com, volumeHandle: data-search-es-main-1},
    nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: topology.kubernetes.io/zone, operator: In,
                values: [zone-b]}]}]}}}, status: {phase: Bound}}
- {apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data-search-es-main-2, namespace: shop},
  spec: {accessModes: [ReadWriteOnce], storageClassName: block, resources: {requests: {storage: 5Gi}}, volumeName: pv-data-search-es-main-2},
  status: {phase: Bound}}
- {apiVersion: v1, kind: PersistentVolume, metadata: {name: pv-data-search-es-main-2}, spec: {accessModes: [
      ReadWriteOnce], capacity: {storage: 5Gi}, storageClassName: block, persistentVolumeReclaimPolicy: Retain,
    claimRef: {namespace: shop, name: data-search-es-main-2}, csi: {driver: ebs.csi.aws.com, volumeHandle: data-search-es-main-2},
    nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: topology.kubernetes.io/zone, operator: In,
                values: [zone-c]}]}]}}}, status: {phase: Bound}}
- {apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, metadata: {name: search-es-main-1, namespace: shop,
    labels: {kubernetes.io/service-name: search-es-main}}, addressType: IPv4, ports: [{name: main, port: 9200}],
  endpoints: &a11 [{addresses: [10.1.0.10], conditions: {ready: true}, nodeName: node-a1, targetRef: {kind: Pod,
        namespace: shop, name: search-es-main-0}}, {addresses: [10.1.0.11], conditions: {ready: true}, nodeName: node-b1,
      targetRef: {kind: Pod, namespace: shop, name: search-es-main-1}}, {addresses: [10.1.0.12], conditions: {
        ready: true}, nodeName: node-c1, targetRef: {kind: Pod, namespace: shop, name: search-es-main-2}}]}
- {apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, metadata: {name: search-es-main-peers-1, namespace: shop,
    labels: {kubernetes.io/service-name: search-es-main-peers}}, addressType: IPv4, ports: [{name: main, port: 9200}],
  endpoints: *a11}
- {apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {kubernetes.io/metadata.name: shop}}}
- {apiVersion: v1, kind: ServiceAccount, metadata: {name: default, namespace: shop}}
- {apiVersion: v1, kind: Service, metadata: {name: kubernetes, namespace: default}, spec: {ports: [{name: https,
        port: 443}]}}
- {apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, metadata: {name: kubernetes, namespace: default,
    labels: {kubernetes.io/service-name: kubernetes}}, addressType: IPv4, ports: [{name: https, port: 443}],
  endpoints: [{addresses: [192.0.2.1], conditions: {ready: true}}, {addresses: [192.0.2.2], conditions: {
        ready: true}}, {addresses: [192.0.2.3], conditions: {ready: true}}]}
broken:
- {apiVersion: elasticsearch.k8s.elastic.co/v1, kind: Elasticsearch, metadata: {name: search, namespace: shop},
  spec: &a12 {version: 8.17.0, nodeSets: [{name: main, count: 3}]}, status: {health: yellow}}
- {apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: &a13 {name: search-es-default, namespace: shop,
    ownerReferences: *a2}, spec: {selector: {matchLabels: {app: search-es-main}}, unhealthyPodEvictionPolicy: AlwaysAllow,
    minAvailable: 3}, status: {expectedPods: 3, currentHealthy: 3, desiredHealthy: 3, disruptionsAllowed: 0}}
fixed:
- {apiVersion: elasticsearch.k8s.elastic.co/v1, kind: Elasticsearch, metadata: {name: search, namespace: shop},
  spec: *a12, status: {health: green}}
- {apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: *a13, spec: {selector: {matchLabels: {app: search-es-main}},
    unhealthyPodEvictionPolicy: AlwaysAllow, minAvailable: 2}, status: {expectedPods: 3, currentHealthy: 3,
    desiredHealthy: 2, disruptionsAllowed: 1}}
