"""The input of one run: its options, and the profile, waivers, cluster and snapshot that they name."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from functools import cached_property
from pathlib import Path
from typing import Any

import msgspec
import pytest

from evenkeel import clusters
from evenkeel import profile as profiles
from evenkeel.audit import catalogue
from evenkeel.audit import waivers as waiving
from evenkeel.audit.advice import Weights
from evenkeel.audit.verdict import Outcome
from evenkeel.audit.waivers import Waivers
from evenkeel.clusters import detection
from evenkeel.clusters.cluster import Cluster
from evenkeel.clusters.provider import Provider
from evenkeel.inputs.limits import LimitError
from evenkeel.kube.decode import Problem
from evenkeel.profile import Profile
from evenkeel.snapshot import manifests
from evenkeel.snapshot.snapshot import Snapshot
from evenkeel.wording import near, one_line


class Session:
    """One run. `open` checks all options; slow steps are done when first needed."""

    def __init__(self, config: pytest.Config) -> None:
        self.config = config
        self.outcomes: list[Outcome] = []
        self.cluster: Cluster | None = None
        self.read: Snapshot | None = None
        self.profile = Profile(name="kubeadm")  # until the options are read
        self.waivers = Waivers()
        self.weights = Weights()  # until somebody has estimated what losses cost

    def option(self, name: str) -> Any:
        return self.config.getoption(f"evenkeel_{name}")

    @cached_property
    def provider(self) -> str:
        """The name of one, or "none" when manifests, a snapshot or nothing at all is judged."""
        name, kubeconfig, context = map(self.option, ("cluster", "kubeconfig", "context"))
        from_files = self.option("manifests") or self.option("snapshot")
        # A pytest run that only happens to load this plugin must not contact the current context.
        by_default = (self.config.getoption("evenkeel", default=False) or self.option("namespace")) and not from_files
        if name == "none" or not (name or kubeconfig or context or by_default):
            return "none"
        with _in_one_line(ValueError):
            return clusters.select(name, kubeconfig, context, fallback="none")

    @property
    def _provided(self) -> Provider:
        """Manifests and snapshots are treated like a cluster given by a kubeconfig."""
        return clusters.provider(self.provider if self.provider != "none" else clusters.BY_KUBECONFIG)

    def open(self) -> None:
        """Check the options and reach what they name. Raises pytest.UsageError, in one line, for any mistake."""
        sources = [name for name in ("manifests", "snapshot") if self.option(name)]
        if self.provider != "none":
            sources.append(f"a cluster ({self.provider})")
        if len(sources) > 1:
            raise pytest.UsageError(f"only one of these can be checked at a time: {' and '.join(sources)}")
        if self.option("allow_disruption") and self.provider == "none":
            raise pytest.UsageError("--allow-disruption needs a cluster: --cluster=lab or --kubeconfig FILE")
        if self.option("namespace") and self.option("manifests"):
            raise pytest.UsageError(
                "--namespace needs a cluster or a snapshot; for manifests, set the profile's `scope`"
            )
        self._select_profile({})  # reports a mistake in the file before anything slow is read
        if file := self.option("waivers") or self._provided.waivers:
            with _in_one_line(waiving.WaiverError):
                self.waivers = waiving.read(Path(file))
        if self.option("manifests"):
            with _in_one_line(OSError, LimitError):
                self.read = manifests.read(self.option("manifests"))
            self.profile = self.profile.for_manifests()
        elif self.option("snapshot"):
            from evenkeel.snapshot import saved  # what it hides takes patterns that no other audit needs

            with _in_one_line(OSError, LimitError, saved.SavedError):
                self.read = self._confined(saved.load(Path(self.option("snapshot"))))
            self._select_profile(self.read.cluster)
        if self.provider != "none":
            self._reach()
        self._ask_about()
        self.waivers.annotations = self.profile.annotation_waivers
        self.config.evenkeel_header = self.header()  # type: ignore[attr-defined]

    def _confined(self, snapshot: Snapshot) -> Snapshot:
        """Apply `--namespace` to a saved snapshot."""
        namespace = self.option("namespace")
        if namespace in ("", snapshot.namespace):
            return snapshot
        if not any(each.namespace == namespace for objects in snapshot.objects.values() for each in objects):
            raise pytest.UsageError(
                f"{self.option('snapshot')} has nothing of namespace {namespace}: check --namespace"
            )
        return snapshot.confined(namespace)

    @property
    def namespace(self) -> str:
        """The only namespace that the run covers, or an empty string."""
        if self.cluster is not None:
            return self.cluster.confined_to
        return self.read.namespace if self.read is not None else ""

    def _select_profile(self, facts: Mapping[str, Any]) -> None:
        with _in_one_line(profiles.ProfileError):
            selected = detection.select_profile(self.option("profile"), facts)
        self.profile = selected.with_prometheus_url(self.option("prometheus_url"))

    def _ask_about(self) -> None:
        """Checks that a Prometheus or Grafana given as an option answers, while one from the profile or the provider
        may be down; and that `--data` names a system that can be written to.
        """
        from evenkeel.data.catalogue import find
        from evenkeel.data.system import DataError
        from evenkeel.prometheus import watchers

        with _in_one_line(watchers.WatcherError, DataError):
            client = self.client if self.cluster else None
            watchers.check(self.profile, self.option("prometheus_url"), self.option("grafana_url"), client)
            if url := self.option("data"):
                find(url)

    def _reach(self) -> None:
        from evenkeel.clusters import open_cluster, reach  # what reads a cluster is slow to import
        from evenkeel.clusters.cluster import ClusterError
        from evenkeel.kube.client import connect

        with _in_one_line(ClusterError):
            self.cluster = open_cluster(self.provider, self.option("kubeconfig"), self.option("context"))
            self.cluster.reach_nodes_by(self.profile.nodes)
            self.client = connect(self.cluster)
            self.facts = reach.enter(self.cluster, self.client, self.option("namespace"))
        self._select_profile(self.facts)
        if not self.profile.prometheus.url:
            self.profile = self.profile.with_prometheus_url(self.cluster.entrances().prometheus)
        if self.option("allow_disruption"):
            self._refuse_if_busy()

    def _refuse_if_busy(self) -> None:
        """Two runs that break a cluster would judge each other's faults."""
        from evenkeel.kube.rest import Rest, RestError
        from evenkeel.safety import ground, lease

        try:
            lease.refuse_if_busy(Rest(self.client), self.namespace or ground.NAMESPACE)
        except lease.LeaseBusyError as error:
            raise pytest.UsageError(f"{error}. Without --allow-disruption it only looks, at any time") from error
        except RestError:
            pass  # whoever has no right to look is told so before the first experiment

    @property
    def live(self) -> bool:
        """Whether the run checks a cluster, or a snapshot of one."""
        return self.provider != "none" or (self.read is not None and self.read.live)

    @cached_property
    def snapshot(self) -> Snapshot:
        """Read when the first control needs it; this takes seconds on a cluster."""
        if self.read is None:
            if self.provider == "none":
                raise pytest.UsageError(NOTHING_GIVEN)
            from evenkeel.snapshot import live

            self.read = live.read(self.client, self.facts)
            self.config.evenkeel_header = self.header()  # type: ignore[attr-defined]
        return self.read

    def check_waivers(self, collected: set[str]) -> None:
        """Every waiver names a control that exists."""
        missing = self.waivers.controls() - collected
        if missing:
            known = catalogue.controls()
            for control in sorted(missing - set(known)):
                raise pytest.UsageError(
                    f"waivers {self.waivers.file}: unknown control {control!r}{near(control, known)}"
                )

    def check_source(self) -> None:
        if self.read is None and self.provider == "none":
            raise pytest.UsageError(NOTHING_GIVEN)

    def record(self, outcome: Outcome) -> None:
        self.outcomes.append(outcome)
        if outcome.verdict in ("pass", "fail", "waived", "advice"):
            self.waivers.judged.add(outcome.control.id)

    def problems(self) -> list[Problem]:
        """Manifests that could not be read, each with file and line; or why nothing at all of a cluster could be."""
        if self.read is None:
            return []
        if not self.read.live:
            return self.read.problems
        if len(self.read) or not self.read.unreadable:
            return []
        ((why, _),) = Counter(self.read.unreadable.values()).most_common(1)
        from evenkeel.kube.raw import has_no_right

        if has_no_right(why):
            why += ". With rights in one namespace only, name it with --namespace"
        return [Problem(message=f"nothing of the cluster could be read: {why}")]

    def exit_status(self, status: int) -> int:
        """pytest's own, but 4 when manifests could not be read, and 5 when no control applied to anything."""
        if status not in (pytest.ExitCode.OK, pytest.ExitCode.TESTS_FAILED):
            return status
        if self.problems():
            return int(pytest.ExitCode.USAGE_ERROR)
        judged = [o for o in self.outcomes if o.verdict != "not-applicable"]
        if self.outcomes and not judged and status == pytest.ExitCode.OK:
            return int(pytest.ExitCode.NO_TESTS_COLLECTED)
        return status

    def header(self) -> dict[str, Any]:
        """Cluster, profile and problems as run.json has them."""
        if self.read is not None and self.read.cluster:
            cluster = dict(self.read.cluster)
        elif self.option("manifests"):
            cluster = {"name": ", ".join(map(str, self.option("manifests"))), "provider": "manifests"}
        elif self.option("snapshot"):
            cluster = {"name": str(self.option("snapshot")), "provider": "snapshot"}
        else:
            cluster = dict(getattr(self, "facts", {}))
        return {
            "cluster": cluster,
            "profile": profile_header(self.profile),
            "problems": [str(problem) for problem in self.problems()],
        }


def profile_header(profile: Profile) -> dict[str, Any]:
    """Return the name and the values of `profile` for run.json, without secrets."""
    values = msgspec.to_builtins(profile)
    for apart in ("name", "extends", "description"):
        del values[apart]
    values["prometheus"] = msgspec.to_builtins(profile.prometheus.redacted())
    values["grafana"] = msgspec.to_builtins(profile.grafana.redacted())
    probes = {service: [probe.redacted() for probe in each] for service, each in profile.probes.items()}
    values["probes"] = msgspec.to_builtins(probes)
    return {"name": profile.name, "values": values}


NOTHING_GIVEN = (
    "nothing to judge: give --manifests PATH, --snapshot FILE, --kubeconfig FILE, --context NAME or --cluster=lab"
)


@contextmanager
def _in_one_line(*mistakes: type[Exception]) -> Iterator[None]:
    """What is wrong with an option is said in one line."""
    try:
        yield
    except mistakes as error:
        said = one_line(str(error))
        if isinstance(error, OSError) and error.filename and not said.startswith(str(error.filename)):
            said = f"{error.filename}: {error.strerror or said}"
        raise pytest.UsageError(said) from error
