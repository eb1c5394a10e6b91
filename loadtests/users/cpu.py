"""A user whose requests cost the server CPU: netexec calls itself `--work` times before it responds.

With `--work` 10 a response costs about 3 ms of CPU, so a container limited to 100 millicores serves about 30 per
second. For another server, give an expensive path with `--cpu-path`, in which {work} stands for the number.
"""

from __future__ import annotations

from locust import task

from loadtests.option import option
from loadtests.pace import PacedUser

NETEXEC_DIAL_PATH = "/dial?host=127.0.0.1&port=8080&protocol=http&request=hostname&tries={work}"

option("--work", 10, "amount of work for each request")
option("--cpu-path", NETEXEC_DIAL_PATH, "path to request; {work} is replaced")


class CpuUser(PacedUser):
    """A user that repeatedly requests a CPU-intensive path."""

    @task
    def work(self) -> None:
        self.request("GET", self.options.cpu_path.replace("{work}", str(self.options.work)), "work")
