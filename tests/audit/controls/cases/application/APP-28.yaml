objects:
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: web, namespace: shop}
  spec:
    replicas: 2
    selector: {matchLabels: {app: web}}
    template:
      metadata: {labels: {app: web}}
      spec:
        containers:
        - name: web
          image: registry.example:5000/shop/web@sha256:4bcf

cases:
  unknown-variable:
    change:
      Deployment shop/web spec.template.spec.containers[0].image: ${IMAGE}

  # A digest is immutable, whatever the tag
  passes-digest:
    add:
    - apiVersion: apps/v1
      kind: Deployment
      metadata: {name: api, namespace: shop}
      spec:
        replicas: 2
        selector: {matchLabels: {app: api}}
        template:
          metadata: {labels: {app: api}}
          spec:
            containers:
            - name: api
              image: registry.example:5000/shop/web:latest@sha256:4bcf

  # A mirror of a static pod is the node's own file; the pod beside it names a version
  passes-static-pod:
    objects:
    - apiVersion: v1
      kind: Pod
      metadata: {name: web-node-1, namespace: shop, annotations: {kubernetes.io/config.mirror: x}}
      spec: {containers: [{name: web, image: "registry.example/web:latest"}]}
    - apiVersion: v1
      kind: Pod
      metadata: {name: web, namespace: shop}
      spec: {containers: [{name: web, image: "registry.example/web:1"}]}

  # Only helm test creates the pod
  passes-helms-test:
    add:
    - apiVersion: v1
      kind: Pod
      metadata: {name: test, namespace: shop, annotations: {helm.sh/hook: test}}
      spec: {containers: [{name: test, image: busybox}]}

  passes-version:
    change:
      Deployment shop/web spec.template.spec.containers[0].image: registry.example:5000/shop/web:1.2

  # A bare pod, and a Knative Service, whose container needs no name
  fails-bare-pod:
    objects:
    - apiVersion: v1
      kind: Pod
      metadata: {name: web, namespace: shop}
      spec: {containers: [{name: web, image: "registry.example/web:latest"}]}
    - apiVersion: serving.knative.dev/v1
      kind: Service
      metadata: {name: function, namespace: shop}
      spec: {template: {spec: {containers: [{image: registry.example/function}]}}}
    finds:
    - Pod shop/web spec.containers[0].image latest
    - Service shop/function spec.template.spec.containers[0].image

  fails-init-container-of-a-cronjob:
    objects:
    - apiVersion: batch/v1
      kind: CronJob
      metadata: {name: nightly, namespace: shop}
      spec:
        schedule: 0 3 * * *
        jobTemplate:
          spec:
            template:
              spec:
                restartPolicy: Never
                initContainers: [{name: i, image: busybox:stable}]
                containers: [{name: c, image: busybox:1.37}]
    finds: CronJob shop/nightly spec.jobTemplate.spec.template.spec.initContainers[0].image

  fails-latest:
    change:
      Deployment shop/web spec.template.spec.containers[0].image: registry.example:5000/shop/web:latest
    finds: Deployment shop/web containers[0].image latest

  # The colon is the registry's port
  fails-no-tag:
    change:
      Deployment shop/web spec.template.spec.containers[0].image: registry.example:5000/shop/web
    finds: Deployment shop/web containers[0].image

  skips-no-workload:
    objects:
    - apiVersion: v1
      kind: Service
      metadata: {name: web, namespace: shop}
      spec: {selector: {app: web}, ports: [{port: 80, targetPort: http}]}

  # ko names the image when it has built it
  unknown-named-by-a-build-tool:
    change:
      Deployment shop/web spec.template.spec.containers[0].image: ko://example.com/shop/cmd/web

  # Istio's injector replaces it with the proxy
  unknown-injected-proxy:
    change:
      Deployment shop/web spec.template.spec.containers[0].image: auto
