"""`--cluster lab`: the cluster that Evenkeel brings along."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from evenkeel import lab
from evenkeel.clusters.cluster import Cluster, ClusterError
from evenkeel.clusters.provider import NotPossible, Provider, Say


def _open(kubeconfig: Path | None, context: str | None) -> Cluster:
    from evenkeel.lab.lab import Lab

    return Lab.open()


@contextmanager
def _during(timings: str, keep: bool, say: Say) -> Iterator[str]:
    """A lab for one run; one that was up before stays up."""
    from evenkeel.lab import start, state, stop
    from evenkeel.lab.artifacts import ArtifactError, prepare
    from evenkeel.lab.lab import Lab
    from evenkeel.lab.layout import Topology
    from evenkeel.lab.timings import TIMINGS

    if timings not in TIMINGS:
        raise NotPossible(f"--timings {timings!r}: choose from {', '.join(TIMINGS)}")
    home = state.home()
    try:
        found = Lab.open()
        keep = True
        say(f"using the running lab ({found.timings} timings)")
    except ClusterError:
        try:
            start.up(home, Topology(timings=timings), prepare(say), say)
            start.settle(home, say)
        except KeyboardInterrupt:
            say("interrupted; stopping the lab")
            stop.down(home)
            raise
        except ArtifactError as error:
            raise NotPossible(str(error)) from error
        except ClusterError as error:
            raise ClusterError(f"the lab did not start: {error}") from error
        found = Lab.open()
    try:
        yield found.timings
    finally:
        if keep:
            say("the lab keeps running; stop it with `evenkeel lab down`")
        else:
            stop.down(home)


PROVIDER = Provider(
    about="the lab",
    open=_open,
    kubeconfig=False,
    profile="lab",
    waivers=Path(lab.__path__[0], "waivers.yaml"),  # what six nodes on one machine can't have
    during=_during,
)
