from locust import FastHttpUser, constant_throughput, task


class Visitor(FastHttpUser):
    wait_time = constant_throughput(3)

    @task
    def browse(self):
        for path in ("/products", "/search"):
            self.client.get(path, headers={"Connection": "close"})  # so that new pods get their share
