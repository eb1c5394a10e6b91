"""The process that deletes the storage of a `DataStore`, even if the process that created the store is killed.

The first line of standard input is a JSON array with the URL and the ID of the run. The URL may contain credentials, so
it is not passed as an argument or written to the rollback journal. The deletion begins when a second line arrives or
the input is closed.
"""

from __future__ import annotations

import json
import signal
import sys

from evenkeel.base.confidentiality import free_text
from evenkeel.chaos.clients.data.catalogue import find
from evenkeel.chaos.clients.data.system import BULK_TIMEOUT_S

if __name__ == "__main__":
    try:
        system = find(*json.loads(sys.stdin.readline()))
        sys.stdin.readline()
        signal.alarm(BULK_TIMEOUT_S)
        system.connect()
        system.remove()
    except Exception as error:
        sys.exit(free_text.explain(error, "Deletion of test data"))
