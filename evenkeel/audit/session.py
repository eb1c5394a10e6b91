"""The state of one pytest run: its options, the input that they select, and the outcomes of its controls.

With `--owner`, or with `--namespace` for files, the whole input is modelled but only a selection is reported. That
selection is called the part.
"""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING, Any

import pytest

from evenkeel.audit import catalogue, cluster_choice, pytest_options
from evenkeel.audit.advice import FindingClassifier
from evenkeel.audit.header import run_header
from evenkeel.audit.opening import (
    NO_CLUSTER,
    NO_INPUT_MESSAGE,
    Input,
    InputError,
    InputOptions,
    check_single_source,
    open_input,
)
from evenkeel.audit.options import OPTIONS
from evenkeel.audit.part import ObjectSelection, mismatch
from evenkeel.audit.verdict import ControlOutcome
from evenkeel.base.confidentiality import free_text
from evenkeel.base.profile.acceptance import WEAKNESS_KINDS
from evenkeel.base.result.model import Part
from evenkeel.base.wording import did_you_mean, one_line
from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.kube.ownership import Ownership
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.report.stash import HEADER_KEY
from evenkeel.sources.model import Environment

if TYPE_CHECKING:
    from evenkeel.sources.repository import RenderOptions

ENVIRONMENT_KEY = pytest.StashKey[Environment]()
"""Where a caller that has already rendered `--manifests` puts the environment to audit."""


class ClusterNotFoundError(pytest.UsageError):  # type: ignore[misc]  # pytest must report it as a usage error
    """The options are valid, but select a cluster that does not exist, or not yet."""


class AuditSession:
    """The state of one run. `open` validates the options; the cluster's snapshot is read on first use."""

    def __init__(self, config: pytest.Config) -> None:
        self.config = config
        self.input = Input(InputOptions(cluster=NO_CLUSTER))  # until the options are read
        self.choice: cluster_choice.ClusterChoice | None = None
        self._origin: cluster_choice.Origin | None = None
        self.outcomes: list[ControlOutcome] = []
        self.classifier = FindingClassifier()  # until the failure matrix has been estimated
        self.part: Part | None = None
        self.covers_platform = True
        self.named_controls: Collection[str] = ()  # selected as if by their ids
        self.narrowing: ObjectSelection | None = None  # for a part, it is set with the failure matrix

    def ownership(self) -> Ownership:
        """Return the owners of the objects that were read so far."""
        return Ownership(self.input.loaded_snapshot, self.input.profile.owner_label)

    def option(self, name: str) -> Any:
        """Return the value of the option `name`, a key of `evenkeel.audit.options.OPTIONS`."""
        return self.config.getoption(f"evenkeel_{name}")

    @property
    def names_application(self) -> bool:
        """Whether the user has given `--app`."""
        return self.option("app") != OPTIONS["app"].default or pytest_options.is_set(self.config, "app")

    def choose_cluster(self) -> None:
        """Choose the cluster, if the options select one, without contacting it. Later calls keep that choice.

        Raises:
            pytest.UsageError: The cluster is ambiguous or can't be found, or disruption is allowed without one.
        """
        options = self._input_options()
        if not (options.has_manifests or options.snapshot):
            cluster_choice.check_options(self.config)
        try:
            if self.choice is None and options.provider != NO_CLUSTER:
                check_single_source(options)
                self._origin = self._origin or cluster_choice.Origin(self.config)
                self.choice = cluster_choice.ClusterChoice(self.config, options.provider, self._origin)
        except ClusterError as error:
            raise ClusterNotFoundError(one_line(str(error))) from error
        except (InputError, OSError, ValueError) as error:
            raise pytest.UsageError(one_line(str(error))) from error
        if self.choice is None and self.option("allow_disruption"):
            raise pytest.UsageError(
                "--allow-disruption needs a cluster: --context=NAME, --cluster=lab or --kubeconfig=FILE"
            )

    def check_target(self) -> None:
        """Raise `pytest.UsageError` if a conftest file, a fixture or a test has made a flag or the cluster ambiguous.

        The cluster is checked only if disruption is allowed. The options, the kubeconfig and the project's own
        Kubernetes client must then still agree with the cluster that the run began with.
        """
        pytest_options.check_short_flags(self.config)
        if self.choice is not None and self.input.cluster is not None and self.option("allow_disruption"):
            cluster_choice.check_options(self.config)
            self.choice.check_unchanged(self.input.cluster)
            self.choice.check_clients()

    def open(self, *, reads_all: bool = False) -> None:
        """Validate the options, load the files that they name, and connect to the cluster.

        With `reads_all`, `--namespace` confines only the faults.

        Raises:
            pytest.UsageError: An option or a file is invalid, or the cluster is unreachable.
        """
        options = self._input_options()
        owners = tuple(sorted(set(self.option("owner"))))
        if owners and self.option("allow_disruption"):
            raise pytest.UsageError(
                "--owner does not limit what faults hit, so it can't be combined with --allow-disruption; "
                "limit them with --namespace and --app"
            )
        self.choose_cluster()
        try:
            # From a cluster, only --namespace is read, because the user may have no access to others. Files are read
            # whole, and --namespace then only narrows what is reported.
            namespace = options.namespace if options.provider == NO_CLUSTER else ""
            self.input = open_input(replace(options, namespace="") if namespace or reads_all else options)
            if owners or namespace:
                self._narrow(Part(owners=owners, namespace=namespace))
        except InputError as error:
            raise pytest.UsageError(str(error)) from error
        cluster = self.input.cluster
        free_text.choose(self.input.profile.quote_logs, disposable=cluster is not None and cluster.disposable)
        self._check_monitoring()
        self.config.stash[HEADER_KEY] = run_header(self.input, self.part)

    def _narrow(self, part: Part) -> None:
        """Report only `part`. Raises `InputError` if it matches nothing in any environment."""
        snapshots = list(self.input.policy_scope().environments.values())
        if message := mismatch(part, snapshots, self.input.profile.owner_label):
            raise InputError(message)
        self.part = part
        if not self.input.profile.in_scope(part.namespace):  # who names a namespace wants it audited
            self.input.profile = self.input.profile.for_namespace(part.namespace)

    def _input_options(self) -> InputOptions:
        # A pytest run that only happens to load this plugin must not contact the current context.
        may_use_cluster = self.config.getoption("evenkeel", default=False) or any(
            map(self.option, ("kubeconfig", "context", "namespace", "conformance"))
        )
        rendered = self.config.stash.get(ENVIRONMENT_KEY, None)
        return InputOptions(
            cluster=self.option("cluster") or ("" if may_use_cluster else NO_CLUSTER),
            kubeconfig=self.option("kubeconfig"),
            context=self.option("context"),
            fallback=NO_CLUSTER,
            namespace=self.option("namespace"),
            snapshot=self.option("snapshot"),
            manifests=self.option("manifests"),
            environment=self.option("environment"),
            render=self._render_options() if self.option("manifests") and rendered is None else None,
            rendered=rendered,
            profile=self.option("profile"),
            policy=self.option("policy"),
            dependencies=self.option("dependencies"),
            prometheus_url=self.option("prometheus_url"),
            check_images=self.option("check_images"),
            allow_disruption=self.option("allow_disruption"),
        )

    def _render_options(self) -> RenderOptions:
        from evenkeel.sources.repository import RenderOptions  # imported late: a cluster needs no renderers

        return RenderOptions(
            values=tuple(map(Path, self.option("helm_values"))),
            set_values=tuple(self.option("helm_set")),
            fetch=self.option("fetch"),
            allow_helmfile=self.option("allow_helmfile"),
            root=Path(self.option("root")) if self.option("root") else None,
        )

    def _check_monitoring(self) -> None:
        """Raise `pytest.UsageError` if --prometheus-url or --grafana-url is unusable.

        Servers that only the profile or the provider names are not checked, so the run can start while they are down.
        """
        from evenkeel.prometheus import config_check

        client = self.input.connection.client if self.input.connection is not None else None
        try:
            config_check.check(self.input.profile, self.option("prometheus_url"), self.option("grafana_url"), client)
        except config_check.MonitoringConfigError as error:
            raise pytest.UsageError(one_line(str(error))) from error

    def snapshot(self) -> Snapshot:
        """Return the snapshot to check. Reading a cluster on the first call takes seconds.

        Raises:
            pytest.UsageError: No cluster, snapshot or manifests were given.
        """
        self.check_source()
        if self.input.loaded_snapshot is None:
            self.input.snapshot()
            self.config.stash[HEADER_KEY] = run_header(self.input, self.part)
        return self.input.snapshot()

    def check_waivers(self, collected: set[str]) -> None:
        """Check that every waiver names a control or a kind of weakness. `collected` are the ids that pytest collected.

        Raises:
            pytest.UsageError: A waiver names an unknown control.
        """
        for waiver in self.input.waivers.waivers:
            if waiver.control in collected | WEAKNESS_KINDS:
                continue
            if waiver.control not in (known := catalogue.all_controls()):
                raise pytest.UsageError(
                    f"{waiver.file}:{waiver.line}: unknown control {waiver.control!r}"
                    f"{did_you_mean(waiver.control, [*known, *WEAKNESS_KINDS])}; "
                    "`evenkeel explain controls` lists them"
                )

    def check_source(self) -> None:
        """Check that the run has an input.

        Raises:
            pytest.UsageError: No cluster, snapshot or manifests were given.
        """
        if self.input.loaded_snapshot is None and self.input.connection is None:
            raise pytest.UsageError(NO_INPUT_MESSAGE)

    def record(self, outcome: ControlOutcome) -> None:
        """Store a control's outcome, and note whether its waivers could have matched."""
        self.outcomes.append(outcome)
        # Unmatched waivers of these controls are reported as unused later. A run that covers only a part can't tell
        # that, because a waiver may be for another team's objects.
        if outcome.verdict in ("pass", "fail", "waived", "advice") and self.part is None:
            self.input.waivers.evaluated_controls.add(outcome.control.id)
