# The same test for the Locust operator (locust-k8s-operator 2, API locust.io/v2), which creates the master and worker pods.
#
#   deploy/locust/configmap.sh | kubectl -n loadtest apply -f -
#   kubectl -n loadtest apply -f deploy/locust/locusttest.yaml
#   kubectl -n loadtest get locusttest reference -w    # Succeeded when no request failed
apiVersion: locust.io/v2
kind: LocustTest
metadata: {name: reference}
spec:
  image: docker.io/locustio/locust:2.49.0
  testFiles: {configMapRef: loadtests} # mounted at /lotest/src
  master:
    command: >-
      --locustfile /lotest/src/locustfile.py
      --host http://web.reference
      --path /hostname --peak 60 --base 10 --warm 5 --hold 40 --cool 5
  worker:
    command: --locustfile /lotest/src/locustfile.py
    replicas: 2
