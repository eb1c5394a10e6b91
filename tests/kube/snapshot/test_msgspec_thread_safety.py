"""Snapshots and observers decode objects in threads, so a decoder that is not thread-safe would crash the whole run."""

from __future__ import annotations

import subprocess
import sys

SCRIPT = """
import sys, threading
import msgspec
sys.setswitchinterval(1e-6)
SOURCE = '''
from __future__ import annotations
import msgspec
class Leaf(msgspec.Struct):
    names: list[str] = []
class Branch(msgspec.Struct):
    leaf: Leaf | None = None
    leaves: list[Leaf] = []
class Tree(msgspec.Struct):
    branch: Branch | None = None
    branches: list[Branch] = []
'''
def decode(barrier, kind):
    barrier.wait()
    msgspec.json.decode(b'{"branch": {"leaf": {"names": ["a"]}}, "branches": [{"leaves": [{}]}]}', type=kind)
for number in range(300):
    module = type(sys)(f"generated_{number}")
    sys.modules[module.__name__] = module
    exec(SOURCE, module.__dict__)
    barrier = threading.Barrier(6)
    threads = [threading.Thread(target=decode, args=(barrier, module.Tree)) for _ in range(6)]
    for thread in threads: thread.start()
    for thread in threads: thread.join()
"""


def test_threads_can_decode_a_new_type_concurrently() -> None:
    """msgspec 0.22 was killed by SIGSEGV here."""
    process = subprocess.run([sys.executable, "-c", SCRIPT], capture_output=True, text=True, timeout=60, check=False)
    assert (process.returncode, process.stderr) == (0, "")
