"""What the lab's Prometheus is told to scrape, and how."""

from __future__ import annotations

from pathlib import Path

import yaml

from evenkeel.lab import templates
from tests.clusters.test_lab_plans import site


def test_no_connection_of_a_scrape_outlives_a_machine_that_lost_power(tmp_path: Path) -> None:
    templates.write("prometheus", tmp_path, site=site(tmp_path))
    told = yaml.safe_load((tmp_path / "prometheus.yml").read_text())
    encrypted = [job for job in told["scrape_configs"] if job.get("scheme") == "https"]
    assert {"apiserver", "kubelet", "probes"} <= {job["job_name"] for job in encrypted}
    assert [job["job_name"] for job in encrypted if job.get("enable_http2", True)] == []
