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
          ports: [{containerPort: 8080, name: http}]
- apiVersion: v1
  kind: Service
  metadata: {name: web, namespace: shop}
  spec: {selector: {app: web}, ports: [{port: 80, targetPort: http}]}

cases:
  fails-slow-load-balancer:
    change:
      Deployment shop/web spec.template.spec.containers[0].args: [netexec, --delay-shutdown=5]
    settings: {application: {deregister_s: 15}}
    finds: Deployment shop/web 15

  passes-flag:
    change:
      Deployment shop/web spec.template.spec.containers[0].args: [netexec, --delay-shutdown=5]
      Deployment shop/web spec.template.spec.terminationGracePeriodSeconds: 11

  passes-framework:
    change:
      Deployment shop/web spec.template.spec.containers[0].env: [{name: SERVER_SHUTDOWN, value: graceful}]

  passes-hook-of-unknown-length:
    change:
      Deployment shop/web spec.template.spec.containers[0].lifecycle: {preStop: {httpGet: {path: /leave, port: http}}}

  passes-sleep-and-drain:
    change:
      Deployment shop/web spec.template.spec.containers[0].lifecycle: {preStop: {sleep: {seconds: 10}}}
      Deployment shop/web spec.template.spec.terminationGracePeriodSeconds: 16

  fails-announced-drain:
    change:
      Deployment shop/web spec.template.spec.containers[0].args: [--graceful-timeout, 60s]
    finds: Deployment shop/web needs more than 60 s

  fails-hook-of-a-worker:
    change:
      Deployment shop/web spec.template.spec:
        containers: [{name: web, image: registry.example/web:1, lifecycle: {preStop: {exec: {command: [sleep, "45"]}}}}]
      Service shop/web: null
    finds: Deployment shop/web sleeps for 45 s

  fails-killed-at-once-without-service:
    change:
      Deployment shop/web spec.template.spec:
        terminationGracePeriodSeconds: 0
        containers: [{name: web, image: registry.example/web:1}]
      Service shop/web: null
    finds: Deployment shop/web terminationGracePeriodSeconds 0

  # The default grace of 30 s is over when the hook ends
  fails-killed-while-waiting:
    change:
      Deployment shop/web spec.template.spec.containers[0].lifecycle: {preStop: {sleep: {seconds: 30}}}
    finds: Deployment shop/web terminationGracePeriodSeconds 30

  # 10 s of waiting and 5 s of draining are not less than 15
  fails-no-time-to-drain:
    change:
      Deployment shop/web spec.template.spec.containers[0].lifecycle: {preStop: {sleep: {seconds: 10}}}
      Deployment shop/web spec.template.spec.terminationGracePeriodSeconds: 15
    finds: Deployment shop/web terminationGracePeriodSeconds 15

  fails-shell-sleep:
    change:
      Deployment shop/web spec.template.spec.containers[0].lifecycle:
        preStop: {exec: {command: [sh, -c, sleep 1m; nginx -s quit]}}
    finds: Deployment shop/web more than 65 s

  fails-too-short-a-wait:
    change:
      Deployment shop/web spec.template.spec.containers[0].env: [{name: SHUTDOWN_DELAY, value: 500ms}]
    finds: Deployment shop/web lifecycle.preStop 0.5 s

  skips-worker:
    change:
      Deployment shop/web spec.template.spec.containers[0].ports: null
      Service shop/web: null

  unknown-nothing-said: {}

  unknown-port-flag-says-nothing:
    change:
      Deployment shop/web spec.template.spec.containers[0].args: [--shutdown-port=8005, --shutdown-delay, "0"]
