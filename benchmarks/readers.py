"""Check the export formats with their real consumers: the SARIF validator, promtool and an API server.

    python benchmarks/readers.py RUN --sarif-multitool FILE --promtool FILE --openreports install.yaml

RUN is a run's directory. None of the tools is part of the product:

    npm install @microsoft/sarif-multitool-linux
    go get -tool github.com/prometheus/prometheus/cmd/promtool && go build github.com/prometheus/prometheus/cmd/promtool
    https://github.com/openreports/reports-api, config/install.yaml

The API server is the lab's (`make setup`), started for this and without a cluster. The exit code is 1 on a rejection.
"""

from __future__ import annotations

import argparse
import json
import os
import subprocess
import sys
import tempfile
import time
from pathlib import Path

import urllib3
import yaml

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from benchmarks import apiserver
from benchmarks.apiserver import Server
from evenkeel.base.result.model import Run
from evenkeel.report import runs
from evenkeel.report.exchange import openmetrics, openreports, sarif


def sarif_multitool(run: Run, tool: Path) -> str:
    """Return the errors of Microsoft's validator under the SARIF and GitHub code scanning rules, or ""."""
    with tempfile.TemporaryDirectory() as folder:
        log = Path(folder, "evenkeel.sarif")
        output_file = Path(folder, "answer.sarif")
        log.write_text(sarif.render(run))
        command = [tool.resolve(), "validate", log, "--rule-kind", "Sarif;Ghas", "--output", output_file]
        result = subprocess.run(
            command,
            capture_output=True,
            text=True,
            check=False,
            env={**os.environ, "DOTNET_SYSTEM_GLOBALIZATION_INVARIANT": "1"},
        )
        if not output_file.is_file():
            return result.stdout + result.stderr
        [validation] = json.loads(output_file.read_text())["runs"]
        errors = [r for r in validation.get("results", ()) if r.get("level", "warning") == "error"]
        return "\n".join(json.dumps(error["message"]) for error in errors)


def promtool(run: Run, tool: Path) -> str:
    """Return the errors of promtool's parser and linter, or an empty string."""
    result = subprocess.run(
        [tool.resolve(), "check", "metrics"],
        input=openmetrics.render(run),
        capture_output=True,
        text=True,
        check=False,
    )
    return result.stdout + result.stderr if result.returncode else ""


def api_server(run: Run, definitions: Path) -> str:
    """Create each report, and check that the server kept all its fields. Return the error, or an empty string."""
    with apiserver.running() as server:
        for definition in yaml.safe_load_all(definitions.read_text()):
            if definition and definition["kind"] == "CustomResourceDefinition":
                _send(server, "POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", definition)
        for report in yaml.safe_load_all(openreports.render(run)):
            namespace = report["metadata"].get("namespace")
            if namespace:
                _send(server, "POST", "/api/v1/namespaces", {"metadata": {"name": namespace}})
            path = f"/namespaces/{namespace}/reports" if namespace else "/clusterreports"
            status, response = _create(server, f"/apis/openreports.io/v1alpha1{path}?fieldValidation=Strict", report)
            if status != 201:
                return f"{status}: {response.get('message')}"
            if response["results"] != report["results"]:
                return f"{path}: not all of its fields were kept"
    return ""


def _create(server: Server, path: str, report: object) -> tuple[int, dict[str, object]]:
    """Create the report, retrying on 404 because a new CRD is served only after a moment."""
    for _ in range(120):
        status, response = _send(server, "POST", path, report)
        if status != 404:
            break
        time.sleep(0.5)
    return status, response


def _send(server: Server, method: str, path: str, content: object) -> tuple[int, dict[str, object]]:
    with urllib3.PoolManager(ca_certs=str(server.authority), timeout=60) as pool:
        headers = {"Authorization": f"Bearer {server.token}", "Content-Type": "application/json"}
        response = pool.request(method, server.address + path, headers=headers, body=json.dumps(content))
        return response.status, json.loads(response.data)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("run", type=Path)
    readers = {"sarif-multitool": sarif_multitool, "promtool": promtool, "openreports": api_server}
    for name in readers:
        parser.add_argument(f"--{name}", type=Path, metavar="FILE")
    options = vars(parser.parse_args())
    run = runs.read_run(runs.find_run_file(options["run"]))
    rejections = 0
    for name, validate in readers.items():
        if (tool := options[name.replace("-", "_")]) is not None:
            errors = validate(run, tool)
            rejections += bool(errors)
            print(f"{name}: {errors or 'accepted'}")
    return int(bool(rejections))


if __name__ == "__main__":
    sys.exit(main())
