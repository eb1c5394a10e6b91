"""Records how much of its input an audit evaluated, and which parts it could not render or read."""

from __future__ import annotations

from typing import Annotated

from msgspec import Meta, Struct

from evenkeel.base.result.reasons import ReasonCode, ReasonCodeField

GENERATED_KINDS = ("ConfigMap", "Secret")
"""The `kinds` of the gap for a file that a Kustomize generator can't read. The gap is named after that file."""


class CoverageGap(Struct, kw_only=True, frozen=True, omit_defaults=True):
    """A part of the input that may hold workloads, but was not evaluated. A run with a gap never passes."""

    name: Annotated[str, Meta(description="the object or directory", examples=["HelmRelease shop/redis"])]
    reason: Annotated[
        str,
        Meta(description="why, and what to do next; gaps with the same cause have the same text"),
    ]
    reason_code: ReasonCodeField = ReasonCode.NONE
    file: Annotated[str, Meta(description="the file that declares it")] = ""
    line: Annotated[int, Meta(description="line in `file`, from 1; 0: unknown")] = 0
    invalid: Annotated[bool, Meta(description="true: the file is broken YAML, which gives exit code 4")] = False
    kinds: Annotated[tuple[str, ...], Meta(description="the only kinds of objects that it can hold; empty: any")] = ()
    namespaces: Annotated[tuple[str, ...], Meta(description="the only namespaces that it affects; empty: any")] = ()
    inconclusive: Annotated[
        bool, Meta(description="true: it was not rendered and is not in the baseline, which gives exit code 5")
    ] = False


class Coverage(Struct, kw_only=True, frozen=True):
    """How much of a repository, of manifests or of a dump was evaluated."""

    workloads: Annotated[int, Meta(ge=0, description="the workloads in scope that were found")] = 0
    unknown_workloads: Annotated[int, Meta(ge=0, description="those of them whose impact is entirely unknown")] = 0
    scaled_to_zero: Annotated[
        int, Meta(ge=0, description="those of them that have `replicas: 0` and no autoscaler that starts pods")
    ] = 0
    chart_defaults: Annotated[
        int, Meta(ge=0, description="those of them whose chart was rendered with nothing but its default values")
    ] = 0
    out_of_scope: Annotated[int, Meta(ge=0, description="the workloads in namespaces that the policy excludes")] = 0
    gaps: Annotated[
        list[CoverageGap], Meta(description="what was not rendered or read; each has a row in the failure matrix")
    ] = []
    in_baseline: Annotated[bool, Meta(description="true: the baseline accepts that no service can be evaluated")] = (
        False
    )

    @property
    def complete(self) -> bool:
        """Whether there is a workload, each one was evaluated, and no gap could hide another."""
        return self.workloads > 0 and not self.unknown_workloads and not self.gaps

    @property
    def inconclusive_gaps(self) -> list[CoverageGap]:
        """The gaps that keep the audit from exiting with 0."""
        return [gap for gap in self.gaps if gap.inconclusive]
