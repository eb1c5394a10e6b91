objects:
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: kubevela-vela-core, namespace: vela-system, labels: {controller.oam.dev/name: vela-core}}
  spec:
    replicas: 2
    selector: {matchLabels: {app: kubevela-vela-core}}
    template:
      metadata: {labels: {app: kubevela-vela-core}}
      spec:
        containers:
        - name: kubevela-vela-core
          image: oamdev/vela-core:v1.10.3
          args: ["--metrics-addr=:8080", "--enable-leader-election"]
- apiVersion: core.oam.dev/v1beta1
  kind: Application
  metadata: {name: a1, namespace: shop}
  spec:
    components:
    - name: web
      type: webservice
      properties: {image: registry.example/web:1}
      traits: [{type: gateway, properties: {domain: shop.example}}]
- apiVersion: core.oam.dev/v1beta1
  kind: Application
  metadata: {name: a2, namespace: shop}
  spec:
    components:
    - name: web
      type: webservice
      properties: {image: registry.example/web:1}
      traits: [{type: gateway, properties: {domain: shop.example}}]
- apiVersion: evenkeel.dev/v1
  kind: Evidence
  metadata: {name: kubevela-usage}
  data:
    pods:
    - metadata: {namespace: vela-system, name: kubevela-vela-core-1}
      containers: [{name: kubevela, usage: {cpu: "500000000n", memory: 190Mi}}]

cases:
  # The limit for two Applications is the same as for a hundred
  passes-just-within:
    change:
      Application shop/a1 metadata.name: web
      Application shop/a2 metadata.name: api

  # Three Applications with a baseline of two raise the limit by half
  passes-more-applications:
    change:
      Evidence kubevela-usage data.pods[0].containers[0].usage: {cpu: 750m, memory: 280Mi}
    add:
    - apiVersion: core.oam.dev/v1beta1
      kind: Application
      metadata: {name: a0, namespace: shop}
      spec:
        components:
        - name: web
          type: webservice
          properties: {image: registry.example/web:1}
          traits: [{type: gateway, properties: {domain: shop.example}}]
    settings: {lifecycle: {controller_applications: 2}}

  fails-cpu:
    change:
      Application shop/a1: null
      Application shop/a2: null
      Evidence kubevela-usage data.pods[0].containers[0].usage: {cpu: 501m, memory: 80Mi}
    finds: Pod vela-system/kubevela-vela-core-1 metrics cpu 0.501

  # 200 MB are 190.7 MiB
  fails-memory:
    change:
      Application shop/a1: null
      Application shop/a2: null
      Evidence kubevela-usage data.pods[0].containers[0].usage: {cpu: 20m, memory: 191Mi}
    finds: Pod vela-system/kubevela-vela-core-1 metrics memory 200

  skips-no-kubevela:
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
            containers: [{name: web, image: "registry.example/web:1"}]

  unknown-no-metrics-api:
    change:
      Application shop/a1: null
      Application shop/a2: null
      Evidence kubevela-usage data: {unreadable: the metrics API did not say what pods use (404)}
