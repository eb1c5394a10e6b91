# Locust in a cluster without an operator: one master, two workers, for a minute against a Service of the same cluster.
#
#   kubectl create namespace loadtest
#   deploy/locust/configmap.sh | kubectl -n loadtest apply -f -
#   kubectl -n loadtest apply -f deploy/locust/plain.yaml
#   kubectl -n loadtest logs -f job/locust-master      # its summary; the Job succeeds when no request failed
#   kubectl delete namespace loadtest
#
# Jobs, not Deployments: a Deployment would start the test again whenever it has ended, and never stop.
apiVersion: v1
kind: Service
metadata: {name: locust-master, labels: {app: locust-master}}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: locust-master}
  ports: [{name: workers, port: 5557}]
---
apiVersion: batch/v1
kind: Job
metadata: {name: locust-master, labels: {app: locust-master}}
spec:
  backoffLimit: 0
  activeDeadlineSeconds: 300
  template:
    metadata: {labels: {app: locust-master}}
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 5
      containers:
        - name: locust
          image: docker.io/locustio/locust:2.49.0
          imagePullPolicy: IfNotPresent
          args:
            - --locustfile=/lotest/src/locustfile.py
            - --master
            - --expect-workers=2
            - --expect-workers-max-wait=120
            - --headless
            - --only-summary
            - --host=http://web.reference # only ever a Service of this cluster
            - --path=/hostname
            - --peak=60 # requests a second, of all workers together
            - --base=10
            - --warm=5
            - --hold=40
            - --cool=5
          resources: {requests: {cpu: 50m, memory: 64Mi}, limits: {memory: 256Mi}}
          volumeMounts: [{name: loadtests, mountPath: /lotest/src}]
      volumes: [{name: loadtests, configMap: {name: loadtests}}]
---
apiVersion: batch/v1
kind: Job
metadata: {name: locust-worker, labels: {app: locust-worker}}
spec:
  parallelism: 2
  completions: 2
  backoffLimit: 4 # a worker that starts before the master's DNS name exists is retried
  activeDeadlineSeconds: 300
  template:
    metadata: {labels: {app: locust-worker}}
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 5
      containers:
        - name: locust
          image: docker.io/locustio/locust:2.49.0
          imagePullPolicy: IfNotPresent
          args: [--locustfile=/lotest/src/locustfile.py, --worker, --master-host=locust-master]
          resources: {requests: {cpu: 100m, memory: 64Mi}, limits: {memory: 256Mi}}
          volumeMounts: [{name: loadtests, mountPath: /lotest/src}]
      volumes: [{name: loadtests, configMap: {name: loadtests}}]
