objects:
- apiVersion: argoproj.io/v1alpha1
  kind: Application
  metadata: {name: web, namespace: argocd}
  spec:
    project: default
    source: {repoURL: "https://git.example/shop.git", targetRevision: v1.4.2, path: k8s}
    destination: {server: "https://kubernetes.default.svc", namespace: shop}
    syncPolicy: {automated: {prune: true, selfHeal: true}}

cases:
  fails-a-tag-that-the-team-moves:
    settings: {lifecycle: {moving_revisions: [v1.*]}}
    finds: Application argocd/web targetRevision

  passes-fixed: {}

  # The default is five retries, and a chart version may start with v
  passes-default-retries:
    change:
      Application argocd/web spec.source: {repoURL: https://charts.example, chart: redis, targetRevision: v18.1.0-rc.1}

  passes-manual-sync-is-the-approval:
    change:
      Application argocd/web spec.syncPolicy: null
    settings: {lifecycle: {approvals: [argocd/*]}}

  passes-retry-limit-from-a-generator:
    change:
      Application argocd/web spec.syncPolicy.retry: {limit: "{{ .retries }}"}

  passes-synced:
    change:
      Application argocd/web status: {sync: {status: Synced}, health: {status: Healthy}}
    taken: 2026-01-01T12:00:00+00:00

  fails-applicationset:
    objects:
    - apiVersion: argoproj.io/v1alpha1
      kind: ApplicationSet
      metadata: {name: shops, namespace: argocd}
      spec:
        generators: [{list: {elements: [{version: v1.0.0}]}}]
        template:
          metadata: {name: shop}
          spec:
            source: {repoURL: "https://git.example/shop.git", targetRevision: "{{version}}"}
            syncPolicy: {automated: {prune: true}}
    finds: ApplicationSet argocd/shops spec.template.spec.syncPolicy.automated.selfHeal

  fails-chart-range:
    change:
      Application argocd/web spec.source: {repoURL: https://charts.example, chart: redis, targetRevision: 18.x}
    finds: Application argocd/web targetRevision 18.x

  fails-head:
    change:
      Application argocd/web spec.source.targetRevision: HEAD
    finds: Application argocd/web spec.source.targetRevision HEAD

  # Both are off by default
  fails-neither-prunes-nor-heals:
    change:
      Application argocd/web spec.syncPolicy.automated: {}
    finds:
    - Application argocd/web automated.prune
    - Application argocd/web automated.selfHeal

  fails-never-tries-again:
    change:
      Application argocd/web spec.syncPolicy.retry: {limit: 0}
    finds: Application argocd/web syncPolicy.retry.limit 0

  fails-no-revision:
    change:
      Application argocd/web spec.source.targetRevision: null
    finds: Application argocd/web targetRevision can move

  fails-out-of-sync:
    change:
      Application argocd/web status: {sync: {status: OutOfSync}, health: {status: Degraded, message: no endpoints}}
    taken: 2026-01-01T12:00:00+00:00
    finds:
    - Application argocd/web status.sync.status OutOfSync
    - Application argocd/web status.health.status Degraded

  fails-required-and-absent:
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
    settings: {lifecycle: {required: [gitops]}}
    finds: cluster GitOps

  fails-second-source:
    change:
      Application argocd/web spec:
        sources:
        - {repoURL: https://charts.example, chart: web, targetRevision: 2.0.1}
        - {repoURL: https://git.example/values.git, targetRevision: main, ref: values}
        syncPolicy: {automated: {prune: true, selfHeal: true}}
    finds: Application argocd/web spec.sources[1].targetRevision main

  fails-switched-off:
    change:
      Application argocd/web spec.syncPolicy.automated.enabled: false
    finds: Application argocd/web automated by hand

  fails-synchronized-by-hand:
    change:
      Application argocd/web spec.syncPolicy: null
    finds: Application argocd/web spec.syncPolicy.automated by hand

  skips-kubevela:
    objects:
    - apiVersion: core.oam.dev/v1beta1
      kind: Application
      metadata: {name: web, namespace: shop}
      spec: {components: []}

  unknown-progressing:
    change:
      Application argocd/web status: {sync: {status: OutOfSync}, health: {status: Progressing}}
    taken: 2026-01-01T12:00:00+00:00
