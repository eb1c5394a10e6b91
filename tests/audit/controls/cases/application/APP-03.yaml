cases:
  passes-managed:
    objects:
    - apiVersion: v1
      kind: Pod
      metadata:
        name: web-1
        namespace: shop
        labels: {}
        ownerReferences: [{kind: ReplicaSet, name: web-5d, controller: true}]
      spec:
        nodeName: a
        containers: [{name: main}]
      status: {phase: Running, conditions: [{type: Ready, status: "True"}]}
    taken: 2026-01-01T12:00:00+00:00

  fails-bare-pod:
    objects:
    - apiVersion: v1
      kind: Pod
      metadata: {name: lonely, namespace: shop}
      spec: {containers: [{name: main}]}
    finds: Pod shop/lonely metadata.ownerReferences

  fails-one-off-behind-a-service:
    objects:
    - apiVersion: v1
      kind: Pod
      metadata: {name: lonely, namespace: shop, labels: {app: web}}
      spec: {restartPolicy: Never, containers: [{name: main}]}
    - apiVersion: v1
      kind: Service
      metadata: {name: web, namespace: shop}
      spec: {selector: {app: web}, ports: [{port: 80}]}
    finds: Pod shop/lonely metadata.ownerReferences

  skips-static-finished-and-tests:
    objects:
    - apiVersion: v1
      kind: Pod
      metadata: {name: proxy-node-1, namespace: shop, labels: {}, annotations: {kubernetes.io/config.mirror: abc}}
      spec:
        nodeName: a
        containers: [{name: main}]
      status: {phase: Running, conditions: [{type: Ready, status: "True"}]}
    - apiVersion: v1
      kind: Pod
      metadata: {name: done, namespace: shop, labels: {}}
      spec:
        nodeName: a
        containers: [{name: main}]
      status: {phase: Succeeded, conditions: [{type: Ready, status: "False"}]}
    - apiVersion: v1
      kind: Pod
      metadata: {name: web-test, namespace: shop, labels: {}, annotations: {helm.sh/hook: test}}
      spec:
        nodeName: a
        containers: [{name: main}]
      status: {phase: Running, conditions: [{type: Ready, status: "True"}]}
    - apiVersion: v1
      kind: Pod
      metadata: {name: debug, namespace: shop, labels: {}}
      spec:
        nodeName: a
        restartPolicy: Never
        containers: [{name: main}]
      status: {phase: Running, conditions: [{type: Ready, status: "True"}]}
    taken: 2026-01-01T12:00:00+00:00
