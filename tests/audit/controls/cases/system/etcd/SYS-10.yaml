objects:
- apiVersion: evenkeel.dev/v1
  kind: Evidence
  metadata: {name: etcd}
  data:
    members:
    - {ID: 1, name: "master-1", isLearner: false}
    - {ID: 2, name: "master-2", isLearner: false}
    - {ID: 3, name: "master-3", isLearner: false}
    statuses:
    - Endpoint: https://10.0.0.1:2379
      Status: {header: {member_id: 1}, leader: 2, raftTerm: 7, raftIndex: 900, raftAppliedIndex: 900}
    - Endpoint: https://10.0.0.2:2379
      Status: {header: {member_id: 2}, leader: 2, raftTerm: 7, raftIndex: 905, raftAppliedIndex: 905}
    - Endpoint: https://10.0.0.3:2379
      Status: {header: {member_id: 3}, leader: 2, raftTerm: 7, raftIndex: 903, raftAppliedIndex: 899}

cases:
  passes-agreed: {}

  fails-lagging:
    change:
      Evidence etcd data.statuses[0].Status:
        header: {member_id: 1}
        leader: 2
        raftTerm: 7
        raftIndex: 5900
        raftAppliedIndex: 5900
      Evidence etcd data.statuses[1].Status.raftAppliedIndex: 5905
      Evidence etcd data.statuses[2].Status:
        header: {member_id: 3}
        leader: 2
        raftTerm: 7
        raftIndex: 905
        raftAppliedIndex: 4
    finds: etcd master-3 behind

  fails-no-leader-known:
    change:
      Evidence etcd data.statuses[2].Status.leader: 0
    finds: etcd master-3 status.leader

  fails-silent-member:
    change:
      Evidence etcd data.statuses[2]: null
    finds: etcd master-3 respond

  fails-two-leaders:
    change:
      Evidence etcd data.statuses[2].Status.leader: 3
      Evidence etcd data.statuses[2].Status.raftTerm: 6
    finds:
    - etcd status.leader 2 leaders
    - etcd status.raftTerm

  unknown-not-allowed-to-ask:
    change:
      Evidence etcd data: {unreadable: exec refused (403)}
