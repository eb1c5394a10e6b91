# ZooKeeper ×3.
apiVersion: v1
kind: ServiceAccount
metadata: {name: zookeeper, namespace: reference}
automountServiceAccountToken: false
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: zookeeper
  namespace: reference
  labels: {app.kubernetes.io/name: zookeeper}
data:
  zoo.cfg: |
    dataDir=/data
    # A follower starts an election after 3 s without contact with the leader.
    tickTime=1000
    initLimit=10
    syncLimit=3
    standaloneEnabled=false
    quorumListenOnAllIPs=true
    autopurge.purgeInterval=1
    4lw.commands.whitelist=srvr
    admin.serverPort=8080
    server.1=zookeeper-0:2888:3888;2181
    server.2=zookeeper-1:2888:3888;2181
    server.3=zookeeper-2:2888:3888;2181
  start: |
    #!/bin/sh
    # The server id is the pod ordinal plus 1. Members use the IP addresses of their Services instead of names: while a
    # node with a DNS pod is down, a lookup blocks a member for seconds and delays the election.
    set -eu
    echo $((${HOSTNAME##*-} + 1)) > /data/myid
    cp /etc/zookeeper/zoo.cfg /tmp/zoo.cfg
    for member in zookeeper-0 zookeeper-1 zookeeper-2; do
      until found=$(getent ahostsv4 "$member.reference.svc.cluster.local."); do sleep 0.5; done
      sed -i "s/=$member:/=${found%% *}:/" /tmp/zoo.cfg
    done
    exec zkServer.sh start-foreground
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: zookeeper
  namespace: reference
  labels: {app.kubernetes.io/name: zookeeper}
spec:
  replicas: 3
  serviceName: zookeeper-members
  podManagementPolicy: Parallel
  minReadySeconds: 5
  selector: {matchLabels: {app.kubernetes.io/name: zookeeper}}
  template:
    metadata:
      labels: {app.kubernetes.io/name: zookeeper}
    spec:
      serviceAccountName: zookeeper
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
          labelSelector: {matchLabels: {app.kubernetes.io/name: zookeeper}}
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: {matchLabels: {app.kubernetes.io/name: zookeeper}}
      containers:
        - name: zookeeper
          image: docker.io/library/zookeeper:3.8
          imagePullPolicy: IfNotPresent
          command: [sh, /etc/zookeeper/start]
          env:
            - {name: ZOOCFGDIR, value: /tmp}
            # A follower tries to reach a new leader five times, by default within 0.5 s. On a busy machine that leader does
            # not listen yet, and with one member dead it then waited for `initLimit` until there was another election.
            - name: JVMFLAGS
              value: >-
                -Xmx96m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Dzookeeper.leaderConnectDelayDuringRetryMs=500
          ports:
            - {name: clients, containerPort: 2181}
            - {name: followers, containerPort: 2888}
            - {name: election, containerPort: 3888}
            - {name: admin, containerPort: 8080}
          startupProbe:
            tcpSocket: {port: clients}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 60
          readinessProbe:
            httpGet: {path: /commands/srvr, port: admin}
            periodSeconds: 3
            timeoutSeconds: 3
          livenessProbe:
            httpGet: {path: /commands/ruok, port: admin}
            periodSeconds: 10
            timeoutSeconds: 5
          lifecycle:
            preStop: {sleep: {seconds: 3}}
          resources:
            requests: {cpu: 50m, memory: 160Mi}
            limits: {memory: 320Mi}
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: configuration, mountPath: /etc/zookeeper}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - name: configuration
          configMap: {name: zookeeper}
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
metadata: {name: zookeeper, namespace: reference}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector: {matchLabels: {app.kubernetes.io/name: zookeeper}}
---
apiVersion: v1
kind: Service
metadata:
  name: zookeeper-members
  namespace: reference
  labels: {app.kubernetes.io/name: zookeeper}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: zookeeper}
  ports:
    - {name: followers, port: 2888, targetPort: followers}
    - {name: election, port: 3888, targetPort: election}
---
# An address for each member, which outlives its pod.
apiVersion: v1
kind: Service
metadata: {name: zookeeper-0, namespace: reference, labels: {app.kubernetes.io/name: zookeeper}}
spec:
  publishNotReadyAddresses: true # members must discover each other before they are Ready
  selector: {statefulset.kubernetes.io/pod-name: zookeeper-0}
  ports:
    - {name: followers, port: 2888, targetPort: followers}
    - {name: election, port: 3888, targetPort: election}
---
apiVersion: v1
kind: Service
metadata: {name: zookeeper-1, namespace: reference, labels: {app.kubernetes.io/name: zookeeper}}
spec:
  publishNotReadyAddresses: true # members must discover each other before they are Ready
  selector: {statefulset.kubernetes.io/pod-name: zookeeper-1}
  ports:
    - {name: followers, port: 2888, targetPort: followers}
    - {name: election, port: 3888, targetPort: election}
---
apiVersion: v1
kind: Service
metadata: {name: zookeeper-2, namespace: reference, labels: {app.kubernetes.io/name: zookeeper}}
spec:
  publishNotReadyAddresses: true # members must discover each other before they are Ready
  selector: {statefulset.kubernetes.io/pod-name: zookeeper-2}
  ports:
    - {name: followers, port: 2888, targetPort: followers}
    - {name: election, port: 3888, targetPort: election}
---
# The Service for clients.
apiVersion: v1
kind: Service
metadata:
  name: zookeeper
  namespace: reference
  labels: {app.kubernetes.io/name: zookeeper}
spec:
  type: NodePort
  selector: {app.kubernetes.io/name: zookeeper}
  ports: [{name: clients, port: 2181, targetPort: clients, nodePort: 30106}]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: zookeeper, namespace: reference}
spec:
  podSelector: {matchLabels: {app.kubernetes.io/name: zookeeper}}
  policyTypes: [Ingress, Egress]
  ingress:
    - ports: [{port: 2181}, {port: 8080}]
    - from: [{podSelector: {matchLabels: {app.kubernetes.io/name: zookeeper}}}]
      ports: [{port: 2888}, {port: 3888}]
  egress:
    - to: [{podSelector: {matchLabels: {app.kubernetes.io/name: zookeeper}}}]
      ports: [{port: 2888}, {port: 3888}]
    - to: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: kube-system}}}]
      ports: [{port: 53, protocol: UDP}, {port: 53, protocol: TCP}]
