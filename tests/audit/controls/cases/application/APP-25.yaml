objects:
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: web, namespace: shop}
  spec:
    replicas: 2
    selector: {matchLabels: {app: web}}
    template:
      metadata: {labels: {app: web}}
      spec:
        volumes: [{name: v, persistentVolumeClaim: {claimName: files}}]
        containers:
        - name: web
          image: registry.example/web:1
          volumeMounts: [{name: v, mountPath: /files}]

cases:
  # One replica may have a volume to itself
  passes-database-with-a-claim:
    change:
      Deployment shop/web spec.replicas: 1
      Deployment shop/web spec.template.spec.containers:
      - {name: web, image: postgres:18, volumeMounts: [{name: v, mountPath: /var/lib/postgresql/data}]}
    add:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata: {name: files, namespace: shop}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}

  passes-read-only-and-devices:
    change:
      Deployment shop/web spec.template.spec.volumes:
      - {name: v, hostPath: {path: /etc/ssl}}
      - {name: s, hostPath: {path: /opt/agent/s.sock, type: Socket}}
      - {name: t, emptyDir: {}}
      Deployment shop/web spec.template.spec.containers[0].volumeMounts:
      - {name: v, mountPath: /certs, readOnly: true}
      - {name: s, mountPath: /run/s}
      - {name: t, mountPath: /tmp}

  passes-shared-claim:
    add:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata: {name: files, namespace: shop}
      spec: {accessModes: [ReadWriteOnce, ReadWriteMany], resources: {requests: {storage: 1Gi}}}

  fails-claim-of-one-node:
    add:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata: {name: files, namespace: shop}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
    finds: Deployment shop/web volumes[0].persistentVolumeClaim ReadWriteOnce

  # Whatever the image is called
  fails-database-in-an-emptydir:
    change:
      Deployment shop/web spec.replicas: 1
      Deployment shop/web spec.template.spec:
        volumes: [{name: v, emptyDir: {}}]
        containers:
        - {name: web, image: registry.example/our-database:1, volumeMounts: [{name: v, mountPath: /var/lib/mysql/data}]}
    finds: Deployment shop/web volumes[0].emptyDir /var/lib/mysql/data

  fails-database-in-the-container:
    change:
      Deployment shop/web spec.replicas: 1
      Deployment shop/web spec.template.spec: {containers: [{name: web, image: docker.io/library/postgres:18@sha256:0}]}
    finds: Deployment shop/web containers[0].volumeMounts postgres

  fails-node-directory:
    change:
      Deployment shop/web spec.template.spec.volumes: [{name: v, hostPath: {path: /srv/files}}]
    finds: Deployment shop/web volumes[0].hostPath.path /srv/files

  # /data may be anything, but not ZooKeeper's
  fails-registry-in-an-emptydir:
    change:
      Deployment shop/web spec.replicas: 3
      Deployment shop/web spec.template.spec:
        volumes: [{name: v, emptyDir: {}}]
        containers: [{name: web, image: zookeeper:3.9, volumeMounts: [{name: v, mountPath: /data}]}]
    finds: Deployment shop/web containers[0].volumeMounts zookeeper

  skips-statefulset-and-daemonset:
    change:
      Deployment shop/web kind: StatefulSet
      Deployment shop/web spec.template.spec: {containers: [{name: web, image: postgres:18}]}
    add:
    - apiVersion: apps/v1
      kind: DaemonSet
      metadata: {name: agent, namespace: shop}
      spec:
        selector: {matchLabels: {app: agent}}
        template:
          metadata: {labels: {app: agent}}
          spec:
            volumes: [{name: v, hostPath: {path: /srv}}]
            containers:
            - name: agent
              image: registry.example/web:1
              volumeMounts: [{name: v, mountPath: /files}]

  unknown-claim-not-here: {}
