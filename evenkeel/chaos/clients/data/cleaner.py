"""The process that deletes what a `DataStore` has created, even if the owner of that store is killed.

The URL may contain credentials, so it is neither an argument nor in the rollback journal. The first line of standard
input has it, with the ID of the run. The deletion begins at the next line, or at the end of the input.
"""

from __future__ import annotations

import json
import signal
import sys

from evenkeel.chaos.clients.data.catalogue import find
from evenkeel.chaos.clients.data.system import BULK_TIMEOUT_S
from evenkeel.chaos.clients.functions.caller import describe

if __name__ == "__main__":
    try:
        system = find(*json.loads(sys.stdin.readline()))
        sys.stdin.readline()
        signal.alarm(BULK_TIMEOUT_S)
        system.connect()
        system.remove()
    except Exception as error:
        sys.exit(describe(error))
