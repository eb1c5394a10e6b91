# The reference application: stateless, four replicas, everything an ordinary service needs to survive one failure.
apiVersion: v1
kind: Namespace
metadata:
  name: reference
---
apiVersion: v1
kind: ResourceQuota
metadata: {name: tenant, namespace: reference}
spec:
  hard: {pods: "80", requests.cpu: "8", requests.memory: 10Gi}
---
apiVersion: v1
kind: LimitRange
metadata: {name: tenant, namespace: reference}
spec:
  limits:
    - type: Container
      defaultRequest: {cpu: 20m, memory: 32Mi}
      default: {memory: 128Mi}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: web, namespace: reference}
automountServiceAccountToken: false
---
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata: {name: serving}
value: 1000
description: What answers users; before batch work, after the system.
---
# The lab's network plugin (bridge) does not enforce NetworkPolicies; that of kind does.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: default-deny, namespace: reference}
spec:
  podSelector: {}
  policyTypes: [Ingress, Egress]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: web, namespace: reference}
spec:
  podSelector: {matchLabels: {app: web}}
  policyTypes: [Ingress, Egress]
  ingress:
    - ports: [{port: 8080}]
  egress:
    - to: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: kube-system}}}]
      ports: [{port: 53, protocol: UDP}, {port: 53, protocol: TCP}]
    # The API server, which pods call to test DNS names and ClusterIPs from inside the cluster.
    - ports: [{port: 443}, {port: 6443}]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  namespace: reference
  labels: {app: web}
spec:
  replicas: 4
  minReadySeconds: 1
  revisionHistoryLimit: 5
  strategy:
    type: RollingUpdate
    rollingUpdate: {maxUnavailable: 0, maxSurge: 1}
  selector:
    matchLabels: {app: web}
  template:
    metadata:
      labels: {app: web}
    spec:
      serviceAccountName: web
      automountServiceAccountToken: false
      priorityClassName: serving
      terminationGracePeriodSeconds: 15
      # Retry a DNS query after 1 s, in case it went to a pod that was just killed. The default is 5 s, and Go's
      # resolver blocks all other lookups of the same name meanwhile.
      dnsConfig: {options: [{name: timeout, value: "1"}, {name: attempts, value: "3"}]}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: {matchLabels: {app: web}}
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: {matchLabels: {app: web}}
      containers:
        - name: web
          image: ${agnhost}
          imagePullPolicy: IfNotPresent
          # Healthy only once its UDP server listens too. On termination it fails /readyz and keeps serving for a while.
          args: [netexec, --http-port=8080, --udp-port=8081, --delay-shutdown=5]
          ports:
            - {name: http, containerPort: 8080}
          readinessProbe:
            httpGet: {path: /readyz, port: http}
            periodSeconds: 1
            timeoutSeconds: 1
            failureThreshold: 2
          livenessProbe:
            httpGet: {path: /healthz, port: http}
            initialDelaySeconds: 10
            periodSeconds: 5
            timeoutSeconds: 2
            failureThreshold: 3
          resources:
            # The request is also its share of a busy node. With less than kube-proxy's, it starts slowly.
            requests: {cpu: 100m, memory: 32Mi}
            limits: {memory: 128Mi}
---
apiVersion: v1
kind: Service
metadata:
  name: web
  namespace: reference
  labels: {app: web}
spec:
  type: NodePort
  # A node serves only its own pods, so the load balancer's health check finds the nodes that have one.
  externalTrafficPolicy: Local
  selector: {app: web}
  ports:
    - {name: http, port: 80, targetPort: http, nodePort: 30080}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: web
  namespace: reference
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {app: web}
