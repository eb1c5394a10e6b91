"""Blocks or delays one pod's traffic, or a part of it, with nftables rules in the pod's own network namespace.

There the rules see no other pod's traffic, survive a restart of a container, and depend on neither the network plugin
nor the mode of kube-proxy. They need no conntrack, so they also hit established connections. They run after the pod's
NAT rules, so they hit what a mesh sidecar sends, and the sidecar's timeouts and retries take part.

A `tag` names the table of one fault, so that several faults can filter the same pod.

A pod's destinations come in numbered *groups*. For group N, the chain `groupN` gets the packets that the pod sends to
the group, and the counter `hitN` counts the affected packets. The TCP flag PSH identifies packets that carry data.
"""

from __future__ import annotations

import ipaddress
import re
import shlex
from collections.abc import Iterable, Mapping, Sequence

import msgspec

from evenkeel.kube.clusters.nodes.partition import nft_chain, nft_table_script

NFT_TABLE = "inet evenkeel_edge"
HOLD_MS = 500
"""For how long a delay drops a TCP segment. The sender's next attempt after that passes."""
LOSS_S = 10
"""For how long after its installation a filter loses responses."""
TOOLS = {"nft": "nftables", "nsenter": "util-linux", "ss": "iproute2"}
"""The programs that a node needs, with their packages."""
MISSING_TOOLS_SCRIPT = f"for tool in {' '.join(TOOLS)}; do command -v $tool > /dev/null || echo $tool; done"

# Every runtime puts the pod's UID into the cgroup path of its processes; systemd's driver writes it with underscores.
# CRI-O keeps its monitor in the pod's cgroup too, but in the node's network namespace.
_FIND_NAMESPACE = """\
pod_namespace() {
  own=$(readlink /proc/self/ns/net)
  for file in $(grep -ls "pod$(echo "$1" | sed 's/-/[-_]/g')" /proc/[0-9]*/cgroup); do
    path=${file%/cgroup}/ns/net
    if link=$(readlink "$path") && [ "$link" != "$own" ]; then echo "$path"; return 0; fi
  done
  return 1
}
"""
# `reset_dead NAMESPACE TABLE` stops a loss of responses, and resets its dead connections. It skips other tables.
_RESET_DEAD = r"""reset_dead() {
  nsenter --net="$1" nft "flush set $2 losing" || return 0
  for family in ip ip6; do nsenter --net="$1" nft -n "list set $2 dead_$family"; done |
    grep -oE '[0-9a-f:.]+ \. [0-9]+ \. [0-9]+' |
    sed -E 's/(.*) \. (.*) \. (.*)/( dst [\1]:\2 and sport = :\3 )/' | xargs -r -n 800 | sed 's/) (/) or (/g' |
    while read -r sockets; do nsenter --net="$1" ss --kill -tn "$sockets"; done
} > /dev/null 2>&1
"""
_MAX_HEADER_BYTES = 120  # of IP and TCP together
_FAMILIES = {4: "ip", 6: "ip6"}
_POD_SECTION = re.compile(r"^pod (\S+)\n(.*?)(?=^pod |\Z)", re.M | re.S)
_UID = re.compile(r"[\w-]+", re.ASCII)


class Destination(msgspec.Struct, frozen=True, order=True):
    """An IP address and a port. `protocol` is "tcp" or "udp"."""

    address: str
    port: int
    protocol: str = "tcp"

    def __post_init__(self) -> None:
        """Raise `ValueError` for anything else, because the values become part of a script that runs as root."""
        if "%" in self.address or self.protocol not in ("tcp", "udp"):
            raise ValueError(f"{self.address!r} with protocol {self.protocol!r} can't be filtered")
        msgspec.structs.force_setattr(self, "address", str(ipaddress.ip_address(self.address)))


Groups = Mapping[int, Sequence[Destination]]
"""The destinations of one pod, in numbered groups. Each group has its own counters."""


class Connection(msgspec.Struct, frozen=True):
    """A TCP socket of a pod."""

    local_port: int
    peer: Destination
    established: bool


class PodState(msgspec.Struct, frozen=True):
    """A pod's counters by group, which are empty without the rules, and its TCP sockets to the groups' ports."""

    hit_packets: dict[int, int]  # that open a connection or carry data
    connection_attempts: dict[int, int]  # since the rules reject connections
    connections: list[Connection]
    responders: frozenset[Destination]  # the servers whose packets have reached the pod despite all filters


def block_script(pods: Mapping[str, Groups], tag: str) -> str:
    """Return the script that silently drops the traffic of these pods, by UID, to and from their destinations.

    Of UDP only the responses are dropped, because a sender gets an error for a datagram that its own filter drops.
    """
    scripts = {}
    for uid, groups in pods.items():
        chains = "".join(
            _chain(f"group{number}", [*_counting_rules(number), "meta l4proto tcp drop"]) for number in groups
        )
        # Incoming data counts as a hit too, because a client that watches a stream may never send anything.
        responses = [
            f"{match} {action}"
            for number in groups
            for match in _matches(number, "s")
            for action in (f"tcp flags & psh != 0 counter name hit{number}", "drop")
        ]
        chains += nft_chain("responses", "input priority -10", ['iifname "lo" accept', *responses])
        scripts[uid] = _table_script(groups, chains, tag)
    return _in_pods(scripts, required=True)


def delay_script(pods: Mapping[str, Groups], tag: str) -> str:
    """Return the script that holds back, for at least `HOLD_MS`, the TCP data that these pods send to destinations.

    The rules drop a segment for that long, and TCP sends it again. This needs no netem, which many kernels lack.
    A new segment enters two sets: `held` drops it until the entry expires, and `seen` keeps it from being held again.
    """
    segment = "tcp sport . tcp sequence"
    sets = "".join(
        f"  set {name} {{ typeof {segment}; flags dynamic, timeout; timeout {timeout}; }}\n"
        for name, timeout in (("held", f"{HOLD_MS}ms"), ("seen", "10s"))
    )
    scripts = {}
    for uid, groups in pods.items():
        chains = sets
        for number in groups:
            hold_new_segment = f"add @seen {{ {segment} }} add @held {{ {segment} }} counter name hit{number}"
            rules = [
                f"tcp flags & psh != 0 {segment} != @seen {hold_new_segment}",
                f"tcp flags & psh != 0 {segment} @held drop",
            ]
            chains += _chain(f"group{number}", rules)
        scripts[uid] = _table_script(groups, chains, tag)
    return _in_pods(scripts, required=True)


def response_loss_script(pods: Mapping[str, Groups], tag: str) -> str:
    """Return the script that, for `LOSS_S`, drops the TCP data that these pods get from their destinations.

    A connection that has lost data is dead: it receives nothing at all until `rollback_script` resets it. A quick
    response carries the acknowledgement of its request. The pod then retransmits instead of sending keep-alives, so
    only a timeout, such as TCP_USER_TIMEOUT, detects the loss soon.
    """
    # The only element of `losing` expires after `LOSS_S`, which ends the loss. `dead_*` hold the dead connections.
    sets = f"  set losing {{ type inet_proto; flags timeout; elements = {{ tcp timeout {LOSS_S}s }}; }}\n"
    for version, family in _FAMILIES.items():
        key = f"ipv{version}_addr . inet_service . inet_service"
        sets += f"  set dead_{family} {{ type {key}; flags dynamic; size 65535; }}\n"
    inbound = {family: f"{family} saddr . tcp sport . tcp dport" for family in _FAMILIES.values()}
    # A new connection may reuse the port of a dead one, so its SYN removes that entry from the dead set.
    revivals = [
        f"tcp flags & syn != 0 delete @dead_{family} {{ {family} daddr . tcp dport . tcp sport }}" for family in inbound
    ]
    scripts = {}
    for uid, groups in pods.items():
        rules = ['iifname "lo" accept', *(f"{key} @dead_{family} drop" for family, key in inbound.items())]
        rules += [
            f"{match} meta l4proto @losing {has_data} add @dead_{family} {{ {key} }} counter name hit{number} drop"
            for number in groups
            for match, (family, key) in zip(_matches(number, "s"), inbound.items(), strict=True)
            # Only the last segment of a long response has PSH, so the others are recognized by their length.
            for has_data in ("tcp flags & psh != 0", f"meta length > {_MAX_HEADER_BYTES}")
        ]
        chains = sets + "".join(_chain(f"group{number}", revivals) for number in groups)
        scripts[uid] = _table_script(groups, chains + nft_chain("responses", "input priority -10", rules), tag)
    return _in_pods(scripts, required=True)


def reset_script(pods: Mapping[str, Groups], tag: str) -> str:
    """Return the script that makes the rules of `block_script` reject TCP packets instead of dropping them.

    It also closes the pods' connections to their destinations with `ss --kill`, which needs CONFIG_INET_DIAG_DESTROY.
    Without that, a connection is reset only when it sends something.
    """
    scripts = {}
    for uid, groups in pods.items():
        commands = []
        for number in groups:
            attempts = [f"{match} counter name new{number}" for match in ("tcp flags & syn != 0", "meta l4proto udp")]
            rules = [*_counting_rules(number), *attempts, "meta l4proto tcp reject with tcp reset"]
            commands += [f"flush chain {_edge_table(tag)} group{number}"]
            commands += [f"add rule {_edge_table(tag)} group{number} {rule}" for rule in rules]
        peers = {
            _socket_address(destination)
            for group in groups.values()
            for destination in group
            if destination.protocol == "tcp"
        }
        selected = " or ".join(f"dst {peer}" for peer in sorted(peers))
        kill = f"; $enter ss --kill -tn '{selected}' > /dev/null 2>&1" if peers else ""
        scripts[uid] = f"$enter nft '{'; '.join(commands)}' 2> /dev/null{kill}"
    return _in_pods(scripts, required=False)


def dns_failure_script(uids: Iterable[str], tag: str) -> str:
    """Return the script that drops the responses of DNS for those of these pods that are on the node."""
    rule = "meta l4proto { tcp, udp } th sport 53 counter name hit0 drop"
    table = "  counter hit0 { }\n" + nft_chain("responses", "input priority -10", [rule])
    return _in_pods(dict.fromkeys(uids, f"$enter {nft_table_script(_edge_table(tag), table)}"), required=False)


def datagrams_script(uids: Iterable[str]) -> str:
    """Return the script that prints what `parse_datagrams` reads, for those of these pods that are on the node."""
    listing = "$enter cat /proc/self/net/snmp /proc/self/net/snmp6; $enter ss -Htan 'dport = :53' || echo unknown:53"
    return _in_pods({uid: f"echo 'pod {uid}'; {{ {listing}; }} 2> /dev/null" for uid in uids}, required=False)


def parse_datagrams(output: str) -> dict[str, int]:
    """Return how many UDP datagrams each pod has sent, by UID. A pod that may use DNS over TCP is left out."""
    return {
        uid: sum(map(int, counts))
        for uid, text in _POD_SECTION.findall(output)
        # OutDatagrams is the fourth counter of its line.
        if (counts := re.findall(r"^(?:Udp:(?: \d+){3}|Udp6OutDatagrams)\s+(\d+)", text, re.M))
        if not re.search(r":53\b", text)
    }


def counters_script(uids: Iterable[str], tag: str) -> str:
    """Return the script that prints what `parse_states` reads, without the sockets."""
    return _in_pods({uid: _list_table(uid, tag) for uid in uids}, required=False)


def _list_table(uid: str, tag: str) -> str:
    return f"echo 'pod {uid}'; $enter nft -n list table {_edge_table(tag)} 2> /dev/null"


def cut_off_script(uid: str) -> str:
    """Return the script that drops all packets of a pod, except those between its own containers.

    TCP notices nothing but the silence. Sending a UDP datagram fails with EPERM.
    """
    inbound = nft_chain("inbound", "prerouting priority -400", ['iifname != "lo" counter drop'])
    outbound = nft_chain("outbound", "postrouting priority 400", ['oifname != "lo" counter drop'])
    return _in_pods({uid: f"$enter {nft_table_script(_cut_off_table(uid), inbound + outbound)}"}, required=True)


def cut_off_state_script(uid: str) -> str:
    """Return the script that prints what `parse_dropped` reads, or nothing if the pod is gone."""
    return in_pod_script(uid, f"echo found; nft list table {_cut_off_table(uid)}")


def parse_dropped(output: str) -> dict[str, int]:
    """Return the numbers of "inbound" and "outbound" packets that were dropped. A rule that is missing counts 0."""
    counters = dict(re.findall(r"chain (\w+) \{[^}]*packets (\d+) .*drop", output))
    return {direction: int(counters.get(direction, 0)) for direction in ("inbound", "outbound")}


def reconnect_script(uid: str) -> str:
    """Return the script that undoes `cut_off_script`."""
    return _removal_script([uid], _cut_off_table(uid))


def in_pod_script(uid: str, script: str) -> str:
    """Return a script that runs `script` in the pod's network namespace, if that exists, and always succeeds."""
    return _in_pods({uid: f"$enter sh -c {shlex.quote(script)}"}, required=False)


def rollback_script(uids: Iterable[str], tag: str) -> str:
    """Return the script that removes one fault's filter from these pods, after resetting its dead connections."""
    return _removal_script(uids, _edge_table(tag))


def _removal_script(uids: Iterable[str], table: str) -> str:
    """Return the script that resets the dead connections in `table`, and deletes the table from these pods.

    A network namespace can outlive its processes. If a pod has none left, all namespaces in /run/netns are searched.
    """
    return f"""\
{_FIND_NAMESPACE}{_RESET_DEAD}status=0
for path in $(for uid in {" ".join(map(checked_uid, uids))}; do pod_namespace $uid || ls -d /run/netns/*; done 2>&-); do
  if nsenter --net="$path" nft list table {table} > /dev/null 2>&1; then
    reset_dead "$path" '{table}'
    nsenter --net="$path" nft 'add table {table}; delete table {table}' || status=1
  fi
done
[ $status = 0 ]"""


def state_script(pods: Mapping[str, Groups], tag: str) -> str:
    """Return the script that prints each pod's nftables table and TCP connections, as input for `parse_states`."""
    scripts = {}
    for uid, groups in pods.items():
        ports = sorted({destination.port for group in groups.values() for destination in group})
        selected = " or ".join(f"dport = :{port}" for port in ports)
        scripts[uid] = f"{_list_table(uid, tag)}; $enter ss -tan '{selected}'"
    return _in_pods(scripts, required=False)


def parse_states(output: str) -> dict[str, PodState]:
    """Return the state of each pod, by UID, from the output of `state_script`. Pods that are gone are left out."""
    states = {}
    for uid, text in _POD_SECTION.findall(output):
        counters: dict[str, dict[int, int]] = {"hit": {}, "new": {}}
        for name, number, packets in re.findall(r"counter (hit|new)(\d+) \{\s*packets (\d+)", text):
            counters[name][int(number)] = int(packets)
        sockets = re.findall(r"^([A-Z][A-Z12-]+) +\d+ +\d+ +\S+:(\d+) +\[?([0-9a-f:.]+)\]?\S*:(\d+) *$", text, re.M)
        connections = [
            Connection(int(local_port), Destination(_unmapped(address), int(port)), state == "ESTAB")
            for state, local_port, address, port in sockets
        ]
        responders = frozenset(
            Destination(address, int(port), protocol)
            for protocol, elements in re.findall(r"set responders_(tcp|udp)_\w+ \{([^}]*)", text)
            for address, port in re.findall(r"([0-9a-f:.]+) \. (\d+)", elements)
        )
        states[uid] = PodState(counters["hit"], counters["new"], connections, responders)
    return states


def _unmapped(address: str) -> str:
    """A dual-stack socket, as Java opens them, shows an IPv4 peer as ::ffff:ADDRESS."""
    return address.removeprefix("::ffff:") if "." in address else address


def _socket_address(destination: Destination) -> str:
    host = f"[{destination.address}]" if ":" in destination.address else destination.address
    return f"{host}:{destination.port}"


def _counting_rules(number: int) -> list[str]:
    # Acknowledgements and keep-alives do not show that the pod tried to use the destination.
    return [f"{match} counter name hit{number}" for match in ("tcp flags & (syn | psh) != 0", "meta l4proto udp")]


def _matches(number: int, side: str) -> list[str]:
    """Return a match for each address family. `side` is "d" for packets to the group, and "s" for those from it."""
    return [f"{family} {side}addr . meta l4proto . th {side}port @{family}_{number}" for family in _FAMILIES.values()]


def _chain(name: str, rules: Sequence[str]) -> str:
    return f"  chain {name} {{\n" + "".join(f"    {rule}\n" for rule in rules) + "  }\n"


def _table_script(groups: Groups, chains: str, tag: str) -> str:
    """Return the script that creates a fault's nftables table in a pod.

    The table has counters and address sets for each group of destinations. An outgoing packet for group N jumps to the
    chain `groupN`, which the caller defines in `chains`.
    """
    content = ""
    for number, destinations in groups.items():
        content += f"  counter hit{number} {{ }}\n  counter new{number} {{ }}\n"
        for version, family in _FAMILIES.items():
            members = [
                destination
                for destination in destinations
                if ipaddress.ip_address(destination.address).version == version
            ]
            elements = ", ".join(f"{member.address} . {member.protocol} . {member.port}" for member in members)
            content += f"  set {family}_{number} {{\n    type ipv{version}_addr . inet_proto . inet_service\n"
            content += f"    elements = {{ {elements} }}\n  }}\n" if elements else "  }\n"
    jumps = [f"{match} jump group{number}" for number in groups for match in _matches(number, "d")]
    # Resets pass, so that the destination frees the connections that the pod gives up.
    requests = nft_chain("requests", "output priority 100", ["tcp flags & rst != 0 accept", *jumps])
    return f"$enter {nft_table_script(_edge_table(tag), content + chains + requests + _responder_log(groups))}"


def _responder_log(groups: Groups) -> str:
    """Return the sets and the chain that record which servers still get packets through to the pod.

    A server is recorded if it accepts a TCP connection, or sends from one of the groups' ports.
    """
    ports = ", ".join(sorted({str(destination.port) for group in groups.values() for destination in group}))
    sets = ""
    rules = ['iifname "lo" accept', "tcp flags & rst != 0 accept"]
    for version, family in _FAMILIES.items():
        for protocol in ("tcp", "udp"):
            name = f"responders_{protocol}_{family}"
            sets += f"  set {name} {{ type ipv{version}_addr . inet_service; flags dynamic; size 65535; }}\n"
            record = f"add @{name} {{ {family} saddr . {protocol} sport }}"
            rules.append(f"{protocol} sport {{ {ports} }} {record}")
            if protocol == "tcp":
                rules.append(f"tcp flags & (syn | ack) == syn | ack {record}")
    return sets + nft_chain("responders", "input priority 10", rules)  # after the drops of every fault


def _edge_table(tag: str) -> str:
    return NFT_TABLE + (tag and checked_uid(tag))


def _in_pods(scripts: Mapping[str, str], *, required: bool) -> str:
    """Return a script that runs each pod's script, in which `$enter` is the prefix for a command in its namespace.

    If `required`, it fails at the first pod that is not found or whose script fails.
    """
    parts = [_FIND_NAMESPACE, "set -e\n" if required else ""]
    for uid, script in scripts.items():
        missing = f'else echo "no process of the pod with UID {uid} has a network of its own" >&2; exit 1\n'
        parts.append(f'if path=$(pod_namespace {checked_uid(uid)}); then enter="nsenter --net=$path"\n{script}\n')
        parts.append(f"{missing if required else ''}fi\n")
    return "".join([*parts, "exit 0\n"])


def _cut_off_table(uid: str) -> str:
    """Each pod has a table of its own name, because the rollback for a pod that is gone searches all namespaces."""
    return f"inet evenkeel_cut_{checked_uid(uid).replace('-', '_')}"


def checked_uid(uid: str) -> str:
    """Return `uid` for use in a script. Raises `ValueError` if it is not a UID."""
    if not _UID.fullmatch(uid):
        raise ValueError(f"{uid!r} is not the UID of a pod")
    return uid
