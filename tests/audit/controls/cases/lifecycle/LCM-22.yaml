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
          image: registry.example/web:1
          envFrom: [{configMapRef: {name: web}}]
- apiVersion: v1
  kind: ConfigMap
  metadata: {name: web, namespace: shop, annotations: {argocd.argoproj.io/sync-wave: "2"}}
  data: {a: b}

cases:
  passes-earlier-wave:
    change:
      Deployment shop/web metadata.annotations: {argocd.argoproj.io/sync-wave: "1"}
      ConfigMap shop/web metadata.annotations[argocd.argoproj.io/sync-wave]: "-5"

  passes-same-wave:
    change:
      Deployment shop/web metadata.annotations: {argocd.argoproj.io/sync-wave: "2"}

  passes-waits-for-what-is-there:
    change:
      Deployment shop/web spec.template.spec.containers[0].envFrom: null
      Deployment shop/web spec.template.spec.initContainers:
      - {name: wait, image: busybox:1, command: [sh, -c, until pg_isready -h db -p 5432; do sleep 1; done]}
      ConfigMap shop/web: null
    add:
    - apiVersion: apps/v1
      kind: Deployment
      metadata: {name: db, namespace: shop}
      spec:
        replicas: 2
        selector: {matchLabels: {app: db}}
        template:
          metadata: {labels: {app: db}}
          spec:
            containers:
            - name: db
              image: registry.example/db:1
    - apiVersion: v1
      kind: Service
      metadata: {name: db, namespace: shop}
      spec: {selector: {app: db}, ports: [{port: 80}]}

  fails-later-wave:
    change:
      Deployment shop/web metadata.annotations: {argocd.argoproj.io/sync-wave: "1"}
    finds: Deployment shop/web envFrom[0] wave 1 before wave 2

  fails-wait-for-each-other:
    objects:
    - apiVersion: apps/v1
      kind: Deployment
      metadata: {name: a, namespace: shop}
      spec:
        replicas: 2
        selector: {matchLabels: {app: a}}
        template:
          metadata: {labels: {app: a}}
          spec:
            initContainers:
            - {name: wait, image: "busybox:1", command: [sh, -c, "until nslookup b; do sleep 1; done"]}
            containers:
            - name: a
              image: registry.example/web:1
    - apiVersion: apps/v1
      kind: Deployment
      metadata: {name: b, namespace: shop}
      spec:
        replicas: 2
        selector: {matchLabels: {app: b}}
        template:
          metadata: {labels: {app: b}}
          spec:
            initContainers:
            - name: wait
              image: busybox:1
              command: [sh, -c, until nslookup a.shop.svc.cluster.local; do sleep 1; done]
            containers:
            - name: b
              image: registry.example/web:1
    - apiVersion: v1
      kind: Service
      metadata: {name: a, namespace: shop}
      spec: {selector: {app: a}, ports: [{port: 80}]}
    - apiVersion: v1
      kind: Service
      metadata: {name: b, namespace: shop}
      spec: {selector: {app: b}, ports: [{port: 80}]}
    finds: Deployment shop/a wait for each other

  fails-waits-for-nothing:
    change:
      Deployment shop/web spec.template.spec.containers[0].envFrom: null
      Deployment shop/web spec.template.spec.initContainers:
      - {name: wait, image: busybox:1, command: [sh, -c, until nc -z -w 2 database 5432; do sleep 1; done]}
      ConfigMap shop/web: null
    finds: Deployment shop/web initContainers[0] shop/database

  skips-nothing-declared:
    change:
      ConfigMap shop/web metadata.annotations: {team: shop}

  unknown-service-of-another-chart:
    change:
      Deployment shop/web spec.template.spec:
        initContainers: [{name: wait, image: busybox:1, command: [sh, -c, nslookup db.data.svc.cluster.local]}]
        containers: [{name: web, image: registry.example/web:1}]
      ConfigMap shop/web: null
---
objects:
- apiVersion: core.oam.dev/v1beta1
  kind: Application
  metadata: {name: shop, namespace: shop}
  spec:
    components:
    - {name: db, type: helm, outputs: [{name: address, valueFrom: output.status}]}
    - {name: web, type: webservice, dependsOn: [db], inputs: [{from: address, parameterKey: env}]}
    policies: [{name: prod, type: topology, properties: {clusters: [east, west]}}]
    workflow:
      steps:
      - {name: check, type: apply-component}
      - {name: ask, type: suspend}
      - {name: go, type: deploy, dependsOn: [check], properties: {policies: [prod]}}
  status:
    workflow: {steps: [{name: check, phase: succeeded}, {name: ask, phase: succeeded}, {name: go, phase: running}]}

cases:
  passes-kubevela:
    settings: {lifecycle: {approvals: [shop/*]}}
    taken: 2026-01-01T12:00:00+00:00

  fails-depends-on-nothing:
    change:
      Application shop/shop spec.components[1].dependsOn: [database]
      Application shop/shop spec.policies: null
      Application shop/shop spec.workflow: null
      Application shop/shop status: null
    finds: Application shop/shop components[1].dependsOn database

  fails-each-other:
    change:
      Application shop/shop spec.components[0].dependsOn: [web]
      Application shop/shop spec.policies: null
      Application shop/shop spec.workflow: null
      Application shop/shop status: null
    finds: Application shop/shop circular dependency db web

  fails-nobody-asked:
    change:
      Application shop/shop spec.workflow.steps:
      - {name: check, type: apply-component}
      - {name: go, type: deploy, dependsOn: [check], properties: {policies: [prod]}}
      Application shop/shop status: null
    settings: {lifecycle: {approvals: [shop/*]}}
    finds: Application shop/shop approval

  fails-policy-not-there:
    change:
      Application shop/shop spec.workflow.steps[2].properties.policies: [production]
      Application shop/shop status: null
    finds: Application shop/shop steps[2].properties.policies production

  fails-step-ahead:
    change:
      Application shop/shop status.workflow.steps: [{name: check, phase: failed}, {name: go, phase: succeeded}]
    taken: 2026-01-01T12:00:00+00:00
    finds: Application shop/shop status.workflow.steps[go] before check

  fails-takes-what-nobody-gives:
    change:
      Application shop/shop spec.components[1].inputs[0].from: adress
      Application shop/shop spec.policies: null
      Application shop/shop spec.workflow: null
      Application shop/shop status: null
    finds: Application shop/shop inputs[].from adress
---
objects:
- apiVersion: kustomize.toolkit.fluxcd.io/v1
  kind: Kustomization
  metadata: {name: apps, namespace: flux-system}
  spec: {path: ./apps, dependsOn: [{name: infra}]}
- apiVersion: kustomize.toolkit.fluxcd.io/v1
  kind: Kustomization
  metadata: {name: infra, namespace: flux-system}
  spec: {path: ./infra, dependsOn: []}

cases:
  passes-flux: {}

  fails-flux-circle:
    change:
      Kustomization flux-system/infra spec.dependsOn: [{name: apps}]
    finds: Kustomization flux-system/apps circular dependency

  fails-flux-depends-on-nothing:
    change:
      Kustomization flux-system/apps spec.dependsOn[0].name: infrastructure
      Kustomization flux-system/infra: null
    finds: Kustomization flux-system/apps spec.dependsOn infrastructure

  unknown-flux-variable:
    change:
      Kustomization flux-system/apps spec.dependsOn: [{name: "${APP}-infra"}]

  unknown-flux-namespace-from-kustomization:
    change:
      Kustomization flux-system/infra metadata.namespace: null

  unknown-flux-elsewhere:
    change:
      Kustomization flux-system/apps spec.dependsOn: [{name: base, namespace: platform}]
      Kustomization flux-system/infra: null
---
objects:
- apiVersion: batch/v1
  kind: Job
  metadata: {name: migrate, namespace: shop, annotations: {helm.sh/hook: "pre-install,pre-upgrade"}}
  spec:
    template:
      spec:
        restartPolicy: Never
        containers: [{name: migrate, image: "registry.example/web:1", envFrom: [{configMapRef: {name: web}}]}]
- apiVersion: v1
  kind: ConfigMap
  metadata: {name: web, namespace: shop, annotations: {helm.sh/hook: pre-install}}
  data: {a: b}

cases:
  passes-hook-with-its-own-configuration: {}

  # On the first installation there is no such ConfigMap yet
  fails-hook-needs-what-comes-later:
    change:
      ConfigMap shop/web metadata.annotations: {team: shop}
    finds: Job shop/migrate envFrom[0] before the sync

  fails-wave-is-no-number:
    change:
      Job shop/migrate: null
      ConfigMap shop/web metadata.annotations: {argocd.argoproj.io/sync-wave: first}
    finds: ConfigMap shop/web sync-wave first
