"""The command-line options of a run. pytest accepts all of them, and each `evenkeel` command those that it needs."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from evenkeel.kube import clusters

CONTROL_SETS = ("standard", "complete", "conformance")
"""The sets of controls. Every run includes `standard`; `complete` adds slow controls and rare failures. `conformance`
has the faults and load tests of the HA core, which only `--conformance` runs."""


class Option(NamedTuple):
    """A command-line option. The type of `default` is the option's type; a list means that it may be repeated."""

    help: str
    metavar: str | None = None
    default: str | bool | float | list[str] = ""
    choices: tuple[str, ...] | None = None


OPTIONS = {
    "cluster": Option(
        f"Cluster provider ({', '.join(clusters.names())}); default: the current context's cluster.",
        choices=(*clusters.names(), "none"),
    ),
    "kubeconfig": Option("Kubeconfig file; default: $KUBECONFIG or ~/.kube/config.", "FILE"),
    "context": Option("Context in the kubeconfig; default: the current one.", "NAME"),
    "namespace": Option(
        "Only this namespace; of a cluster, no other is read. Default: all, or the context's if that is forbidden.",
        "NAME",
    ),
    "owner": Option("Only the services and findings of this team, or of '(none)'; may be repeated.", "NAME", []),
    "manifests": Option(
        "A repository, chart, overlay, manifest or cluster dump, or - for standard input; may be repeated.", "PATH", []
    ),
    "environment": Option("Only this environment of the repository; a name or a glob, may be repeated.", "NAME", []),
    "helm_values": Option("Values file for charts that nothing else installs; may be repeated.", "FILE", []),
    "helm_set": Option("A value for those charts, in every environment; may be repeated.", "KEY=VALUE", []),
    "fetch": Option("Download the charts that the repository refers to; default: no network access.", default=False),
    "allow_helmfile": Option(
        "Render Helmfiles, which can run programs and read the environment. Fetches helmfile if it is missing.",
        default=False,
    ),
    "check_images": Option(
        "Ask each image's registry whether it still has it, with your Docker credentials.", default=False
    ),
    "root": Option("Directory outside which no file is read; default: the root of the Git repository.", "DIR"),
    "snapshot": Option("A file written by `evenkeel cluster snapshot`.", "FILE"),
    "policy": Option(
        "Tiers, waivers and thresholds; default: evenkeel.yaml in the audited or working directory, or above it.",
        "FILE",
    ),
    "profile": Option(
        "Defaults for a kind of cluster: kubeadm, managed, edge, kind or lab; default: detected.", "NAME"
    ),
    "dependencies": Option(
        "File of measured dependencies; default: evenkeel-dependencies.yaml beside the policy, in the audited "
        "directory, or in the working directory.",
        "FILE",
    ),
    "controls": Option("Run only these ids, layers or severities: APP-01,SYS,high (any), APP+high (both).", "SEL"),
    "conformance": Option(
        "Run the HA core, and say whether the cluster conforms. Without --app, it installs an application to test.",
        default=False,
    ),
    "complete": Option(
        "Add the slow experiments and load tests; a control named by id in --controls runs without it too.",
        default=False,
    ),
    "if": Option(
        "Show what a change would do to the failure matrix: 'shop/web replicas=3', or a file of patches; "
        "may be repeated.",
        "CHANGE",
        [],
    ),
    "strict_verdicts": Option("Count `unknown` as failed.", default=False),  # pytest has a --strict of its own
    "allow_disruption": Option(
        "Let this command change the cluster; without it the command only reads.", default=False
    ),
    "accept_outage": Option("Let a fault hit the last Ready pod of a service; a dry run lists them.", default=False),
    "stop_after_outage": Option("Roll a fault back when an outage lasts longer, such as 30s.", "DURATION", ""),
    "stop_on_query": Option("Roll a fault back when this expression holds; may be repeated.", "PROMQL", []),
    "stop_on_alert": Option("Roll a fault back when this alert fires; a glob, may be repeated.", "NAME", []),
    "run_dir": Option("Directory for run.json and the reports.", "DIR"),
    "pod_logs": Option(
        "Attach the logs of the application's pods to each block of the fixture `chaos`.", default=False
    ),
    "since": Option("Earlier run to compare with; default: the newest of this cluster beside --run-dir.", "RUN"),
    "approved_by": Option("Who approved this run, or its change number, for the report.", "TEXT"),
    "app": Option(
        "Application to test: a deployment unless KIND is statefulset, service, rollout or cluster. "
        "Separate several with commas; "
        "faults target the first.",
        "[KIND/]NAMESPACE/NAME",
        "reference/web",  # the lab's reference application
    ),
    "app_url": Option("URL to probe the application at from outside too; the lab has one.", "URL"),
    "app_header": Option("Header for --app-url, or @FILE to read secret headers; may be repeated.", "NAME:VALUE", []),
    "app_ca": Option("CA certificate for --app-url; default: this machine's trust store.", "FILE"),
    "app_expect": Option("Text that a successful response must contain; default: any.", "TEXT"),
    "app_rate": Option("Requests per second to --app-url on new connections, and as many on open ones.", "N", 20.0),
    "prometheus_url": Option("Prometheus to compare each fault with; the lab has its own.", "URL"),
    "grafana_url": Option("Grafana to annotate with each fault; token in $GRAFANA_TOKEN.", "URL"),
    "data": Option(
        "Your database or queue, checked for lost acknowledged writes during each fault: postgres://…", "URL"
    ),
    "locustfile": Option("Your own locustfile, whose requests are measured during each disruption.", "FILE"),
    "locust_host": Option("Host for the locustfile; default: its own, or else that of --app-url.", "URL"),
    "locust_users": Option("Users of the locustfile; default: as in the policy, 20.", "N", 0),
    "timings": Option("Timings of a new lab.", choices=("fast", "default")),
}
"""The options by name. `config.getoption` knows each as `evenkeel_<name>`."""
LOCUST_OPTIONS = ("locustfile", "locust_host", "locust_users")


def value_of(arguments: Sequence[str], option: str) -> str:
    """Return the value of an option among arguments of the form `--name=value`, or an empty string."""
    return next((argument.partition("=")[2] for argument in arguments if argument.startswith(f"{option}=")), "")
