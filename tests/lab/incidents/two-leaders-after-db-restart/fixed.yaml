apiVersion: v1
kind: ConfigMap
metadata:
  name: c24-db
  labels:
    app.kubernetes.io/name: c24-db
data:
  start.sh: |
    set -e
    export PATH=/usr/lib/postgresql/15/bin:$PATH PGDATA=/data/pg
    if [ ! -e $PGDATA/initialised ]; then
      rm -rf $PGDATA
      initdb --no-sync --no-locale -E UTF8 --wal-segsize=1 -U app -A trust >/dev/null
      echo "host all all all trust" >> $PGDATA/pg_hba.conf
      cat /app/postgresql.conf >> $PGDATA/postgresql.conf
      postgres --single postgres < /app/schema.sql >/dev/null
      touch $PGDATA/initialised
    fi
    rm -f $PGDATA/postmaster.pid
    postgres &
    pid=$!
    trap 'kill -INT $pid' TERM INT
    wait $pid || wait $pid
  postgresql.conf: |
    listen_addresses = '*'
    unix_socket_directories = ''
    shared_buffers = 8MB
    max_connections = 40
    jit = off
    tcp_keepalives_idle = 3
    tcp_keepalives_interval = 1
    tcp_keepalives_count = 3
    tcp_user_timeout = 6000
  schema.sql: |
    CREATE TABLE reminders (id text PRIMARY KEY, body text, sent boolean NOT NULL DEFAULT false);
    CREATE INDEX ON reminders (id) WHERE NOT sent;
    CREATE TABLE deliveries (reminder text, made timestamptz NOT NULL DEFAULT now());
    CREATE INDEX ON deliveries (reminder);
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: c24-db
  labels:
    app.kubernetes.io/name: c24-db
spec:
  storageClassName: local
  accessModes:
  - ReadWriteOnce
  resources:
    requests:
      storage: 1Gi
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: c24-db
  labels:
    app.kubernetes.io/name: c24-db
spec:
  replicas: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: c24-db
  template:
    metadata:
      labels:
        app.kubernetes.io/name: c24-db
      annotations:
        checksum/config: sha256-d5bb5175c3de7f3c
    spec:
      terminationGracePeriodSeconds: 20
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
      - name: db
        image: localhost/incident-tools:1
        imagePullPolicy: Never
        command:
        - /bin/bash
        - /app/start.sh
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
        startupProbe:
          tcpSocket:
            port: postgres
          periodSeconds: 1
          timeoutSeconds: 2
          failureThreshold: 120
        readinessProbe:
          tcpSocket:
            port: postgres
          periodSeconds: 3
          timeoutSeconds: 2
          failureThreshold: 3
        ports:
        - name: postgres
          containerPort: 5432
      volumes:
      - name: app
        configMap:
          name: c24-db
      - name: tmp
        emptyDir: {}
      - name: data
        persistentVolumeClaim:
          claimName: c24-db
  serviceName: c24-db
---
apiVersion: v1
kind: Service
metadata:
  name: c24-db
  labels:
    app.kubernetes.io/name: c24-db
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/name: c24-db
  ports:
  - name: postgres
    port: 5432
    targetPort: postgres
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: c24-web
  labels:
    app.kubernetes.io/name: c24-web
data:
  app.py: |
    import time, uuid
    import db, kit

    election, leader = None, False


    def on_lock_session(sql, *values):
        global election, leader
        try:
            election = election or db.Session()
            return election.run(sql, *values)
        except kit.Unavailable:
            election, leader = None, False
            raise


    def send_reminders():
        global leader
        leader = leader or on_lock_session("SELECT pg_try_advisory_lock(24)")[0][0]
        if not leader:
            return
        run = on_lock_session
        run("SET idle_session_timeout = 8000")
        due = [row[0] for row in run("SELECT id FROM reminders WHERE NOT sent LIMIT 500")]
        if due:
            time.sleep(1)  # lays out the batch
            run("WITH done AS (UPDATE reminders SET sent = true WHERE id = ANY(%s) RETURNING id) "
                "INSERT INTO deliveries (reminder) SELECT id FROM done", due)


    @kit.route("POST", "/reminders", "Queue a reminder, to be delivered once", 202, {"text": "Water the plants"})
    def add(request):
        reminder = uuid.uuid4().hex
        db.run("INSERT INTO reminders (id, body) VALUES (%s, %s)", reminder, request.json["text"])
        return {"id": reminder}


    @kit.route("GET", "/reminders", "How many reminders are waiting")
    def waiting(request):
        return {"waiting": db.run("SELECT count(*) FROM reminders WHERE NOT sent")[0][0]}


    @kit.route("GET", "/reminders/{id}", "A reminder and its deliveries")
    def show(request, reminder):
        rows = db.run("SELECT body, extract(epoch FROM now() - made)::float8 FROM reminders "
                      "LEFT JOIN deliveries ON reminder = id WHERE id = %s", reminder)
        if not rows:
            return 404, {"error": "no such reminder"}
        return {"text": rows[0][0], "deliveries": [{"seconds_ago": age} for _, age in rows if age is not None]}


    kit.every(0.7, send_reminders)
    kit.ready.set()
    kit.serve("Reminders", ["/reminders"])
  kit.py: |
    """A very small web framework: routes, an OpenAPI document, probes and a graceful shutdown."""
    import http.client, http.server, json, os, re, select, signal, socketserver, sys, threading, types, urllib.parse

    ready, stopping = threading.Event(), threading.Event()
    routes, paths = [], {}


    class Unavailable(Exception):
        """A dependency did not answer: 503."""


    def log(*words):
        print(*words, file=sys.stderr, flush=True)


    def route(method, path, summary, status=200, body=None, media="application/json", **more):
        """`body` is an example; each of its fields is a required string."""
        operation = dict(more, summary=summary, responses={
            str(status): {"description": "Success", "content": {media: {}}}, "default": {"description": "Error"}})
        for name in re.findall(r"{(\w+)}", path):
            operation.setdefault("parameters", []).append(
                {"name": name, "in": "path", "required": True, "schema": {"type": "string"}})
        if body:
            operation["requestBody"] = {"required": True, "content": {"application/json": {"example": body, "schema": {
                "type": "object", "required": list(body), "properties": {name: {"type": "string"} for name in body}}}}}
        paths.setdefault(path, {})[method.lower()] = operation

        def add(view):
            routes.append((method, re.compile(re.sub(r"{\w+}", "([^/]+)", path)), view, status, body, media))
            return view
        return add


    def call(method, url, body=None, timeout=2):
        parts = urllib.parse.urlsplit(url)
        conn = http.client.HTTPConnection(parts.netloc, timeout=min(timeout, 1))
        try:
            conn.connect()
            conn.sock.settimeout(timeout)
            conn.request(method, parts.path, body and json.dumps(body).encode(), {"Content-Type": "application/json"})
            answer = conn.getresponse()
            if answer.status >= 300:
                raise Unavailable(f"{url}: {answer.status}")
            return json.loads(answer.read())
        except (OSError, ValueError, http.client.HTTPException) as error:
            raise Unavailable(f"{url}: {error!r}")
        finally:
            conn.close()


    def background(work):
        threading.Thread(target=work, daemon=True).start()


    def every(seconds, step):
        def loop():
            while not stopping.is_set():
                try:
                    step()
                except Exception as error:
                    log(step.__name__, repr(error))
                stopping.wait(seconds)
        background(loop)


    def ready_after(step):
        def loop():
            while not stopping.is_set():
                try:
                    step()
                    return ready.set()
                except Exception as error:
                    log(step.__name__, repr(error))
                    stopping.wait(1)
        background(loop)


    class Handler(http.server.BaseHTTPRequestHandler):
        protocol_version, timeout, disable_nagle_algorithm = "HTTP/1.1", 5, True

        def log_message(self, *_):
            pass

        def dispatch(self):
            raw = self.rfile.read(int(self.headers.get("Content-Length") or 0))
            for method, pattern, view, status, fields, media in routes:
                match = pattern.fullmatch(self.path.partition("?")[0])
                if not match or method != self.command.replace("HEAD", "GET"):
                    continue
                if fields:
                    try:
                        self.json = json.loads(raw)
                        valid = all(isinstance(self.json[name], str) for name in fields)
                    except (ValueError, KeyError, TypeError):
                        valid = False
                    if not valid:
                        return 400, {"error": "expected JSON with " + ", ".join(fields)}
                try:
                    result = view(self, *match.groups())
                except Exception as error:
                    log(self.command, self.path, repr(error))
                    return (503, {"error": "try again later"}) if isinstance(error, Unavailable) else (500, {"error": "internal"})
                return result if isinstance(result, tuple) else (status, result, media)
            return 404, {"error": "not found"}

        def reply(self, status, content, media="application/json"):
            self.send_response(status)
            self.send_header("Content-Type", media)
            self.send_header("Connection", "close")
            stream = isinstance(content, types.GeneratorType)
            if stream:
                self.send_header("Transfer-Encoding", "chunked")
            else:
                content = (content if isinstance(content, str) else json.dumps(content) + "\n").encode()
                self.send_header("Content-Length", str(len(content)))
            self.end_headers()
            if self.command == "HEAD":
                return
            if not stream:
                return self.wfile.write(content)
            try:
                for piece in map(str.encode, content):
                    self.wfile.write(b"%x\r\n%s\r\n" % (len(piece), piece))
                self.wfile.write(b"0\r\n\r\n")
            finally:
                content.close()

        def do_GET(self):
            try:
                self.reply(*self.dispatch())
            except OSError:  # the client has left
                self.close_connection = True

        do_HEAD = do_POST = do_PUT = do_GET


    class Server(socketserver.ThreadingTCPServer):
        allow_reuse_address, request_queue_size, timeout = True, 128, 1


    def serve(title, links=(), **more):
        """Returns after SIGTERM, once every request has been answered."""
        page = f"<!doctype html><title>{title}</title><h1>{title}</h1>\n" + "".join(
            f'<p><a href="{link}">{link}</a></p>\n' for link in [*links, "/openapi.json"])
        route("GET", "/", "Landing page", media="text/html")(lambda _: page)
        route("GET", "/healthz", "Liveness")(lambda _: {"alive": True})
        route("GET", "/readyz", "Readiness")(lambda _: {"ready": True} if ready.is_set() else (503, {"ready": False}))
        route("GET", "/openapi.json", "This document")(
            lambda _: dict(more, openapi="3.0.3", info={"title": title, "version": "1"}, paths=paths))
        signal.signal(signal.SIGTERM, lambda *_: stopping.set())
        with Server((os.environ.get("BIND", "0.0.0.0"), int(os.environ.get("PORT", 8080))), Handler) as server:
            while not stopping.is_set() or select.select([server], [], [], 0)[0]:
                server.handle_request()
  db.py: |
    """PostgreSQL sessions with deadlines, and a pool that tests them before it lends them."""
    import contextlib, os, queue, select, threading, time
    import psycopg2, psycopg2.extensions
    import kit

    local = threading.local()


    def wait(conn):
        deadline = time.monotonic() + local.seconds
        while (state := conn.poll()) != psycopg2.extensions.POLL_OK:
            sides = ([conn.fileno()], []) if state == psycopg2.extensions.POLL_READ else ([], [conn.fileno()])
            if not any(select.select(*sides, [], max(0, deadline - time.monotonic()))):
                raise psycopg2.OperationalError("the database did not answer in time")


    psycopg2.extensions.set_wait_callback(wait)


    class Session:
        def __init__(self, seconds=2):
            self.seconds, local.seconds = seconds, 2
            try:
                self.conn = psycopg2.connect(os.environ["DATABASE_URL"], options=f"-c statement_timeout={seconds * 1000}")
                self.conn.autocommit = True
            except psycopg2.Error as error:
                raise kit.Unavailable(repr(error))

        def run(self, sql, *values, seconds=None):
            local.seconds = seconds or self.seconds + 0.5
            try:
                cursor = self.conn.cursor()
                cursor.execute(sql, values or None)
                return cursor.fetchall() if cursor.description else []
            except psycopg2.Error as error:
                self.close()
                raise kit.Unavailable(repr(error))

        def close(self):
            self.conn.close()


    pool = queue.LifoQueue()
    for _ in range(int(os.environ.get("POOL_SIZE", 4))):
        pool.put(None)


    @contextlib.contextmanager
    def borrow():
        try:
            session = pool.get(timeout=1)
        except queue.Empty:
            raise kit.Unavailable("no free database connection")
        try:
            if session:
                try:
                    session.run("SELECT 1", seconds=0.5)
                except kit.Unavailable:
                    session = None
            session = session or Session()
            yield session
        finally:
            pool.put(session)


    def run(sql, *values):
        with borrow() as session:
            return session.run(sql, *values)
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: c24-web
  labels:
    app.kubernetes.io/name: c24-web
spec:
  replicas: 2
  selector:
    matchLabels:
      app.kubernetes.io/name: c24-web
  template:
    metadata:
      labels:
        app.kubernetes.io/name: c24-web
      annotations:
        checksum/config: sha256-a2aaafb402d2a766
    spec:
      terminationGracePeriodSeconds: 20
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
        - /usr/bin/python3
        - -B
        - /app/app.py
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
          httpGet:
            path: /healthz
            port: http
          periodSeconds: 1
          timeoutSeconds: 2
          failureThreshold: 120
        readinessProbe:
          httpGet:
            path: /readyz
            port: http
          periodSeconds: 2
          timeoutSeconds: 2
          failureThreshold: 3
        ports:
        - name: http
          containerPort: 8080
        livenessProbe:
          httpGet:
            path: /healthz
            port: http
          periodSeconds: 5
          timeoutSeconds: 2
          failureThreshold: 6
        env:
        - name: DATABASE_URL
          value: postgresql://app@c24-db:5432/postgres?sslmode=disable&gssencmode=disable
        lifecycle:
          preStop:
            exec:
              command:
              - /bin/sleep
              - '5'
      volumes:
      - name: app
        configMap:
          name: c24-web
      - name: tmp
        emptyDir: {}
      dnsConfig:
        options:
        - name: timeout
          value: '1'
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
          - weight: 100
            podAffinityTerm:
              topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  app.kubernetes.io/name: c24-web
  strategy:
    type: RollingUpdate
    rollingUpdate:
      maxUnavailable: 0
      maxSurge: 1
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: c24-web
  labels:
    app.kubernetes.io/name: c24-web
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: c24-web
---
apiVersion: v1
kind: Service
metadata:
  name: c24-web
  labels:
    app.kubernetes.io/name: c24-web
spec:
  type: NodePort
  selector:
    app.kubernetes.io/name: c24-web
  ports:
  - name: http
    port: 80
    targetPort: http
    nodePort: 30024
