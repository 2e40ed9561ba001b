"""Records the example of Home again: python3 record.py PROGRAM [PORT].

A shop queues mails, two workers send them, and a report takes a lock. The leader is killed during a worker's pop.
"""

import itertools
import json
import os
import re
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Callable
from pathlib import Path

PROGRAM: str = sys.argv[1]
PORT: int = int(sys.argv[2]) if len(sys.argv) > 2 else 7451
UNLOCK: str = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end"
jobs = itertools.count(1)
is_over = threading.Event()


class Client:
    def __init__(self, node: int, name: str) -> None:
        self.socket = socket.create_connection(("127.0.0.1", PORT + node - 1))
        self.ask(f"CLIENT SETNAME {name}")

    def ask(self, line: str) -> str:
        """Returns the last line of a short reply."""
        self.socket.sendall(line.encode() + b"\r\n")
        return self.socket.recv(1000).decode().split()[-1]


def shop(client: Client) -> None:
    client.ask(f"RPUSH mail job:{next(jobs)}")
    time.sleep(0.07)
    client.ask("GET sent")
    time.sleep(0.08)


def work(client: Client) -> None:
    if client.ask("BLPOP mail 1").startswith("job:"):
        client.ask("INCR sent")


def report(client: Client) -> None:
    client.ask("SET lock report NX PX 2000")
    time.sleep(0.2)
    client.ask(f'EVAL "{UNLOCK}" 1 lock report')
    time.sleep(0.2)


def repeat(turn: Callable[[Client], None], client: Client) -> None:
    while not is_over.is_set():
        turn(client)


def operate(*words: str) -> str:
    return subprocess.check_output([PROGRAM, *words, "--address", f"127.0.0.1:{PORT}"], text=True)


def record(processes: dict[int, int]) -> None:
    Client(1, "setup").ask("RPUSH invoices invoice:6 invoice:7 invoice:8")
    while not (leaders := [one["node"] for one in json.loads(operate("status", "--json"))["servers"] if one["role"] == "leader"]):
        time.sleep(0.1)
    leader = leaders[0]
    followers = [node for node in processes if node != leader]
    time.sleep(0.3)
    began = time.time()
    roles = {"shop-1": shop, "shop-2": shop, "mailer-1": work, "mailer-2": work, "report": report}
    threads = [threading.Thread(target=repeat, args=(turn, Client(node, name))) for (name, turn), node in zip(roles.items(), itertools.cycle(followers))]
    for thread in threads:
        thread.start()
        time.sleep(0.03)
    billing = Client(leader, "billing")
    billing.ask("LPOP invoices")
    time.sleep(1.2)

    # The followers stop for a moment, so that the kill comes between the pop's entry and its reply.
    for node in followers:
        os.kill(processes[node], signal.SIGSTOP)
    billing.socket.sendall(b"LPOP invoices\r\n")
    time.sleep(0.01)
    os.kill(processes[leader], signal.SIGKILL)
    for node in followers:
        os.kill(processes[node], signal.SIGCONT)

    time.sleep(2.2)
    last = f"{(time.time() - began) * 1000 + 100:.0f}ms"
    file = Path(__file__).with_name("leader-killed.flotilla")
    print(operate("record", "save", str(file), "--last", last, "--replace"))
    is_over.set()
    for thread in threads:
        thread.join()


with tempfile.TemporaryDirectory() as folder:
    dev = subprocess.Popen([PROGRAM, "dev", "--dir", folder, "--port", str(PORT)], stdout=subprocess.PIPE, text=True)
    try:
        printed = "".join(itertools.takewhile(lambda line: "Ctrl-C" not in line, dev.stdout))
        record({int(node): int(process) for node, process in re.findall(r"n(\d) \| is process (\d+)", printed)})
    finally:
        dev.send_signal(signal.SIGINT)
        dev.communicate()
