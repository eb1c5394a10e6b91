"""Deploying is left to Helm, and reading objects and exec to kr8s."""

import json
import os
import subprocess
from contextlib import contextmanager
from pathlib import Path

import kr8s
from kr8s.objects import Namespace, Node, Pod, Service

from evenkeel.testing import eventually

CHARTS = Path(__file__).with_name("charts")


class Release:
    """A chart in a namespace of its own, on the cluster that `chaos` disrupts."""

    def __init__(self, chart, chaos, host, port_offset):
        self.chart = chart
        self.namespace = f"example-{chart}"
        self.api = kr8s.api(kubeconfig=str(chaos.kubeconfig), context=chaos.context)
        self.api.timeout = 10
        self.values = {}
        self._environment = {"KUBECONFIG": str(chaos.kubeconfig), "HELM_KUBECONTEXT": chaos.context}
        self._host = host
        self._port_offset = port_offset

    @contextmanager
    def installed(self, **values):
        namespace = Namespace(self.namespace, api=self.api)
        namespace.create()  # fails if it exists, so that nobody else's namespace is deleted
        try:
            self.upgrade(**values)
            yield self
        finally:
            self._helm("uninstall", self.chart, "--ignore-not-found")
            namespace.delete()
            eventually(lambda: not namespace.exists(), within_s=120)

    def upgrade(self, **values):
        """Change these values, and wait until the pods are Ready."""
        self.values |= values
        options = ["--install", "--wait", "--timeout=3m", "--values=-"]
        self._helm("upgrade", self.chart, CHARTS / self.chart, *options, stdin=json.dumps(self.values))

    def get(self, kind, name):
        return kind.get(name, namespace=self.namespace, api=self.api)

    def node_of(self, pod):
        return Node.get(self.get(Pod, pod).spec.nodeName, api=self.api)

    def exec(self, pod, *command):
        """Run a command in a pod once that is Ready, and return its output. A failure raises an exception."""
        return self.get(Pod, pod).exec(list(command)).stdout.decode()

    def address(self, service):
        """Return HOST:PORT of a node port. A port-forward would bypass the Service, and end with its one pod."""
        service = self.get(Service, service)
        host = self._host or service.ready_pods()[0].status.hostIP
        return f"{host}:{service.spec.ports[0].nodePort + self._port_offset}"

    def _helm(self, *arguments, stdin=""):
        command = ["helm", *arguments, "--namespace", self.namespace]
        subprocess.run(command, input=stdin, text=True, env=os.environ | self._environment, check=True)
