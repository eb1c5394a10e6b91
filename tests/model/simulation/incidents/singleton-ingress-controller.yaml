story: Sites became unreachable whenever the node of the only ingress controller was drained.
expect: {service: shop/web, broken: [out], fixed: [ok], input: snapshot, scenario: drain}
common:
- {apiVersion: apps/v1, kind: Deployment, metadata: {name: web, namespace: shop}, spec: {replicas: 3, selector: {
      matchLabels: {app: web}}, template: {metadata: {labels: {app: web}}, spec: &a3 {topologySpreadConstraints: &a4 [
          {maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: ScheduleAnyway, labelSelector: {
              matchLabels: {app: web}}}, {maxSkew: 1, topologyKey: topology.kubernetes.io/zone, whenUnsatisfiable: ScheduleAnyway,
            labelSelector: {matchLabels: {app: web}}}], containers: &a5 [{name: web, image: 'registry.example/web:1.0.0',
            ports: [{containerPort: 8080}], resources: &a10 {requests: {cpu: 100m, memory: 256Mi}, limits: {
                memory: 256Mi}}, readinessProbe: &a11 {tcpSocket: {port: 8080}, initialDelaySeconds: 15, periodSeconds: 3},
            livenessProbe: &a12 {tcpSocket: {port: 8080}, initialDelaySeconds: 60, periodSeconds: 10}, lifecycle: {
              preStop: {sleep: {seconds: 5}}}}]}}}, status: &a19 {replicas: 3, updatedReplicas: 3, readyReplicas: 3,
    availableReplicas: 3}}
- {apiVersion: v1, kind: Service, metadata: {name: web, namespace: shop}, spec: {selector: {app: web}, ports: &a1 [
      {name: main, port: 8080, targetPort: 8080}]}}
- {apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: web, namespace: shop}, spec: {selector: {
      matchLabels: {app: web}}, maxUnavailable: 1, unhealthyPodEvictionPolicy: AlwaysAllow}, status: &a20 {
    expectedPods: 3, currentHealthy: 3, desiredHealthy: 2, disruptionsAllowed: 1}}
- {apiVersion: v1, kind: Service, metadata: {name: edge, namespace: edge}, spec: {selector: {app: edge}, ports: *a1,
    type: LoadBalancer}}
- {apiVersion: networking.k8s.io/v1, kind: IngressClass, metadata: {name: traefik}, spec: {controller: traefik.io/ingress-controller}}
- {apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: web, namespace: shop}, spec: {ingressClassName: traefik,
    rules: [{host: web.example, http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: web,
                  port: {number: 8080}}}}]}}]}}
- {apiVersion: v1, kind: Node, metadata: {name: node-a1, labels: {kubernetes.io/hostname: node-a1, topology.kubernetes.io/zone: zone-a}},
  status: &a2 {allocatable: {cpu: '4', memory: 16Gi, pods: '110'}, conditions: [{type: Ready, status: 'True'}]}}
- {apiVersion: v1, kind: Node, metadata: {name: node-b1, labels: {kubernetes.io/hostname: node-b1, topology.kubernetes.io/zone: zone-b}},
  status: *a2}
- {apiVersion: v1, kind: Node, metadata: {name: node-c1, labels: {kubernetes.io/hostname: node-c1, topology.kubernetes.io/zone: zone-c}},
  status: *a2}
- {apiVersion: apps/v1, kind: ReplicaSet, metadata: {name: web-7c9d, namespace: shop, ownerReferences: [{
        apiVersion: apps/v1, kind: Deployment, name: web, uid: deployment-web, controller: true}]}, spec: {
    replicas: 3, selector: {matchLabels: {app: web, pod-template-hash: 7c9d}}, template: {metadata: {labels: {
          app: web, pod-template-hash: 7c9d}}, spec: *a3}}, status: &a24 {replicas: 3, readyReplicas: 3, availableReplicas: 3}}
- {apiVersion: v1, kind: Pod, metadata: {name: web-7c9d-0, namespace: shop, labels: {app: web, pod-template-hash: 7c9d},
    creationTimestamp: '2026-01-01T00:00:00Z', ownerReferences: &a6 [{apiVersion: apps/v1, kind: ReplicaSet,
        name: web-7c9d, uid: replicaset-web-7c9d, controller: true}]}, spec: {topologySpreadConstraints: *a4,
    containers: *a5, nodeName: node-a1, tolerations: &a7 [{key: node.kubernetes.io/not-ready, operator: Exists,
        effect: NoExecute, tolerationSeconds: 300}, {key: node.kubernetes.io/unreachable, operator: Exists,
        effect: NoExecute, tolerationSeconds: 300}]}, status: {phase: Running, conditions: &a8 [{type: Ready,
        status: 'True', lastTransitionTime: '2026-01-01T00:00:20Z'}], containerStatuses: &a9 [{name: web,
        image: 'registry.example/web:1.0.0', imageID: '', ready: true, restartCount: 0, state: &a13 {running: {
            startedAt: '2026-01-01T00:00:00Z'}}}], podIP: 10.1.0.10}}
- {apiVersion: v1, kind: Pod, metadata: {name: web-7c9d-1, namespace: shop, labels: {app: web, pod-template-hash: 7c9d},
    creationTimestamp: '2026-01-01T00:00:00Z', ownerReferences: *a6}, spec: {topologySpreadConstraints: *a4,
    containers: *a5, nodeName: node-b1, tolerations: *a7}, status: {phase: Running, conditions: *a8, containerStatuses: *a9,
    podIP: 10.1.0.11}}
- {apiVersion: v1, kind: Pod, metadata: {name: web-7c9d-2, namespace: shop, labels: {app: web, pod-template-hash: 7c9d},
    creationTimestamp: '2026-01-01T00:00:00Z', ownerReferences: *a6}, spec: {topologySpreadConstraints: *a4,
    containers: *a5, nodeName: node-c1, tolerations: *a7}, status: {phase: Running, conditions: *a8, containerStatuses: *a9,
    podIP: 10.1.0.12}}
- {apiVersion: v1, kind: Pod, metadata: {name: edge-7c9d-0, namespace: edge, labels: &a16 {app: edge, app.kubernetes.io/name: traefik,
      pod-template-hash: 7c9d}, creationTimestamp: '2026-01-01T00:00:00Z', ownerReferences: &a25 [{apiVersion: apps/v1,
        kind: ReplicaSet, name: edge-7c9d, uid: replicaset-edge-7c9d, controller: true}]}, spec: {topologySpreadConstraints: &a14 [
      {maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: ScheduleAnyway, labelSelector: {
          matchLabels: {app: edge}}}, {maxSkew: 1, topologyKey: topology.kubernetes.io/zone, whenUnsatisfiable: ScheduleAnyway,
        labelSelector: {matchLabels: {app: edge}}}], containers: &a15 [{name: edge, image: 'traefik:v3.3.1',
        ports: [{containerPort: 8080}], resources: *a10, readinessProbe: *a11, livenessProbe: *a12, lifecycle: {
          preStop: {sleep: {seconds: 5}}}, args: [--providers.kubernetesingress, '--entrypoints.web.address=:8080']}],
    nodeName: node-a1, tolerations: *a7}, status: {phase: Running, conditions: *a8, containerStatuses: &a26 [
      {name: edge, image: 'traefik:v3.3.1', imageID: '', ready: true, restartCount: 0, state: *a13}], podIP: 10.1.0.13}}
- {apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, metadata: {name: web-1, namespace: shop, labels: {
      kubernetes.io/service-name: web}}, addressType: IPv4, ports: [{name: main, port: 8080}], endpoints: [
    {addresses: [10.1.0.10], conditions: {ready: true}, nodeName: node-a1, targetRef: {kind: Pod, namespace: shop,
        name: web-7c9d-0}}, {addresses: [10.1.0.11], conditions: {ready: true}, nodeName: node-b1, targetRef: {
        kind: Pod, namespace: shop, name: web-7c9d-1}}, {addresses: [10.1.0.12], conditions: {ready: true},
      nodeName: node-c1, targetRef: {kind: Pod, namespace: shop, name: web-7c9d-2}}]}
- {apiVersion: v1, kind: Namespace, metadata: {name: edge, labels: {kubernetes.io/metadata.name: edge}}}
- {apiVersion: v1, kind: ServiceAccount, metadata: {name: default, namespace: edge}}
- {apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {kubernetes.io/metadata.name: shop}}}
- {apiVersion: v1, kind: ServiceAccount, metadata: {name: default, namespace: shop}}
- {apiVersion: v1, kind: Service, metadata: {name: kubernetes, namespace: default}, spec: {ports: [{name: https,
        port: 443}]}}
- {apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, metadata: {name: kubernetes, namespace: default,
    labels: {kubernetes.io/service-name: kubernetes}}, addressType: IPv4, ports: [{name: https, port: 443}],
  endpoints: [{addresses: [192.0.2.1], conditions: {ready: true}}, {addresses: [192.0.2.2], conditions: {
        ready: true}}, {addresses: [192.0.2.3], conditions: {ready: true}}]}
broken:
- {apiVersion: apps/v1, kind: Deployment, metadata: {name: edge, namespace: edge}, spec: {replicas: 1, selector: {
      matchLabels: {app: edge}}, template: &a18 {metadata: {labels: {app: edge, app.kubernetes.io/name: traefik}},
      spec: &a17 {topologySpreadConstraints: *a14, containers: *a15}}}, status: {replicas: 1, updatedReplicas: 1,
    readyReplicas: 1, availableReplicas: 1}}
- {apiVersion: apps/v1, kind: ReplicaSet, metadata: &a21 {name: edge-7c9d, namespace: edge, ownerReferences: [
      {apiVersion: apps/v1, kind: Deployment, name: edge, uid: deployment-edge, controller: true}]}, spec: {
    replicas: 1, selector: &a22 {matchLabels: *a16}, template: &a23 {metadata: {labels: *a16}, spec: *a17}},
  status: {replicas: 1, readyReplicas: 1, availableReplicas: 1}}
- {apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, metadata: &a27 {name: edge-1, namespace: edge, labels: {
      kubernetes.io/service-name: edge}}, addressType: IPv4, ports: [{name: main, port: 8080}], endpoints: [
    &a28 {addresses: [10.1.0.13], conditions: {ready: true}, nodeName: node-a1, targetRef: {kind: Pod, namespace: edge,
        name: edge-7c9d-0}}]}
fixed:
- {apiVersion: apps/v1, kind: Deployment, metadata: {name: edge, namespace: edge}, spec: {replicas: 3, selector: {
      matchLabels: {app: edge}}, template: *a18}, status: *a19}
- {apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: edge, namespace: edge}, spec: {selector: {
      matchLabels: {app: edge}}, maxUnavailable: 1, unhealthyPodEvictionPolicy: AlwaysAllow}, status: *a20}
- {apiVersion: apps/v1, kind: ReplicaSet, metadata: *a21, spec: {replicas: 3, selector: *a22, template: *a23},
  status: *a24}
- {apiVersion: v1, kind: Pod, metadata: {name: edge-7c9d-1, namespace: edge, labels: *a16, creationTimestamp: '2026-01-01T00:00:00Z',
    ownerReferences: *a25}, spec: {topologySpreadConstraints: *a14, containers: *a15, nodeName: node-b1, tolerations: *a7},
  status: {phase: Running, conditions: *a8, containerStatuses: *a26, podIP: 10.1.0.14}}
- {apiVersion: v1, kind: Pod, metadata: {name: edge-7c9d-2, namespace: edge, labels: *a16, creationTimestamp: '2026-01-01T00:00:00Z',
    ownerReferences: *a25}, spec: {topologySpreadConstraints: *a14, containers: *a15, nodeName: node-c1, tolerations: *a7},
  status: {phase: Running, conditions: *a8, containerStatuses: *a26, podIP: 10.1.0.15}}
- {apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, metadata: *a27, addressType: IPv4, ports: [{name: main,
      port: 8080}], endpoints: [*a28, {addresses: [10.1.0.14], conditions: {ready: true}, nodeName: node-b1,
      targetRef: {kind: Pod, namespace: edge, name: edge-7c9d-1}}, {addresses: [10.1.0.15], conditions: {
        ready: true}, nodeName: node-c1, targetRef: {kind: Pod, namespace: edge, name: edge-7c9d-2}}]}
