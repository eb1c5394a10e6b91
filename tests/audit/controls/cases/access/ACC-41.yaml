objects:
- apiVersion: serving.knative.dev/v1
  kind: Service
  metadata: {name: hello, namespace: shop}
  spec: {template: {spec: {containerConcurrency: 50, containers: [{image: registry.example/hello:1}]}}}

cases:
  passes-may-scale-to-zero:
    settings: {serverless: {scale_to_zero: [shop/hello]}}

  passes-by-the-clusters-default:
    add:
    - apiVersion: v1
      kind: ConfigMap
      metadata: {name: config-autoscaler, namespace: knative-serving}
      data: {min-scale: "2"}

  passes-ready:
    change:
      Service shop/hello spec.template.metadata: {annotations: {autoscaling.knative.dev/min-scale: "2"}}
      Service shop/hello status: {conditions: [{type: Ready, status: "True"}]}
    taken: 2026-01-01T12:00:00+00:00

  passes-two-and-a-target:
    change:
      Service shop/hello spec.template:
        metadata: {annotations: {autoscaling.knative.dev/min-scale: "2", autoscaling.knative.dev/target: "70"}}
        spec: {containers: [{image: registry.example/hello:1}]}

  fails-may-sleep-by-default:
    objects:
    - apiVersion: serving.knative.dev/v1
      kind: Service
      metadata: {name: hello, namespace: shop}
      spec: {template: {spec: {containerConcurrency: 50, containers: [{image: registry.example/hello:1}]}}}
    finds: Service shop/hello min-scale 0 pod(s)

  fails-min-scale-is-no-number:
    change:
      Service shop/hello spec.template.metadata: {annotations: {autoscaling.knative.dev/min-scale: two}}
    finds: Service shop/hello two

  fails-no-concurrency:
    change:
      Service shop/hello spec.template:
        metadata: {annotations: {autoscaling.knative.dev/min-scale: "2"}}
        spec: {containers: [{image: registry.example/hello:1}]}
    finds: Service shop/hello spec.template.spec.containerConcurrency

  fails-not-ready:
    change:
      Service shop/hello spec.template.metadata: {annotations: {autoscaling.knative.dev/min-scale: "2"}}
      Service shop/hello status: {conditions: [{type: Ready, status: "False", reason: RevisionMissing}]}
    taken: 2026-01-01T12:00:00+00:00
    finds: Service shop/hello status.conditions[Ready] RevisionMissing

  fails-one-pod:
    change:
      Service shop/hello spec.template.metadata: {annotations: {autoscaling.knative.dev/minScale: "1"}}
    finds: Service shop/hello min-scale 1 pod(s)

  fails-stays-awake-with-one:
    add:
    - apiVersion: v1
      kind: ConfigMap
      metadata: {name: config-autoscaler, namespace: knative-serving}
      data: {enable-scale-to-zero: "false"}
    finds: Service shop/hello 1 pod(s)

  skips-no-knative:
    objects:
    - apiVersion: apps/v1
      kind: Deployment
      metadata: {name: hello, namespace: shop}
      spec:
        replicas: 2
        selector: {matchLabels: {app: hello}}
        template:
          metadata: {labels: {app: hello}}
          spec:
            containers: [{name: hello, image: "registry.example/web:1"}]
    - apiVersion: v1
      kind: Service
      metadata: {name: hello, namespace: shop}
      spec: {selector: {app: hello}, ports: [{port: 80, targetPort: 8080}]}
