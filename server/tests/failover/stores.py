"""Three servers with a password, of Flotilla or of Redis with Sentinel, and the ways in which one fails."""

import asyncio
import contextlib
import signal
import subprocess
import threading
from abc import ABC, abstractmethod
from functools import partial
from pathlib import Path

import redis

HOST, NAME, PASSWORD = "127.0.0.1", "flotilla", "secret"
NODES = range(3)


class Store(ABC):
    """It uses TLS if `folder` has certificates. The first three `ports` are for clients."""

    sentinels: list[int]

    def __init__(self, program: str, folder: Path, ports: list[int]) -> None:
        self.program, self.folder, self.ports = program, folder, ports
        self.processes: dict[int, subprocess.Popen[bytes]] = {}
        self.cut_off: int | None = None
        # The loop keeps only weak references to its tasks.
        self.relays: list[asyncio.Task[None] | None] = []
        self.authority = str(folder / "ca.crt") if (folder / "ca.crt").exists() else ""
        tls = {"ssl": True, "ssl_ca_certs": self.authority} if self.authority else {}
        self.clients = [redis.Redis(HOST, port, password=PASSWORD, socket_timeout=30, **tls) for port in ports]

    @abstractmethod
    def arguments(self, node: int) -> list[str]: ...

    @abstractmethod
    async def relay(self, node: int, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None: ...

    @abstractmethod
    def is_whole(self) -> bool: ...

    def start_relays(self, ports: list[int]) -> None:
        """Puts a relay in front of each server, unless they use TLS."""
        loop = asyncio.new_event_loop()
        for node in [] if self.authority else NODES:
            loop.run_until_complete(asyncio.start_server(partial(self.relay, node), HOST, ports[node]))
        threading.Thread(target=loop.run_forever, daemon=True).start()

    def start(self, node: int) -> None:
        with open(self.folder / f"server{node}.log", "ab") as log:
            self.processes[node] = subprocess.Popen([self.program, *self.arguments(node)], stdout=log, stderr=log)

    def kill(self, node: int) -> None:
        self.processes[node].kill()
        self.processes[node].wait()

    def fail(self, node: int, fault: str) -> None:
        if fault == "kill":
            self.kill(node)
        elif fault == "pause":
            self.processes[node].send_signal(signal.SIGSTOP)
        else:
            self.cut_off = node

    def repair(self, node: int, fault: str) -> None:
        if fault == "kill":
            self.start(node)
        elif fault == "pause":
            self.processes[node].send_signal(signal.SIGCONT)
        else:
            self.cut_off = None

    def close(self) -> None:
        for node in self.processes:
            self.kill(node)


class Flotilla(Store):
    """Without TLS, its servers reach each other through relays, which drop the bytes of one that is cut off."""

    def __init__(self, program: str, folder: Path, ports: list[int], settings: list[str], sentinel_port: bool) -> None:
        super().__init__(program, folder, ports)
        self.sentinels, self.settings = ports[9:] if sentinel_port else ports[:3], settings
        self.start_relays(ports[3:6])
        for node in NODES:
            self.start(node)

    def arguments(self, node: int) -> list[str]:
        return [
            *("serve", "--bootstrap", f"--cluster={1:016}", f"--node={node + 1}", f"--dir={self.folder}/n{node + 1}"),
            f"--listen={HOST}:{self.ports[node]}",
            *([f"--set=sentinel.listen={HOST}:{self.sentinels[node]}"] if self.sentinels != self.ports[:3] else []),
            "--servers=" + ",".join(f"{HOST}:{port}" for port in self.ports[3:6]),
            f"--set=tls.dir={self.folder}" if self.authority else f"--set=peer_listen={HOST}:{self.ports[6 + node]}",
            *(f"--set=password={PASSWORD}", "--set=maxmemory-policy=noeviction"),
            *(f"--set={setting}" for setting in self.settings),
        ]

    async def relay(self, node: int, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        async def copy(source: asyncio.StreamReader, sink: asyncio.StreamWriter, data: bytes) -> None:
            has_dropped = False
            with contextlib.closing(sink), contextlib.suppress(OSError):
                while (data := data or await source.read(1 << 16)) and not sink.is_closing():
                    has_dropped |= self.cut_off in (sender, node)
                    if not has_dropped:
                        sink.write(data)
                    data = b""

        self.relays.append(asyncio.current_task())
        with contextlib.closing(writer), contextlib.suppress(OSError, EOFError):
            # The magic and the first frame's length, each with its checksum; its kind, the cluster's id, and the sender.
            greeting = await reader.readexactly(13 + 8 + 1 + 1 + 1)
            sender = greeting[-1] - 1
            assert sender in NODES, f"the greeting has changed: {greeting!r}"
            answers, onward = await asyncio.open_connection(HOST, self.ports[6 + node])
            await asyncio.gather(copy(reader, onward, greeting), copy(answers, writer, b""))

    def is_whole(self) -> bool:
        return all(client.set("whole", 1) and client.sentinel_masters() for client in self.clients[:3])


class Redis(Store):
    """Replicas and Sentinels log in as the user `peer`. The relay of a master that is cut off holds their bytes back."""

    def __init__(self, program: str, folder: Path, ports: list[int], settings: list[str]) -> None:
        super().__init__(program, folder, ports)
        self.sentinels = ports[3:6]
        announced = ports[:3] if self.authority else ports[6:9]
        self.start_relays(announced)
        for node in range(6):
            (folder / str(node)).mkdir()
            lines = [f"dir {folder}/{node}", f"bind {HOST}", f"port {ports[node]}", f"requirepass {PASSWORD}"]
            if self.authority:
                lines += ["port 0", f"tls-port {ports[node]}", "tls-replication yes", "tls-auth-clients no"]
                lines += [f"tls-cert-file {folder}/tls.crt", f"tls-key-file {folder}/tls.key"]
                lines += [f"tls-ca-cert-file {self.authority}"]
            if node in NODES:
                lines += ["appendonly yes", "appendfsync always", 'save ""', "repl-diskless-sync-delay 0"]
                lines += [f"user peer on >{PASSWORD} ~* &* +@all", "masteruser peer", f"masterauth {PASSWORD}"]
                lines += [f"replica-announce-port {announced[node]}"]
                lines += [f"replicaof {HOST} {announced[0]}"] if node else []
                lines += [setting.replace("=", " ", 1) for setting in settings]
            else:
                watch = {"monitor": f"{HOST} {announced[0]} 2", "auth-user": "peer", "auth-pass": PASSWORD}
                watch |= {"down-after-milliseconds": "1000", "failover-timeout": "5000"}
                lines += [f"sentinel {name} {NAME} {value}" for name, value in watch.items()]
            (folder / f"{node}.conf").write_text("\n".join(lines))
            self.start(node)

    def arguments(self, node: int) -> list[str]:
        return [f"{self.folder}/{node}.conf", *([] if node in NODES else ["--sentinel"])]

    async def relay(self, node: int, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        is_peer = False

        async def copy(source: asyncio.StreamReader, sink: asyncio.StreamWriter) -> None:
            nonlocal is_peer
            with contextlib.closing(sink), contextlib.suppress(OSError):
                while (data := await source.read(1 << 16)) and not sink.is_closing():
                    is_peer |= source is reader and b"\r\npeer\r\n" in data
                    while is_peer and self.cut_off == node:
                        await asyncio.sleep(0.01)
                    sink.write(data)

        self.relays.append(asyncio.current_task())
        with contextlib.closing(writer), contextlib.suppress(OSError):
            answers, onward = await asyncio.open_connection(HOST, self.ports[node])
            await asyncio.gather(copy(reader, onward), copy(answers, writer))

    def is_whole(self) -> bool:
        links = [client.info("replication").get("master_link_status") for client in self.clients[:3]]
        return links.count("up") == 2 and all(
            len(sentinel.sentinel_sentinels(NAME)) == 2
            and [replica["master-link-status"] for replica in sentinel.sentinel_slaves(NAME)] == ["ok", "ok"]
            for sentinel in self.clients[3:6]
        )
