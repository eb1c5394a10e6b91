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
        tolerations:
        - {key: node.kubernetes.io/not-ready, operator: Exists, effect: NoExecute, tolerationSeconds: 5}
        - {key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: 0}
        containers:
        - name: web
          image: registry.example/web:1

cases:
  passes-within-the-budget: {}

  passes-patient-at-the-edge:
    change:
      Deployment shop/web spec.template.spec.tolerations: null
    profile: edge

  fails-default:
    change:
      Deployment shop/web spec.template.spec.tolerations: null
    finds: the cluster tolerationSeconds 300

  fails-one-of-two:
    change:
      Deployment shop/web spec.template.spec.tolerations[1].tolerationSeconds: 6
    finds: Deployment shop/web unreachable].tolerationSeconds 6

  fails-other-effect-is-no-toleration:
    change:
      Deployment shop/web spec.template.spec.tolerations:
      - {key: node.kubernetes.io/not-ready, operator: Exists, effect: NoExecute, tolerationSeconds: 2}
      - {key: node.kubernetes.io/unreachable, operator: Exists, effect: NoSchedule, tolerationSeconds: 2}
    finds: the cluster tolerationSeconds 300

  fails-tolerates-everything:
    change:
      Deployment shop/web spec.template.spec.tolerations: [{operator: Exists}]
    finds:
    - Deployment shop/web not-ready].tolerationSeconds for ever
    - Deployment shop/web unreachable].tolerationSeconds for ever

  unknown-no-pod-yet:
    change:
      Deployment shop/web spec.template.spec.tolerations: null
    taken: 2026-01-01T12:00:00+00:00
---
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
- apiVersion: apps/v1
  kind: ReplicaSet
  metadata: {name: web-5d, namespace: shop, ownerReferences: [{kind: Deployment, name: web, controller: true}]}
  spec: {replicas: 2, selector: {matchLabels: {app: web}}}
- apiVersion: v1
  kind: Pod
  metadata:
    name: web-5d-1
    namespace: shop
    labels: {app: web}
    ownerReferences: [{kind: ReplicaSet, name: web-5d, controller: true}]
  spec:
    nodeName: a
    containers: [{name: main}]
    tolerations:
    - {key: node.kubernetes.io/not-ready, operator: Exists, effect: NoExecute, tolerationSeconds: 1}
    - {key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: 1}
  status: {phase: Running, conditions: [{type: Ready, status: "True"}]}

cases:
  passes-admission-says-so:
    taken: 2026-01-01T12:00:00+00:00

  # Without a toleration the pod is evicted at once
  passes-no-admission:
    change:
      Pod shop/web-5d-1 spec.tolerations: null
    taken: 2026-01-01T12:00:00+00:00

  # Created before the admission defaults changed
  fails-an-older-pod:
    add:
    - apiVersion: v1
      kind: Pod
      metadata:
        name: web-5d-2
        namespace: shop
        labels: {app: web}
        ownerReferences: [{kind: ReplicaSet, name: web-5d, controller: true}]
      spec:
        nodeName: b
        containers: [{name: main}]
        tolerations:
        - {key: node.kubernetes.io/not-ready, operator: Exists, effect: NoExecute, tolerationSeconds: 300}
        - {key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: 1}
      status: {phase: Running, conditions: [{type: Ready, status: "True"}]}
    taken: 2026-01-01T12:00:00+00:00
    finds: the cluster tolerationSeconds 300

  skips-daemonsets-and-jobs:
    change:
      Deployment shop/web kind: DaemonSet
      Deployment shop/web spec.replicas: null
      ReplicaSet shop/web-5d: null
      Pod shop/web-5d-1: null
