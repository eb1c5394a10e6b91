"""The load that drives the autoscaler of the reference application. Each user sends two requests a second."""

from locust import FastHttpUser, constant_throughput, task

EXPENSIVE_PATH = "/dial?host=127.0.0.1&port=8080&protocol=http&request=hostname&tries=40"  # it calls itself 40 times


class Visitor(FastHttpUser):
    wait_time = constant_throughput(2)

    @task
    def work(self) -> None:
        # With a new connection for each request, new pods get their share.
        self.client.get(EXPENSIVE_PATH, name="/dial", headers={"Connection": "close"})
