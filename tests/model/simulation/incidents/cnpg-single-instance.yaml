story: A one-instance PostgreSQL cluster had nowhere to switch to, and its budget stalled an upgrade. With
  standbys the operator switches over and the drain ends.
expect: {service: shop/db-rw, broken: [stuck], fixed: [ok, part, out], fixed_at_most_s: 60, input: snapshot,
  scenario: drain}
common:
- {apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: block}, provisioner: ebs.csi.aws.com,
  volumeBindingMode: WaitForFirstConsumer, reclaimPolicy: Retain}
- {apiVersion: postgresql.cnpg.io/v1, kind: ScheduledBackup, metadata: {name: db, namespace: shop}, spec: {
    cluster: {name: db}, schedule: 0 0 1 * * *, method: volumeSnapshot}}
- {apiVersion: v1, kind: Service, metadata: {name: db-rw, namespace: shop, ownerReferences: &a1 [{apiVersion: postgresql.cnpg.io/v1,
        kind: Cluster, name: db, uid: cluster-db, controller: true}]}, spec: {selector: &a3 {cnpg.io/cluster: db,
      cnpg.io/instanceRole: primary}, ports: &a2 [{name: main, port: 5432, targetPort: 5432}]}}
- {apiVersion: v1, kind: Service, metadata: {name: db-ro, namespace: shop, ownerReferences: *a1}, spec: {
    selector: &a6 {cnpg.io/cluster: db, cnpg.io/instanceRole: replica}, ports: *a2}}
- {apiVersion: v1, kind: Service, metadata: {name: db-r, namespace: shop, ownerReferences: *a1}, spec: {selector: {
      cnpg.io/cluster: db, cnpg.io/podRole: instance}, ports: *a2}}
- {apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: db-primary, namespace: shop, ownerReferences: *a1},
  spec: {selector: {matchLabels: *a3}, minAvailable: 1}, status: {expectedPods: 1, currentHealthy: 1, desiredHealthy: 1,
    disruptionsAllowed: 0}}
- {apiVersion: v1, kind: Pod, metadata: {name: db-1, namespace: shop, labels: {cnpg.io/cluster: db, cnpg.io/podRole: instance,
      cnpg.io/instanceRole: primary}, creationTimestamp: '2026-01-01T00:00:00Z', ownerReferences: *a1}, spec: {
    containers: &a7 [{name: postgres, image: 'ghcr.io/cloudnative-pg/postgresql:17.2', ports: [{containerPort: 5432}],
        resources: {requests: {cpu: 100m, memory: 256Mi}, limits: {memory: 256Mi}}, readinessProbe: {tcpSocket: {
            port: 5432}, initialDelaySeconds: 15, periodSeconds: 3}, livenessProbe: {tcpSocket: {port: 5432},
          initialDelaySeconds: 60, periodSeconds: 10}, volumeMounts: [{name: data, mountPath: /data}]}], volumes: [
      {name: data, persistentVolumeClaim: {claimName: db-1}}], nodeName: node-a1, tolerations: &a8 [{key: node.kubernetes.io/not-ready,
        operator: Exists, effect: NoExecute, tolerationSeconds: 300}, {key: node.kubernetes.io/unreachable,
        operator: Exists, effect: NoExecute, tolerationSeconds: 300}]}, status: {phase: Running, conditions: &a9 [
      {type: Ready, status: 'True', lastTransitionTime: '2026-01-01T00:00:20Z'}], containerStatuses: &a10 [
      {name: postgres, image: 'ghcr.io/cloudnative-pg/postgresql:17.2', imageID: '', ready: true, restartCount: 0,
        state: {running: {startedAt: '2026-01-01T00:00:00Z'}}}], podIP: 10.1.0.10}}
- {apiVersion: v1, kind: Node, metadata: {name: node-a1, labels: {kubernetes.io/hostname: node-a1, topology.kubernetes.io/zone: zone-a}},
  status: &a4 {allocatable: {cpu: '4', memory: 16Gi, pods: '110'}, conditions: [{type: Ready, status: 'True'}]}}
- {apiVersion: v1, kind: Node, metadata: {name: node-a2, labels: {kubernetes.io/hostname: node-a2, topology.kubernetes.io/zone: zone-a}},
  status: *a4}
- {apiVersion: v1, kind: Node, metadata: {name: node-b1, labels: {kubernetes.io/hostname: node-b1, topology.kubernetes.io/zone: zone-b}},
  status: *a4}
- {apiVersion: v1, kind: Node, metadata: {name: node-b2, labels: {kubernetes.io/hostname: node-b2, topology.kubernetes.io/zone: zone-b}},
  status: *a4}
- {apiVersion: v1, kind: Node, metadata: {name: node-c1, labels: {kubernetes.io/hostname: node-c1, topology.kubernetes.io/zone: zone-c}},
  status: *a4}
- {apiVersion: v1, kind: Node, metadata: {name: node-c2, labels: {kubernetes.io/hostname: node-c2, topology.kubernetes.io/zone: zone-c}},
  status: *a4}
- {apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: db-1, namespace: shop}, spec: {accessModes: [
      ReadWriteOnce], storageClassName: block, resources: {requests: {storage: 5Gi}}, volumeName: pv-db-1},
  status: {phase: Bound}}
- {apiVersion: v1, kind: PersistentVolume, metadata: {name: pv-db-1}, spec: {accessModes: [ReadWriteOnce],
    capacity: {storage: 5Gi}, storageClassName: block, persistentVolumeReclaimPolicy: Retain, claimRef: {
      namespace: shop, name: db-1}, csi: {driver: ebs.csi.aws.com, volumeHandle: db-1}, nodeAffinity: {required: {
        nodeSelectorTerms: [{matchExpressions: [{key: topology.kubernetes.io/zone, operator: In, values: [
                  zone-a]}]}]}}}, status: {phase: Bound}}
- {apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, metadata: {name: db-rw-1, namespace: shop, labels: {
      kubernetes.io/service-name: db-rw}}, addressType: IPv4, ports: [{name: main, port: 5432}], endpoints: &a5 [
    &a14 {addresses: [10.1.0.10], conditions: {ready: true}, nodeName: node-a1, targetRef: {kind: Pod, namespace: shop,
        name: db-1}}]}
- {apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {kubernetes.io/metadata.name: shop}}}
- {apiVersion: v1, kind: ServiceAccount, metadata: {name: default, namespace: shop}}
- {apiVersion: v1, kind: Service, metadata: {name: kubernetes, namespace: default}, spec: {ports: [{name: https,
        port: 443}]}}
- {apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, metadata: {name: kubernetes, namespace: default,
    labels: {kubernetes.io/service-name: kubernetes}}, addressType: IPv4, ports: [{name: https, port: 443}],
  endpoints: [{addresses: [192.0.2.1], conditions: {ready: true}}, {addresses: [192.0.2.2], conditions: {
        ready: true}}, {addresses: [192.0.2.3], conditions: {ready: true}}]}
broken:
- {apiVersion: postgresql.cnpg.io/v1, kind: Cluster, metadata: {name: db, namespace: shop}, spec: {instances: 1,
    imageName: 'ghcr.io/cloudnative-pg/postgresql:17.2', storage: {size: 5Gi, storageClass: block}, backup: {
      volumeSnapshot: {className: block}}}}
- {apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, metadata: &a12 {name: db-ro-1, namespace: shop, labels: {
      kubernetes.io/service-name: db-ro}}, addressType: IPv4, ports: [{name: main, port: 5432}], endpoints: []}
- {apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, metadata: &a13 {name: db-r-1, namespace: shop, labels: {
      kubernetes.io/service-name: db-r}}, addressType: IPv4, ports: [{name: main, port: 5432}], endpoints: *a5}
fixed:
- {apiVersion: postgresql.cnpg.io/v1, kind: Cluster, metadata: {name: db, namespace: shop}, spec: {instances: 3,
    imageName: 'ghcr.io/cloudnative-pg/postgresql:17.2', storage: {size: 5Gi, storageClass: block}, backup: {
      volumeSnapshot: {className: block}}}}
- {apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: db, namespace: shop, ownerReferences: *a1},
  spec: {selector: {matchLabels: *a6}, minAvailable: 1}, status: {expectedPods: 2, currentHealthy: 2, desiredHealthy: 1,
    disruptionsAllowed: 1}}
- {apiVersion: v1, kind: Pod, metadata: {name: db-2, namespace: shop, labels: &a11 {cnpg.io/cluster: db, cnpg.io/podRole: instance,
      cnpg.io/instanceRole: replica}, creationTimestamp: '2026-01-01T00:00:00Z', ownerReferences: *a1}, spec: {
    containers: *a7, volumes: [{name: data, persistentVolumeClaim: {claimName: db-2}}], nodeName: node-b1,
    tolerations: *a8}, status: {phase: Running, conditions: *a9, containerStatuses: *a10, podIP: 10.1.0.11}}
- {apiVersion: v1, kind: Pod, metadata: {name: db-3, namespace: shop, labels: *a11, creationTimestamp: '2026-01-01T00:00:00Z',
    ownerReferences: *a1}, spec: {containers: *a7, volumes: [{name: data, persistentVolumeClaim: {claimName: db-3}}],
    nodeName: node-c1, tolerations: *a8}, status: {phase: Running, conditions: *a9, containerStatuses: *a10,
    podIP: 10.1.0.12}}
- {apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: db-2, namespace: shop}, spec: {accessModes: [
      ReadWriteOnce], storageClassName: block, resources: {requests: {storage: 5Gi}}, volumeName: pv-db-2},
  status: {phase: Bound}}
- {apiVersion: v1, kind: PersistentVolume, metadata: {name: pv-db-2}, spec: {accessModes: [ReadWriteOnce],
    capacity: {storage: 5Gi}, storageClassName: block, persistentVolumeReclaimPolicy: Retain, claimRef: {
      namespace: shop, name: db-2}, csi: {driver: ebs.csi.aws.com, volumeHandle: db-2}, nodeAffinity: {required: {
        nodeSelectorTerms: [{matchExpressions: [{key: topology.kubernetes.io/zone, operator: In, values: [
                  zone-b]}]}]}}}, status: {phase: Bound}}
- {apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: db-3, namespace: shop}, spec: {accessModes: [
      ReadWriteOnce], storageClassName: block, resources: {requests: {storage: 5Gi}}, volumeName: pv-db-3},
  status: {phase: Bound}}
- {apiVersion: v1, kind: PersistentVolume, metadata: {name: pv-db-3}, spec: {accessModes: [ReadWriteOnce],
    capacity: {storage: 5Gi}, storageClassName: block, persistentVolumeReclaimPolicy: Retain, claimRef: {
      namespace: shop, name: db-3}, csi: {driver: ebs.csi.aws.com, volumeHandle: db-3}, nodeAffinity: {required: {
        nodeSelectorTerms: [{matchExpressions: [{key: topology.kubernetes.io/zone, operator: In, values: [
                  zone-c]}]}]}}}, status: {phase: Bound}}
- {apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, metadata: *a12, addressType: IPv4, ports: [{name: main,
      port: 5432}], endpoints: [&a15 {addresses: [10.1.0.11], conditions: {ready: true}, nodeName: node-b1,
      targetRef: {kind: Pod, namespace: shop, name: db-2}}, &a16 {addresses: [10.1.0.12], conditions: {ready: true},
      nodeName: node-c1, targetRef: {kind: Pod, namespace: shop, name: db-3}}]}
- {apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, metadata: *a13, addressType: IPv4, ports: [{name: main,
      port: 5432}], endpoints: [*a14, *a15, *a16]}
