"""redis-py against a server of the cluster: python redis_py.py PORT PROTOCOL"""

import sys

import redis

port, protocol = map(int, sys.argv[1:])
client = redis.Redis(port=port, protocol=protocol, decode_responses=True)
assert client.ping()
assert client.set("py:color", "blue")
assert client.get("py:color") == "blue"
assert client.get("py:missing") is None
assert client.set("py:color", "red", nx=True) is None
assert client.set("py:color", "red", xx=True, ex=100)
assert 90 < client.ttl("py:color") <= 100
assert client.set("py:missing", "red", xx=True) is None
assert client.persist("py:color") and client.ttl("py:color") == -1
assert not client.persist("py:color")
assert client.command()["get"]["arity"] == 2
assert client.set("py:short", "x", px=50)
assert client.delete("py:counter") in (0, 1)
assert [client.incr("py:counter"), client.incrby("py:counter", 5)] == [1, 6]
assert client.mset({"py:a": "1", "py:b": "2"})
assert client.mget("py:a", "py:missing", "py:b") == ["1", None, "2"]
assert client.exists("py:a", "py:b", "py:missing") == 2
assert client.append("py:a", "2") == 2

# In one go: later commands see what earlier ones did.
with client.pipeline(transaction=False) as pipeline:
    for number in range(100):
        pipeline.set("py:number", number).get("py:number")
    replies = pipeline.execute()
assert replies == [value for number in range(100) for value in (True, str(number))]

# A transaction fails only if a watched key changes.
client.set("py:a", 1)
with client.pipeline() as pipeline:
    pipeline.watch("py:a")
    pipeline.multi()
    pipeline.incr("py:a").get("py:a")
    assert pipeline.execute() == [2, "2"]
    pipeline.watch("py:a")
    client.set("py:a", 9)
    pipeline.multi()
    pipeline.incr("py:a")
    try:
        pipeline.execute()
        raise SystemExit("a watched key had changed")
    except redis.WatchError:
        pass
assert client.get("py:a") == "9"

try:
    client.incr("py:color")
    raise SystemExit("a word was counted")
except redis.ResponseError as error:
    assert "not an integer" in str(error), error
try:
    client.lpush("py:color", 1)
    raise SystemExit("a string became a list")
except redis.ResponseError as error:
    assert "WRONGTYPE" in str(error), error

while client.exists("py:short"):
    pass
assert client.info("raft")["raft_vote"] == "voter"
assert client.delete("py:a", "py:b", "py:missing") == 2
print("redis-py", redis.__version__, "with RESP", protocol)
