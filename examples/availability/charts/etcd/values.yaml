image: registry.k8s.io/etcd:3.6.8-0
replicas: 3
quotaMiB: 256 # the setting that the upgrades change
partition: 0 # an upgrade leaves the members with a lower ordinal as they are
maxUnavailable: 1
storageClass: null # the cluster's default
firstNodePort: 30091 # each member has one
