"""The base class of load scenarios.

`run` changes a service under load. `evaluate` is a pure function of the recording, so a verdict can be recomputed from
a saved recording.
"""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Mapping
from typing import TYPE_CHECKING, ClassVar

from evenkeel.chaos.load.evaluation import Evaluation
from evenkeel.chaos.load.recording import LoadRecording

if TYPE_CHECKING:
    from evenkeel.chaos.load.context import LoadContext


OWN_SERVICE_VARIANT = "own"  # the variant that loads the user's own service and creates nothing
PROBES_VARIANT = "probes"  # loads the user's service with the policy's probes or the user's locustfile
USER_VARIANTS = (OWN_SERVICE_VARIANT, PROBES_VARIANT)


class LoadScenario(ABC):
    name: ClassVar[str]
    title: ClassVar[str]
    controls: ClassVar[tuple[str, ...]]
    variants: ClassVar[Mapping[str, str]]  # descriptions by variant name; the first is the default
    estimated_duration_s: ClassVar[int]  # the approximate duration, for `evenkeel explain load`
    accepts_rates: ClassVar[bool] = False  # whether `run` uses `LoadContext.rates`

    @abstractmethod
    def run(self, context: LoadContext) -> None:
        """Deploy the service, send traffic to it, and change it. After an error the recording is not evaluated.

        Raises:
            LoadTestError: A step timed out or was refused.
            RestError: An API request failed.
            TrafficError: Locust was refused or did not start.
        """

    @abstractmethod
    def evaluate(self, recording: LoadRecording, evaluation: Evaluation) -> None:
        """Add the scenario's figures to `evaluation`. They belong to the first control until `control` is changed."""
