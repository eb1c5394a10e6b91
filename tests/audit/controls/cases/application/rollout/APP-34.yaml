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

cases:
  passes-daemonset-of-an-operator:
    objects:
    - apiVersion: apps/v1
      kind: DaemonSet
      metadata: {name: web, namespace: shop, ownerReferences: [{kind: Agent, name: agent, controller: true}]}
      spec:
        selector: {matchLabels: {app: web}}
        updateStrategy: {type: OnDelete}
        template:
          metadata: {labels: {app: web}}
          spec:
            containers:
            - name: web
              image: registry.example/web:1

  passes-one-revision:
    change:
      Deployment shop/web spec.revisionHistoryLimit: 1
    add:
    - apiVersion: apps/v1
      kind: DaemonSet
      metadata: {name: agent, namespace: shop}
      spec:
        selector: {matchLabels: {app: agent}}
        template:
          metadata: {labels: {app: agent}}
          spec:
            containers:
            - name: agent
              image: registry.example/web:1

  fails-daemonset-on-delete:
    change:
      Deployment shop/web kind: DaemonSet
      Deployment shop/web spec.replicas: null
      Deployment shop/web spec.updateStrategy: {type: OnDelete}
    finds: DaemonSet shop/web spec.updateStrategy.type OnDelete

  fails-no-history:
    change:
      Deployment shop/web spec.revisionHistoryLimit: 0
    finds: Deployment shop/web spec.revisionHistoryLimit 0

  fails-paused:
    change:
      Deployment shop/web spec.paused: true
    finds: Deployment shop/web spec.paused
---
objects:
- apiVersion: apps/v1
  kind: ReplicaSet
  metadata: {name: web, namespace: shop, ownerReferences: [{kind: Rollout, name: web, controller: true}]}
  spec:
    replicas: 2
    selector: {matchLabels: {app: web}}
    template:
      metadata: {labels: {app: web}}
      spec:
        containers:
        - name: web
          image: registry.example/web:1

cases:
  fails-bare-replicaset:
    change:
      ReplicaSet shop/web metadata.ownerReferences: null
    finds: ReplicaSet shop/web kind

  skips-owned-replicaset-and-jobs:
    add:
    - apiVersion: batch/v1
      kind: Job
      metadata: {name: once, namespace: shop}
      spec: {template: {spec: {restartPolicy: Never, containers: [{name: once}]}}}
