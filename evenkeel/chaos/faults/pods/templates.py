"""Reads and changes the pod template of a workload."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from evenkeel.chaos.context.application import Application, api_path
from evenkeel.kube.rest import Rest, retry_on_conflict

JSON_PATCH = "application/json-patch+json"

Template = dict[str, Any]
Change = Callable[[Template], Template]


def read(rest: Rest, app: Application) -> Template:
    return dict(rest.get(api_path(app), dict)["spec"]["template"])


def change(rest: Rest, app: Application, edit: Change) -> None:
    """Edit the current template of a workload, unless it is gone. Raises `RestError`."""

    def compare_and_swap() -> None:
        workload = rest.find(api_path(app), dict)
        if workload and (template := edit(workload["spec"]["template"])) != workload["spec"]["template"]:
            patch = [
                {
                    "op": "replace",
                    "path": "/metadata/resourceVersion",
                    "value": workload["metadata"]["resourceVersion"],
                },
                {"op": "add", "path": "/spec/template", "value": template},
            ]
            rest.request("PATCH", api_path(app), body=patch, content_type=JSON_PATCH)

    retry_on_conflict(compare_and_swap)
