"""A user that repeatedly requests one path, or several in turn: `--path "/products /cart"`."""

from __future__ import annotations

from itertools import cycle

from locust import task

from loadtests.option import option
from loadtests.pace import PacedUser

option("--path", "/hostname", "paths to request, separated by spaces")


class PlainUser(PacedUser):
    """A user that sends GET requests. Anything but a timely 2xx or 3xx response without a JSON error is a failure."""

    def on_start(self) -> None:
        self.paths = cycle(self.options.path.split())

    @task
    def read(self) -> None:
        self.request("GET", next(self.paths), "read")
