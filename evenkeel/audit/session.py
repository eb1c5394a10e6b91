"""The inputs of one run: its options, and the profile, waivers, cluster and snapshot that they refer to."""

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
from evenkeel.audit.advice import FindingClassifier
from evenkeel.audit.verdict import Outcome
from evenkeel.audit.waivers import Waivers
from evenkeel.clusters import detection
from evenkeel.clusters.cluster import Cluster
from evenkeel.clusters.provider import Provider
from evenkeel.confidentiality import redact
from evenkeel.inputs.limits import LimitError
from evenkeel.kube.decode import Problem
from evenkeel.profile import Profile, measurements
from evenkeel.result.coverage import Coverage
from evenkeel.result.matrix import MATRIX_CONTROL
from evenkeel.snapshot.snapshot import Snapshot
from evenkeel.sources.model import Environment, SourceError
from evenkeel.wording import did_you_mean, one_line, relative_path

ENVIRONMENT_KEY = pytest.StashKey[Environment]()
"""Where a caller that has already rendered `--manifests` puts the environment to audit."""


class AuditSession:
    """The state of one run. `open` validates the options; the cluster's snapshot is read on first use."""

    def __init__(self, config: pytest.Config) -> None:
        self.config = config
        self.outcomes: list[Outcome] = []
        self.cluster: Cluster | None = None
        self.environment: Environment | None = None  # if manifests or a dump are audited
        self.coverage: Coverage | None = None  # of the environment, once the failure matrix has been estimated
        self.has_evaluated_service = False  # until then
        self.loaded_snapshot: Snapshot | None = None
        self.profile = Profile(name="kubeadm")  # until the options are read
        self.waivers = Waivers()
        self.classifier = FindingClassifier()  # until the failure matrix has been estimated

    def option(self, name: str) -> Any:
        """Return the value of the option `name`, a key of `evenkeel.audit.options.OPTIONS`."""
        return self.config.getoption(f"evenkeel_{name}")

    @property
    def _has_manifests(self) -> bool:
        return bool(self.option("manifests")) or ENVIRONMENT_KEY in self.config.stash

    @cached_property
    def provider(self) -> str:
        """The name of the cluster provider, or "none" if the run checks manifests, a saved snapshot or nothing."""
        name, kubeconfig, context = map(self.option, ("cluster", "kubeconfig", "context"))
        from_files = self._has_manifests or self.option("snapshot")
        # A pytest run that only happens to load this plugin must not contact the current context.
        use_current_context = (
            self.config.getoption("evenkeel", default=False) or self.option("namespace")
        ) and not from_files
        if name == "none" or not (name or kubeconfig or context or use_current_context):
            return "none"
        with _as_usage_error(ValueError):
            return clusters.select(name, kubeconfig, context, fallback="none")

    @property
    def _cluster_provider(self) -> Provider:
        """Manifests and snapshots are treated like a cluster given by a kubeconfig."""
        return clusters.provider(self.provider if self.provider != "none" else clusters.BY_KUBECONFIG)

    def open(self) -> None:
        """Validate the options, load the files that they name, and connect to the cluster.

        Raises:
            pytest.UsageError: An option or a file is invalid, or the cluster is unreachable.
        """
        sources = [
            name for name, given in (("manifests", self._has_manifests), ("snapshot", self.option("snapshot"))) if given
        ]
        if self.provider != "none":
            sources.append(f"a cluster ({self.provider})")
        if len(sources) > 1:
            raise pytest.UsageError(
                f"only one of these can be checked at a time: {' and '.join(sources)}; leave out the others"
            )
        if self.option("allow_disruption") and self.provider == "none":
            raise pytest.UsageError("--allow-disruption needs a cluster: --cluster=lab or --kubeconfig FILE")
        self._select_profile({})  # reports a mistake in the file before anything slow is read
        if file := self.option("waivers") or self._cluster_provider.waivers:
            with _as_usage_error(waiving.WaiverError):
                self.waivers = waiving.read_waivers(Path(file))
        if self._has_manifests:
            self.environment = self.config.stash.get(ENVIRONMENT_KEY, None) or self._read_environment()
            self._load(self.environment.snapshot)
            if (base := self.environment.base) is not None:
                self.waivers.approved_annotations = waiving.annotations_by_object(base)
        elif self.option("snapshot"):
            from evenkeel.snapshot import saved  # imported late: only saved snapshots need its patterns

            with _as_usage_error(OSError, LimitError, saved.SnapshotFileError):
                self._load(saved.load(Path(self.option("snapshot"))))
        if self.provider != "none":
            self._connect()
        self._check_external_systems()
        self.waivers.annotations = self.profile.annotation_waivers
        self.config.evenkeel_header = self.run_header()  # type: ignore[attr-defined]

    def _read_environment(self) -> Environment:
        from evenkeel.sources import selection  # imported late: a cluster needs no renderers
        from evenkeel.sources.environments import read_environments
        from evenkeel.sources.repository import RenderOptions

        options = RenderOptions(
            values=tuple(map(Path, self.option("helm_values"))),
            set_values=tuple(self.option("helm_set")),
            fetch=self.option("fetch"),
            root=Path(self.option("root")) if self.option("root") else None,
        )
        with _as_usage_error(OSError, LimitError, SourceError, selection.SelectionError):
            environments = read_environments(self.option("manifests"), options)
            return selection.only_environment(selection.select_environments(environments, self.option("environment")))

    def _load(self, snapshot: Snapshot) -> None:
        """Use a snapshot from files, with the profile that suits it. A dump counts as a saved snapshot."""
        if snapshot.live:
            self.loaded_snapshot = self._restrict_to_namespace(snapshot)
            self._select_profile(self.loaded_snapshot.cluster)
        elif self.option("namespace"):
            raise pytest.UsageError(
                "--namespace needs a cluster or a snapshot; for manifests, set the profile's `scope`"
            )
        else:
            self.loaded_snapshot = snapshot
            self.profile = self.profile.for_manifests()

    @property
    def _input_name(self) -> str:
        """The files that are audited, as the user named them."""
        paths = ", ".join(map(str, self.option("manifests") or ())) or str(self.option("snapshot") or "")
        return paths or (self.environment.name if self.environment is not None else "")

    def _restrict_to_namespace(self, snapshot: Snapshot) -> Snapshot:
        """Apply `--namespace` to a saved snapshot or a dump."""
        namespace = self.option("namespace")
        if namespace in ("", snapshot.namespace):
            return snapshot
        if not any(resource.namespace == namespace for objects in snapshot.objects.values() for resource in objects):
            raise pytest.UsageError(
                f"{self._input_name} contains no objects of namespace {namespace}: check --namespace"
            )
        return snapshot.restrict_to_namespace(namespace)

    @property
    def namespace(self) -> str:
        """The only namespace that the run covers, or an empty string."""
        if self.cluster is not None:
            return self.cluster.confined_to
        return self.loaded_snapshot.namespace if self.loaded_snapshot is not None else ""

    def _select_profile(self, facts: Mapping[str, Any]) -> None:
        with _as_usage_error(profiles.ProfileError):
            selected = detection.select_profile(self.option("profile"), facts)
            roots = map(Path, self.option("manifests") or ())
            selected = measurements.apply(selected, self.option("dependencies"), self.option("profile"), roots)
        self.profile = selected.with_prometheus_url(self.option("prometheus_url"))

    def _check_external_systems(self) -> None:
        """Check that a Prometheus or Grafana given as an option responds, and that `--data` names a supported system.

        A Prometheus or Grafana from the profile or the provider may be down.
        """
        from evenkeel.data.catalogue import find
        from evenkeel.data.system import DataError
        from evenkeel.prometheus import config_check

        with _as_usage_error(config_check.MonitoringConfigError, DataError):
            client = self.client if self.cluster else None
            config_check.check(self.profile, self.option("prometheus_url"), self.option("grafana_url"), client)
            if url := self.option("data"):
                find(url)

    def _connect(self) -> None:
        from evenkeel.clusters import discovery, open_cluster  # imported late: the cluster clients load slowly
        from evenkeel.clusters.cluster import ClusterError
        from evenkeel.kube.client import connect

        with _as_usage_error(ClusterError):
            self.cluster = open_cluster(self.provider, self.option("kubeconfig"), self.option("context"))
            self.cluster.configure_node_access(self.profile.nodes)
            self.client = connect(self.cluster)
            self.facts = discovery.connect(self.cluster, self.client, self.option("namespace"))
        self._select_profile(self.facts)
        if not self.profile.prometheus.url:
            self.profile = self.profile.with_prometheus_url(self.cluster.external_urls().prometheus)
        if self.option("allow_disruption"):
            self._refuse_if_busy()

    def _refuse_if_busy(self) -> None:
        """Refuse to start while another run disrupts the cluster, because each would measure the other's faults."""
        from evenkeel.kube.rest import Rest, RestError
        from evenkeel.safety import lease, run_namespace

        try:
            lease.refuse_if_busy(Rest(self.client), self.namespace or run_namespace.NAMESPACE)
        except lease.LeaseBusyError as error:
            raise pytest.UsageError(
                f"{error}. A read-only run, without --allow-disruption, is possible at any time"
            ) from error
        except RestError:
            pass  # missing permissions are reported before the first experiment

    @property
    def live(self) -> bool:
        """Whether the run checks a cluster, or a snapshot of one."""
        return self.provider != "none" or (self.loaded_snapshot is not None and self.loaded_snapshot.live)

    @cached_property
    def snapshot(self) -> Snapshot:
        """The snapshot to check. Reading a cluster on first access takes seconds.

        Raises:
            pytest.UsageError: No cluster, snapshot or manifests were given.
        """
        if self.loaded_snapshot is None:
            if self.provider == "none":
                raise pytest.UsageError(NO_INPUT_MESSAGE)
            from evenkeel.snapshot import live

            self.loaded_snapshot = self._with_observations(live.read(self.client, self.facts))
            self.config.evenkeel_header = self.run_header()  # type: ignore[attr-defined]
        return self.loaded_snapshot

    def _with_observations(self, snapshot: Snapshot) -> Snapshot:
        """Add the dependencies that the configured Prometheus shows, if there is one."""
        if not self.profile.prometheus.url:
            return snapshot
        from evenkeel.dependencies.observation import observe_dependencies
        from evenkeel.prometheus.client import Prometheus

        observations = observe_dependencies(snapshot, lambda: Prometheus(self.profile.prometheus, self.client))
        return snapshot.with_observations(observations)

    def check_waivers(self, collected: set[str]) -> None:
        """Check that every waiver names an existing control. `collected` are the ids that pytest collected.

        Raises:
            pytest.UsageError: A waiver names an unknown control.
        """
        missing = self.waivers.control_ids() - collected
        if missing:
            all_controls = catalogue.all_controls()
            for control in sorted(missing - set(all_controls)):
                raise pytest.UsageError(
                    f"waivers {self.waivers.file}: unknown control {control!r}{did_you_mean(control, all_controls)}; "
                    "`evenkeel catalogue` lists them"
                )

    def check_source(self) -> None:
        """Check that the run has an input.

        Raises:
            pytest.UsageError: No cluster, snapshot or manifests were given.
        """
        if self.loaded_snapshot is None and self.provider == "none":
            raise pytest.UsageError(NO_INPUT_MESSAGE)

    def record(self, outcome: Outcome) -> None:
        """Store a control's outcome, and note whether its waivers could have matched."""
        self.outcomes.append(outcome)
        if outcome.verdict in ("pass", "fail", "waived", "advice"):
            self.waivers.evaluated_controls.add(outcome.control.id)

    def input_problems(self) -> list[Problem]:
        """Return the manifests that could not be read, with file and line, or the reason why a cluster was
        unreadable.
        """
        if self.loaded_snapshot is None:
            return []
        if self.environment is not None:
            # Like a cluster, a dump may hold objects that can't be decoded. They only make some verdicts unknown.
            problems = [problem for problem in self.loaded_snapshot.problems if not (self.live and problem.kind)]
            invalid = [gap for gap in self.loaded_snapshot.gaps if gap.invalid]
            problems += [Problem(file=gap.file, line=gap.line, message=gap.reason) for gap in invalid]
            return [msgspec.structs.replace(problem, file=relative_path(problem.file)) for problem in problems]
        if len(self.loaded_snapshot) or not self.loaded_snapshot.unreadable:
            return []
        ((reason, _),) = Counter(self.loaded_snapshot.unreadable.values()).most_common(1)
        from evenkeel.kube.raw import is_list_forbidden

        if is_list_forbidden(reason):
            reason += ". With rights in one namespace only, name it with --namespace"
        return [Problem(message=f"nothing of the cluster could be read: {reason}")]

    def exit_status(self, status: int) -> int:
        """Return pytest's exit code `status`, but 4 if input could not be read, 1 for a gap in a strict run, and 5 if
        no service was evaluated or no control applied.
        """
        if status not in (pytest.ExitCode.OK, pytest.ExitCode.TESTS_FAILED):
            return status
        if self.input_problems():
            return int(pytest.ExitCode.USAGE_ERROR)
        has_gaps = self.coverage is not None and (self.coverage.gaps or self.coverage.unknown_workloads)
        if has_gaps and self.option("strict_verdicts"):
            return int(pytest.ExitCode.TESTS_FAILED)
        # In a cluster, selected controls may be about something else than services, such as etcd.
        is_about_services = self.coverage is not None or any(o.control.id == MATRIX_CONTROL for o in self.outcomes)
        if status == pytest.ExitCode.OK and is_about_services and not self.has_evaluated_service:
            return int(pytest.ExitCode.NO_TESTS_COLLECTED)
        applicable = [o for o in self.outcomes if o.verdict != "not-applicable"]
        if self.outcomes and not applicable and status == pytest.ExitCode.OK:
            return int(pytest.ExitCode.NO_TESTS_COLLECTED)
        return status

    def run_header(self) -> dict[str, Any]:
        """Return the `cluster`, `profile` and `problems` entries of run.json."""
        cluster = dict(getattr(self, "facts", {}))
        if self._input_name:
            cluster = {"name": self._input_name, "provider": "snapshot" if self.live else "manifests"}
        if self.loaded_snapshot is not None:
            cluster |= self.loaded_snapshot.cluster
        if self.environment is not None and self.option("environment"):
            cluster["environment"] = self.environment.name
            cluster["declared_as"] = self.environment.declared_as
            cluster |= {"purpose": self.environment.purpose, "counted": self.environment.counted}
        return {
            "cluster": cluster,
            "profile": profile_header(self.profile),
            "problems": [str(problem) for problem in self.input_problems()],
        }


def profile_header(profile: Profile) -> dict[str, Any]:
    """Return the name and the values of `profile` for run.json, without secrets."""
    values = msgspec.to_builtins(profile)
    for metadata_key in ("name", "extends", "description"):
        del values[metadata_key]
    values["prometheus"] = msgspec.to_builtins(profile.prometheus.redacted())
    values["grafana"] = msgspec.to_builtins(profile.grafana.redacted())
    values["traffic"]["host"] = redact.address(profile.traffic.host)
    probes = {service: [probe.redacted() for probe in definitions] for service, definitions in profile.probes.items()}
    values["probes"] = msgspec.to_builtins(probes)
    return {"name": profile.name, "values": values}


NO_INPUT_MESSAGE = (
    "nothing to check: give --manifests PATH, --snapshot FILE, --kubeconfig FILE, --context NAME or --cluster=lab"
)


@contextmanager
def _as_usage_error(*error_types: type[Exception]) -> Iterator[None]:
    """Convert the given exceptions into a `pytest.UsageError` with a one-line message."""
    try:
        yield
    except error_types as error:
        message = one_line(str(error))
        if isinstance(error, OSError) and error.filename and not message.startswith(str(error.filename)):
            message = f"{error.filename}: {error.strerror or message}"
        raise pytest.UsageError(message) from error
