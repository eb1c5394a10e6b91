objects:
- apiVersion: evenkeel.dev/v1
  kind: Evidence
  metadata: {name: etcd-metrics}
  data:
    etcd-master-1:
      "etcd_disk_wal_fsync_duration_seconds_bucket{le=\"0.004\"}": 9000
      "etcd_disk_wal_fsync_duration_seconds_bucket{le=\"0.008\"}": 9950
      "etcd_disk_wal_fsync_duration_seconds_bucket{le=\"0.016\"}": 9990
      "etcd_disk_wal_fsync_duration_seconds_bucket{le=\"+Inf\"}": 10000
      "etcd_disk_backend_commit_duration_seconds_bucket{le=\"0.016\"}": 9900
      "etcd_disk_backend_commit_duration_seconds_bucket{le=\"0.032\"}": 9990
      "etcd_disk_backend_commit_duration_seconds_bucket{le=\"+Inf\"}": 10000

cases:
  passes-fast: {}

  fails-commit:
    change:
      Evidence etcd-metrics data.etcd-master-1[etcd_disk_backend_commit_duration_seconds_bucket{le="0.016"}]: 9000
    finds: etcd etcd-master-1 backend commit

  fails-fsync:
    change:
      Evidence etcd-metrics data.etcd-master-1:
        etcd_disk_wal_fsync_duration_seconds_bucket{le="0.008"}: 9000
        etcd_disk_wal_fsync_duration_seconds_bucket{le="0.016"}: 9990
        etcd_disk_wal_fsync_duration_seconds_bucket{le="+Inf"}: 10000
        etcd_disk_backend_commit_duration_seconds_bucket{le="0.016"}: 9950
        etcd_disk_backend_commit_duration_seconds_bucket{le="+Inf"}: 10000
    finds: etcd etcd-master-1 WAL fsync

  skips-managed:
    objects:
    - apiVersion: v1
      kind: Node
      metadata: {name: worker-1, labels: {kubernetes.io/hostname: worker-1}}
      status:
        conditions: [{type: Ready, status: "True"}]
        addresses: [{type: InternalIP, address: 10.0.0.1}]
    profile: managed

  unknown-too-few:
    change:
      Evidence etcd-metrics data.etcd-master-1:
        etcd_disk_wal_fsync_duration_seconds_bucket{le="0.004"}: 90
        etcd_disk_wal_fsync_duration_seconds_bucket{le="+Inf"}: 100
        etcd_disk_backend_commit_duration_seconds_bucket{le="0.004"}: 90
        etcd_disk_backend_commit_duration_seconds_bucket{le="+Inf"}: 100
