"""What an admission rule or a quota refuses is predicted by the dry run, and is never a pass."""

from __future__ import annotations

import json

from evenkeel.base.result.plan import Omission
from evenkeel.kube.clusters.nodes.shells.pod import NAMESPACE as NODE_PODS
from tests.staging.applications import admission_rule, manifest, service
from tests.staging.namespace import Staging


def test_the_run_goes_on_without_the_faults_whose_privileged_pod_is_rejected(staging: Staging) -> None:
    rule = admission_rule(staging.name, "!has(object.spec.hostPID) || !object.spec.hostPID", "no-host-namespaces")
    in_scope = {"key": "kubernetes.io/metadata.name", "operator": "In", "values": ["default", NODE_PODS]}
    rule[0]["spec"]["matchConstraints"]["namespaceSelector"] = {"matchExpressions": [in_scope]}
    staging.apply(*rule, cluster_wide=True)
    staging.deploy(*service("web", calls="api"), *service("api"))
    staging.use_role("cluster-admin")  # by its kubeconfig alone, the lab has no other way into its nodes
    account = f"--serviceaccount={staging.name}:team"
    staging.kubectl("create", "clusterrolebinding", staging.name, "--clusterrole=cluster-admin", account)
    staging.cleanup.callback(staging.kubectl, "delete", "clusterrolebinding", staging.name)
    options = f"-n{staging.name}", "--scenario=dependency", "--accept-outage"
    policy = {"nodes": {"shell": "pod"}}

    plan = staging.prove(*options, "--dry-run", policy=policy)
    assert (plan.code, "no-host-namespaces" in plan.output) == (5, True), plan.output
    assert "1 fault for" in plan.output, "away-at-start needs no node"

    done = staging.prove(*options, "--allow-disruption", policy=policy)
    assert done.code == 5, done.output
    assert {left.omission for left in done.plan.untested if "no-host-namespaces" in left.reason} == {
        Omission.NOT_MEASURED
    }
    assert done.plan.tested, done.output
    assert all(experiment.injected for experiment in done.run.experiments)


def test_the_advice_on_a_required_label_and_on_a_quota_leads_to_a_pass(staging: Staging) -> None:
    def quota(pods: int) -> None:
        staging.apply(manifest("v1", "ResourceQuota", "team", spec={"hard": {"pods": pods, "limits.cpu": 4}}))

    limits = {"type": "Container", "min": {"memory": "20Mi"}, "max": {"cpu": "500m"}}
    staging.apply(manifest("v1", "LimitRange", "team", spec={"limits": [limits]}))
    staging.apply(*admission_rule(staging.name, "'app' in object.metadata.labels", "needs-app"), cluster_wide=True)
    quota(3)
    staging.deploy(*service("web"))
    staging.use_role()
    options = f"-n{staging.name}", "--scenario=rollout"
    plan = staging.prove(*options, "--dry-run")
    assert (plan.code, "needs-app" in plan.output) == (5, True), plan.output

    policy = {"probe_pods": {"labels": {"app": "probe"}}}
    done = staging.prove(*options, "--allow-disruption", policy=policy)
    assert (done.code, done.run.experiments, "pods=2" in done.output) == (5, [], True), done.output

    quota(3 + 2)
    done = staging.prove(*options, "--allow-disruption", policy=policy)
    assert done.code == 0, done.output


def test_the_dry_run_predicts_that_a_quota_refuses_the_lease(staging: Staging) -> None:
    staging.apply(manifest("v1", "ResourceQuota", "team", spec={"hard": {"count/leases.coordination.k8s.io": 0}}))
    staging.deploy(*service("web"))
    staging.use_role()
    plan = staging.prove(f"-n{staging.name}", "--scenario=pod", "--dry-run")
    assert (plan.code, "exceeded quota" in plan.output) == (5, True), plan.output


def test_the_advice_on_a_policy_that_denies_all_ingress_leads_to_a_pass(staging: Staging) -> None:
    staging.deploy(*service("web"))
    staging.apply(manifest("networking.k8s.io/v1", "NetworkPolicy", "deny", spec={"podSelector": {}}))
    staging.use_role()
    options = f"-n{staging.name}", "--scenario=pod"
    plan = staging.prove(*options, "--dry-run")
    advised, _ = json.JSONDecoder().raw_decode(plan.output, plan.output.index('{"apiVersion"'))
    staging.apply(advised)
    done = staging.prove(*options, "--allow-disruption")
    assert done.code == 0, done.output
