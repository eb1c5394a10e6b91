"""The codes that identify the cause of a cell in the failure matrix.

Program logic compares these codes and not the explanatory texts, so the texts can be reworded safely.
"""

from __future__ import annotations

from enum import StrEnum


class CauseCode(StrEnum):
    """The kind of a cause. With the cause's object, it identifies the cause from one run to the next."""

    # Too few pods, or pods that fail together
    SINGLE_REPLICA = "single-replica"
    UNMANAGED_POD = "unmanaged-pod"
    NO_RULE_BETWEEN_WORKLOADS = "no-rule-between-workloads"
    KEPT_ON_ONE_NODE = "kept-on-one-node"
    COLOCATED_PODS = "colocated-pods"
    NO_SPREAD_RULE = "no-spread-rule"
    ON_SPOT_NODES = "on-spot-nodes"
    SELECTS_ONE_POD = "selects-one-pod"
    SINGLE_READY_POD = "single-ready-pod"
    ADDRESSED_BY_POD_NAME = "addressed-by-pod-name"
    SINGLE_NODE = "single-node"

    # Pods that are replaced late or never
    CONTROL_PLANE_DOWN = "control-plane-down"
    EVICTIONS_SUSPENDED = "evictions-suspended"
    PREEMPTED = "preempted"
    CANNOT_START_PODS = "cannot-start-pods"
    WAITS_FOR_UNREADY_POD = "waits-for-unready-pod"
    LONG_TOLERATION = "long-toleration"
    STATEFULSET_POD_NOT_REPLACED = "statefulset-pod-not-replaced"
    DAEMONSET_POD_NOT_REPLACED = "daemonset-pod-not-replaced"
    NODE_LOCAL_VOLUME = "node-local-volume"
    DATA_ON_HOST = "data-on-host"
    VOLUME_STILL_ATTACHED = "volume-still-attached"
    ZONAL_VOLUME = "zonal-volume"
    QUOTA_EXCEEDED = "quota-exceeded"
    QUOTA_NEEDS_VALUE = "quota-needs-value"
    UNSCHEDULABLE_REPLACEMENT = "unschedulable-replacement"
    PINNED_TO_NODE = "pinned-to-node"
    INIT_CONTAINER_WAITS = "init-container-waits"
    WEBHOOK_DEADLOCK = "webhook-deadlock"
    WEBHOOK_DOWN = "webhook-down"

    # Replacements that start and don't serve
    COMES_BACK_SEALED = "comes-back-sealed"
    COMES_BACK_EMPTY = "comes-back-empty"
    CANNOT_REJOIN = "cannot-rejoin"
    COLD_START_DEADLOCK = "cold-start-deadlock"
    SINGLE_COPY_VOLUME = "single-copy-volume"

    # Drains
    DO_NOT_DISRUPT = "do-not-disrupt"
    DRAIN_DEADLINE = "drain-deadline"
    NEVER_EVICTED = "never-evicted"
    NO_NEW_NODE = "no-new-node"
    BUDGET_BLOCKS_EVICTIONS = "budget-blocks-evictions"
    LAX_DISRUPTION_BUDGET = "lax-disruption-budget"
    OVERLAPPING_BUDGETS = "overlapping-budgets"
    NO_DISRUPTION_BUDGET = "no-disruption-budget"

    # Updates
    PAUSED_ROLLOUT = "paused-rollout"
    STALLED_ROLLOUT = "stalled-rollout"
    SELECTS_ONE_REVISION = "selects-one-revision"
    DAEMONSET_UPDATES_ALL_PODS = "daemonset-updates-all-pods"
    VOLUME_BLOCKS_UPDATE = "volume-blocks-update"
    SURGE_POD_OPENS_DATA = "surge-pod-opens-data"
    UNSCHEDULABLE_SURGE_POD = "unschedulable-surge-pod"
    UPDATE_STOPS_ALL_PODS = "update-stops-all-pods"
    UPDATE_STOPS_SINGLETON = "update-stops-singleton"

    # Requests to pods that can't serve them
    SLOW_NODE_FAILURE_DETECTION = "slow-node-failure-detection"
    LOCAL_ROUTING = "local-routing"
    NO_NODE_HEALTH_CHECK = "no-node-health-check"
    NO_READINESS_PROBE = "no-readiness-probe"
    NO_READINESS_GATE = "no-readiness-gate"
    STOPS_BEFORE_DEREGISTRATION = "stops-before-deregistration"
    KILLED_WHILE_REGISTERED = "killed-while-registered"
    NO_SHUTDOWN_DELAY = "no-shutdown-delay"
    RECONNECT_BACKOFF = "reconnect-backoff"
    SLOW_PROXY_RELOAD = "slow-proxy-reload"
    GRACE_PERIOD_TOO_SHORT = "grace-period-too-short"
    CONNECTION_STAYS_OPEN = "connection-stays-open"
    PROXY_EXITS_FIRST = "proxy-exits-first"
    NODE_AGENT_RESTARTS = "node-agent-restarts"

    # Load
    OVERLOAD = "overload"

    # Leaders and quorums
    LEADER_ELECTION = "leader-election"
    SLOW_REROUTING = "slow-rerouting"
    QUORUM_LOST = "quorum-lost"
    LEADER_HANDOVER = "leader-handover"
    FAILOVER = "failover"
    NO_PROMOTION = "no-promotion"
    PRIMARY_RESTARTED = "primary-restarted"

    # The control plane
    SINGLE_API_SERVER = "single-api-server"
    ETCD_LEADER_ELECTION = "etcd-leader-election"
    ETCD_IN_ONE_ZONE = "etcd-in-one-zone"
    TOO_FEW_ETCD_MEMBERS = "too-few-etcd-members"
    LOAD_BALANCER_FAILOVER = "load-balancer-failover"
    SINGLE_LOAD_BALANCER = "single-load-balancer"
    SINGLE_CONTROLLER = "single-controller"

    # Requests that fail without any disruption
    MISSING_ROUTE_SERVICE = "missing-route-service"
    WRONG_ROUTE_PORT = "wrong-route-port"
    WRONG_BACKEND_PROTOCOL = "wrong-backend-protocol"
    NO_NODE_PORT = "no-node-port"
    ROUTE_NOT_ACCEPTED = "route-not-accepted"
    ROUTE_WITHOUT_WEIGHT = "route-without-weight"
    GATEWAY_NOT_PROGRAMMED = "gateway-not-programmed"
    MUTUAL_TLS_REQUIRED = "mutual-tls-required"
    CERTIFICATE_FOR_OTHER_HOST = "certificate-for-other-host"
    CERTIFICATE_EXPIRED = "certificate-expired"
    CERTIFICATE_NOT_RENEWED = "certificate-not-renewed"
    WRONG_TLS_SECRET = "wrong-tls-secret"
    SELECTS_NO_POD = "selects-no-pod"
    FOREIGN_PODS = "foreign-pods"
    NO_LOCAL_ENDPOINT = "no-local-endpoint"
    BLOCKED_BY_NETWORK_POLICY = "blocked-by-network-policy"
    BLOCKED_BY_MESH_POLICY = "blocked-by-mesh-policy"
    WRONG_ADDRESS = "wrong-address"
    WRONG_TARGET_PORT = "wrong-target-port"

    # Causes that the simulation does not find
    DOWN_NOW = "down-now"
    NOT_PREDICTED = "not-predicted"
    OVER_LIMIT = "over-limit"
    SEEN_IN_REHEARSAL = "seen-in-rehearsal"


TERMINATION_RACES = frozenset(
    {
        CauseCode.NO_SHUTDOWN_DELAY,
        CauseCode.GRACE_PERIOD_TOO_SHORT,
        CauseCode.SLOW_PROXY_RELOAD,
        CauseCode.RECONNECT_BACKOFF,
    }
)
"""The causes of a cell in which enough pods stay Ready, but requests may still be sent to one that has stopped."""
