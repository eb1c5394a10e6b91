"""Both probers back off from status 429, and tell work from what could be a login page or a cache."""

from __future__ import annotations

import gzip
import subprocess
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack, closing
from itertools import pairwise

import pytest
from msgspec.structs import replace

from evenkeel.base.result.services import Evidence
from evenkeel.chaos.checks.probe_results import evaluate_outage
from evenkeel.chaos.clients.outages import compute_outage
from evenkeel.chaos.clients.prober import inside
from evenkeel.chaos.clients.prober.config import Config
from evenkeel.chaos.clients.prober.prober import Prober
from evenkeel.chaos.clients.probes import health, served
from evenkeel.chaos.history.fault_times import WallClock
from evenkeel.chaos.history.probe import Probe
from evenkeel.chaos.history.sample import ProbeOutcome, Sample, by_probe, throttled
from evenkeel.kube.objects.pod import PodTemplate
from evenkeel.model.impact.outage_limit import OutageLimit
from tests.chaos.clients.prober.test_inside import KEY, Server
from tests.chaos.fake_kubelet import ARCHITECTURE

pytestmark = pytest.mark.integration(waits=True)

FORM = b'<html><form method="post"><input type="password"></form></html>'
TESTED, REACHABLE = Evidence.TESTED, Evidence.REACHABLE
Send = Callable[[Sequence[Probe], int], dict[str, list[Sample]]]


def response(body: bytes = b"", status: int = 200, header: bytes = b"Server: test") -> bytes:
    return b"HTTP/1.1 %d X\r\n%s\r\nContent-Length: %d\r\n\r\n%s" % (status, header, len(body), body)


@pytest.fixture
def target() -> Iterator[Callable[..., Probe]]:
    """Yield a function that starts a server with one response, and returns a request to it."""
    with ExitStack() as servers:

        def start(name, answer, *, by_user=False, **fields):
            url = f"http://127.0.0.1:{servers.enter_context(closing(Server(answer))).port}/"
            request = Probe(name=name, url=url, kind="app", interval_s=0.1, timeout_s=5, **fields)
            return health.classify_probe(request, PodTemplate(), by_user=by_user)

        yield start


@pytest.fixture(params=["in a pod", "on this machine"])
def probe(request, tmp_path) -> Send:
    def in_pod(targets, seconds):
        file = tmp_path / "requests"
        file.write_bytes(b"".join(map(inside.request_entry, targets)))
        command = [inside.binary(ARCHITECTURE), *inside.arguments(KEY, seconds, targets, "/dev/null", str(file))]
        log = subprocess.run(command, capture_output=True, text=True, check=True, timeout=60).stdout
        return by_probe([sample for line in inside.parse_log(log, KEY, targets) for sample in line.samples], targets)

    def here(targets, seconds):
        with Prober(Config(probes=list(targets), samples=str(tmp_path / "samples"))) as prober:
            time.sleep(seconds)
        return prober.recording().samples

    return in_pod if request.param == "in a pod" else here


def pauses_s(samples: Sequence[Sample]) -> list[float]:
    """Return the pauses between the requests that were sent, apart from those that were in flight together."""
    starts = [sample.start for sample in samples if sample.status]
    return [later - earlier for earlier, later in pairwise(starts) if later - earlier > 0.9]


def test_a_prober_backs_off_from_429_and_measures_nothing_meanwhile(probe, target):
    targets = [
        target("limited", response(status=429)),
        target("told to wait", response(status=429, header=b"Retry-After: 30")),
        target("told a date", response(status=429, header=b"Retry-After: Fri, 31 Dec 1999 23:59:59 GMT")),
        target("expected", response(status=429), good_status=(429, 429)),
    ]
    samples = probe(targets, 4)
    for name in ("limited", "told a date"):
        pauses = pauses_s(samples[name])
        assert 1 <= len(pauses) <= 2
        assert all(pause >= 2 for pause in pauses[1:])
        assert sum(bool(sample.status) for sample in samples[name]) < 10
    assert pauses_s(samples["told to wait"]) == []
    assert not any(sample.status for sample in samples["told to wait"][20:])
    assert not any(sample.outcome.conclusive for sample in samples["limited"])
    assert throttled(samples["expected"]) == []
    assert served.judge("web", [served.Sent(targets[0], samples["limited"])]).evidence is REACHABLE


def test_a_short_pause_within_a_generous_limit_is_no_pass():
    web = Probe(name="web", url="http://web/", kind="app", interval_s=0.1)
    outcomes = [ProbeOutcome.OK] * 20 + [ProbeOutcome.THROTTLED] * 10 + [ProbeOutcome.OK] * 20
    samples = [Sample.of("web", seq, seq / 10, seq / 10, seq / 10, outcome) for seq, outcome in enumerate(outcomes)]
    measured = compute_outage(samples, web.interval_s)
    result = evaluate_outage(web, measured, OutageLimit(60), WallClock().format_timestamp, stops=False, cut_short=False)
    assert (result.verdict, result.failed) == ("unknown", 0)
    assert "status 429" in result.reason
    assert "`rate`" in result.reason


def test_only_a_response_that_cannot_be_a_login_page_tests_a_service(probe, target):
    json = response(b'\xef\xbb\xbf\n {"anmelden": "<a href=/sso>"}')
    requests = {
        "text": (TESTED, response(b"v1 {ready}", header=b"Content-Type: text/html"), {}),
        "form": (REACHABLE, response(FORM), {}),
        "link": (REACHABLE, response('请先<a href="/sso">登录</a>'.encode()), {}),
        "shell": (REACHABLE, response(b" " * 100_000 + b'<div id="root"></div>'), {}),
        "redirect": (REACHABLE, response(status=302), {"good_status": (200, 399)}),
        "guessed JSON": (REACHABLE, json, {}),
        "chosen JSON": (TESTED, json, {"by_user": True}),
        "chosen page": (REACHABLE, response(FORM), {"by_user": True, "headers": {"Host": "shop"}}),
        "expected text": (TESTED, response(b"<h1>Orders</h1>"), {"by_user": True, "expect": "Orders"}),
        "expired session": (REACHABLE, response(FORM), {"by_user": True, "headers": {"Cookie": "session=1"}}),
        "compressed": (REACHABLE, response(b"[x", header=b"Content-Encoding: br"), {"by_user": True}),
        "binary": (REACHABLE, response(gzip.compress(b"Sign in", mtime=0)), {"by_user": True}),
        "not compressed": (TESTED, response(b"v1", header=b"Content-Encoding: Identity"), {}),
        "refresh": (REACHABLE, response(header=b"Refresh: 0; url=/sso"), {"by_user": True}),
        "refreshed page": (TESTED, response(b"<h1>Orders</h1>", header=b"Refresh: 60"), {"expect": "Orders"}),
        "fresh": (TESTED, response(b"v1", header=b"Age: 0\r\nX-Cache: MISS from whitehall"), {}),
        "forwarded": (TESTED, response(b"v1", header=b"Cache-Status: hit-cache; hit=?0; fwd=stale"), {}),
    }
    targets = [target(name, answer, **fields) for name, (_, answer, fields) in requests.items()]
    samples = probe(targets, 1)
    results = {sent.name: served.judge("web", [served.Sent(sent.public, samples[sent.name])]) for sent in targets}
    assert {name: result.evidence for name, result in results.items()} == {
        name: evidence for name, (evidence, _, _) in requests.items()
    }
    assert "expect_text" in results["form"].detail
    as_in_policy = replace(targets[1], service="shop/web", example={"path": "/"})
    suggestion = served.judge("web", [served.Sent(as_in_policy, samples["form"])]).suggested_policy
    assert suggestion == {"probes": {"shop/web": [{"path": "/", "expect_text": served.EXAMPLE_TEXT}]}}


def test_a_cached_response_does_not_test_a_service(probe, target):
    headers = [b"Age: 30", b"X-Cache: MISS, TCP_HIT", b"Cache-Status: cdn; hit", b"X-Cache-Status: STALE"]
    targets = [target(header.decode(), response(b"v1", header=header), expect="v1") for header in headers]
    samples = probe(targets, 1)
    evidence = [served.judge("web", [served.Sent(sent, samples[sent.name])]).evidence for sent in targets]
    assert evidence == [REACHABLE] * len(headers)
