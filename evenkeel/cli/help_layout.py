"""Groups the options of every command into panels for `--help`. An option is in the same panel in every command."""

from __future__ import annotations

from typing import Any

MAX_OPTIONS_WITHOUT_PANELS = 9

PANELS = {
    "Output": "--output --all --advice --run-dir --since --approved-by",
    "Cluster": "--context --kubeconfig --namespace --cluster --snapshot --timings --keep",
    "Repository": "--base --environment --values --set --fetch --allow-helmfile --root",
    "Evaluation": "--policy --profile --controls --complete --suites --strict --dependencies --check-images",
    "Predict a change or a disruption": "--if --drain --upgrade --pool-settings --node --zone --spot",
    "Rehearse on a local copy": "--rehearse --rollout --pod --limit --binaries",
    "Audit many clusters": "--fleet --contexts --kubeconfigs --part --at-once --latest",
    "Safety": "--dry-run --allow-disruption --accept-outage --stop-after-outage --stop-on-query --stop-on-alert",
    "Choose the faults yourself": "--fault --target --leader --edge",
    "Measure without injecting": "--during --probe-pods",
    "Application": "--app --app-url --app-header --app-ca --app-expect --app-rate",
    "Your own traffic": "--locustfile --locust-host --locust-users",
    "Acknowledged writes": "--data --data-rate",
    "Monitoring": "--prometheus-url --grafana-url",
}
"""The options in each panel, in order. All others are in the first panel, "Options"."""
_PLACES = {
    flag: (number, position, title)
    for number, (title, flags) in enumerate(PANELS.items(), 1)
    for position, flag in enumerate(flags.split())
}


def arrange(command: Any, context: Any) -> None:
    """Put the options of a built Typer command and of its subcommands into panels. Flags show no value."""
    options = [parameter for parameter in command.params if parameter.param_type_name == "option"]
    for parameter in command.get_params(context):
        if parameter.param_type_name == "argument" and parameter.metavar:
            parameter.metavar = parameter.metavar.strip("[].…")  # Typer marks what is optional or repeatable
        elif getattr(parameter, "is_flag", False):
            parameter.metavar = ""
    if len(options) > MAX_OPTIONS_WITHOUT_PANELS:
        command.params.sort(key=lambda parameter: _PLACES.get(parameter.opts[0], (0, 0, "")))
        for option in options:
            if place := _PLACES.get(option.opts[0]):
                option.rich_help_panel = place[2]
    for subcommand in getattr(command, "commands", {}).values():
        arrange(subcommand, context)
