# A Cluster of CloudNativePG, in which a standby confirms every write. The operator comes from its project's own manifest.
apiVersion: v1
kind: Namespace
metadata: {name: ledger}
---
apiVersion: postgresql.cnpg.io/v1
kind: Cluster
metadata: {name: db, namespace: ledger}
spec:
  instances: 3
  imageName: localhost/postgresql:15
  imagePullPolicy: IfNotPresent
  # By default, a primary that returns from a partition waits three minutes for its dead connections to close.
  smartShutdownTimeout: 5
  postgresql:
    synchronous: {method: any, number: 1}
    parameters: {jit: "off", shared_buffers: 32MB}
  storage: {size: 1Gi, storageClass: local}
  resources:
    requests: {cpu: 20m, memory: 128Mi}
    limits: {memory: 512Mi}
---
# The primary, for clients on this machine. The Secret db-app has the password of the user and database `app`.
apiVersion: v1
kind: Service
metadata: {name: db-writes, namespace: ledger}
spec:
  type: NodePort
  selector: {cnpg.io/cluster: db, cnpg.io/instanceRole: primary}
  ports: [{name: postgres, port: 5432, nodePort: 30083}]
