"""NetworkPolicy enforcement by the firewall controller of kube-router, which k3s also uses.

kube-network-policies would need the `queue` statement of nftables, which the kernels of some virtual machines lack.
Vulnerabilities are reported for this version of kube-router. It is only meant for the lab, which has no uplink.
"""

from __future__ import annotations

from evenkeel.artifacts.products import Binary, Product
from evenkeel.lab.artifacts.extras import packages
from evenkeel.lab.systems.system import Component

PROGRAM = "kube-router"
PRODUCT = Product(PROGRAM, (Binary(PROGRAM, f"github.com/cloudnativelabs/{PROGRAM}/v2/cmd/{PROGRAM}"),))
# Debian's installation scripts would create these links.
_IPTABLES_LINKS = {
    f"/usr/sbin/{family}{suffix}": "xtables-nft-multi"
    for family in ("iptables", "ip6tables")
    for suffix in ("", "-save", "-restore")
}
IMAGE = packages.image(
    f"localhost/{PROGRAM}:v2.1.0", ["iptables", "ipset", "netbase"], user=("root", 0), links=_IPTABLES_LINKS
).with_go_binary(PRODUCT, PROGRAM)
SYSTEM = Component(name="network-policy", title="NetworkPolicy enforcement", purpose="network", images=(IMAGE,))
