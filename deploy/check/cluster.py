#!/usr/bin/env python3
"""Runs the chart's command line and environment under faults, and checks the clients' history.

Needs Linux, root, helm, iproute2, util-linux, redis-cli and PyYAML.
"""

import argparse
import contextlib
import importlib.util
import itertools
import json
import os
import random
import shutil
import signal
import socket
import ssl
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Callable, Iterator
from io import BufferedRWPair
from pathlib import Path

if not importlib.util.find_spec("yaml"):
    print("Not checked: Python lacks PyYAML.", file=sys.stderr)
    sys.exit(2)

from pods import IPV4, IPV6, Pod, Release, enter_private_network, ip, run

SERVICE, BY_SENTINEL = "flotilla.check.svc", "a client of Sentinel"


def request(stream: BufferedRWPair, *words: str) -> str | None:
    """Returns a value, or the reply's line with its type: `+OK`, `-ERR …`. Spaces join the items of an array."""
    stream.write((f"*{len(words)}\r\n" + "".join(f"${len(word)}\r\n{word}\r\n" for word in words)).encode())
    stream.flush()
    return reply_from(stream)


def reply_from(stream: BufferedRWPair) -> str | None:
    line = stream.readline()
    if line in (b"$-1\r\n", b"*-1\r\n"):
        return None
    if line.startswith(b"*"):
        return " ".join(str(reply_from(stream)) for _ in range(int(line[1:])))
    if line.startswith(b"$"):
        line = stream.read(int(line[1:]) + 2)
    if not line.endswith(b"\r\n"):
        raise ConnectionError("closed")
    return line[:-2].decode()


class Clients:
    """Two clients for each pod. They ignore readiness, so that a server that is cut off is asked as well."""

    def __init__(self, release: Release) -> None:
        self.release = release
        self.tls = ssl.create_default_context(cadata=release.secrets["flotilla-tls"]["ca.crt"].decode())
        self.password = release.secrets["flotilla-passwords"]["password_write"].decode()
        self.history: list[dict[str, object]] = []
        self.errors: set[str] = set()
        self.last_write: dict[str, float] = {}
        self.values = itertools.count()
        self.stopping = threading.Event()
        self.threads: list[threading.Thread] = []

    def add(self, pod: Pod | None) -> None:
        """Without a pod, they ask a Sentinel. Like most libraries, they ask again only when their connection ends."""
        for _ in range(2):
            self.threads.append(threading.Thread(target=self.work, args=(len(self.threads), pod), daemon=True))
            self.threads[-1].start()

    @contextlib.contextmanager
    def connect(self, pod: Pod, host: str = SERVICE, port: int = 6379) -> Iterator[BufferedRWPair]:
        with (
            socket.create_connection((pod.address, port), timeout=1) as plain,
            self.tls.wrap_socket(plain, server_hostname=host) as secure,
            secure.makefile("rwb") as stream,
        ):
            # Longer than the server's request_timeout, so that its refusals arrive.
            secure.settimeout(6)
            if (reply := request(stream, "AUTH", self.password)) != "+OK":
                self.errors.add(f"{pod.name} to AUTH: {reply}")
            yield stream

    def ask(self, pod: Pod, *words: str) -> str | None:
        with self.connect(pod) as stream:
            return request(stream, *words)

    def find_master(self) -> tuple[Pod, str, int]:
        with self.connect(random.choice(self.release.pods[:3]), port=random.choice([6379, 26379])) as stream:
            master = request(stream, "SENTINEL", "GET-MASTER-ADDR-BY-NAME", "flotilla")
        if not master:
            raise ConnectionError("no master")
        host, port = master.split()
        return {f"{pod.name}.{self.release.domain}": pod for pod in self.release.pods}[host], host, int(port)

    def work(self, client: int, pod: Pod | None) -> None:
        while not self.stopping.wait(0.1):
            with contextlib.suppress(OSError), self.connect(*([pod] if pod else self.find_master())) as stream:
                while not self.stopping.wait(0.005):
                    self.operate(client, pod.name if pod else BY_SENTINEL, stream)

    def operate(self, client: int, name: str, stream: BufferedRWPair) -> None:
        key, value, writes = f"k{random.randrange(8)}", f"v{next(self.values)}", random.random() < 0.5
        operation: dict[str, object] = {"client": client, "key": key, "start": time.monotonic_ns()}
        if writes:
            # Recorded first: without an answer it has no end, and may take effect at any later time.
            operation |= {"op": "put", "value": value}
            self.history.append(operation)
        reply = request(stream, "SET", key, value) if writes else request(stream, "GET", key)
        if reply and reply.startswith("-"):
            if reply.startswith("-CLUSTERDOWN"):
                operation["refused"] = True
            elif not reply.startswith("-UNCERTAIN"):
                self.errors.add(f"{name}: {reply}")
        elif writes:
            operation["end"] = time.monotonic_ns()
            self.last_write[name] = time.monotonic()
        else:
            self.history.append(operation | {"op": "get", "result": reply, "end": time.monotonic_ns()})

    def finish(self, file: Path) -> None:
        self.stopping.set()
        for thread in self.threads:
            thread.join()
        file.write_text("".join(json.dumps(each) + "\n" for each in self.history if "refused" not in each))
        assert not self.errors, f"unexpected replies: {self.errors}"


def attempt(holds: Callable[[], object]) -> object:
    with contextlib.suppress(OSError):
        return holds()
    return False


def wait_until(claim: str, holds: Callable[[], object]) -> None:
    start = time.monotonic()
    while not attempt(holds):
        assert time.monotonic() < start + 60, f"not within a minute: {claim}"
        time.sleep(0.1)
    print(f"{time.monotonic() - start:6.1f} s  {claim}", flush=True)


def leader(pods: list[Pod]) -> Pod:
    return next(pod for pod in pods if 'flotilla_role{role="leader"} 1' in (pod.get("/metrics") or ""))


def change_passwords(release: Release, clients: Clients) -> None:
    def all_answer(password: bytes, expected: str) -> bool:
        replies = (clients.ask(pod, "AUTH", password.decode()) for pod in release.pods)
        return all(str(reply).startswith(expected) for reply in replies)

    old = dict(release.secrets["flotilla-passwords"])
    new = {key: os.urandom(16).hex().encode() for key in old}
    release.change_secret("flotilla-passwords", {key: old[key] + b"\nor\n" + new[key] for key in old})
    wait_until("all passwords are valid", lambda: all(all_answer(it, "+OK") for it in [*old.values(), *new.values()]))
    clients.password = new["password_write"].decode()
    release.change_secret("flotilla-passwords", new)
    wait_until("the old ones are refused", lambda: all(all_answer(it, "-WRONGPASS") for it in old.values()))


def renew_certificate(release: Release, clients: Clients) -> None:
    folder = release.folder / "renewed"
    run(str(release.binary), "certs", "--dir", str(folder), SERVICE, f"*.{release.domain}")
    new = {name: (folder / name).read_bytes() for name in ("ca.crt", "tls.crt", "tls.key")}
    both = {"ca.crt": release.secrets["flotilla-tls"]["ca.crt"] + new["ca.crt"]}
    clients.tls = ssl.create_default_context(cadata=both["ca.crt"].decode())
    for step in both, new | both, new:
        release.change_secret("flotilla-tls", step)
    clients.tls = ssl.create_default_context(cadata=new["ca.crt"].decode())
    wait_until("all show the new certificate", lambda: all(clients.ask(pod, "PING") for pod in release.pods))


def lose_workers(release: Release, clients: Clients) -> None:
    server, machine = release.pods[0], release.add_pod()
    release.connect(machine)
    with clients.connect(server) as stream:
        request(stream, "AUTH", release.secrets["flotilla-passwords"]["password"].decode())
        assert request(stream, "CONFIG", "SET", "tcp-keepalive", "2") == "+OK"
        command = ["ip", "netns", "exec", machine.namespace, "redis-cli", "-h", server.address, "--no-auth-warning"]
        command += ["--tls", "--cacert", str(server.folder / "tls/ca.crt"), "-a", clients.password]
        workers = [subprocess.Popen([*command, "BRPOP", "jobs", "0"]) for _ in range(3)]

        def waiting() -> int:
            return str(request(stream, "CLIENT", "LIST")).count("flags=b")

        try:
            wait_until("three workers wait", lambda: waiting() == 3)
            time.sleep(6)
            assert waiting() == 3, "a worker that is only silent was closed"
            ip(f"link set {machine.name} down")
            wait_until("the server has closed them", lambda: waiting() == 0)
            request(stream, "RPUSH", "jobs", "a", "b", "c")
            time.sleep(1)
            assert request(stream, "LLEN", "jobs") == ":3", "a vanished worker has taken a job"
        finally:
            for worker in workers:
                worker.kill()


def exercise(release: Release, clients: Clients) -> None:
    def serving(pods: list[Pod]) -> None:
        names, since = ", ".join(pod.name for pod in pods), time.monotonic()
        wait_until(
            f"ready, and writing: {names}",
            lambda: all(pod.get("/readyz") and clients.last_write.get(pod.name, 0) > since for pod in pods),
        )
        wait_until(f"{BY_SENTINEL} writes", lambda: clients.last_write.get(BY_SENTINEL, 0) > since + 1)
        time.sleep(1)

    def add_pods(count: int) -> None:
        for _ in range(count):
            pod = release.add_pod()
            release.start(pod)
            clients.add(pod)
        wait_until("the new pods are alive", lambda: all(pod.get("/livez") for pod in release.pods[-count:]))

    def roll(pods: list[Pod]) -> None:
        for pod in reversed(pods):
            release.stop(pod, signal.SIGTERM)
            release.start(pod)
            wait_until(f"{pod.name} is ready again", lambda: pod.get("/readyz"))  # noqa: B023
        serving(pods)

    def operate(*arguments: str) -> None:
        print(run(*release.command(release.pods[0], *arguments)), end="")

    print("== Two of three pods wait; the third completes the cluster")
    add_pods(2)
    time.sleep(2)
    assert not any(pod.get("/readyz") for pod in release.pods), "a pod is ready before all have started"
    add_pods(1)
    three = release.pods[:]
    clients.add(None)
    serving(three)
    operate("status")
    with clients.connect(three[0], port=26379) as stream:
        others = str(request(stream, "SENTINEL", "SENTINELS", "flotilla"))
    assert all(f"{pod.name}.{release.domain} port 26379" in others for pod in three[1:]), others

    print("== A partition cuts off the leader")
    cut = leader(three)
    release.isolate(cut)
    wait_until(f"{cut.name} is not ready", lambda: not cut.get("/readyz"))
    serving([pod for pod in three if pod is not cut])
    time.sleep(5)
    assert cut.get("/livez"), "the liveness probe would restart a server that is only cut off"
    release.heal()
    serving(three)

    print("== The leader is killed, and returns at another address")
    release.stop(killed := leader(three), signal.SIGKILL)
    serving([pod for pod in three if pod is not killed])
    release.start(killed)
    serving(three)

    print("== The passwords change")
    change_passwords(release, clients)
    serving(three)

    print("== The certificate is renewed, by a new authority")
    renew_certificate(release, clients)
    serving(three)

    print("== From 3 to 5 servers, as the chart's notes say")
    release.render("replicas=5")
    add_pods(2)
    logs = [release.folder / f"{pod.name}.log" for pod in release.pods[3:]]
    wait_until("they reach the members", lambda: all(f"connected peer=n{n}" in log.read_text() for log in logs for n in "123"))
    operate("member", "add", "4", "5")
    serving(release.pods)
    roll(three)

    print("== And back to 3")
    operate("member", "remove", "4", "5")
    release.render("replicas=3")
    for pod in release.pods[3:]:
        release.stop(pod, signal.SIGTERM)
    roll(three)
    operate("status")

    print("== The machine of three workers vanishes")
    lose_workers(release, clients)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("flotilla", help="the server's binary")
    parser.add_argument("sweep", help="the binary flotilla-tools, for check-history")
    parser.add_argument("--ipv6", action="store_true", help="give the pods only IPv6 addresses")
    arguments = parser.parse_args()
    subnet = IPV6 if arguments.ipv6 else IPV4
    try:
        for tool in "helm", "ip", "unshare", "hostname", "redis-cli", arguments.flotilla, arguments.sweep:
            if not shutil.which(tool):
                raise OSError(f"the program {tool} is missing")
        enter_private_network(subnet)
    except (OSError, RuntimeError, AttributeError) as error:
        print(f"Not checked: {error}. This needs Linux, and root for network namespaces.", file=sys.stderr)
        return 2

    folder = Path(tempfile.mkdtemp(prefix="flotilla-check-"))
    print(f"After a failure, the logs stay in {folder}.")
    release = Release(Path(str(shutil.which(arguments.flotilla))).resolve(), folder, subnet)
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    try:
        release.render()
        clients = Clients(release)
        exercise(release, clients)
        clients.finish(folder / "history.json")
    finally:
        release.remove()
    status = subprocess.call([arguments.sweep, "check-history", folder / "history.json"])
    if status == 0:
        shutil.rmtree(folder)
    return status


if __name__ == "__main__":
    sys.exit(main())
