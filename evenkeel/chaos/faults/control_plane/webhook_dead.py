"""F-24: the webhook stands before, so that the audit can find it while all is well; then its one server ends for good.

Healing removes the webhook: a new server could not be made in a namespace whose pods the dead one must admit.
"""

from __future__ import annotations

import secrets

import msgspec

from evenkeel.chaos.aftermath import Aftermath
from evenkeel.chaos.context import ExperimentContext
from evenkeel.chaos.faults import own_pods
from evenkeel.chaos.faults.control_plane import own_webhook
from evenkeel.chaos.faults.fault import Evidence, Fault, Victim
from evenkeel.chaos.result import Check
from evenkeel.prober.config import Target
from evenkeel.safety.undo import Undo, rollback

CREATE = "pod-create"
HEARD_S = 2.0  # until each API server knows that the webhook has no endpoint any more: they hear of it one by one


class WebhookDead(Fault):
    """An admission webhook that must answer is dead.

    A webhook of our own, about pods of our own namespace only, loses its server. The audit must have found it before;
    meanwhile no pod can be made there, and nothing else notices.
    """

    id = "F-24"
    title = "kill the server of an admission webhook"
    targets = {"own": "a webhook of our own with failurePolicy Fail, about pods of our own namespace"}
    observe_s = (8, 60)
    soaks = True
    permissions = own_webhook.PERMISSIONS
    stops = {CREATE}
    foreseen_by = ("SYS-23",)

    def choose(self, context: ExperimentContext, target: str) -> Victim:
        name = f"evenkeel-webhook-{secrets.token_hex(4)}"
        return Victim("ValidatingWebhookConfiguration", name, why="our own, with one server")

    def probes(self, context: ExperimentContext) -> list[Target]:
        """Pods that are asked for and, being dry runs, never made."""
        return [
            context.api_target(
                f"{own_pods.PATH}?dryRun=All",
                name=CREATE,
                kind=CREATE,
                method="POST",
                headers={"Content-Type": "application/json"},
                body=msgspec.json.encode(own_webhook.pod()).decode(),
                reuse=True,
                interval_s=0.2,
            )
        ]

    def rollback(self, context: ExperimentContext, victim: Victim) -> Undo:
        text = f"remove webhook {victim.name} and its server"
        return rollback(own_webhook.remove, text, context.cluster, {"webhook": victim.name})

    def set_up(self, context: ExperimentContext, victim: Victim) -> None:
        context.cluster.provide([own_pods.AGNHOST])
        own_webhook.stand(context, victim.name)

    def evidence(self, context: ExperimentContext, victim: Victim) -> Evidence:
        return {
            f"endpoints of {victim.name}": ", ".join(own_pods.endpoints(context.rest, victim.name)) or "none",
            "creation of a pod": own_webhook.creation(context.rest),
        }

    def proven(self, victim: Victim, before: Evidence, after: Evidence) -> bool:
        """Nobody behind it, and refused for that reason and no other."""
        gone, refused = after.values()
        return super().proven(victim, before, after) and gone == "none" and "failed calling webhook" in refused

    def inject(self, context: ExperimentContext, victim: Victim) -> None:
        own_pods.remove(context.cluster, victim.name)

    def examine(self, context: ExperimentContext, victim: Victim, aftermath: Aftermath) -> list[Check]:
        """None may slip through while it must answer, and all must be let in again once it is out of the way."""
        return [aftermath.refused(CREATE, heard_s=HEARD_S), aftermath.returned(CREATE)]
