objects:
- apiVersion: evenkeel.dev/v1
  kind: Evidence
  metadata: {name: etcd}
  data:
    members:
    - {ID: 1, name: "master-1", isLearner: false}
    - {ID: 2, name: "master-2", isLearner: false}
    - {ID: 3, name: "master-3", isLearner: false}
    statuses: []

cases:
  passes-three: {}

  fails-even:
    change:
      Evidence etcd data.members[3]: {ID: 4, name: master-4, isLearner: false}
    finds: etcd 4 even

  fails-learner:
    change:
      Evidence etcd data.members[3]: {ID: 4, name: master-4, isLearner: true}
    finds: etcd master-4 isLearner

  fails-never-started:
    change:
      Evidence etcd data.members[3]: {ID: 4, name: "", isLearner: false}
    finds: etcd name never

  fails-one:
    change:
      Evidence etcd data.members: [{ID: 1, name: master-1, isLearner: false}]
    finds: etcd 1 wanted 3

  skips-managed:
    change:
      Evidence etcd data: {unreadable: exec refused (403)}
    profile: managed

  unknown-not-allowed-to-ask:
    change:
      Evidence etcd data: {unreadable: exec refused (403)}
