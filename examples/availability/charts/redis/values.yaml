image: docker.io/library/redis:7
appendOnly: true
directory: /data # the persistent volume
readFrom: replica
resumeJobs: true
storageClass: null # the cluster's default
nodePorts: {writes: 30094, reads: 30095}
