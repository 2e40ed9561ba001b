"""Five libraries find their server by Sentinel, side by side, and that server fails. Prints what each has seen.

Each application adds the numbers 0, 1, 2 ... to two queues, and has a worker for one of them. It prints `kept N` or
`queued N` for an acknowledged write, and `took N` in its worker. When its input ends, it prints `has N` for each
number in the queue without a worker. With Flotilla, all must go on during each fault, and no write may be missing.
A worker that is behind gets only every tenth number, so that it catches up on a busy machine too.
"""

import argparse
import contextlib
import os
import statistics
import subprocess
import sys
import tempfile
import threading
import time
from collections import defaultdict
from collections.abc import Callable
from pathlib import Path

import redis
from stores import NODES, PASSWORD, Flotilla, Redis, Store

HERE = Path(__file__).resolve().parent
PYTHON, NODE = [sys.executable, HERE / "application.py"], ["node", HERE / "application.mjs"]
LIBRARIES = {"redis-py": PYTHON, "ioredis": NODE, "node-redis": NODE, "Celery": PYTHON, "BullMQ": NODE}
PATIENCE = 90


class Application:
    """A running application. Each has its own database, by which CLIENT LIST shows the server that it uses."""

    def __init__(self, library: str, database: int, store: Store) -> None:
        self.library, self.database = library, database
        self.numbers: dict[str, list[int]] = defaultdict(list)
        self.times: dict[str, list[float]] = defaultdict(list)
        self.pauses: dict[str, list[float]] = defaultdict(list)
        arguments = [library, database, store.authority, PASSWORD, *store.sentinels]
        with open(store.folder / f"{library}.log", "ab") as log:
            self.process = subprocess.Popen(
                [*LIBRARIES[library], *map(str, arguments)],
                env=os.environ | {"NODE_MODULES": str(HERE.parents[2] / "target/tools/node/node_modules")},
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=log,
            )
        self.reader = threading.Thread(target=self.read, daemon=True)
        self.reader.start()

    def read(self) -> None:
        for kind, number in map(bytes.split, self.process.stdout):
            self.numbers[kind.decode()].append(int(number))
            self.times[kind.decode()].append(time.monotonic())

    def latest(self, kind: str) -> int:
        assert self.process.poll() is None, f"{self.library} has ended"
        return max(self.numbers[kind], default=0)

    def note_pauses(self, since: float) -> None:
        for kind in "kept", "took":
            times = [since, *(at for at in self.times[kind] if at > since)]
            self.pauses[kind].append(max(later - at for at, later in zip(times, times[1:])))

    def close(self) -> None:
        self.process.kill()
        self.process.wait()


def wait_until(claim: str, holds: Callable[[], object]) -> None:
    end = time.monotonic() + PATIENCE
    while True:
        with contextlib.suppress(redis.RedisError):
            if holds():
                return
        assert time.monotonic() < end, f"not within {PATIENCE} s: {claim}"
        time.sleep(0.1)


def wait_for_progress(applications: list[Application]) -> None:
    for one, goal in [(one, one.latest("kept") + 2) for one in applications]:
        wait_until(f"{one.library} goes on", lambda: min(one.latest("kept"), one.latest("took")) > goal)  # noqa: B023


def fail_servers(store: Store, applications: list[Application], fault: str, seconds: float) -> None:
    """Until each application has lost its server. They share one, unless there was an election without a fault."""
    spared = set(applications)
    while spared:
        databases = [{int(client["db"]) for client in store.clients[node].client_list()} for node in NODES]
        users = [{one for one in spared if one.database in used} for used in databases]
        node, since = users.index(max(users, key=len)), time.monotonic()
        store.fail(node, fault)
        time.sleep(seconds)
        if isinstance(store, Flotilla):
            wait_for_progress(applications)
        store.repair(node, fault)
        wait_until("all servers are back", store.is_whole)
        wait_for_progress(applications)
        for one in users[node]:
            one.note_pauses(since)
        spared -= users[node]


def exercise(store: Store, applications: list[Application], faults: list[str], seconds: float) -> None:
    wait_for_progress(applications)
    for fault in faults:
        fail_servers(store, applications, fault, seconds)
    queued = {one: set(one.numbers["queued"]) for one in applications}
    wait_for_progress(applications)
    print("| library | writer's pause | worker's pause | writes | missing | doubled | jobs not taken |")
    for one in applications:
        if one.library == "BullMQ" and isinstance(store, Flotilla):
            wait_until("BullMQ takes every job", lambda: queued[one] <= set(one.numbers["took"]))  # noqa: B023
        kept = set(one.numbers["kept"])
        one.process.stdin.close()
        assert one.process.wait(PATIENCE) == 0, f"{one.library} can't read its queue"
        one.reader.join()
        has = one.numbers["has"]
        missing, lost = kept - set(has), queued[one] - set(one.numbers["took"])
        pauses = [f"{statistics.median(one.pauses[kind]):.1f} s" for kind in ("kept", "took")]
        cells = [one.library, *pauses, len(kept), len(missing), len(has) - len(set(has)), len(lost)]
        print(f"| {' | '.join(map(str, cells))} |")
        assert isinstance(store, Redis) or not missing, f"{one.library} misses {missing}"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("flotilla", help="the server's binary")
    parser.add_argument("faults", nargs="+", choices=["kill", "cut-off", "pause"], help="with TLS, unless one is cut-off")
    parser.add_argument("--redis", metavar="REDIS_SERVER", help="run this Redis with Sentinel instead")
    parser.add_argument("--set", action="append", default=[], metavar="NAME=VALUE", help="a setting of the servers")
    parser.add_argument("--sentinel-port", action="store_true", help="ask at Flotilla's ports that are only Sentinels")
    parser.add_argument("--rounds", type=int, default=1)
    parser.add_argument("--seconds", type=float, default=6, help="how long a fault lasts at least")
    parser.add_argument("--ports", type=int, nargs=12, default=list(range(24_500, 24_512)))
    given = parser.parse_args()
    with contextlib.ExitStack() as stack:
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        # To cut a server off, the relays must read which one has connected.
        if "cut-off" not in given.faults:
            subprocess.check_output([given.flotilla, "certs", "--dir", folder, "localhost"])
            # Otherwise Python reads all authorities of the system for each connection.
            os.environ["SSL_CERT_FILE"] = str(folder / "ca.crt")
        if given.redis:
            store: Store = Redis(given.redis, folder, given.ports, given.set)
        else:
            store = Flotilla(given.flotilla, folder, given.ports, given.set, given.sentinel_port)
        stack.callback(store.close)
        try:
            wait_until("the servers are ready", store.is_whole)
            applications = [
                stack.enter_context(contextlib.closing(Application(library, database, store)))
                for database, library in enumerate(LIBRARIES, 1)
            ]
            exercise(store, applications, given.faults * given.rounds, given.seconds)
        except Exception:
            for log in sorted(folder.glob("*.log")):
                lines = [line for line in log.read_text().splitlines() if "alert=" not in line]
                print(f"== {log.name}", *lines[-15:], sep="\n", file=sys.stderr)
            raise


if __name__ == "__main__":
    main()
