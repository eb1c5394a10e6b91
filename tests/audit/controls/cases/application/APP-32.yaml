objects:
- apiVersion: batch/v1
  kind: CronJob
  metadata: {name: nightly, namespace: shop}
  spec:
    schedule: 0 3 * * *
    jobTemplate:
      spec:
        activeDeadlineSeconds: 600
        template: {spec: {restartPolicy: Never, containers: [{name: c, image: registry.example/c:1}]}}
- apiVersion: batch/v1
  kind: Job
  metadata: {name: once, namespace: shop}
  spec:
    activeDeadlineSeconds: 600
    backoffLimit: 0
    template: {spec: {restartPolicy: Never, containers: [{name: c, image: registry.example/c:1}]}}

cases:
  passes-bounded:
    change:
      CronJob shop/nightly spec.concurrencyPolicy: Forbid
      CronJob shop/nightly spec.startingDeadlineSeconds: 10
      Job shop/once spec.backoffLimit: 10

  passes-failures-told-apart:
    change:
      CronJob shop/nightly: null
      Job shop/once spec.podFailurePolicy: {rules: [{action: Ignore, onPodConditions: [{type: DisruptionTarget}]}]}

  fails-again-and-again:
    change:
      CronJob shop/nightly: null
      Job shop/once spec.backoffLimit: 11
    finds: Job shop/once spec.backoffLimit 11

  fails-never-again:
    change:
      CronJob shop/nightly: null
    finds: Job shop/once spec.backoffLimit 0

  fails-no-deadline:
    change:
      CronJob shop/nightly spec.jobTemplate.spec.activeDeadlineSeconds: null
      CronJob shop/nightly spec.concurrencyPolicy: Forbid
      Job shop/once: null
    finds: CronJob shop/nightly spec.jobTemplate.spec.activeDeadlineSeconds

  fails-overlapping:
    change:
      Job shop/once: null
    finds: CronJob shop/nightly spec.concurrencyPolicy Allow

  fails-window-too-short:
    change:
      CronJob shop/nightly spec.concurrencyPolicy: Replace
      CronJob shop/nightly spec.startingDeadlineSeconds: 9
      Job shop/once: null
    finds: CronJob shop/nightly spec.startingDeadlineSeconds 9

  skips-suspended-finished-and-hooks:
    change:
      CronJob shop/nightly spec.suspend: true
      Job shop/once spec.activeDeadlineSeconds: null
      Job shop/once spec.backoffLimit: null
      Job shop/once status: {conditions: [{type: Complete, status: "True"}]}
    add:
    - apiVersion: batch/v1
      kind: Job
      metadata: {name: hook, namespace: shop, annotations: {helm.sh/hook: pre-install}}
      spec: {template: {spec: {restartPolicy: Never, containers: [{name: c, image: 'registry.example/c:1'}]}}}
