story: A webhook had to admit its own replacement, so it never returned after its node went.
expect: {service: guard/guard, broken: [stuck], fixed: [out], input: manifests, scenario: node}
common:
- {apiVersion: apps/v1, kind: Deployment, metadata: {name: guard, namespace: guard}, spec: {replicas: 1, selector: {
      matchLabels: {app: guard}}, template: {metadata: {labels: {app: guard}}, spec: {topologySpreadConstraints: [
          {maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: ScheduleAnyway, labelSelector: {
              matchLabels: {app: guard}}}, {maxSkew: 1, topologyKey: topology.kubernetes.io/zone, whenUnsatisfiable: ScheduleAnyway,
            labelSelector: {matchLabels: {app: guard}}}], containers: [{name: guard, image: 'registry.example/guard:1.0.0',
            ports: [{containerPort: 8443}], resources: {requests: {cpu: 100m, memory: 256Mi}, limits: {memory: 256Mi}},
            readinessProbe: {tcpSocket: {port: 8443}, initialDelaySeconds: 15, periodSeconds: 3}, livenessProbe: {
              tcpSocket: {port: 8443}, initialDelaySeconds: 60, periodSeconds: 10}, lifecycle: {preStop: {
                sleep: {seconds: 5}}}}]}}}}
- {apiVersion: v1, kind: Service, metadata: {name: guard, namespace: guard}, spec: {selector: {app: guard},
    ports: [{name: main, port: 8443, targetPort: 8443}]}}
broken:
- {apiVersion: admissionregistration.k8s.io/v1, kind: MutatingWebhookConfiguration, metadata: {name: guard},
  webhooks: [{name: guard.hooks.example, admissionReviewVersions: [v1], sideEffects: None, failurePolicy: Fail,
      timeoutSeconds: 3, clientConfig: &a1 {service: {name: guard, namespace: guard, port: 8443}}, rules: &a2 [
        {apiGroups: [''], apiVersions: [v1], operations: [CREATE], resources: [pods]}], namespaceSelector: {
        matchExpressions: [{key: kubernetes.io/metadata.name, operator: NotIn, values: [kube-system]}]}}]}
fixed:
- {apiVersion: admissionregistration.k8s.io/v1, kind: MutatingWebhookConfiguration, metadata: {name: guard},
  webhooks: [{name: guard.hooks.example, admissionReviewVersions: [v1], sideEffects: None, failurePolicy: Fail,
      timeoutSeconds: 3, clientConfig: *a1, rules: *a2, namespaceSelector: {matchExpressions: [{key: kubernetes.io/metadata.name,
            operator: NotIn, values: [kube-system, guard]}]}}]}
