objects:
- apiVersion: v1
  kind: Pod
  metadata: {name: web-1, namespace: shop, creationTimestamp: "2026-01-01T00:00:00Z"}
  spec: {containers: [{name: web}]}
  status:
    phase: Running
    containerStatuses:
    - name: web
      restartCount: 2
      state: {terminated: {reason: Error, exitCode: 1, finishedAt: 2026-01-01T11:59:59Z}}
      lastState: {terminated: {reason: Error, exitCode: 1, finishedAt: 2026-01-01T11:53:59Z}}

cases:
  passes-failed-once-more-today: {}

  passes-pulling:
    change:
      Pod shop/web-1 status.containerStatuses:
      - {name: web, restartCount: 0, state: {waiting: {reason: ContainerCreating}}}

  # Failed twice in 5 min, and not backed off yet
  fails-between-two-back-offs:
    change:
      Pod shop/web-1 status.containerStatuses[0].lastState.terminated.finishedAt: 2026-01-01T11:54:59Z
    finds: Pod shop/web-1 status.containerStatuses[0].restartCount 2

  fails-crash-loop:
    change:
      Pod shop/web-1 status.containerStatuses:
      - {name: web, restartCount: 3, state: {waiting: {reason: CrashLoopBackOff, message: back-off 40s}}}
    finds: Pod shop/web-1 status.containerStatuses[0].state.waiting.reason CrashLoopBackOff back-off

  fails-init-container:
    change:
      Pod shop/web-1 status:
        phase: Running
        initContainerStatuses: [{name: web, state: {waiting: {reason: CrashLoopBackOff}}}]
    finds: Pod shop/web-1 status.initContainerStatuses[0]

  # 24 hours ago to the second
  fails-out-of-memory-yesterday:
    change:
      Pod shop/web-1 status.containerStatuses:
      - name: web
        restartCount: 1
        ready: true
        lastState: {terminated: {reason: OOMKilled, exitCode: 1, finishedAt: 2025-12-31T12:00:00Z}}
    finds: Pod shop/web-1 status.containerStatuses[0].lastState.terminated.reason OOMKilled

  skips-finished-and-system:
    change:
      Pod shop/web-1 status:
        phase: Failed
        containerStatuses:
        - {name: web, restartCount: 9, state: {terminated: {reason: OOMKilled, finishedAt: 2026-01-01T11:00:00Z}}}
    add:
    - apiVersion: v1
      kind: Pod
      metadata: {name: web-1, namespace: kube-system, creationTimestamp: "2026-01-01T00:00:00Z"}
      spec: {containers: [{name: web}]}
      status:
        phase: Running
        containerStatuses:
        - {name: web, state: {waiting: {reason: CrashLoopBackOff}}}

  unknown-pods-forbidden:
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
    unreadable: {Pod: forbidden}
---
objects:
- apiVersion: v1
  kind: Pod
  metadata: {name: web-1, namespace: shop, creationTimestamp: "2025-12-31T00:00:00Z"}
  spec: {containers: [{name: web}]}
  status:
    phase: Running
    containerStatuses:
    - name: web
      restartCount: 10
      ready: true
      lastState: {terminated: {reason: Error, exitCode: 1, finishedAt: 2026-01-01T11:00:00Z}}

cases:
  passes-ten-in-two-days: {}

  passes-long-ago:
    change:
      Pod shop/web-1 status.containerStatuses[0].restartCount: 40
      Pod shop/web-1 status.containerStatuses[0].lastState:
        terminated: {reason: OOMKilled, exitCode: 1, finishedAt: 2025-12-31T11:59:59Z}

  # In the second day ten are allowed
  fails-restart-storm:
    change:
      Pod shop/web-1 status.containerStatuses[0].restartCount: 11
    finds: Pod shop/web-1 status.containerStatuses[0].restartCount 11
