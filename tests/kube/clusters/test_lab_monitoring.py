"""The scrape configuration of the lab's Prometheus."""

from __future__ import annotations

from pathlib import Path

import yaml

from evenkeel.lab import templates
from tests.kube.clusters.test_lab_spec import lab_spec


def test_https_scrapes_do_not_use_http2(tmp_path: Path) -> None:
    """An HTTP/2 connection would outlive a node that lost power."""
    templates.write("prometheus", tmp_path, spec=lab_spec(tmp_path))
    config = yaml.safe_load((tmp_path / "prometheus.yml").read_text())
    https_jobs = [job for job in config["scrape_configs"] if job.get("scheme") == "https"]
    assert {"apiserver", "kubelet", "probes"} <= {job["job_name"] for job in https_jobs}
    assert [job["job_name"] for job in https_jobs if job.get("enable_http2", True)] == []
