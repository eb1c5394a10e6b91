"""The invariants of the HA core for the cluster: its control plane, leader election, etcd's quorum and DNS."""

from __future__ import annotations

from evenkeel.testing import ClusterDNS, ControlPlane, Etcd, Expect, Profile, check_ready_pods, control

MIN_CONTROL_PLANES = 3
MIN_ETCD_MEMBERS = 3
ALARM_NAMES: dict[int | str, str] = {1: "NOSPACE", 2: "CORRUPT"}


@control(
    "SYS-01",
    "At least three control-plane nodes are Ready",
    severity="high",
    needs_nodes=True,
    live=True,
    reason="etcd needs a majority of its members: three members survive the loss of one, two or one survive none.",
    remedy="Add control-plane nodes until there are three, on machines that don't fail together; repair those that "
    "are NotReady.",
)
def test_three_control_plane_nodes_are_ready(control_plane: ControlPlane, expect: Expect) -> None:
    """At least three nodes with the label node-role.kubernetes.io/control-plane (or master) must be Ready. The control
    is not applicable to a managed control plane, and unknown if no node has the label.
    """
    nodes = control_plane.nodes
    path = "nodes[control-plane].status.conditions[Ready]"
    ready = [node.name for node in nodes if node.ready]
    not_ready = [node.name for node in nodes if not node.ready]
    unit = "Ready control-plane node(s)" + (f" (not Ready: {', '.join(not_ready)})" if not_ready else "")
    expect.at_least("cluster", len(ready), MIN_CONTROL_PLANES, unit, path=path, value=ready)


@control(
    "SYS-02",
    "Every control-plane node runs API server, controller-manager, scheduler and, where it is stacked, etcd",
    severity="high",
    live=True,
    reason="A control-plane node that lacks a component can't take over when the others fail.",
    remedy="Find out why the component's static pod on this node is not Ready, or join the node again with kubeadm.",
)
def test_control_plane_nodes_run_every_component(control_plane: ControlPlane, expect: Expect) -> None:
    """Each control-plane node must have a Ready pod of each component in kube-system. An etcd pod is expected on each
    node if one runs on any of them, or if an API server uses an etcd at its own node's address. The result is unknown
    if no component runs as a pod, as in k3s.
    """
    required = ["kube-apiserver", "kube-controller-manager", "kube-scheduler"]
    required += ["etcd"] if control_plane.has_stacked_etcd else []
    for node in control_plane.nodes:
        for component in required:
            pods = [pod for pod in control_plane.pods(component) if pod.spec.node_name == node.name]
            message = f"{component} {'is not Ready' if pods else 'does not run'} on this node"
            expect(node, any(pod.ready for pod in pods), message, path="pods", value=component)


@control(
    "SYS-05",
    "Control-plane components use leader election, and no remote control-plane node's API server",
    severity="high",
    live=True,
    reason="Without leader election two controller-managers act at once. Bound to one remote API server, they fail "
    "with it.",
    remedy="Remove --leader-elect=false (the default is true); let --master, or the kubeconfig, name the local API "
    "server or the load balancer's address.",
)
def test_leader_election_is_on(control_plane: ControlPlane, expect: Expect) -> None:
    """On every pod of kube-controller-manager, kube-scheduler and cloud-controller-manager, --leader-elect must be
    absent or true, and --master, if set, must not name another control-plane node. The API does not expose a static
    pod's kubeconfig, and the report notes that. Settings in a --config file can't be seen either. With such a file and
    without the flag, only the Lease shows whether there is an election (SYS-06).
    """
    control_plane.nodes  # noqa: B018 - ends the control as unknown if no node belongs to the control plane
    for component in ("kube-controller-manager", "kube-scheduler", "cloud-controller-manager"):
        for pod in control_plane.pods(component):
            flags = control_plane.flags(pod)
            leader_elect = flags.get("leader-elect", "true")
            message = "runs without leader election: two replicas would act at once"
            expect(pod, leader_elect.lower() in ("true", "1", "t"), message, path="--leader-elect", value=leader_elect)
            if flags.get("master"):
                remote = control_plane.remote_api_server(pod)
                message = "uses the API server of another control-plane node"
                expect(pod, not remote, message, path="--master", value=remote)
            elif "kubeconfig" in flags:
                expect.note(
                    "not checked: which API server these components use, since their kubeconfigs are files on the nodes"
                )


@control(
    "SYS-09",
    "etcd has an odd number, at least three, of started voting members",
    severity="high",
    needs_nodes=True,
    live=True,
    reason="etcd needs a majority: three members survive the loss of one, and so do four. A learner doesn't vote.",
    remedy="Run three or five members; promote a learner or remove it; start a member that never joined, or remove it.",
)
def test_odd_number_of_voting_members(etcd: Etcd, expect: Expect) -> None:
    """Every member in `etcdctl member list` must have started (it has a name) and must not be a learner. The number of
    voting members must be odd and at least three. The result is unknown if etcd can't be queried.
    """
    for member in etcd.members:
        expect(member, member.name, "was added but never started", path="name", value=member.name)
        message = "is a learner: it has no vote and does not count towards the quorum"
        expect(member, not member.learner, message, path="isLearner", value=True)
    voting = [member.name for member in etcd.members if member.is_voter]
    expect.at_least("etcd", len(voting), MIN_ETCD_MEMBERS, "voting member(s)", path="members", value=voting)
    message = f"{len(voting)} voting members: an even number survives no more failures than one member fewer"
    expect("etcd", len(voting) % 2 == 1, message, path="members", value=voting)


@control(
    "SYS-10",
    "All etcd members respond, agree on one leader and term, and keep up with the log",
    severity="high",
    live=True,
    reason="A member that is down or lags behind can't replace another: the next failure may cost the quorum.",
    remedy="Check the member named: is it running, is its disk slow, can it reach port 2380 of the others?",
)
def test_members_agree_on_leader_and_term(etcd: Etcd, profile: Profile, expect: Expect) -> None:
    """In `etcdctl endpoint status --cluster`, every started member must respond. All must report the same raft term and
    the same leader, which must be a member. None may be more than the policy's `etcd.max_applied_lag` entries behind
    the longest log.
    """
    statuses = [status for _, status in etcd.responding_members]
    highest_index = max((status.raft_index for status in statuses), default=0)
    max_lag = profile.etcd.max_applied_lag
    for member in etcd.members:
        status = etcd.statuses.get(member.id)
        if status is not None and member.name:
            expect(member, status.leader, "reports no leader", path="status.leader", value=status.leader)
            lag = highest_index - status.raft_applied_index
            message = f"is {lag} Raft log entries behind, the limit is {max_lag}"
            expect(member, lag <= max_lag, message, path="status.raftAppliedIndex", value=lag)
        elif member.name:  # SYS-09 reports members without a name
            expect(member, False, "does not respond", path="status")
    leaders = sorted({etcd.name(status.leader) for status in statuses if status.leader})
    message = f"members report {len(leaders)} leaders instead of one: {', '.join(leaders) or 'none'}"
    expect("etcd", len(leaders) == 1, message, path="status.leader", value=leaders)
    terms = sorted({status.raft_term for status in statuses})
    expect("etcd", len(terms) == 1, f"members disagree on the Raft term: {terms}", path="status.raftTerm", value=terms)


@control(
    "SYS-11",
    "etcd raises no alarm",
    severity="high",
    live=True,
    reason="With NOSPACE etcd refuses every write to the cluster; CORRUPT means that members hold different data.",
    remedy="NOSPACE: compact, defragment, raise --quota-backend-bytes, then `etcdctl alarm disarm`. CORRUPT: replace "
    "the member named.",
    source="etcd: Maintenance, Space quota",
)
def test_no_alarm(etcd: Etcd, expect: Expect) -> None:
    """`etcdctl alarm list` is empty, and no member's status reports an error."""
    for alarm in etcd.alarms:
        alarm_name = ALARM_NAMES.get(alarm.alarm, alarm.alarm)
        expect(
            f"etcd {etcd.name(alarm.member_id)}",
            False,
            f"has the active alarm {alarm_name}",
            path="alarms",
            value=alarm_name,
        )
    for member, status in etcd.responding_members:
        expect(member, not status.errors, "; ".join(status.errors or ()), path="status.errors", value=status.errors)


@control(
    "SYS-25",
    "Cluster DNS has two Ready replicas on different nodes, and a disruption budget",
    severity="high",
    needs_nodes=True,
    live=True,
    reason="Without DNS services can't find each other, even when all of them are running.",
    remedy="Scale coredns to 2 or more, spread it over nodes (topologySpreadConstraints), add a PodDisruptionBudget.",
)
def test_dns_is_redundant(dns: ClusterDNS, profile: Profile, expect: Expect) -> None:
    """The Service in kube-system that is labelled k8s-app=kube-dns (or named kube-dns) must have at least the policy's
    `min_replicas` Ready pods on at least two nodes, and a PodDisruptionBudget must select them. The result is unknown
    without such a Service.
    """
    service = dns.service
    pods = dns.pods
    check_ready_pods(service, [pod for pod in pods if pod.ready], profile, expect)
    if pods:
        message = "no PodDisruptionBudget selects its pods"
        expect(service, dns.budgets, message, path="pods.metadata.labels", value=pods[0].labels)
