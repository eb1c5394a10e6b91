"""What a command line plainly says about namespaces and clusters is found, and nothing else."""

from __future__ import annotations

import pytest

from evenkeel.chaos.faults.files.activities import activities
from tests.chaos.own_files import shell


@pytest.mark.parametrize(
    ("command", "found"),
    [
        ("KUBECONFIG=/b kubectl delete pod x", "/b"),
        ("export KUBECONFIG=/b\n./break.sh", "/b"),
        ("kubectl -s http://127.0.0.1:1 delete pod x", "http://127.0.0.1:1"),
        ("kubectl config use-context other", "other"),
        ("kubectl --kubeconfig $KUBECONFIG get pods", "$KUBECONFIG"),
        ("helm --kubeconfig /x -n payments uninstall db", "/x payments"),
        ("kubectl delete ns --force payments --timeout 5s", "payments"),
        ("kubectl delete namespace/payments", "payments"),
        ("kubectl delete ns -l team=a", "*"),
        ("kubectl delete --raw /api/v1/namespaces/payments/pods/x", "payments"),
        ("kubectl delete pod $(kubectl get pod | head -n 1) -n payments", "payments"),
        ("kubectl delete pod `kubectl get pod | head -1` 2>&1 -npayments", "payments"),
        ('out="$(/bin/kubectl delete pod x --namespace=payments)"', "payments"),
        ("kubectl delete pod x \\\n -n payments # it's gone", "payments"),
        ("kubectl apply -f - -n payments\n# kubectl delete ns other", "payments"),
        ("kubectl -n reference delete $(kubectl get pod -o name -n reference)", "reference"),
        ("kubectl delete pod x -n $NS", "shop"),
        ('NS=reference; kubectl delete pod x -n "${NS}"', "reference"),
        ("kubectl delete pod x -n $(cat file)", ""),
        ("kubectl -n payments get pods; helm list -A; kubectl exec x -- curl -s y", ""),
    ],
)
def test_namespaces_and_clusters_are_read(monkeypatch: pytest.MonkeyPatch, command: str, found: str) -> None:
    monkeypatch.setenv("NS", "shop")
    monkeypatch.setenv("KUBECONFIG", "/own")
    [activity] = activities({"method": [shell(command)]})
    assert {*activity.namespaces, *(value for _, value in activity.connection)} == set(found.split())
