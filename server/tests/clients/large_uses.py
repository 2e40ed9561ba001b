"""Large things that applications send, with the default limits: python large_uses.py PORT PORT PORT"""

import sys

from redis import Redis, ResponseError

first, second, third = (Redis(port=int(port), socket_timeout=120, retry=None) for port in sys.argv[1:])

value = b"x" * (16 << 20)
for number, server in enumerate([first, second, third]):
    assert server.set(number, value, ex=2147483647)
assert first.mget(0, 1, 2) == [value] * 3
# The reply goes through the log, and from the leader to at least one follower.
for server in (first, second):
    assert server.pipeline().get(0).get(1).get(2).execute() == [value] * 3
try:
    first.append(0, "x")
    raise AssertionError("it is too long")
except ResponseError as error:
    assert "(cache.value_bytes)" in str(error), error
assert first.setbit("bits", 100_000_000, 1) == 0
assert first.delete(0, 1, 2, "bits") == 4

keys = [f"key:{number}" for number in range(100_000)]
for server, count, size in [(first, 50_000, 10), (second, 200, 100_000)]:
    pipeline = server.pipeline()
    for key in keys[:count]:
        pipeline.set(key, value[:size])
    *written, copies, info, length = pipeline.wait(1, 0).info().strlen(keys[0]).execute()
    assert written == [True] * count and (copies, info["redis_version"], length) == (1, "7.2.0", size)
assert third.mget(keys).count(None) == 50_000
assert third.delete(*keys) == 50_000

subscriber = second.pubsub()
subscriber.subscribe(*keys)
assert [subscriber.get_message(timeout=120)["data"] for _ in keys][-1] == 100_000
assert first.publish(keys[-1], "hello") == 1
subscriber.close()

for record in ["customer{:06}" + "x" * 1010, "x" * 1000 + "{:06}" + "x" * 18]:
    first.mset({key: record.format(number) for number, key in enumerate(keys[:5_000])})
    script = "local all = {} for i, key in ipairs(KEYS) do all[i] = redis.call('get', key) end return #all"
    assert second.eval(script, 5_000, *keys[:5_000]) == 5_000
script = "local s = '' for i = 1, 3000 do s = s .. ARGV[1] .. ',' end return #s"
assert third.eval(script, 0, "123e4567-e89b-12d3-a456-426614174000") == 111_000
