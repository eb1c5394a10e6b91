"""The fixed thresholds of controls, which are the same for every cluster.

To accept an object that does not meet a threshold, a user adds a waiver to the policy.
"""

MIN_API_SERVERS = 2
MIN_ETCD_MEMBERS = 3
MIN_ENDPOINTS = 2
MIN_NODES_PER_SERVICE = 2
MIN_QUORUM = 3  # the fewest members whose majority survives a failure
MIN_REPLICATION = 3  # replicas of each message
MIN_IN_SYNC = 2  # copies that exist before a message is acknowledged
MIN_ALERTMANAGERS = 3
MIN_HUB_REPLICAS = 3  # of each controller of a multi-cluster hub
ABANDONED_LEASE_S = 86_400  # the age from which an add-on's Lease without a holder is a leftover
MAX_WEBHOOK_TIMEOUT_S = 10
MIN_CERTIFICATE_DAYS = 30
MAX_DATABASE_RATIO = 0.8  # the share of etcd's quota
MAX_FRAGMENTATION = 0.5  # the unused share of etcd's database file
MIN_EXEC_PERIOD_S = 5  # an exec probe starts a process each time
DRAIN_S = 5  # for a pod to finish its open requests
RECENT_CRASH_S = 86_400
MAX_BACKOFF_LIMIT = 10
MAX_DNS_S = 0.5  # over TCP, through the API server
REQUESTS_PER_ENDPOINT_S = 2  # decides how fast consecutive errors add up
MAX_RETRY_ATTEMPTS = 3
KUBEVELA_CORES = 0.5  # for up to the policy's `lifecycle.controller_applications`
KUBEVELA_MEMORY_BYTES = 200e6
