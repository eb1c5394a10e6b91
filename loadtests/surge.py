"""The load that drives the autoscaler of the reference application. Each user sends two requests a second."""

from locust import FastHttpUser, constant_throughput, task

from evenkeel.base.inputs.json_errors import reports_error

EXPENSIVE_PATH = "/dial?host=127.0.0.1&port=8080&protocol=http&request=hostname&tries=40"  # it calls itself 40 times


class Visitor(FastHttpUser):
    wait_time = constant_throughput(2)

    @task
    def work(self) -> None:
        # With a new connection for each request, new pods get their share.
        headers = {"Connection": "close"}
        with self.client.get(EXPENSIVE_PATH, name="/dial", headers=headers, catch_response=True) as response:
            if error := response.request_meta["exception"]:
                response.failure(error)
            elif reports_error(response.content or b""):
                response.failure("JSON response with an error")
