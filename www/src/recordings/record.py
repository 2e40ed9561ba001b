"""Records leader-killed.flotilla again: python3 record.py PROGRAM. Only a release whose effects differ needs that."""

import json
import os
import re
import signal
import socket
import subprocess
import sys
import tempfile
import time
from pathlib import Path

PROGRAM, PORT = sys.argv[1], 7451


def send(node: int, line: str) -> None:
    with socket.create_connection(("127.0.0.1", PORT + node - 1)) as server:
        server.sendall(line.encode() + b"\r\n")
        server.recv(1000)


def operate(*words: str) -> str:
    return subprocess.check_output([PROGRAM, *words, "--address", f"127.0.0.1:{PORT}"], text=True)


def shop(node: int, turns: range) -> None:
    for turn in turns:
        send(node, [f"SET order:{turn // 3} paid", "INCR orders", "GET orders"][turn % 3])
        time.sleep(0.06)


with tempfile.TemporaryDirectory() as folder:
    dev = subprocess.Popen([PROGRAM, "dev", "--dir", folder, "--port", str(PORT)], stdout=subprocess.PIPE, text=True)
    try:
        printed = "".join(iter(dev.stdout.readline, "Ctrl-C stops them. Their data stays.\n"))
        processes = dict(re.findall(r"n(\d) \| is process (\d+)", printed))
        # Reads leave the data small. They bring each server to a checkpoint, as in a cluster that has run for long.
        for node in 1, 2, 3:
            while not Path(folder, f"n{node}/recording/00000002.steps").exists():
                send(node, "GET " + "k" * 30_000)
        time.sleep(0.3)
        leader = next(one["node"] for one in json.loads(operate("status", "--json"))["servers"] if one["role"] == "leader")
        began = time.time()
        shop(leader % 3 + 1, range(12))
        os.kill(int(processes[str(leader)]), signal.SIGKILL)
        shop(leader % 3 + 1, range(12, 36))
        last = f"{(time.time() - began) * 1000 + 100:.0f}ms"
        print(operate("record", "save", str(Path(__file__).with_name("leader-killed.flotilla")), "--last", last))
    finally:
        dev.send_signal(signal.SIGINT)
        dev.communicate()
