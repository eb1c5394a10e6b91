story: A scanner reported missing budgets for pods that had one. In the broken variant the budget is in another
  namespace.
expect: {service: shop/web, broken: [out], fixed: [ok], input: snapshot, scenario: drain}
common:
- {apiVersion: apps/v1, kind: Deployment, metadata: {name: web, namespace: shop}, spec: {replicas: 2, selector: {
      matchLabels: {app: web}}, template: {metadata: {labels: {app: web}}, spec: &a2 {topologySpreadConstraints: &a3 [
          {maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: ScheduleAnyway, labelSelector: {
              matchLabels: {app: web}}}, {maxSkew: 1, topologyKey: topology.kubernetes.io/zone, whenUnsatisfiable: ScheduleAnyway,
            labelSelector: {matchLabels: {app: web}}}], containers: &a4 [{name: web, image: 'registry.example/web:1.0.0',
            ports: [{containerPort: 8080}], resources: {requests: {cpu: 100m, memory: 256Mi}, limits: {memory: 256Mi}},
            readinessProbe: {tcpSocket: {port: 8080}, initialDelaySeconds: 15, periodSeconds: 3}, livenessProbe: {
              tcpSocket: {port: 8080}, initialDelaySeconds: 60, periodSeconds: 10}, lifecycle: {preStop: {
                sleep: {seconds: 5}}}}]}}}, status: {replicas: 2, updatedReplicas: 2, readyReplicas: 2, availableReplicas: 2}}
- {apiVersion: v1, kind: Service, metadata: {name: web, namespace: shop}, spec: {selector: {app: web}, ports: [
      {name: main, port: 8080, targetPort: 8080}]}}
- {apiVersion: v1, kind: Node, metadata: {name: node-a1, labels: {kubernetes.io/hostname: node-a1, topology.kubernetes.io/zone: zone-a}},
  status: &a1 {allocatable: {cpu: '4', memory: 16Gi, pods: '110'}, conditions: [{type: Ready, status: 'True'}]}}
- {apiVersion: v1, kind: Node, metadata: {name: node-b1, labels: {kubernetes.io/hostname: node-b1, topology.kubernetes.io/zone: zone-b}},
  status: *a1}
- {apiVersion: v1, kind: Node, metadata: {name: node-c1, labels: {kubernetes.io/hostname: node-c1, topology.kubernetes.io/zone: zone-c}},
  status: *a1}
- {apiVersion: apps/v1, kind: ReplicaSet, metadata: {name: web-7c9d, namespace: shop, ownerReferences: [{
        apiVersion: apps/v1, kind: Deployment, name: web, uid: deployment-web, controller: true}]}, spec: {
    replicas: 2, selector: {matchLabels: {app: web, pod-template-hash: 7c9d}}, template: {metadata: {labels: {
          app: web, pod-template-hash: 7c9d}}, spec: *a2}}, status: {replicas: 2, readyReplicas: 2, availableReplicas: 2}}
- {apiVersion: v1, kind: Pod, metadata: {name: web-7c9d-0, namespace: shop, labels: {app: web, pod-template-hash: 7c9d},
    creationTimestamp: '2026-01-01T00:00:00Z', ownerReferences: &a5 [{apiVersion: apps/v1, kind: ReplicaSet,
        name: web-7c9d, uid: replicaset-web-7c9d, controller: true}]}, spec: &a6 {topologySpreadConstraints: *a3,
    containers: *a4, nodeName: node-a1, tolerations: [{key: node.kubernetes.io/not-ready, operator: Exists,
        effect: NoExecute, tolerationSeconds: 300}, {key: node.kubernetes.io/unreachable, operator: Exists,
        effect: NoExecute, tolerationSeconds: 300}]}, status: {phase: Running, conditions: &a7 [{type: Ready,
        status: 'True', lastTransitionTime: '2026-01-01T00:00:20Z'}], containerStatuses: &a8 [{name: web,
        image: 'registry.example/web:1.0.0', imageID: '', ready: true, restartCount: 0, state: {running: {
            startedAt: '2026-01-01T00:00:00Z'}}}], podIP: 10.1.0.10}}
- {apiVersion: v1, kind: Pod, metadata: {name: web-7c9d-1, namespace: shop, labels: {app: web, pod-template-hash: 7c9d},
    creationTimestamp: '2026-01-01T00:00:00Z', ownerReferences: *a5}, spec: *a6, status: {phase: Running,
    conditions: *a7, containerStatuses: *a8, podIP: 10.1.0.11}}
- {apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, metadata: {name: web-1, namespace: shop, labels: {
      kubernetes.io/service-name: web}}, addressType: IPv4, ports: [{name: main, port: 8080}], endpoints: [
    {addresses: [10.1.0.10], conditions: {ready: true}, nodeName: node-a1, targetRef: {kind: Pod, namespace: shop,
        name: web-7c9d-0}}, {addresses: [10.1.0.11], conditions: {ready: true}, nodeName: node-a1, targetRef: {
        kind: Pod, namespace: shop, name: web-7c9d-1}}]}
- {apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {kubernetes.io/metadata.name: shop}}}
- {apiVersion: v1, kind: ServiceAccount, metadata: {name: default, namespace: shop}}
- {apiVersion: v1, kind: Service, metadata: {name: kubernetes, namespace: default}, spec: {ports: [{name: https,
        port: 443}]}}
- {apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, metadata: {name: kubernetes, namespace: default,
    labels: {kubernetes.io/service-name: kubernetes}}, addressType: IPv4, ports: [{name: https, port: 443}],
  endpoints: [{addresses: [192.0.2.1], conditions: {ready: true}}, {addresses: [192.0.2.2], conditions: {
        ready: true}}, {addresses: [192.0.2.3], conditions: {ready: true}}]}
broken:
- {apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: web, namespace: other}, spec: &a9 {
    selector: {matchLabels: {app: web}}, maxUnavailable: 1, unhealthyPodEvictionPolicy: AlwaysAllow}, status: {
    expectedPods: 0, currentHealthy: 0, desiredHealthy: 0, disruptionsAllowed: 0}}
- {apiVersion: v1, kind: Namespace, metadata: {name: other, labels: {kubernetes.io/metadata.name: other}}}
- {apiVersion: v1, kind: ServiceAccount, metadata: {name: default, namespace: other}}
fixed:
- {apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: web, namespace: shop}, spec: *a9, status: {
    expectedPods: 2, currentHealthy: 2, desiredHealthy: 1, disruptionsAllowed: 1}}
