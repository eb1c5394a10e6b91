# Memcached ×2.
apiVersion: v1
kind: ServiceAccount
metadata: {name: memcached, namespace: reference}
automountServiceAccountToken: false
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: memcached
  namespace: reference
  labels: {app.kubernetes.io/name: memcached}
spec:
  replicas: 2
  minReadySeconds: 1
  strategy: {rollingUpdate: {maxUnavailable: 0, maxSurge: 1}}
  selector: {matchLabels: {app.kubernetes.io/name: memcached}}
  template:
    metadata:
      labels: {app.kubernetes.io/name: memcached}
    spec:
      serviceAccountName: memcached
      automountServiceAccountToken: false
      enableServiceLinks: false
      priorityClassName: serving
      terminationGracePeriodSeconds: 20
      securityContext: {runAsNonRoot: true, runAsUser: 1000, runAsGroup: 1000, seccompProfile: {type: RuntimeDefault}}
      dnsConfig: {options: [{name: timeout, value: "1"}, {name: attempts, value: "3"}]}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
          nodeTaintsPolicy: Honor
          matchLabelKeys: [pod-template-hash]
          labelSelector: {matchLabels: {app.kubernetes.io/name: memcached}}
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          matchLabelKeys: [pod-template-hash]
          labelSelector: {matchLabels: {app.kubernetes.io/name: memcached}}
      containers:
        - name: memcached
          image: docker.io/library/memcached:1.6
          imagePullPolicy: IfNotPresent
          command: [memcached, --memory-limit=32, --threads=1]
          ports: [{name: memcache, containerPort: 11211}]
          readinessProbe: {tcpSocket: {port: memcache}, periodSeconds: 2, timeoutSeconds: 2}
          livenessProbe: {tcpSocket: {port: memcache}, initialDelaySeconds: 10, periodSeconds: 10, timeoutSeconds: 5}
          lifecycle: {preStop: {sleep: {seconds: 5}}}
          resources: {requests: {cpu: 10m, memory: 48Mi}, limits: {memory: 64Mi}}
          securityContext: {readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: memcached, namespace: reference}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector: {matchLabels: {app.kubernetes.io/name: memcached}}
---
apiVersion: v1
kind: Service
metadata:
  name: memcached
  namespace: reference
  labels: {app.kubernetes.io/name: memcached}
spec:
  selector: {app.kubernetes.io/name: memcached}
  ports: [{name: memcache, port: 11211, targetPort: memcache}]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: memcached, namespace: reference}
spec:
  podSelector: {matchLabels: {app.kubernetes.io/name: memcached}}
  policyTypes: [Ingress, Egress]
  ingress:
    - ports: [{port: 11211}]
