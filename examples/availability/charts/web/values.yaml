image: registry.k8s.io/e2e-test-images/agnhost:2.63.0
version: v1 # the body of every response
replicas: 3
strategy: RollingUpdate
autoscaling: false
requests: {cpu: 100m, memory: 32Mi}
nodePort: 30097
