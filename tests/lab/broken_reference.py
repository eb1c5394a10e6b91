"""A pytest plugin that breaks what the HA core installs, in the way that $BROKEN names."""

import os

from evenkeel.chaos.load import manifests

manifest = manifests.manifest


def broken_manifest(application, namespace, **variables):
    objects = manifest(application, namespace, **variables)
    spec = objects[0].get("spec", {})
    match os.environ["BROKEN"], application:
        case "no-readiness-probe", "reference":
            del spec["template"]["spec"]["containers"][0]["readinessProbe"]
        case "no-room-to-scale", "autoscaler":
            spec["maxReplicas"] = spec["minReplicas"]
        case "slow", "reference":
            spec["template"]["spec"]["containers"][0]["readinessProbe"]["initialDelaySeconds"] = 8
        case "slow", "autoscaler":
            spec["behavior"]["scaleDown"] = {"selectPolicy": "Disabled"}
    return objects


manifests.manifest = broken_manifest
