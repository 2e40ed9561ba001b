"""A small Raft with one mistake. Find it:

    flotilla-tools test-raft -- python3 raft.py

Each server is a process. It reads one line of JSON, and answers with one that has "done": true.
Whatever else it prints is shown with the step that fails. The rules are those of figure 2 in
the Raft paper (https://raft.github.io/raft.pdf). Times are simulated milliseconds.
"""

from __future__ import annotations

import json
import sys
from typing import Any

Json = Any
HEARTBEAT_INTERVAL = 50
ELECTION_TIMEOUT = 150  # A server waits between this and twice as long.


class Server:
    def __init__(self, name: str, names: list[str], stored: Json) -> None:
        self.name = name
        self.others = [other for other in names if other != name]
        self.majority = len(names) // 2 + 1
        # These three survive a crash. Entry i is log[i - 1], and has the form [term, command].
        self.term, self.vote, self.log = stored or (0, None, [])
        self.role = "follower"
        self.commit = self.applied = 0
        self.votes: set[str] = set()
        self.next: dict[str, int] = {}
        self.match: dict[str, int] = {}
        self.now = self.random = self.wake = 0.0
        self.outbox: list[Json] = []

    def term_at(self, index: int) -> int:
        return self.log[index - 1][0] if index > 0 else 0

    def last(self) -> list[int]:
        """Compares as section 5.4.1 demands: first the last term, then the length."""
        return [self.term_at(len(self.log)), len(self.log)]

    def send(self, to: str, kind: str, **fields: Json) -> None:
        body = {"type": kind, "term": self.term, **fields}
        self.outbox.append({"to": to, "kind": kind, "body": body})

    def reset_election_timer(self) -> None:
        self.wake = self.now + ELECTION_TIMEOUT * (1 + self.random)

    # Elections (section 5.2)

    def start_election(self) -> None:
        self.term += 1
        self.role, self.vote, self.votes = "candidate", self.name, {self.name}
        self.reset_election_timer()
        for other in self.others:
            self.send(other, "voteRequest", last=self.last())

    def on_vote_request(self, candidate: str, request: Json) -> None:
        is_free = request["term"] == self.term and self.vote in (None, candidate)
        granted = is_free and request["last"] >= self.last()
        if granted:
            self.vote = candidate
            self.reset_election_timer()
        self.send(candidate, "voteResponse", granted=granted)

    def on_vote_response(self, voter: str, response: Json) -> None:
        if self.role != "candidate" or response["term"] != self.term or not response["granted"]:
            return
        self.votes.add(voter)
        if len(self.votes) >= self.majority:
            self.role = "leader"
            self.next = {other: len(self.log) + 1 for other in self.others}
            self.match = {other: 0 for other in self.others}
            self.send_appends()

    # The log (section 5.3)

    def send_appends(self) -> None:
        self.wake = self.now + HEARTBEAT_INTERVAL
        for follower in self.others:
            self.send_append(follower)

    def send_append(self, follower: str) -> None:
        prev = self.next[follower] - 1
        self.send(follower, "append", prev=prev, prev_term=self.term_at(prev),
                  entries=self.log[prev:], commit=self.commit)

    def on_append(self, leader: str, request: Json) -> None:
        prev, entries = request["prev"], request["entries"]
        if request["term"] < self.term:
            return self.send(leader, "appendResponse", success=False, index=prev)
        self.role = "follower"
        self.reset_election_timer()
        if prev > len(self.log) or self.term_at(prev) != request["prev_term"]:
            return self.send(leader, "appendResponse", success=False, index=prev)
        self.log = self.log[:prev] + entries
        last_new = prev + len(entries)
        self.commit = max(self.commit, min(request["commit"], last_new))
        self.send(leader, "appendResponse", success=True, index=last_new)

    def on_append_response(self, follower: str, response: Json) -> None:
        if self.role != "leader" or response["term"] != self.term:
            return
        if response["success"]:
            self.match[follower] = max(self.match[follower], response["index"])
            self.next[follower] = self.match[follower] + 1
            stored = sorted([len(self.log), *self.match.values()])[-self.majority]
            if stored > self.commit and self.term_at(stored) == self.term:  # Section 5.4.2
                self.commit = stored
        elif response["index"] == self.next[follower] - 1 > self.match[follower]:
            self.next[follower] -= 1
            self.send_append(follower)

    # One input, and its answer

    def receive(self, sender: str, body: Json) -> None:
        if body["term"] > self.term:
            if self.role == "leader":
                self.reset_election_timer()
            self.term, self.vote, self.role = body["term"], None, "follower"
        handlers = {
            "voteRequest": self.on_vote_request,
            "voteResponse": self.on_vote_response,
            "append": self.on_append,
            "appendResponse": self.on_append_response,
        }
        handlers[body["type"]](sender, body)

    def step(self, event: Json) -> Json:
        self.now, self.random, self.outbox = event["now"], event["random"], []
        if event["do"] == "start":
            self.reset_election_timer()
        elif event["do"] == "receive":
            self.receive(event["from"], event["body"])
        elif event["do"] == "propose" and self.role == "leader":
            self.log.append([self.term, event["command"]])
            self.send_appends()
        elif event["do"] == "wake" and self.role == "leader":
            self.send_appends()
        elif event["do"] == "wake":
            self.start_election()

        apply = [[i, self.log[i - 1][1]] for i in range(self.applied + 1, self.commit + 1)]
        self.applied = self.commit
        return {
            "done": True, "reusable": True, "wake": self.wake, "send": self.outbox, "apply": apply,
            "store": [self.term, self.vote, self.log],
            # The rest is only for the checks and the page.
            "term": self.term, "role": self.role, "vote": self.vote,
            "log": self.log, "commit": self.commit, "match": self.match,
        }


if __name__ == "__main__":
    for line in sys.stdin:
        event = json.loads(line)
        if event["do"] == "start":
            server = Server(event["node"], event["nodes"], event["stored"])
        print(json.dumps(server.step(event)), flush=True)
