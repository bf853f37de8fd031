"""A chat whose answer comes as events. Its timings are reported as requests of their own."""

import json
import random
import time

from locust import HttpUser, events, task

PROMPTS = [f"Summarise this text. {'A sentence of the text. ' * count}" for count in range(20, 60)]


def report(name: str, value: float) -> None:
    events.request.fire(request_type="METRIC", name=name, response_time=value, response_length=0, exception=None)


class Reader(HttpUser):
    @task
    def chat(self) -> None:
        question = {"model": "small", "stream": True, "messages": [{"role": "user", "content": random.choice(PROMPTS)}]}
        began, first_at = time.perf_counter(), 0.0
        with self.client.post("/chat", json=question, stream=True, timeout=60, catch_response=True) as response:
            response.raise_for_status()
            words = []
            for line in response.iter_lines():
                if line.startswith(b"data: "):
                    first_at = first_at or time.perf_counter()
                    words.append(json.loads(line[6:])["choices"][0]["delta"]["content"])
        ended = time.perf_counter()
        report("first token", (first_at - began) * 1000)
        report("each token", (ended - first_at) * 1000 / len(words))
        report("whole answer", (ended - began) * 1000)
