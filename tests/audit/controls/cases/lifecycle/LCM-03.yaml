objects:
- apiVersion: core.oam.dev/v1beta1
  kind: Application
  metadata: {name: web, namespace: shop}
  spec:
    components:
    - name: web
      type: webservice
      properties: {image: registry.example/web:1}
      traits: [{type: gateway, properties: {domain: shop.example}}]
    policies: [{name: both, type: topology, properties: {clusters: [east, west]}}]

cases:
  # Two topology policies of one cluster each are two clusters
  passes-two-policies:
    change:
      Application shop/web spec.policies:
      - {name: e, type: topology, properties: {clusters: [east]}}
      - {name: w, type: topology, properties: {clusters: [west]}}

  passes-waits-for-approval:
    change:
      Application shop/web status: {status: workflowSuspending}
    settings: {lifecycle: {approvals: [shop/*]}}
    taken: 2026-01-01T12:00:00+00:00

  fails-critical-without-topology:
    change:
      Application shop/web spec.components[0].traits: []
      Application shop/web spec.policies: null
    settings: {application: {critical: [shop/*]}}
    finds: Application shop/web own cluster

  fails-one-cluster:
    change:
      Application shop/web spec.policies: [{name: one, type: topology, properties: {clusters: [east]}}]
    finds: Application shop/web policies east

  fails-unhealthy:
    change:
      Application shop/web status:
        status: running
        services: [{name: web, healthy: false, message: image can't be pulled}]
    taken: 2026-01-01T12:00:00+00:00
    finds: Application shop/web status.services[0].healthy image

  fails-waits-for-nobody:
    change:
      Application shop/web status: {status: workflowSuspending}
    taken: 2026-01-01T12:00:00+00:00
    finds: Application shop/web workflowSuspending

  fails-workflow-failed:
    change:
      Application shop/web status: {status: workflowFailed}
    taken: 2026-01-01T12:00:00+00:00
    finds: Application shop/web status.status workflowFailed

  # Meant for one cluster, and nobody calls it from outside
  skips-not-critical:
    change:
      Application shop/web spec.components[0].traits: [{type: scaler, properties: {replicas: 2}}]
      Application shop/web spec.policies: [{name: one, type: topology, properties: {clusters: [east]}}]

  unknown-chosen-by-label:
    change:
      Application shop/web spec.policies:
      - {name: far, type: topology, properties: {clusterLabelSelector: {tier: prod}}}

  unknown-on-its-way:
    change:
      Application shop/web status: {status: runningWorkflow}
    taken: 2026-01-01T12:00:00+00:00
---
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
  metadata: {name: web, namespace: shop}
  spec:
    components:
    - name: web
      type: webservice
      properties: {image: registry.example/web:1}
      traits: [{type: gateway, properties: {domain: shop.example}}]
    policies: [{name: far, type: topology, properties: {clusterLabelSelector: {tier: prod}}}]
  status:
    status: running
    services: [{name: web, healthy: true}]
    appliedResources: [{cluster: east, kind: Deployment, name: web}, {cluster: west, kind: Deployment, name: web}]

cases:
  passes-running:
    taken: 2026-01-01T12:00:00+00:00

  passes-redundant:
    change:
      Application shop/web spec.policies: [{name: both, type: topology, properties: {clusters: [east, west]}}]
      Application shop/web status: null

  fails-election-off:
    change:
      Deployment vela-system/kubevela-vela-core spec.template.spec.containers[0].args: [--enable-leader-election=false]
      Application shop/web: null
    finds: Deployment vela-system/kubevela-vela-core leader election

  fails-no-election:
    change:
      Deployment vela-system/kubevela-vela-core spec.template.spec.containers[0].args[1]: null
      Application shop/web: null
    finds: Deployment vela-system/kubevela-vela-core leader election

  fails-one-replica:
    change:
      Deployment vela-system/kubevela-vela-core spec.replicas: 1
      Application shop/web: null
    finds: Deployment vela-system/kubevela-vela-core spec.replicas 1
