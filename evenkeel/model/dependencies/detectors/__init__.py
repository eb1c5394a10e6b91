"""The detectors of dependencies. Each module defines `detect(inventory) -> Iterator[Detection]` and is discovered."""
