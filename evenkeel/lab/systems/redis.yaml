# Redis ×3, each with a Sentinel beside it, and two proxies that send clients to the one that leads.
# Secret redis (key `password`) must exist: `evenkeel lab add redis` makes it.
apiVersion: v1
kind: ServiceAccount
metadata: {name: redis, namespace: reference}
automountServiceAccountToken: false
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: redis
  namespace: reference
  labels: {app.kubernetes.io/name: redis}
data:
  redis.conf: |
    dir /data
    appendonly yes
    # Sync every write before acknowledging it: with everysec, killing all members at once lost 0.5 s of writes.
    appendfsync always
    # A leader that is partitioned with its clients must not accept writes that will be discarded.
    min-replicas-to-write 1
    min-replicas-max-lag 5
    repl-diskless-sync-delay 0
    maxmemory 96mb
    maxmemory-policy noeviction
  address: |
    #!/bin/sh
    # Prints the IP address of the Service of a member, which never changes. Members use it instead of a name: while a
    # node with a DNS pod is down, a lookup blocks a Sentinel for seconds and delays the election.
    until found=$(getent ahostsv4 "$1.reference.svc.cluster.local."); do sleep 0.5; done
    echo "${found%% *}"
  sentinel: |
    #!/bin/sh
    # What another member's Sentinel says of the leader: "ok ADDRESS", or "sdown ADDRESS" or "odown ADDRESS" of one that
    # does not answer.
    for member in redis-0 redis-1 redis-2; do
      [ "$member" != "$HOSTNAME" ] || continue
      timeout 1 redis-cli -h "$(sh /etc/redis/address "$member")" -p 26379 info sentinel 2>/dev/null |
        sed -n 's/^master0:.*status=\(.*\),address=\(.*\):6379,.*/\1 \2/p' | grep . && exit
    done
  leader: |
    #!/bin/sh
    # Find the leader from the Sentinels of the other members. If all are down, use the last leader that the local
    # Sentinel recorded, because another member may lack acknowledged writes.
    sh /etc/redis/sentinel | cut -d ' ' -f 2 | grep . && exit
    sed -n 's/^sentinel monitor main \([^ ]*\) .*/\1/p' /sentinel/sentinel.conf 2>/dev/null | grep . && exit
    sh /etc/redis/address redis-0 # a new cluster
  start-member: |
    #!/bin/sh
    set -eu
    me=$(sh /etc/redis/address "$HOSTNAME")
    # A leader that was marked as down waits for a successor. If it kept leading, it would lose acknowledged writes.
    for second in $(seq 15); do
      case $(sh /etc/redis/sentinel) in ?"down $me") sleep 1 ;; *) break ;; esac
    done
    leader=$(sh /etc/redis/leader)
    follow=""
    [ "$leader" = "$me" ] || follow="--replicaof $leader 6379"
    # Failovers rewrite this file, so it must be writable.
    cp /etc/redis/redis.conf /data/redis.conf
    exec "$@" --requirepass "$REDISCLI_AUTH" --masterauth "$REDISCLI_AUTH" \
      --replica-announce-ip "$me" $follow
  stop-member: |
    #!/bin/sh
    # A terminating leader fails over first. The other members decide whether it leads: a partitioned one still believes
    # so, and its request would demote its successor.
    [ "$(sh /etc/redis/leader)" = "$(sh /etc/redis/address "$HOSTNAME")" ] || exit 0
    # It would otherwise keep acknowledging writes that its successor never gets.
    redis-cli client pause 10000 write
    redis-cli -p 26379 sentinel failover main
    for tenth in $(seq 50); do
      [ "$(redis-cli role | head -n 1)" = master ] || exit 0
      sleep 0.1
    done
  start-sentinel: |
    #!/bin/sh
    # A Sentinel stores its state in its configuration file, so the file is generated only once.
    set -eu
    if [ ! -s /data/sentinel.conf ]; then
      me=$(sh /etc/redis/address "$HOSTNAME")
      first=$(sh /etc/redis/address redis-0)
      cat > /data/sentinel.new <<END
    dir /data
    sentinel announce-ip $me
    requirepass $REDISCLI_AUTH
    sentinel sentinel-pass $REDISCLI_AUTH
    sentinel monitor main $first 6379 2
    sentinel auth-pass main $REDISCLI_AUTH
    sentinel down-after-milliseconds main 1500
    sentinel failover-timeout main 10000
    END
      mv /data/sentinel.new /data/sentinel.conf
    fi
    # After all members were down, the last leader has all acknowledged writes, so it gets time to come back.
    leader=$(sed -n 's/^sentinel monitor main \([^ ]*\) .*/\1/p' /data/sentinel.conf)
    for second in $(seq 20); do
      [ "$(timeout 1 redis-cli -h "$leader" ping 2>/dev/null)" != PONG ] || break
      sleep 1
    done
    sh /etc/redis/calm &
    exec "$@"
  calm: |
    #!/bin/sh
    # While a member starts, its Service refuses connections. A Sentinel that tried then may ask for the error without end,
    # which takes half a processor (github.com/redis/redis/issues/9956). New connections are quiet again.
    before=$(awk '{print $14 + $15}' /proc/1/stat)
    while sleep 5; do
      now=$(awk '{print $14 + $15}' /proc/1/stat)
      if [ $((now - before)) -gt 50 ]; then # hundredths of a second
        for member in redis-0 redis-1 redis-2; do
          address=$(sh /etc/redis/address "$member")
          timeout 1 redis-cli -h "$address" client list | sed -n 's/^id=\([0-9]*\) .* name=sentinel-.*/client kill id \1/p' |
            timeout 1 redis-cli -h "$address"
        done > /dev/null 2>&1
      fi
      before=$now
    done
  haproxy.cfg: |
    defaults
        mode tcp
        timeout connect 1s
        timeout client 1h
        timeout server 1h
        timeout check 1s

    frontend clients
        bind :6379
        default_backend leader

    backend leader
        option tcp-check
        tcp-check connect
        tcp-check send AUTH\ "${REDISCLI_AUTH}"\r\n
        tcp-check expect string +OK
        tcp-check send INFO\ replication\r\nQUIT\r\n
        # A member that returns from a partition may still report the master role, but has no replicas.
        tcp-check expect rstring role:master\r\nconnected_slaves:[0-9]+\r\nmin_slaves_good_slaves:[1-9]
        default-server check inter 300ms fall 2 rise 1 on-marked-down shutdown-sessions
        server redis-0 redis-0:6379
        server redis-1 redis-1:6379
        server redis-2 redis-2:6379

    frontend health
        mode http
        timeout client 10s
        bind :8080
        http-request return status 200 content-type text/plain string ok
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: redis
  namespace: reference
  labels: {app.kubernetes.io/name: redis}
spec:
  replicas: 3
  serviceName: redis-members
  podManagementPolicy: Parallel
  minReadySeconds: 5
  selector: {matchLabels: {app.kubernetes.io/name: redis}}
  template:
    metadata:
      labels: {app.kubernetes.io/name: redis}
    spec:
      serviceAccountName: redis
      automountServiceAccountToken: false
      enableServiceLinks: false
      priorityClassName: serving
      terminationGracePeriodSeconds: 20
      securityContext:
        runAsNonRoot: true
        runAsUser: 999
        runAsGroup: 999
        fsGroup: 999
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      dnsConfig: {options: [{name: timeout, value: "1"}, {name: attempts, value: "3"}]}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
          labelSelector: {matchLabels: {app.kubernetes.io/name: redis}}
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: {matchLabels: {app.kubernetes.io/name: redis}}
      containers:
        - name: redis
          image: docker.io/library/redis:7
          imagePullPolicy: IfNotPresent
          command: [sh, /etc/redis/start-member, redis-server, /data/redis.conf]
          env: &password
            - name: REDISCLI_AUTH
              valueFrom: {secretKeyRef: {name: redis, key: password}}
          ports: [{name: redis, containerPort: 6379}]
          startupProbe:
            exec: {command: [redis-cli, ping]}
            periodSeconds: 1
            timeoutSeconds: 3
            failureThreshold: 60
          readinessProbe:
            exec: {command: [redis-cli, ping]}
            periodSeconds: 5
            timeoutSeconds: 3
          livenessProbe:
            exec: {command: [redis-cli, ping]}
            periodSeconds: 30
            timeoutSeconds: 5
            failureThreshold: 3
          lifecycle:
            preStop: {exec: {command: [sh, /etc/redis/stop-member]}}
          resources:
            requests: {cpu: 50m, memory: 64Mi}
            limits: {memory: 192Mi}
          securityContext: &unable
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /data, subPath: redis}
            - {name: data, mountPath: /sentinel, subPath: sentinel, readOnly: true}
            - {name: configuration, mountPath: /etc/redis}
        - name: sentinel
          image: docker.io/library/redis:7
          imagePullPolicy: IfNotPresent
          command: [sh, /etc/redis/start-sentinel, redis-sentinel, /data/sentinel.conf]
          env: *password
          ports: [{name: sentinel, containerPort: 26379}]
          readinessProbe:
            tcpSocket: {port: sentinel}
            periodSeconds: 5
            timeoutSeconds: 2
          livenessProbe:
            tcpSocket: {port: sentinel}
            initialDelaySeconds: 20
            periodSeconds: 10
            timeoutSeconds: 5
          lifecycle:
            preStop: {sleep: {seconds: 10}} # the leader beside it hands over with its help
          resources:
            requests: {cpu: 20m, memory: 16Mi}
            limits: {memory: 64Mi}
          securityContext: *unable
          volumeMounts:
            - {name: data, mountPath: /data, subPath: sentinel}
            - {name: configuration, mountPath: /etc/redis}
      volumes:
        - name: configuration
          configMap: {name: redis}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        storageClassName: local
        resources: {requests: {storage: 1Gi}}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: redis, namespace: reference}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector: {matchLabels: {app.kubernetes.io/name: redis}}
---
apiVersion: v1
kind: Service
metadata:
  name: redis-members
  namespace: reference
  labels: {app.kubernetes.io/name: redis}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: redis}
  ports:
    - {name: redis, port: 6379, targetPort: redis}
    - {name: sentinel, port: 26379, targetPort: sentinel}
---
# An address for each member, which outlives its pod.
apiVersion: v1
kind: Service
metadata: {name: redis-0, namespace: reference, labels: {app.kubernetes.io/name: redis}}
spec:
  publishNotReadyAddresses: true
  selector: {statefulset.kubernetes.io/pod-name: redis-0}
  ports:
    - {name: redis, port: 6379, targetPort: redis}
    - {name: sentinel, port: 26379, targetPort: sentinel}
---
apiVersion: v1
kind: Service
metadata: {name: redis-1, namespace: reference, labels: {app.kubernetes.io/name: redis}}
spec:
  publishNotReadyAddresses: true
  selector: {statefulset.kubernetes.io/pod-name: redis-1}
  ports:
    - {name: redis, port: 6379, targetPort: redis}
    - {name: sentinel, port: 26379, targetPort: sentinel}
---
apiVersion: v1
kind: Service
metadata: {name: redis-2, namespace: reference, labels: {app.kubernetes.io/name: redis}}
spec:
  publishNotReadyAddresses: true
  selector: {statefulset.kubernetes.io/pod-name: redis-2}
  ports:
    - {name: redis, port: 6379, targetPort: redis}
    - {name: sentinel, port: 26379, targetPort: sentinel}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: redis-proxy
  namespace: reference
  labels: {app.kubernetes.io/name: redis-proxy}
spec:
  replicas: 2
  minReadySeconds: 1
  revisionHistoryLimit: 5
  strategy:
    type: RollingUpdate
    rollingUpdate: {maxUnavailable: 0, maxSurge: 1}
  selector: {matchLabels: {app.kubernetes.io/name: redis-proxy}}
  template:
    metadata:
      labels: {app.kubernetes.io/name: redis-proxy}
    spec:
      serviceAccountName: redis
      automountServiceAccountToken: false
      enableServiceLinks: false
      priorityClassName: serving
      terminationGracePeriodSeconds: 20
      securityContext:
        runAsNonRoot: true
        runAsUser: 65534
        runAsGroup: 65534
        seccompProfile: {type: RuntimeDefault}
      dnsConfig: {options: [{name: timeout, value: "1"}, {name: attempts, value: "3"}]}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
          labelSelector: {matchLabels: {app.kubernetes.io/name: redis-proxy}}
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: {matchLabels: {app.kubernetes.io/name: redis-proxy}}
      containers:
        - name: haproxy
          image: docker.io/library/haproxy:lts
          imagePullPolicy: IfNotPresent
          command: [haproxy, -db, -f, /etc/redis/haproxy.cfg]
          env:
            - name: REDISCLI_AUTH
              valueFrom: {secretKeyRef: {name: redis, key: password}}
          ports:
            - {name: redis, containerPort: 6379}
            - {name: health, containerPort: 8080}
          readinessProbe:
            httpGet: {path: /, port: health}
            periodSeconds: 2
            timeoutSeconds: 1
            failureThreshold: 2
          livenessProbe:
            httpGet: {path: /, port: health}
            initialDelaySeconds: 5
            periodSeconds: 10
            timeoutSeconds: 5
          lifecycle:
            preStop: {sleep: {seconds: 5}}
          resources:
            requests: {cpu: 20m, memory: 32Mi}
            limits: {memory: 128Mi}
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          volumeMounts: [{name: configuration, mountPath: /etc/redis}]
      volumes:
        - name: configuration
          configMap: {name: redis}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: redis-proxy, namespace: reference}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector: {matchLabels: {app.kubernetes.io/name: redis-proxy}}
---
# The Service for clients.
apiVersion: v1
kind: Service
metadata:
  name: redis
  namespace: reference
  labels: {app.kubernetes.io/name: redis-proxy}
spec:
  type: NodePort
  selector: {app.kubernetes.io/name: redis-proxy}
  ports: [{name: redis, port: 6379, targetPort: redis, nodePort: 30101}]
---
# The Service for clients that query Sentinel directly.
apiVersion: v1
kind: Service
metadata:
  name: redis-sentinel
  namespace: reference
  labels: {app.kubernetes.io/name: redis}
spec:
  type: NodePort
  selector: {app.kubernetes.io/name: redis}
  ports: [{name: sentinel, port: 26379, targetPort: sentinel, nodePort: 30107}]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: redis, namespace: reference}
spec:
  podSelector: {matchExpressions: [{key: app.kubernetes.io/name, operator: In, values: [redis, redis-proxy]}]}
  policyTypes: [Ingress, Egress]
  ingress:
    - ports: [{port: 6379}, {port: 26379}, {port: 8080}]
  egress:
    - to: [{podSelector: {matchLabels: {app.kubernetes.io/name: redis}}}]
      ports: [{port: 6379}, {port: 26379}]
    - to: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: kube-system}}}]
      ports: [{port: 53, protocol: UDP}, {port: 53, protocol: TCP}]
