"""Runs scripts with `docker exec` or its equivalent, on nodes that are containers on this machine."""

from __future__ import annotations

from evenkeel.kube.clusters.cluster import ClusterError, CommandResult, ProviderNode
from evenkeel.kube.clusters.nodes import program
from evenkeel.kube.clusters.nodes.engine import Engine
from evenkeel.kube.clusters.nodes.shells.shell import Shell, wrap_for_stdin


class ContainerShell(Shell):
    """A shell through the container engine. It works during any fault as long as the node is powered on."""

    description = "the container engine of this machine"

    def __init__(self, engine: Engine) -> None:
        self._engine = engine

    def run(self, node: ProviderNode, script: str, timeout_s: float = 30.0) -> CommandResult:
        argv = [self._engine.program, "exec", "--interactive", "--privileged", node.name, "sh", "-s"]
        result = program.run(argv, timeout_s, wrap_for_stdin(script))
        if result.returncode and not self._engine.containers([node.name])[node.name].state.running:
            raise ClusterError(f"node {node.name} is off: {program.last_line(result.stderr)}")
        return result
