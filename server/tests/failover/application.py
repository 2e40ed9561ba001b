"""An application for run.py, configured as in docs/use/libraries.md: LIBRARY DATABASE CA_FILE PASSWORD PORT..."""

import itertools
import json
import os
import ssl
import sys
import threading
import time
from collections.abc import Callable, Iterable

from redis.sentinel import Sentinel

library, database, authority, password, *ports = sys.argv[1:]
timeouts = {"socket_timeout": 5, "socket_connect_timeout": 5}
tls = {"ssl": True, "ssl_ca_certs": authority} if authority else {}
access = {"password": password, **tls, **timeouts}
sentinel = Sentinel([("127.0.0.1", int(port)) for port in ports], sentinel_kwargs=access, **access)
client = sentinel.master_for("flotilla", db=int(database))
latest = {"took": 0}


def say(kind: str, number: int) -> None:
    latest[kind] = number
    os.write(1, f"{kind} {number}\n".encode())


def repeat(step: Callable[[int], None]) -> None:
    for number in itertools.count():
        try:
            step(number)
        except Exception as error:
            print(error, file=sys.stderr)
            time.sleep(0.1)


def start(add: Callable[[str, int], object], read: Callable[[], Iterable[int]]) -> None:
    def write(number: int) -> None:
        is_behind = number > latest["took"] + 5 and number % 10
        for queue in ["kept"] if is_behind else ["kept", "queued"]:
            add(queue, number)
            say(queue, number)
        time.sleep(0.1)

    def finish() -> None:
        sys.stdin.read()
        try:
            for number in read():
                say("has", number)
            os._exit(0)
        finally:
            os._exit(1)

    threading.Thread(target=repeat, args=[write], daemon=True).start()
    threading.Thread(target=finish, daemon=True).start()


def redis_py() -> None:
    def take(_: int) -> None:
        if job := client.blpop("queued", 1):
            say("took", int(job[1]))

    start(client.rpush, lambda: map(int, client.lrange("kept", 0, -1)))
    repeat(take)


def celery() -> None:
    from celery import Celery

    servers = ";".join(f"sentinel://:{password}@127.0.0.1:{port}/{database}" for port in ports)
    app = Celery(broker=servers)
    app.conf.broker_transport_options = {"master_name": "flotilla", "sentinel_kwargs": access, **timeouts}
    if authority:
        app.conf.broker_use_ssl = {"ssl_ca_certs": authority, "ssl_cert_reqs": ssl.CERT_REQUIRED}
    app.conf.broker_channel_error_retry = True

    @app.task(name="take", lazy=False)
    def take(number: int) -> None:
        say("took", number)

    start(
        lambda queue, number: take.apply_async([number], queue=queue, task_id=str(number)),
        lambda: (int(json.loads(task)["headers"]["id"]) for task in client.lrange("kept", 0, -1)),
    )
    app.Worker(queues=["queued"], pool_cls="solo", quiet=True, without_mingle=True).start()


{"redis-py": redis_py, "Celery": celery}[library]()
