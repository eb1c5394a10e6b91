"""Renders the objects that Argo CD Applications and ApplicationSets install.

For an ApplicationSet, `generators` computes sets of parameters, and `templates` fills each set into the template to
produce an Application. For an Application, each source is rendered by `helm_source`, `kustomize_source` or
`directory_source`, depending on the tool that Argo CD would use.

Read `install` in `application.py` first, and then `application_set.py`.
"""

from evenkeel.sources.gitops.argocd import application, application_set
from evenkeel.sources.gitops.installer import Installer

INSTALLERS: dict[tuple[str, str], Installer] = {
    ("argoproj.io", "Application"): application.install,
    ("argoproj.io", "ApplicationSet"): application_set.install,
}
