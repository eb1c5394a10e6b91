"""Somebody answers for every service: a control of a team's own."""

from evenkeel.testing import control


@control(
    "APP-901",
    "Every workload names the team that answers for it",
    severity="medium",
    reason="At night nobody has time to find out whom to call.",
    remedy="Set the label `team`.",
    source="Our handbook",
)
def test_every_workload_names_its_team(workloads, expect):
    """A workload without the label `team` is a finding."""
    for workload in workloads.all():
        expect(workload, "team" in workload.labels, "has no label `team`", path="metadata.labels")
