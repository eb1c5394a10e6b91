# A secret in every place where people put one. Each `§` becomes a word of its own, which no file may hold.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: shop
  namespace: shop
  annotations:
    note: "§"
    kubectl.kubernetes.io/last-applied-configuration: >-
      {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "shop", "annotations": {"note": "§"}},
      "spec": {"replicas": 3, "template": {"spec": {"containers": [{"name": "shop", "image": "shop:1", "args": ["§"],
      "env": [{"name": "MODE", "value": "§"}, {"name": "GONE", "value": "§"}],
      "readinessProbe": {"httpGet": {"path": "/§", "port": 80, "httpHeaders": [{"name": "Authorization", "value": "§"}]}}},
      {"name": "gone", "image": "gone:1", "env": [{"name": "A", "value": "§"}]}]}}}}
spec:
  replicas: 2
  selector: {matchLabels: {app: shop}}
  template:
    metadata: {labels: {app: shop}, annotations: {vault: "§"}}
    spec:
      imagePullSecrets: [{name: registry}]
      initContainers:
        - {name: wait, image: "busybox:1", command: [sh, -c, "until redis-cli -a § -h cache ping; do sleep 1; done"]}
      containers:
        - name: shop
          image: shop:1
          command: [shop, "--password=§", "--requirepass", "§", "-p", "§", "postgres://user:§@10.1.2.3:5432/shop?key=§"]
          args: ["§", "-Dspring.password=§", "--header=Authorization: Bearer §"]
          env:
            - {name: DB_PASSWORD, value: "§"}
            - {name: MODE, value: "§"}
            - {name: QUEUE_URL, value: "amqp://user:§@10.1.2.4:5672/§"}
            - {name: JAVA_OPTS, value: "-Xmx100g -Dtoken=§"}
            - {name: SPRING_PROFILES_ACTIVE, value: "prod,§"}
          resources: {limits: {memory: 1Gi}}
          readinessProbe:
            httpGet: {path: "/ready?token=§", port: 80, httpHeaders: [{name: Authorization, value: "Bearer §"}]}
          livenessProbe: {exec: {command: [curl, "http://x:§@localhost/§"]}}
          lifecycle: {preStop: {exec: {command: [curl, "https://hooks.example/§"]}}}
status:
  conditions: [{type: Progressing, status: "False", reason: Failed, message: "pull from https://u:§@registry/?key=§ failed: Bearer §"}]
---
apiVersion: v1
kind: Pod
metadata: {name: shop-1, namespace: shop, labels: {app: shop}}
spec: {nodeName: node, containers: [{name: shop, image: "shop:1", args: ["§"], env: [{name: X, value: "§"}]}]}
status:
  phase: Pending
  containerStatuses:
    - {name: shop, state: {waiting: {reason: ImagePullBackOff, message: "token § refused"}}}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: settings, namespace: shop, annotations: {why: "§"}}
data:
  password: "§"
  plain: "§"
  ENVIRONMENT: "prod-§"
  redis.conf: "maxmemory 100mb\nrequirepass §\nmasterauth §\nreplicaof 10.1.2.3 6379\n"
  application.yml: "spring:\n  datasource:\n    url: jdbc:mysql://10.1.2.3/x?password=§\n    password: §\n  other: §\n"
  key.pem: "-----BEGIN PRIVATE KEY-----\n§\n§\n-----END PRIVATE KEY-----\n"
  config.json: '{"auths": {"registry.example": {"auth": "§"}}, "memory-limit": "100Gi", "note": "§"}'
  prometheus.yml: "scrape_configs:\n  - {job_name: x, basic_auth: {username: u, password: §}, bearer_token: §}\n"
  fluent.conf: "<source>\n  @type tail\n  password §\n</source>\n<match **>\n  @type http\n  endpoint https://u:§@logs/§\n</match>\n"
  kubeconfig: "clusters: [{cluster: {server: 'https://u:§@10.0.0.1:6443'}}]\nusers: [{user: {token: §}}]\n"
---
apiVersion: v1
kind: Secret
metadata:
  name: credentials
  namespace: shop
  annotations: {old: "§", kubectl.kubernetes.io/last-applied-configuration: '{"stringData": {"a": "§"}}'}
data: {a: "§"}
stringData: {b: "§"}
---
apiVersion: batch/v1
kind: CronJob
metadata: {name: backup, namespace: shop}
spec:
  schedule: "0 3 * * *"
  jobTemplate:
    spec:
      template:
        spec: {containers: [{name: dump, image: "mysql:8", command: [sh, -c, "mysqldump -p§ --all-databases"]}]}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: shop
  namespace: shop
  annotations:
    nginx.ingress.kubernetes.io/auth-url: "https://auth.example/?key=§"
    nginx.ingress.kubernetes.io/configuration-snippet: 'proxy_set_header Authorization "Basic §";'
spec:
  ingressClassName: nginx
  rules: [{host: shop.example, http: {paths: [{path: "/§", backend: {service: {name: shop, port: {number: 80}}}}]}}]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata: {name: guard}
webhooks:
  - name: guard.example
    clientConfig: {url: "https://u:§@guard.example/§?key=§"}
    failurePolicy: Fail
    rules: [{apiGroups: ["*"], apiVersions: ["*"], operations: ["*"], resources: ["*"]}]
    matchConditions: [{name: x, expression: "request.userInfo.username != '§'"}]
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: files}
provisioner: example.com/files
parameters: {adminPassword: "§", mount: "user=x,pass=§"}
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: shop, namespace: shop}
spec:
  hosts: [shop]
  http:
    - route: [{destination: {host: shop}, headers: {request: {set: {Authorization: "Bearer §", X-Note: "§"}}}}]
      match: [{headers: {x-key: {exact: "§"}}}]
---
apiVersion: networking.istio.io/v1alpha3
kind: EnvoyFilter
metadata: {name: lua, namespace: shop}
spec: {configPatches: [{patch: {value: {inline_code: 'handle:headers():add("x", "§")'}}}]}
---
apiVersion: argoproj.io/v1alpha1
kind: Application
metadata: {name: shop, namespace: argocd}
spec:
  project: default
  destination: {server: "https://kubernetes.default.svc", namespace: shop}
  source:
    repoURL: "https://git:§@git.example/shop.git"
    targetRevision: HEAD
    helm: {values: "password: §\nother: §\n", parameters: [{name: password, value: "§"}, {name: level, value: "§"}]}
status: {conditions: [{type: ComparisonError, message: "https://git:§@git.example: §"}]}
---
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {name: shop, namespace: shop}
spec: {values: {password: "§", nested: {list: ["§", {deep: "§"}]}}}
---
apiVersion: traefik.io/v1alpha1
kind: Middleware
metadata: {name: login, namespace: shop}
spec: {basicAuth: {users: ["admin:§"]}, headers: {customRequestHeaders: {Authorization: "§"}}}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata: {name: rules, namespace: shop}
spec: {groups: [{name: a, rules: [{alert: A, expr: 'up{token="§"} == 0', annotations: {runbook: "https://x/?key=§"}}]}]}
