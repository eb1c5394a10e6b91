"""Runs a Prometheus beside the lab, which scrapes every component once a second.

It runs outside the nodes, so that it keeps watching when they lose power. No retention beyond the lab's life.
"""

from __future__ import annotations

import base64
from collections.abc import Sequence

import msgspec
import yaml

from evenkeel.lab import templates
from evenkeel.lab.layout import FABRIC_ADDRESS, LabHome
from evenkeel.lab.machines import fabric
from evenkeel.lab.machines.processes import serve
from evenkeel.lab.site import Site


def start(site: Site) -> None:
    """Write the configuration and start Prometheus inside the fabric's namespace."""
    home = site.home.prometheus
    templates.write("prometheus", home, site=site)
    (home / "targets").mkdir(exist_ok=True)
    administrator = yaml.safe_load(site.home.kubeconfig.read_text())["users"][0]["user"]
    for name, field in (("client.crt", "client-certificate-data"), ("client.key", "client-key-data")):
        (home / name).touch(mode=0o600)
        (home / name).write_bytes(base64.b64decode(administrator[field]))
    argv = [
        *("nsenter", f"--net={fabric.path()}", "--", str(site.supply.programs["prometheus"])),
        f"--config.file={home / 'prometheus.yml'}",
        f"--storage.tsdb.path={home / 'data'}",
        "--storage.tsdb.retention.time=6h",
        f"--web.listen-address={FABRIC_ADDRESS}:9090",
        "--log.level=warn",
    ]
    serve(home, argv, {**site.supply.environment(), "GOMAXPROCS": "1"})


def scrape(lab: LabHome, namespace: str, addresses: Sequence[str]) -> None:
    """Scrape /metrics at these addresses (host:port) of a namespace too; none: no more."""
    file = lab.prometheus / "targets" / f"{namespace}.json"
    if not addresses:
        file.unlink(missing_ok=True)
        return
    new = file.with_suffix(".new")
    new.write_bytes(msgspec.json.encode([{"targets": list(addresses), "labels": {"namespace": namespace}}]))
    new.replace(file)
