"""Measure the requests per CPU second of Locust's FastHttpUser and of wrk against the same endpoint.

    python benchmarks/load.py [--seconds 10] [--wrk PATH]

An asyncio server in its own process responds 200 immediately. Each generator runs as one process with 20 connections,
which are either kept alive or opened per request. Only the generator's own CPU time is counted, so other load on the
host matters little. The output is one JSON line per case and a Markdown table.
"""

from __future__ import annotations

import argparse
import json
import multiprocessing
import re
import resource
import subprocess
import sys
from pathlib import Path

import psutil

ROOT = Path(__file__).resolve().parents[1]
sys.path.insert(0, str(ROOT))

from benchmarks.prober import serve  # noqa: E402
from evenkeel.chaos.load.traffic import LoadTraffic, RunningTraffic  # noqa: E402

CONNECTIONS = 20
_REQUEST_COUNT = re.compile(r"(\d+) requests in")


def wrk(program: str, url: str, seconds: float, reuse: bool) -> dict[str, float]:
    """Run wrk with one thread, and return its request count and CPU seconds."""
    before = resource.getrusage(resource.RUSAGE_CHILDREN)
    close = [] if reuse else ["-H", "Connection: close"]
    result = subprocess.run(
        [program, "-t1", f"-c{CONNECTIONS}", f"-d{seconds:.0f}s", *close, url],
        capture_output=True,
        text=True,
        check=True,
    )
    after = resource.getrusage(resource.RUSAGE_CHILDREN)
    match = _REQUEST_COUNT.search(result.stdout)
    assert match is not None, result.stdout
    cpu = after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime
    return {"requests": int(match[1]), "cpu_s": cpu}


def locust(url: str, seconds: float, reuse: bool) -> dict[str, float]:
    """Run Locust, and return its request count and CPU seconds while all users were active."""
    # The rate is unreachable, so each user sends its next request as soon as it has a response.
    traffic = LoadTraffic(
        host=url.rstrip("/"),
        per_user=10_000,
        peak=10_000 * CONNECTIONS,
        hold=seconds,
        parameters={"path": "/", **({"reuse": True} if reuse else {})},
    )
    process = RunningTraffic(traffic)
    process.wait_started()
    process.wait()
    stats = [s for s in process.seconds()[1:-1] if s.users == CONNECTIONS]
    return {"requests": sum(s.ok for s in stats), "cpu_s": round(sum(s.cpu for s in stats), 2)}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--seconds", type=float, default=10.0)
    parser.add_argument("--wrk", default="wrk", help="path of wrk, for example from the Debian package")
    arguments = parser.parse_args()
    port: multiprocessing.Queue[int] = multiprocessing.Queue()
    server = multiprocessing.Process(target=serve, args=(port,), daemon=True)
    server.start()
    url = f"http://127.0.0.1:{port.get(timeout=10)}/"
    rows = []
    for reuse in (True, False):
        per_core = {}
        for name in ("wrk", "locust"):
            stats = (
                wrk(arguments.wrk, url, arguments.seconds, reuse)
                if name == "wrk"
                else locust(url, arguments.seconds, reuse)
            )
            per_core[name] = stats["requests"] / stats["cpu_s"]
            case = {"generator": name, "connections": "kept" if reuse else "one a request", **stats}
            print(json.dumps({**case, "load_average": round(psutil.getloadavg()[0], 1)}), flush=True)
        rows.append(("kept" if reuse else "one a request", per_core))
    server.terminate()
    print(
        "\n| connections | locust, requests per second of a core | wrk | wrk / locust |\n| --- | ---: | ---: | ---: |"
    )
    for connections, rates in rows:
        print(
            f"| {connections} | {rates['locust']:,.0f} | {rates['wrk']:,.0f} | {rates['wrk'] / rates['locust']:.0f} |"
        )


if __name__ == "__main__":
    main()
