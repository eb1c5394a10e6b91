"""How operators label the leader of a database."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field


@dataclass(frozen=True)
class LeaderLabel:
    """The leader's pod has the label `key` with one of `values`.

    The members of one database have the same value of `cluster_key`, and all of `member_labels`. Without a
    `cluster_key`, they are the pods of the leader's StatefulSet.
    """

    key: str
    values: tuple[str, ...]
    cluster_key: str = ""
    member_labels: Mapping[str, str] = field(default_factory=dict)

    @property
    def selector(self) -> str:
        """The label selector of leaders."""
        return f"{self.key}={self.values[0]}" if len(self.values) == 1 else f"{self.key} in ({','.join(self.values)})"

    def marks(self, labels: Mapping[str, str]) -> bool:
        """Return whether a pod with these labels is a leader by this convention."""
        has_cluster = not self.cluster_key or self.cluster_key in labels
        return labels.get(self.key) in self.values and has_cluster and self.member_labels.items() <= labels.items()
