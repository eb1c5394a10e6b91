objects:
- apiVersion: evenkeel.dev/v1
  kind: Evidence
  metadata: {name: etcd}
  data:
    members:
    - {ID: 1, name: "master-1", peerURLs: ["https://10.0.0.1:2380"]}
    - {ID: 2, name: "master-2", peerURLs: ["https://10.0.0.2:2380"]}
    - {ID: 3, name: "master-3", peerURLs: ["https://10.0.0.3:2380"]}
    statuses:
    - Endpoint: x
      Status: {header: {member_id: 1}, leader: 1, dbSize: 1707249500, dbSizeInUse: 1073741824, dbSizeQuota: 2147483648}
    alarms: []

cases:
  passes-below: {}

  passes-small-and-fragmented:
    change:
      Evidence etcd data.statuses[0].Status.dbSize: 94371840
      Evidence etcd data.statuses[0].Status.dbSizeInUse: 10485760

  fails-fragmented:
    change:
      Evidence etcd data.statuses[0].Status.dbSize: 209715200
      Evidence etcd data.statuses[0].Status.dbSizeInUse: 94371840
    finds: etcd master-1 unused

  fails-near-the-quota:
    change:
      Evidence etcd data.statuses[0].Status.dbSize: 1825361100
      Evidence etcd data.statuses[0].Status.dbSizeInUse: 1717986918
    finds: etcd master-1 status.dbSize

  # It reports no quota, so 2 GiB is assumed
  fails-near-the-quota-of-an-older-etcd:
    change:
      Evidence etcd data.statuses:
      - Endpoint: x
        Status: {header: {member_id: 1}, leader: 1, dbSize: 1825361100, dbSizeInUse: 1717986918, dbSizeQuota: 0}
    finds: etcd master-1 status.dbSize

  unknown-not-allowed-to-ask:
    change:
      Evidence etcd data: {unreadable: exec refused (403)}
