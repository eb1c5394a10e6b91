objects:
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: web, namespace: shop, generation: 1}
  spec:
    replicas: 2
    selector: {matchLabels: {app: web}}
    template:
      metadata: {labels: {app: web}}
      spec:
        containers: [{name: web, image: "registry.example/web:1"}]
  status: {readyReplicas: 2, observedGeneration: 1}

cases:
  passes-all-ready: {}

  passes-surging:
    change:
      Deployment shop/web status.readyReplicas: 3

  fails-controller-has-not-seen-it:
    change:
      Deployment shop/web metadata.generation: 4
      Deployment shop/web status.observedGeneration: 3
    finds: Deployment shop/web status.observedGeneration

  fails-one-missing:
    change:
      Deployment shop/web status.readyReplicas: 1
      Deployment shop/web status.conditions: [{type: Available, status: "False", message: MinimumReplicasUnavailable}]
    finds: Deployment shop/web status.readyReplicas MinimumReplicasUnavailable

  skips-scaled-to-zero:
    change:
      Deployment shop/web spec.replicas: 0
      Deployment shop/web status: null

  skips-system-namespace:
    change:
      Deployment shop/web metadata.namespace: kube-system
      Deployment shop/web status: {readyReplicas: 0}
