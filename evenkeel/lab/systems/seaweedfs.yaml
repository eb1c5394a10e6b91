# SeaweedFS ×3. Each pod is a master, keeps content, and answers clients.
# Secret seaweedfs (key `password`) must exist: `evenkeel lab add seaweedfs` makes it.
apiVersion: v1
kind: ServiceAccount
metadata: {name: seaweedfs, namespace: reference}
automountServiceAccountToken: false
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: seaweedfs
  namespace: reference
  labels: {app.kubernetes.io/name: seaweedfs}
data:
  master.toml: |
    # One volume at a time, because there are few and small ones.
    [master.volume_growth]
    copy_2 = 1
  filer.toml: |
    [etcd]
    enabled = true
    servers = "etcd-0.etcd-members:2379,etcd-1.etcd-members:2379,etcd-2.etcd-members:2379"
    timeout = "3s"
    key_prefix = "seaweedfs."
  start: |
    #!/bin/sh
    set -eu
    umask 077
    cat > /tmp/users.json <<END
    {"identities": [{"name": "reference", "actions": ["Admin"],
      "credentials": [{"accessKey": "reference", "secretKey": "$PASSWORD"}]}]}
    END
    unset PASSWORD
    # Ports differ by member: for a port that it has itself, SeaweedFS 4.18 takes its own socket, whatever the host.
    number=${POD_NAME##*-}
    at() { echo "seaweedfs-$1.seaweedfs-members:9333.1933$1"; }
    # Replication 001: all content has a copy on another member.
    exec weed -logtostderr=true server -dir=/data -ip="$POD_NAME.seaweedfs-members" -ip.bind=0.0.0.0 \
      -master.peers="$(at 0),$(at 1),$(at 2)" -master.port.grpc="1933$number" -master.telemetry=false \
      -master.defaultReplication=001 -master.volumeSizeLimitMB=64 \
      -volume.port.grpc="1808$number" -volume.max=20 -filer -filer.port.grpc="1888$number" \
      -s3 -s3.config=/tmp/users.json -s3.port.grpc="1833$number" -s3.port.iceberg=0
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: seaweedfs
  namespace: reference
  labels: {app.kubernetes.io/name: seaweedfs}
spec:
  replicas: 3
  serviceName: seaweedfs-members
  podManagementPolicy: Parallel
  minReadySeconds: 5
  selector: {matchLabels: {app.kubernetes.io/name: seaweedfs}}
  template:
    metadata:
      labels: {app.kubernetes.io/name: seaweedfs}
    spec:
      serviceAccountName: seaweedfs
      automountServiceAccountToken: false
      enableServiceLinks: false
      priorityClassName: serving
      terminationGracePeriodSeconds: 20
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      dnsConfig: {options: [{name: timeout, value: "1"}, {name: attempts, value: "3"}]}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
          labelSelector: {matchLabels: {app.kubernetes.io/name: seaweedfs}}
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: {matchLabels: {app.kubernetes.io/name: seaweedfs}}
      containers:
        - name: seaweedfs
          image: docker.io/chrislusf/seaweedfs:4.18
          imagePullPolicy: IfNotPresent
          command: [sh, /etc/seaweedfs/start]
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: PASSWORD
              valueFrom: {secretKeyRef: {name: seaweedfs, key: password}}
          ports:
            - {name: s3, containerPort: 8333}
            - {name: names, containerPort: 8888}
            - {name: master, containerPort: 9333}
          startupProbe:
            tcpSocket: {port: s3}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 60
          readinessProbe:
            httpGet: {path: /healthz, port: s3}
            periodSeconds: 2
            timeoutSeconds: 2
          livenessProbe:
            httpGet: {path: /healthz, port: s3}
            periodSeconds: 10
            timeoutSeconds: 5
          lifecycle:
            preStop: {sleep: {seconds: 3}}
          resources:
            requests: {cpu: 50m, memory: 128Mi}
            limits: {memory: 384Mi}
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: configuration, mountPath: /etc/seaweedfs}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - name: configuration
          configMap: {name: seaweedfs}
        - name: tmp
          emptyDir: {sizeLimit: 64Mi}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        storageClassName: local
        resources: {requests: {storage: 1Gi}}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: seaweedfs, namespace: reference}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector: {matchLabels: {app.kubernetes.io/name: seaweedfs}}
---
apiVersion: v1
kind: Service
metadata:
  name: seaweedfs-members
  namespace: reference
  labels: {app.kubernetes.io/name: seaweedfs}
spec:
  clusterIP: None
  publishNotReadyAddresses: true # members must discover each other before they are Ready
  selector: {app.kubernetes.io/name: seaweedfs}
  ports: [{name: master, port: 9333, targetPort: master}]
---
# The Service for clients.
apiVersion: v1
kind: Service
metadata:
  name: seaweedfs
  namespace: reference
  labels: {app.kubernetes.io/name: seaweedfs}
spec:
  type: NodePort
  selector: {app.kubernetes.io/name: seaweedfs}
  ports:
    - {name: s3, port: 8333, targetPort: s3, nodePort: 30119}
    - {name: names, port: 8888, targetPort: names, nodePort: 30120}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: seaweedfs, namespace: reference}
spec:
  podSelector: {matchLabels: {app.kubernetes.io/name: seaweedfs}}
  policyTypes: [Ingress, Egress]
  ingress:
    - ports: [{port: 8333}, {port: 8888}, {port: 9333}]
    - from: [{podSelector: {matchLabels: {app.kubernetes.io/name: seaweedfs}}}]
  egress:
    - to: [{podSelector: {matchLabels: {app.kubernetes.io/name: seaweedfs}}}]
    - to: [{podSelector: {matchLabels: {app.kubernetes.io/name: etcd}}}]
      ports: [{port: 2379}]
    - to: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: kube-system}}}]
      ports: [{port: 53, protocol: UDP}, {port: 53, protocol: TCP}]
