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
    - {Endpoint: x, Status: {header: {member_id: 1}, leader: 1, dbSize: 1, dbSizeInUse: 1, dbSizeQuota: 2147483648}}
    alarms: []

cases:
  passes-none: {}

  fails-nospace:
    change:
      Evidence etcd data.statuses: []
      Evidence etcd data.alarms: [{memberID: 2, alarm: 1}]
    finds: etcd master-2 NOSPACE

  fails-status-error:
    change:
      Evidence etcd data.statuses[0].Status.errors: [alarm:CORRUPT]
    finds: etcd master-1 status.errors CORRUPT

  unknown-not-allowed-to-ask:
    change:
      Evidence etcd data: {unreadable: exec refused (403)}
