# The API servers of a cluster without nodes. Its objects are in the etcd of this namespace.
apiVersion: v1
kind: ServiceAccount
metadata: {name: second-cluster, namespace: reference}
automountServiceAccountToken: false
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: second-cluster
  namespace: reference
  labels: {app.kubernetes.io/name: second-cluster}
spec:
  replicas: 2
  minReadySeconds: 2
  strategy: {rollingUpdate: {maxUnavailable: 0, maxSurge: 1}}
  selector: {matchLabels: {app.kubernetes.io/name: second-cluster}}
  template:
    metadata:
      labels: {app.kubernetes.io/name: second-cluster}
    spec:
      serviceAccountName: second-cluster
      automountServiceAccountToken: false
      enableServiceLinks: false
      priorityClassName: serving
      terminationGracePeriodSeconds: 20
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        seccompProfile: {type: RuntimeDefault}
      dnsConfig: {options: [{name: timeout, value: "1"}, {name: attempts, value: "3"}]}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: {matchLabels: {app.kubernetes.io/name: second-cluster}}
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: {matchLabels: {app.kubernetes.io/name: second-cluster}}
      initContainers:
        - name: tokens
          image: docker.io/library/redis:7
          imagePullPolicy: IfNotPresent
          command: [sh, -c, 'echo "$TOKEN,argocd,argocd,system:masters" > /run/server/tokens.csv']
          env:
            - {name: TOKEN, valueFrom: {secretKeyRef: {name: second-cluster, key: token}}}
          resources:
            requests: {cpu: 10m, memory: 16Mi}
            limits: {memory: 64Mi}
          securityContext: &confined
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          volumeMounts: &run [{name: run, mountPath: /run/server}]
      containers:
        - name: kube-apiserver
          image: registry.k8s.io/kube-apiserver:v1.36.3
          imagePullPolicy: IfNotPresent
          command: [kube-apiserver]
          args:
            - --etcd-servers=http://etcd-0.etcd-members:2379,http://etcd-1.etcd-members:2379,http://etcd-2.etcd-members:2379
            - --etcd-prefix=/second-cluster
            - --secure-port=6443
            - --advertise-address=$(POD_IP)
            - --service-cluster-ip-range=10.0.0.0/24
            - --authorization-mode=RBAC
            # Argo CD deletes in the foreground, and no controller manager would remove the finalizer for that.
            - --enable-garbage-collector=false
            - --token-auth-file=/run/server/tokens.csv
            # It generates its own certificate here. No pods run, so ServiceAccount tokens are not needed.
            - --cert-dir=/run/server
            - --service-account-issuer=https://second-cluster
            - --service-account-key-file=/run/server/apiserver.key
            - --service-account-signing-key-file=/run/server/apiserver.key
          env:
            - {name: GOMAXPROCS, value: "1"}
            - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
          ports: [{name: https, containerPort: 6443}]
          startupProbe:
            httpGet: {path: /readyz, port: https, scheme: HTTPS}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 60
          readinessProbe:
            httpGet: {path: /readyz, port: https, scheme: HTTPS}
            periodSeconds: 3
            timeoutSeconds: 3
          livenessProbe:
            httpGet: {path: /livez, port: https, scheme: HTTPS}
            periodSeconds: 10
            timeoutSeconds: 10
          lifecycle:
            preStop: {sleep: {seconds: 3}}
          resources:
            requests: {cpu: 50m, memory: 256Mi}
            limits: {memory: 768Mi}
          securityContext: *confined
          volumeMounts: *run
      volumes:
        - {name: run, emptyDir: {}}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: second-cluster, namespace: reference}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector: {matchLabels: {app.kubernetes.io/name: second-cluster}}
---
apiVersion: v1
kind: Service
metadata:
  name: second-cluster
  namespace: reference
  labels: {app.kubernetes.io/name: second-cluster}
spec:
  selector: {app.kubernetes.io/name: second-cluster}
  ports: [{name: https, port: 443, targetPort: https}]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: second-cluster, namespace: reference}
spec:
  podSelector: {matchLabels: {app.kubernetes.io/name: second-cluster}}
  policyTypes: [Ingress, Egress]
  ingress:
    - ports: [{port: 6443}]
  egress:
    - to: [{podSelector: {matchLabels: {app.kubernetes.io/name: etcd}}}]
      ports: [{port: 2379}]
    - to: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: kube-system}}}]
      ports: [{port: 53, protocol: UDP}, {port: 53, protocol: TCP}]
