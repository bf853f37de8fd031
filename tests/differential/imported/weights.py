"""The ways to give tasks and users weights. Only their ratios are compared."""

import locust
from locust import HttpUser, TaskSet
from locust import task as job

OFTEN = 9


def listed(user: HttpUser) -> None:
    user.client.get("/listed")


def paired(user: HttpUser) -> None:
    user.client.get("/paired")


class Browsing(TaskSet):
    tasks = (listed, listed, (paired, 3))

    @job(2)
    def leave(self) -> None:
        self.interrupt()


class Base(HttpUser):
    abstract = 1
    tasks = {Browsing: OFTEN // 2, paired: 2}  # noqa: RUF012

    @job(weight=7)
    def inherited(self) -> None:
        self.client.get("/inherited")


class Reader(Base):
    weight = OFTEN - 6
    tasks = (listed, paired)

    @locust.task(OFTEN * 2)
    def often(self) -> None:
        self.client.get("/often")

    @job(0)
    def never(self) -> None:
        self.client.get("/never")

    @job(5)
    def idle(self) -> None:
        pass


class Writer(Base):
    pass
