"""A stand-in for the programs that switch machines: it is called as `aws`, `virsh` and so on, and switches the lab.

It takes the words that the guide's examples use and nothing else, and answers as the program's documentation shows.
The clouds themselves are not asked: whether an account may do this, and how long a real machine takes, is not seen.
"""

from __future__ import annotations

import json
import re
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from socketserver import StreamRequestHandler, ThreadingUnixStreamServer
from threading import Thread

import yaml

from evenkeel.lab.lab import Lab
from evenkeel.profile import Power

ROOT = Path(__file__).resolve().parents[3]
GUIDE = ROOT / "docs" / "guide" / "nodes.md"
_EXAMPLE = re.compile(r"(?: {8}\S.*\n(?: {10}.*\n)*){3}")
_SCALE_SET_VM = (
    "/subscriptions/0/resourceGroups/shop/providers/Microsoft.Compute"
    "/virtualMachineScaleSets/pool/virtualMachines/{node}"
)
_REDFISH = "https://{node}-bmc/redfish/v1/Systems/1"
_RESET = rf"""-sf --netrc --json \{{"ResetType":"%s"\}} {_REDFISH}/Actions/ComputerSystem\.Reset"""


_PROGRAM = """\
#!{python} -SE
import json, socket, sys
with socket.socket(socket.AF_UNIX) as asked:
    asked.connect({socket!r})
    asked.sendall("\\0".join([{name!r}, *sys.argv[1:]]).encode())
    asked.shutdown(socket.SHUT_WR)
    code, out, err = json.load(asked.makefile())
sys.stdout.write(out)
sys.stderr.write(err)
raise SystemExit(code)
"""


@dataclass(frozen=True)
class Program:
    """What it is given to switch a machine off or on and to tell its state, as patterns with the machine as {node}; how
    the provider id of a machine is written, and what the state of one that is on or off is called."""

    off: str
    on: str
    state: str
    says_on: str
    says_off: str
    provider_id: str = ""


PROGRAMS = {
    "aws": Program(
        off=r"ec2 stop-instances --force --skip-os-shutdown --instance-ids i-{node}",
        on=r"ec2 start-instances --instance-ids i-{node}",
        state=r"ec2 describe-instances --instance-ids i-{node} "
        r"--query Reservations\[0\]\.Instances\[0\]\.State\.Name --output text",
        says_on="running",
        says_off="stopped",
        provider_id="aws:///eu-west-1a/i-{node}",
    ),
    "az": Program(
        off=r"vm stop --skip-shutdown --ids /subscriptions/\S+/virtualMachines/{node}",
        on=r"vm start --ids /subscriptions/\S+/virtualMachines/{node}",
        state=r"vm get-instance-view --ids /subscriptions/\S+/virtualMachines/{node} "
        r"--query instanceView\.statuses\[1\]\.displayStatus --output tsv",
        says_on="VM running",
        says_off="VM stopped",
        provider_id="azure:///subscriptions/0/resourceGroups/shop/providers/Microsoft.Compute/virtualMachines/{node}",
    ),
    "az rest": Program(
        off=rf"rest --method post --url {_SCALE_SET_VM}/poweroff\?skipShutdown=true&api-version=2024-07-01",
        on=rf"rest --method post --url {_SCALE_SET_VM}/start\?api-version=2024-07-01",
        state=rf"rest --url {_SCALE_SET_VM}/instanceView\?api-version=2024-07-01 "
        r"--query statuses\[\]\.code --output tsv",
        says_on="ProvisioningState/succeeded\nPowerState/running\n",
        says_off="ProvisioningState/succeeded\nPowerState/stopped\n",
        provider_id=f"azure://{_SCALE_SET_VM}",
    ),
    "gcloud": Program(
        off=r"compute instances stop {node} --zone \S+",
        on=r"compute instances start {node} --zone \S+",
        state=r"compute instances describe {node} --zone \S+ --format value\(status\)",
        says_on="RUNNING",
        says_off="TERMINATED",
        provider_id="gce://shop/europe-west1-b/{node}",
    ),
    "tccli": Program(
        off=r'cvm StopInstances --StopType HARD --InstanceIds \["ins-{node}"\]',
        on=r'cvm StartInstances --InstanceIds \["ins-{node}"\]',
        state=r'cvm DescribeInstancesStatus --InstanceIds \["ins-{node}"\] '
        r"--filter InstanceStatusSet\[0\]\.InstanceState",
        says_on='"RUNNING"',
        says_off='"STOPPED"',
        provider_id="qcloud:///800002/ins-{node}",
    ),
    "aliyun": Program(
        off=r"ecs StopInstance --ForceStop true --InstanceId i-{node}",
        on=r"ecs StartInstance --InstanceId i-{node}",
        state=r"ecs DescribeInstanceStatus --InstanceId\.1 i-{node}",
        says_on='{"InstanceStatuses": {"InstanceStatus": [{"InstanceId": "i-1", "Status": "Running"}]}}',
        says_off='{"InstanceStatuses": {"InstanceStatus": [{"InstanceId": "i-1", "Status": "Stopped"}]}}',
        provider_id="cn-hangzhou.i-{node}",
    ),
    "virsh": Program(
        off=r"--connect qemu:///system destroy {node}",
        on=r"--connect qemu:///system start {node}",
        state=r"--connect qemu:///system domstate {node}",
        says_on="running\n",
        says_off="shut off\n",
    ),
    "govc": Program(
        off=r"vm\.power -off -force {node}",
        on=r"vm\.power -on {node}",
        state=r"object\.collect -s vm/{node} runtime\.powerState",
        says_on="poweredOn",
        says_off="poweredOff",
    ),
    "ipmitool": Program(
        off=r"-I lanplus -H {node}-bmc -U admin -E chassis power off",
        on=r"-I lanplus -H {node}-bmc -U admin -E chassis power on",
        state=r"-I lanplus -H {node}-bmc -U admin -E chassis power status",
        says_on="Chassis Power is on",
        says_off="Chassis Power is off",
    ),
    "curl": Program(
        off=_RESET % "ForceOff",
        on=_RESET % "On",
        state=rf"-sf --netrc {_REDFISH}",
        says_on=json.dumps({"Id": "1", "PowerState": "On"}),
        says_off=json.dumps({"Id": "1", "PowerState": "Off"}),
    ),
}


def examples() -> dict[str, Power]:
    """The guide's, by the program that they call."""
    found = [Power(**yaml.safe_load(text)) for text in _EXAMPLE.findall(GUIDE.read_text())]
    return {_example(power.switch_off): power for power in found}


def _example(command: str) -> str:
    """Return the command's key in PROGRAMS: Azure has two examples."""
    return "az rest" if command.startswith("az rest ") else command.split()[0]


@contextmanager
def served(lab: Lab, folder: Path) -> Iterator[None]:
    """Put one program of each name into a folder, for PATH. They ask this process: one that had to find the lab itself
    would take half a second of the processors that the lab runs on."""

    class Asked(StreamRequestHandler):
        def handle(self) -> None:
            name, *words = self.rfile.read().decode().split("\0")
            self.wfile.write(json.dumps(answer(lab, name, " ".join(words))).encode())

    socket = folder / "switches"
    for name in {example.split()[0] for example in PROGRAMS}:
        (folder / name).write_text(_PROGRAM.format(python=sys.executable, socket=str(socket), name=name))
        (folder / name).chmod(0o755)
    with ThreadingUnixStreamServer(str(socket), Asked) as server:
        Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        try:
            yield
        finally:
            server.shutdown()


def answer(lab: Lab, name: str, said: str) -> tuple[int, str, str]:
    """Do what a program was told; its exit code, and what it says on stdout and on stderr."""
    program = PROGRAMS[_example(f"{name} {said}")]
    for node in lab.nodes():

        def asks(pattern: str, node: str = node.name) -> bool:
            return re.fullmatch(pattern.replace("{node}", node), said) is not None

        if asks(program.off):
            lab.power_off(node.name)
            return 0, "", ""
        if asks(program.on):
            lab.power_on(node.name)
            return 0, "", ""
        if asks(program.state):
            return 0, program.says_on if node.power == "on" else program.says_off, ""
    return 2, "", f"{name}: no machine of the lab is meant by: {said}\n"
