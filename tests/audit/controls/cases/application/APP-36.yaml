objects:
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: web, namespace: shop}
  spec:
    replicas: 1
    selector: {matchLabels: {app: web}}
    template:
      metadata: {labels: {app: web}}
      spec:
        containers: [{name: web, image: "registry.example/web:1"}]

cases:
  # No other control runs here, so none has reported the single replica.
  fails-outage-longer-than-allowed:
    settings: {tiers: {standard: {survive: [pod]}}, recovery_budget_s: 2}
    finds: Deployment shop/web runs one pod

  passes-outage-within-its-limit:
    settings: {tiers: {standard: {survive: [pod]}}, recovery_budget_s: 600}

  skips-without-workloads:
    objects:
    - {apiVersion: v1, kind: ConfigMap, metadata: {name: settings, namespace: shop}}
