from pathlib import Path

from locust import HttpUser, constant, task


class Visitor(HttpUser):
    wait_time = constant(0.5)

    def on_start(self):
        # The root file system is read-only, but the working directory must not be.
        Path("started").touch()

    @task
    def home(self):
        self.client.get("/")
