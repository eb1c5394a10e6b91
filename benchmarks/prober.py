"""Measure the prober's maximum rate and its scheduling accuracy.

    python benchmarks/prober.py [--rate 1000] [--seconds 10] [--reuse]

The server runs in its own process, so that only the prober's CPU time is counted. The output is one JSON line with the
probes sent per second, the failures, the scheduling error (actual minus scheduled start; p50, p99 and maximum in ms)
and the prober's CPU use in percent of a core.
"""

from __future__ import annotations

import argparse
import asyncio
import json
import multiprocessing
import sys
import tempfile
import time
from pathlib import Path

import psutil
import uvloop

ROOT = Path(__file__).resolve().parents[1]
sys.path.insert(0, str(ROOT))

from evenkeel.chaos.clients.prober.config import Config  # noqa: E402
from evenkeel.chaos.clients.prober.prober import Prober  # noqa: E402
from evenkeel.chaos.history.latency import quantile  # noqa: E402
from evenkeel.chaos.history.probe import Probe  # noqa: E402

KEEP_ALIVE_RESPONSE = b"HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok"
CLOSING_RESPONSE = b"HTTP/1.1 200 OK\r\nContent-Length: 2\r\nConnection: close\r\n\r\nok"


class OkProtocol(asyncio.Protocol):
    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self.transport = transport

    def data_received(self, data: bytes) -> None:
        close = b"Connection: close" in data
        self.transport.write(CLOSING_RESPONSE if close else KEEP_ALIVE_RESPONSE)  # type: ignore[attr-defined]
        if close:
            self.transport.close()


def serve(port: multiprocessing.Queue) -> None:  # type: ignore[type-arg]
    async def run() -> None:
        server = await asyncio.get_running_loop().create_server(OkProtocol, "127.0.0.1", 0, backlog=4096)
        port.put(server.sockets[0].getsockname()[1])
        await server.serve_forever()

    uvloop.run(run())


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rate", type=int, default=1000, help="probes a second, over 20 targets")
    parser.add_argument("--seconds", type=float, default=10.0)
    parser.add_argument("--reuse", action="store_true", help="reuse connections instead of opening one a probe")
    arguments = parser.parse_args()
    targets = 20
    port: multiprocessing.Queue[int] = multiprocessing.Queue()
    server = multiprocessing.Process(target=serve, args=(port,), daemon=True)
    server.start()
    url = f"http://127.0.0.1:{port.get(timeout=10)}/"
    with tempfile.TemporaryDirectory() as folder:
        config = Config(
            probes=[
                Probe(name=f"t{i}", url=url, reuse=arguments.reuse, interval_s=targets / arguments.rate)
                for i in range(targets)
            ],
            samples=f"{folder}/samples",
        )
        prober = Prober(config)
        prober.start()
        assert prober.pid is not None
        process = psutil.Process(prober.pid)
        before = process.cpu_times()
        started_at = time.monotonic()
        time.sleep(arguments.seconds)
        after = process.cpu_times()
        elapsed_s = time.monotonic() - started_at
        prober.stop()
        samples = prober.recording().samples
    server.terminate()
    all_samples = [s for target_samples in samples.values() for s in target_samples]
    delays_ms = sorted((s.start - s.scheduled) * 1e3 for s in all_samples)
    cpu = (after.user + after.system - before.user - before.system) / elapsed_s
    print(
        json.dumps(
            {
                "asked_per_s": arguments.rate,
                "connections": "reused" if arguments.reuse else "new",
                "sent_per_s": round(sum(s.outcome.conclusive for s in all_samples) / elapsed_s, 1),
                "failed": sum(s.outcome.conclusive and not s.ok for s in all_samples),
                "skipped": sum(not s.outcome.conclusive for s in all_samples),
                "scheduling_error_ms": {
                    "p50": round(quantile(delays_ms, 0.5), 2),
                    "p99": round(quantile(delays_ms, 0.99), 2),
                    "max": round(delays_ms[-1], 2),
                },
                "cpu_percent_of_a_core": round(100 * cpu, 1),
                "load_average": round(psutil.getloadavg()[0], 1),
            }
        )
    )


if __name__ == "__main__":
    main()
