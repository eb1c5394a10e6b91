"""`python -m evenkeel.lab.artifacts`: prepare the lab's binaries and images, or show which are ready.

--status           what is there and what is not; changes nothing
--where-possible   where the lab can't run, say why and end well (under CI=true: not well)
--extra NAME       also the images whose names contain NAME: what only some tests want
--remove           remove the cache
"""

from __future__ import annotations

import os
import shutil
import sys
import time

from evenkeel.lab.artifacts import ArtifactError, absent, prepare
from evenkeel.lab.artifacts.cache import cache_root
from evenkeel.lab.artifacts.extras.catalogue import EXTRAS
from evenkeel.lab.artifacts.extras.extra import archive
from evenkeel.lab.artifacts.needs import refuse_unless_possible

# Only what is ours by name: EVENKEEL_CACHE may have been pointed at a directory with other things in it.
_OURS = ("apt", "binaries", "bin", "debian", "extras", "template", "go")


def main(arguments: list[str]) -> int:
    """0: done. 1: something can't be had, and the last line says what to do instead. 4: called wrongly."""
    try:
        match arguments:
            case ["--status"]:
                refuse_unless_possible()
                missing = absent()
                sys.stdout.write(f"absent: {', '.join(missing)}\n" if missing else "everything is there\n")
                return 1 if missing else 0
            case ["--remove"]:
                for name in _OURS:
                    shutil.rmtree(cache_root() / name, ignore_errors=True)
                (cache_root() / "prepare.lock").unlink(missing_ok=True)
                sys.stdout.write(f"removed the lab's binaries and images from {cache_root()}\n")
            case ["--where-possible"]:
                try:
                    refuse_unless_possible()
                except ArtifactError as error:
                    sys.stderr.write(f"{error}\n")
                    return 1 if os.environ.get("CI") == "true" else 0
                _prepare()
            case []:
                _prepare()
            case ["--extra", name]:
                _prepare(name)
            case _:
                known = "--status, --where-possible, --extra NAME, --remove"
                sys.stderr.write(f"unknown arguments {' '.join(arguments)}; known: {known}\n")
                return 4
    except ArtifactError as error:
        sys.stderr.write(f"{error}\n")
        return 1
    except KeyboardInterrupt:
        sys.stderr.write("interrupted; run it again to continue from here\n")
        return 130
    return 0


def _prepare(extra: str = "") -> None:
    started = time.monotonic()

    def progress(text: str) -> None:
        sys.stderr.write(f"[{time.monotonic() - started:5.0f} s] {text}\n")

    supply = prepare(progress)
    for reference, image in EXTRAS.items():
        if extra and extra in reference:
            archive(image, supply, progress)
    progress(f"the lab's binaries and images are ready: Kubernetes {supply.kubernetes}, {len(supply.images)} images")


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
