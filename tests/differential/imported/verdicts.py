"""What `catch_response` decides, with the other client."""

from locust import FastHttpUser, task
from locust.exception import StopUser


class Judge(FastHttpUser):
    default_headers = {"X-Default": "1"}  # noqa: RUF012

    @task
    def judge(self) -> None:
        for status in (200, 201, 404, 500):
            self.judge_status(status)
        with self.rest("POST", "/rest", json={"a": 1}) as response:
            if response.js["id"] != 8:
                response.failure("another id")
        self.client.post("/json", json={"a": 1})
        self.client.get("/end")
        raise StopUser

    def judge_status(self, status: int) -> None:
        with self.client.get(f"/status/{status}/listed", catch_response=True) as response:
            if response.status_code in (200, 404):
                response.success()
            else:
                response.failure(f"got {response.status_code}")
        with self.client.get(f"/status/{status}/also", catch_response=True) as response:
            if response.status_code == 404:
                response.success()
        for text in ("token", "absent"):
            with self.client.get(f"/status/{status}/{text}", catch_response=True) as response:
                if response.status_code == 200 and text in response.text:
                    response.success()
                else:
                    response.failure("not found")
        with self.client.get(f"/status/{status}/chain", catch_response=True) as response:
            if response.status_code >= 201:
                response.failure("status")
                return
            data = response.json()
            if "items" not in data:
                response.failure("no items")
            elif data.get("token") != "t-1" or "error" in response.text:
                response.failure("token")
            else:
                response.success()
