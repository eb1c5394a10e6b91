apiVersion: v1
kind: ConfigMap
metadata:
  name: c10-redis
  labels:
    app.kubernetes.io/name: c10-redis
data:
  redis.conf: |
    port 6379
    protected-mode no
    dir /data
    save ""
    appendonly no
    hz 2
    maxclients 500
    repl-diskless-sync-delay 0
    repl-ping-replica-period 1
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: c10-redis
  labels:
    app.kubernetes.io/name: c10-redis
spec:
  replicas: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: c10-redis
  template:
    metadata:
      labels:
        app.kubernetes.io/name: c10-redis
      annotations:
        checksum/config: sha256-d8bcf7edaaf7b164
    spec:
      terminationGracePeriodSeconds: 15
      automountServiceAccountToken: false
      enableServiceLinks: false
      tolerations:
      - key: node.kubernetes.io/not-ready
        operator: Exists
        effect: NoExecute
        tolerationSeconds: 10
      - key: node.kubernetes.io/unreachable
        operator: Exists
        effect: NoExecute
        tolerationSeconds: 10
      containers:
      - name: redis
        image: localhost/incident-tools:1
        imagePullPolicy: Never
        command:
        - /usr/bin/redis-server
        - /app/redis.conf
        workingDir: /app
        resources:
          requests:
            cpu: 10m
            memory: 64Mi
          limits:
            memory: 256Mi
        securityContext:
          runAsNonRoot: true
          runAsUser: 10001
          runAsGroup: 10001
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities:
            drop:
            - ALL
        volumeMounts:
        - name: app
          mountPath: /app
          readOnly: true
        - name: tmp
          mountPath: /tmp
        - name: data
          mountPath: /data
        readinessProbe:
          tcpSocket:
            port: redis
          periodSeconds: 2
          timeoutSeconds: 2
          failureThreshold: 3
        livenessProbe:
          tcpSocket:
            port: redis
          periodSeconds: 5
          timeoutSeconds: 2
          failureThreshold: 6
        ports:
        - name: redis
          containerPort: 6379
      volumes:
      - name: app
        configMap:
          name: c10-redis
      - name: tmp
        emptyDir: {}
      - name: data
        emptyDir: {}
  strategy:
    type: Recreate
---
apiVersion: v1
kind: Service
metadata:
  name: c10-redis
  labels:
    app.kubernetes.io/name: c10-redis
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/name: c10-redis
  ports:
  - name: redis
    port: 6379
    targetPort: redis
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: c10-web
  labels:
    app.kubernetes.io/name: c10-web
data:
  app.py: |
    import os
    import flask, redis

    app = flask.Flask(__name__)
    cache = redis.Redis(host=os.environ["REDIS_HOST"], socket_connect_timeout=0.2, socket_timeout=0.2,
                        decode_responses=True)


    @app.get("/")
    def index():
        try:
            picks = cache.lrange("picks", 0, 4)
        except redis.RedisError:
            picks = []
        return {"feed": picks or ["editor's choice"]}


    @app.get("/healthz")
    def healthz():
        try:
            cache.ping()
        except redis.RedisError:
            return {"cache": "down"}, 503
        return {"cache": "up"}

    @app.get("/readyz")
    def readyz():
        return "ok\n"
  gunicorn.conf.py: |
    bind = "0.0.0.0:8080"
    workers = 1
    threads = 16
    worker_class = "gthread"
    keepalive = 0
    graceful_timeout = 10
    worker_tmp_dir = "/tmp"
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: c10-web
  labels:
    app.kubernetes.io/name: c10-web
spec:
  replicas: 2
  selector:
    matchLabels:
      app.kubernetes.io/name: c10-web
  template:
    metadata:
      labels:
        app.kubernetes.io/name: c10-web
      annotations:
        checksum/config: sha256-24253370610d2533
    spec:
      terminationGracePeriodSeconds: 15
      automountServiceAccountToken: false
      enableServiceLinks: false
      tolerations:
      - key: node.kubernetes.io/not-ready
        operator: Exists
        effect: NoExecute
        tolerationSeconds: 10
      - key: node.kubernetes.io/unreachable
        operator: Exists
        effect: NoExecute
        tolerationSeconds: 10
      containers:
      - name: web
        image: localhost/incident-tools:1
        imagePullPolicy: Never
        command:
        - /usr/bin/gunicorn
        - -c
        - /app/gunicorn.conf.py
        - app:app
        workingDir: /app
        resources:
          requests:
            cpu: 10m
            memory: 64Mi
          limits:
            memory: 256Mi
        securityContext:
          runAsNonRoot: true
          runAsUser: 10001
          runAsGroup: 10001
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities:
            drop:
            - ALL
        volumeMounts:
        - name: app
          mountPath: /app
          readOnly: true
        - name: tmp
          mountPath: /tmp
        startupProbe:
          tcpSocket:
            port: http
          periodSeconds: 2
          timeoutSeconds: 2
          failureThreshold: 60
        readinessProbe:
          httpGet:
            path: /readyz
            port: http
          periodSeconds: 2
          timeoutSeconds: 2
          failureThreshold: 3
        livenessProbe:
          httpGet:
            path: /healthz
            port: http
          periodSeconds: 5
          timeoutSeconds: 2
          failureThreshold: 3
        ports:
        - name: http
          containerPort: 8080
        env:
        - name: REDIS_HOST
          value: c10-redis
        lifecycle:
          preStop:
            exec:
              command:
              - /bin/sleep
              - '3'
      volumes:
      - name: app
        configMap:
          name: c10-web
      - name: tmp
        emptyDir: {}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
          - weight: 100
            podAffinityTerm:
              topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  app.kubernetes.io/name: c10-web
  strategy:
    type: RollingUpdate
    rollingUpdate:
      maxUnavailable: 0
      maxSurge: 1
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: c10-web
  labels:
    app.kubernetes.io/name: c10-web
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: c10-web
---
apiVersion: v1
kind: Service
metadata:
  name: c10-web
  labels:
    app.kubernetes.io/name: c10-web
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/name: c10-web
  ports:
  - name: http
    port: 80
    targetPort: http
