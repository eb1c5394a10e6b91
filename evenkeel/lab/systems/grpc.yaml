# A gRPC server ×2, and its client ×2. The program, greeter.py, is in the image.
apiVersion: v1
kind: ServiceAccount
metadata: {name: grpc, namespace: reference}
automountServiceAccountToken: false
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: grpc-server
  namespace: reference
  labels: {app.kubernetes.io/name: grpc-server}
spec:
  replicas: 2
  minReadySeconds: 1
  strategy: {rollingUpdate: {maxUnavailable: 0, maxSurge: 1}}
  selector: {matchLabels: {app.kubernetes.io/name: grpc-server}}
  template:
    metadata:
      labels: {app.kubernetes.io/name: grpc-server}
    spec:
      serviceAccountName: grpc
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
          labelSelector: {matchLabels: {app.kubernetes.io/name: grpc-server}}
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          matchLabelKeys: [pod-template-hash]
          labelSelector: {matchLabels: {app.kubernetes.io/name: grpc-server}}
      containers:
        - name: grpc-server
          image: localhost/grpc:1
          imagePullPolicy: IfNotPresent
          command: [python3, /app/greeter.py, server]
          ports: [{name: grpc, containerPort: 50051}]
          readinessProbe: {grpc: {port: 50051}, periodSeconds: 2, timeoutSeconds: 2}
          livenessProbe: {tcpSocket: {port: grpc}, initialDelaySeconds: 10, periodSeconds: 10, timeoutSeconds: 5}
          lifecycle: {preStop: {sleep: {seconds: 5}}}
          resources: {requests: {cpu: 20m, memory: 48Mi}, limits: {memory: 128Mi}}
          securityContext: {readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: grpc-server, namespace: reference}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector: {matchLabels: {app.kubernetes.io/name: grpc-server}}
---
apiVersion: v1
kind: Service
metadata:
  name: grpc-server
  namespace: reference
  labels: {app.kubernetes.io/name: grpc-server}
spec:
  selector: {app.kubernetes.io/name: grpc-server}
  ports: [{name: grpc, port: 50051, targetPort: grpc}]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: grpc-server, namespace: reference}
spec:
  podSelector: {matchLabels: {app.kubernetes.io/name: grpc-server}}
  policyTypes: [Ingress, Egress]
  ingress:
    - ports: [{port: 50051}]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: grpc-client
  namespace: reference
  labels: {app.kubernetes.io/name: grpc-client}
spec:
  replicas: 2
  minReadySeconds: 1
  strategy: {rollingUpdate: {maxUnavailable: 0, maxSurge: 1}}
  selector: {matchLabels: {app.kubernetes.io/name: grpc-client}}
  template:
    metadata:
      labels: {app.kubernetes.io/name: grpc-client}
    spec:
      serviceAccountName: grpc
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
          labelSelector: {matchLabels: {app.kubernetes.io/name: grpc-client}}
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          matchLabelKeys: [pod-template-hash]
          labelSelector: {matchLabels: {app.kubernetes.io/name: grpc-client}}
      containers:
        - name: grpc-client
          image: localhost/grpc:1
          imagePullPolicy: IfNotPresent
          command: [python3, /app/greeter.py, client]
          env:
            - {name: SERVER_ADDRESS, value: "grpc-server.reference.svc.cluster.local:50051"}
            - {name: SHUTDOWN_DELAY_S, value: "1"}
          ports: [{name: http, containerPort: 8080}]
          readinessProbe: {httpGet: {path: /readyz, port: http}, periodSeconds: 2, timeoutSeconds: 2}
          livenessProbe: {httpGet: {path: /healthz, port: http}, initialDelaySeconds: 10, periodSeconds: 10, timeoutSeconds: 5}
          lifecycle: {preStop: {sleep: {seconds: 5}}}
          resources: {requests: {cpu: 20m, memory: 48Mi}, limits: {memory: 128Mi}}
          securityContext: {readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: grpc-client, namespace: reference}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector: {matchLabels: {app.kubernetes.io/name: grpc-client}}
---
apiVersion: v1
kind: Service
metadata:
  name: grpc-client
  namespace: reference
  labels: {app.kubernetes.io/name: grpc-client}
spec:
  selector: {app.kubernetes.io/name: grpc-client}
  ports: [{name: http, port: 80, targetPort: http}]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: grpc-client, namespace: reference}
spec:
  podSelector: {matchLabels: {app.kubernetes.io/name: grpc-client}}
  policyTypes: [Ingress, Egress]
  ingress:
    - ports: [{port: 8080}]
  egress:
    - to: [{podSelector: {matchLabels: {app.kubernetes.io/name: grpc-server}}}]
      ports: [{port: 50051}]
    - to: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: kube-system}}}]
      ports: [{port: 53, protocol: UDP}, {port: 53, protocol: TCP}]
