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
        volumes: [{name: rules, configMap: {name: rules}}]
        containers:
        - name: web
          image: registry.example/web:1
          volumeMounts: [{name: rules, mountPath: /etc/web}]
- apiVersion: v1
  kind: ConfigMap
  metadata: {name: rules, namespace: shop, annotations: {evenkeel.dev/hot-reload: "true"}}
  data: {"rules.yaml": "a: b"}

cases:
  passes-volume: {}

  passes-reloader-restarts-it:
    change:
      Deployment shop/web metadata.annotations: {reloader.stakater.com/auto: "true"}
      Deployment shop/web spec.template.spec:
        containers: [{name: web, image: registry.example/web:1, envFrom: [{configMapRef: {name: rules}}]}]

  # A sidecar watches the file that the other container will never see change
  fails-beside-a-reloader:
    change:
      Deployment shop/web spec.template.spec.containers:
      - name: web
        image: registry.example/web:1
        volumeMounts: [{name: rules, mountPath: /etc/web/rules.yaml, subPath: rules.yaml}]
      - name: reload
        image: ghcr.io/jimmidyson/configmap-reload:v0.15.0
        volumeMounts: [{name: rules, mountPath: /watched}]
      ConfigMap shop/rules metadata.annotations: null
    finds: Deployment shop/web containers[0].volumeMounts[0] subPath

  fails-immutable:
    change:
      ConfigMap shop/rules immutable: true
    finds: ConfigMap shop/rules immutable True

  fails-named-by-the-profile:
    change:
      Deployment shop/web spec.template.spec:
        containers: [{name: web, image: registry.example/web:1, envFrom: [{configMapRef: {name: rules}}]}]
      ConfigMap shop/rules metadata.annotations: null
    settings: {lifecycle: {hot_reload: [shop/rule*]}}
    finds: Deployment shop/web envFrom[0]

  fails-sub-path:
    change:
      Deployment shop/web spec.template.spec.containers[0].volumeMounts:
      - {name: rules, mountPath: /etc/web/rules.yaml, subPath: rules.yaml}
    finds: Deployment shop/web volumeMounts[0] rules subPath

  fails-variables:
    change:
      Deployment shop/web spec.template.spec:
        containers: [{name: web, image: registry.example/web:1, envFrom: [{configMapRef: {name: rules}}]}]
    finds: Deployment shop/web envFrom[0] rules variable

  skips-nothing-must-reload:
    change:
      Deployment shop/web spec.template.spec:
        containers: [{name: web, image: registry.example/web:1, envFrom: [{configMapRef: {name: rules}}]}]
      ConfigMap shop/rules metadata.annotations: null
      ConfigMap shop/rules data: {A: b}
