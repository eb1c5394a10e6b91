"""Reports a gap for each resource that installs workloads in a way that Evenkeel cannot render."""

from __future__ import annotations

from evenkeel.sources.gitops.installer import Context, Installer
from evenkeel.sources.model import Document, Rendered, SourceError

_KINDS_BY_GROUP = {
    "addons.cluster.x-k8s.io": ("ClusterResourceSet", "HelmChartProxy"),
    "apps.open-cluster-management.io": ("Subscription",),
    "config.projectsveltos.io": ("ClusterProfile", "Profile"),
    "configsync.gke.io": ("RepoSync", "RootSync"),
    "core.oam.dev": ("Application",),
    "fleet.cattle.io": ("Bundle", "GitRepo", "HelmOp"),
    "flux.weave.works": ("HelmRelease",),
    "fluxcd.controlplane.io": ("FluxInstance", "ResourceSet"),
    "gitops.kluctl.io": ("KluctlDeployment",),
    "helm.crossplane.io": ("Release",),
    "helm.fluxcd.io": ("HelmRelease",),
    "helm.k0sproject.io": ("Chart",),
    "helm.m.crossplane.io": ("Release",),
    "install.istio.io": ("IstioOperator",),
    "kappctrl.k14s.io": ("App",),
    "kubernetes.crossplane.io": ("Object",),
    "kubernetes.m.crossplane.io": ("Object",),
    "olm.operatorframework.io": ("ClusterExtension",),
    "operators.coreos.com": ("Subscription",),
    "packaging.carvel.dev": ("PackageInstall",),
    "pkg.crossplane.io": ("Configuration", "Function", "Provider"),
    "template.openshift.io": ("Template",),
    "templates.weave.works": ("GitOpsSet",),
    "work.open-cluster-management.io": ("ManifestWork",),
}


def refuse(resource: Document, _context: Context) -> list[Rendered]:
    """Raise the `SourceError` that says that the kind of `resource` is not rendered."""
    if resource.group == "template.openshift.io":  # one in a file of its own is processed
        raise SourceError("this Template is only stored; run `oc process --local -f FILE | evenkeel audit -`")
    raise SourceError(f"{resource.kind} ({resource.group}) is not rendered; audit the cluster")


INSTALLERS: dict[tuple[str, str], Installer] = {
    (group, kind): refuse for group, kinds in _KINDS_BY_GROUP.items() for kind in kinds
}
