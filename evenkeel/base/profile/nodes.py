"""The section `nodes` of the policy."""

from __future__ import annotations

from typing import Literal

from evenkeel.base.profile.section import Section


class Power(Section, frozen=True):
    """How a node's power is controlled: by its cloud's API, or by three commands that run without a shell.

    In a command, the placeholders {name}, {address}, {zone}, {id} and {path} describe the node. {path} is its provider
    id without the scheme, and {id} is the last part of that.
    """

    cloud: Literal["none", "aws", "gcp", "azure"] = "none"
    """The cloud whose API stops and starts the nodes, with the credentials that its SDK finds. It needs the extra of
    the same name."""
    switch_off: str = ""
    """The command that cuts the power at once, without a graceful shutdown."""
    switch_on: str = ""
    state: str = ""
    """The command that prints the power state. "running", "on" and "poweredOn" mean that the node has power."""
    reboot_from_inside: bool = False
    """Whether a node may be rebooted by its own kernel, without warning, without a cloud or commands. It must boot
    again by itself."""

    def __post_init__(self) -> None:
        commands = (self.switch_off, self.switch_on, self.state)
        if any(commands) and not all(commands):
            raise ValueError(
                "switch_off, switch_on and state belong together in nodes.power: give all three commands, or none"
            )
        if any(commands) and self.cloud != "none":
            raise ValueError("nodes.power has both `cloud` and commands: remove switch_off, switch_on and state")

    def __repr__(self) -> str:
        """Tracebacks show arguments, and a command may hold a password."""
        return f"Power(cloud={self.cloud!r})"


class Nodes(Section, frozen=True):
    """How to run commands on nodes and control their power. Omitted settings are detected."""

    shell: Literal["auto", "container", "pod", "ssh", "none"] = "auto"
    """How commands are run on nodes. auto: by the container engine if the nodes are containers on this machine, else by
    SSH if `ssh` is set, else by a privileged pod."""
    replacement_timeout_s: float = 0.0
    """Seconds from the rollback until a node that was deleted must have a Ready replacement. 0: three times the
    experiment's `healthy_within_s`."""
    ssh: str = ""
    """The command prefix that runs a command as root on a node, such as: ssh admin@{address} sudo"""
    power: Power = Power()

    def __repr__(self) -> str:
        """Tracebacks show arguments, and a command may hold a password."""
        return f"Nodes(shell={self.shell!r}, power={self.power!r})"
