story: An Argo Rollout with one replica had a gap whenever its pod was evicted. Its ReplicaSet does replace
  the pod.
expect: {service: shop/web, broken: [out], fixed: [ok], input: snapshot, scenario: pod}
common:
- {apiVersion: v1, kind: Service, metadata: {name: web, namespace: shop}, spec: {selector: {app: web}, ports: [
      {name: main, port: 8080, targetPort: 8080}]}}
- {apiVersion: v1, kind: Node, metadata: {name: node-a1, labels: {kubernetes.io/hostname: node-a1, topology.kubernetes.io/zone: zone-a}},
  status: &a1 {allocatable: {cpu: '4', memory: 16Gi, pods: '110'}, conditions: [{type: Ready, status: 'True'}]}}
- {apiVersion: v1, kind: Node, metadata: {name: node-b1, labels: {kubernetes.io/hostname: node-b1, topology.kubernetes.io/zone: zone-b}},
  status: *a1}
- {apiVersion: v1, kind: Node, metadata: {name: node-c1, labels: {kubernetes.io/hostname: node-c1, topology.kubernetes.io/zone: zone-c}},
  status: *a1}
- {apiVersion: v1, kind: Pod, metadata: {name: web-7c9d-0, namespace: shop, labels: &a4 {app: web, rollouts-pod-template-hash: 7c9d},
    creationTimestamp: '2026-01-01T00:00:00Z', ownerReferences: &a11 [{apiVersion: apps/v1, kind: ReplicaSet,
        name: web-7c9d, uid: replicaset-web-7c9d, controller: true}]}, spec: {topologySpreadConstraints: &a2 [
      {maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: ScheduleAnyway, labelSelector: {
          matchLabels: {app: web}}}, {maxSkew: 1, topologyKey: topology.kubernetes.io/zone, whenUnsatisfiable: ScheduleAnyway,
        labelSelector: {matchLabels: {app: web}}}], containers: &a3 [{name: web, image: 'registry.example/web:1.0.0',
        ports: [{containerPort: 8080}], resources: {requests: {cpu: 100m, memory: 256Mi}, limits: {memory: 256Mi}},
        readinessProbe: {tcpSocket: {port: 8080}, initialDelaySeconds: 15, periodSeconds: 3}, livenessProbe: {
          tcpSocket: {port: 8080}, initialDelaySeconds: 60, periodSeconds: 10}, lifecycle: {preStop: {sleep: {
              seconds: 5}}}}], nodeName: node-a1, tolerations: &a12 [{key: node.kubernetes.io/not-ready, operator: Exists,
        effect: NoExecute, tolerationSeconds: 300}, {key: node.kubernetes.io/unreachable, operator: Exists,
        effect: NoExecute, tolerationSeconds: 300}]}, status: {phase: Running, conditions: &a13 [{type: Ready,
        status: 'True', lastTransitionTime: '2026-01-01T00:00:20Z'}], containerStatuses: &a14 [{name: web,
        image: 'registry.example/web:1.0.0', imageID: '', ready: true, restartCount: 0, state: {running: {
            startedAt: '2026-01-01T00:00:00Z'}}}], podIP: 10.1.0.10}}
- {apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {kubernetes.io/metadata.name: shop}}}
- {apiVersion: v1, kind: ServiceAccount, metadata: {name: default, namespace: shop}}
- {apiVersion: v1, kind: Service, metadata: {name: kubernetes, namespace: default}, spec: {ports: [{name: https,
        port: 443}]}}
- {apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, metadata: {name: kubernetes, namespace: default,
    labels: {kubernetes.io/service-name: kubernetes}}, addressType: IPv4, ports: [{name: https, port: 443}],
  endpoints: [{addresses: [192.0.2.1], conditions: {ready: true}}, {addresses: [192.0.2.2], conditions: {
        ready: true}}, {addresses: [192.0.2.3], conditions: {ready: true}}]}
broken:
- {apiVersion: argoproj.io/v1alpha1, kind: Rollout, metadata: {name: web, namespace: shop}, spec: {replicas: 1,
    selector: {matchLabels: {app: web}}, strategy: &a6 {canary: {maxSurge: 1, maxUnavailable: 0}}, template: &a7 {
      metadata: {labels: {app: web}}, spec: &a5 {topologySpreadConstraints: *a2, containers: *a3}}}, status: {
    replicas: 1, updatedReplicas: 1, readyReplicas: 1, availableReplicas: 1}}
- {apiVersion: apps/v1, kind: ReplicaSet, metadata: &a8 {name: web-7c9d, namespace: shop, ownerReferences: [
      {apiVersion: argoproj.io/v1alpha1, kind: Rollout, name: web, uid: rollout-web, controller: true}]},
  spec: {replicas: 1, selector: &a9 {matchLabels: *a4}, template: &a10 {metadata: {labels: *a4}, spec: *a5}},
  status: {replicas: 1, readyReplicas: 1, availableReplicas: 1}}
- {apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, metadata: &a15 {name: web-1, namespace: shop, labels: {
      kubernetes.io/service-name: web}}, addressType: IPv4, ports: [{name: main, port: 8080}], endpoints: [
    &a16 {addresses: [10.1.0.10], conditions: {ready: true}, nodeName: node-a1, targetRef: {kind: Pod, namespace: shop,
        name: web-7c9d-0}}]}
fixed:
- {apiVersion: argoproj.io/v1alpha1, kind: Rollout, metadata: {name: web, namespace: shop}, spec: {replicas: 3,
    selector: {matchLabels: {app: web}}, strategy: *a6, template: *a7}, status: {replicas: 3, updatedReplicas: 3,
    readyReplicas: 3, availableReplicas: 3}}
- {apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: web, namespace: shop}, spec: {selector: {
      matchLabels: {app: web}}, maxUnavailable: 1, unhealthyPodEvictionPolicy: AlwaysAllow}, status: {expectedPods: 3,
    currentHealthy: 3, desiredHealthy: 2, disruptionsAllowed: 1}}
- {apiVersion: apps/v1, kind: ReplicaSet, metadata: *a8, spec: {replicas: 3, selector: *a9, template: *a10},
  status: {replicas: 3, readyReplicas: 3, availableReplicas: 3}}
- {apiVersion: v1, kind: Pod, metadata: {name: web-7c9d-1, namespace: shop, labels: *a4, creationTimestamp: '2026-01-01T00:00:00Z',
    ownerReferences: *a11}, spec: {topologySpreadConstraints: *a2, containers: *a3, nodeName: node-b1, tolerations: *a12},
  status: {phase: Running, conditions: *a13, containerStatuses: *a14, podIP: 10.1.0.11}}
- {apiVersion: v1, kind: Pod, metadata: {name: web-7c9d-2, namespace: shop, labels: *a4, creationTimestamp: '2026-01-01T00:00:00Z',
    ownerReferences: *a11}, spec: {topologySpreadConstraints: *a2, containers: *a3, nodeName: node-c1, tolerations: *a12},
  status: {phase: Running, conditions: *a13, containerStatuses: *a14, podIP: 10.1.0.12}}
- {apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, metadata: *a15, addressType: IPv4, ports: [{name: main,
      port: 8080}], endpoints: [*a16, {addresses: [10.1.0.11], conditions: {ready: true}, nodeName: node-b1,
      targetRef: {kind: Pod, namespace: shop, name: web-7c9d-1}}, {addresses: [10.1.0.12], conditions: {ready: true},
      nodeName: node-c1, targetRef: {kind: Pod, namespace: shop, name: web-7c9d-2}}]}
