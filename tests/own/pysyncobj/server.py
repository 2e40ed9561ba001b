"""PySyncObj as a server for `flotilla-tools test-raft`. The library is unchanged, but for its clock."""

from __future__ import annotations

import base64
import json
import os
import pickle
import random
import sys
from typing import Any

from pysyncobj import SyncObj, SyncObjConf, replicated, syncobj
from pysyncobj.node import Node
from pysyncobj.transport import Transport

Json = Any
ROLES = ["follower", "candidate", "leader"]
REGULAR_COMMAND = b"\0"


class Network(Transport):
    def __init__(self) -> None:
        super().__init__(None, None, None)
        self.outbox: list[Json] = []

    def send(self, node: Node, message: Json) -> bool:
        body = {"type": message["type"], "pickle": base64.b64encode(pickle.dumps(message)).decode()}
        self.outbox.append({"to": node.id, "body": body})
        return True


class Server(SyncObj):
    def __init__(self, start: Json) -> None:
        conf = SyncObjConf(autoTick=False, journalFile=os.path.join(start["folder"], "journal"))
        others = [Node(name) for name in start["nodes"] if name != start["node"]]
        self.network = Network()
        self.applied: list[Json] = []
        super().__init__(Node(start["node"]), others, conf, nodeClass=Node, transport=self.network)
        for other in others:
            self.network._onNodeConnected(other)

    def private(self, name: str) -> Any:
        return getattr(self, f"_SyncObj__{name}")

    @replicated
    def execute(self, command: str) -> None:
        self.applied.append([self.private("raftLastApplied") + 1, command])

    def step(self, event: Json) -> Json:
        if event["do"] == "receive":
            message = pickle.loads(base64.b64decode(event["body"]["pickle"]))
            self.network._onMessageReceived(Node(event["from"]), message)
        elif event["do"] == "propose":
            self.execute(event["command"])
        self.doTick()
        send, self.network.outbox = self.network.outbox, []
        apply, self.applied = self.applied, []
        log = [
            [term, pickle.loads(data[1:])[1][0] if data[:1] == REGULAR_COMMAND else None]
            for data, _, term in self.private("raftLog")[:]
        ]
        return {
            "done": True, "reusable": True, "network": "ordered",
            # The library keeps the other servers in a set.
            "send": sorted(send, key=lambda sent: sent["to"]),
            "apply": apply, "wake": event["now"] + 50,
            "term": self.private("raftCurrentTerm"), "role": ROLES[self.private("raftState")],
            "vote": self.private("votedForNodeId"), "commit": self.private("raftCommitIndex"), "log": log,
        }


def main() -> None:
    server, event = None, {"now": 0}
    syncobj.monotonicTime = lambda: event["now"] / 1000
    for line in sys.stdin:
        event = json.loads(line)
        random.seed(event["random"])
        if event["do"] == "start":
            server = Server(event)
        print(json.dumps(server.step(event)), flush=True)


if __name__ == "__main__":
    main()
