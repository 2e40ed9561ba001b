"""taskiq's stream broker with a real worker: python taskiq_tasks.py PORT PORT PORT

The worker imports this file too. It and the caller use different servers."""

import asyncio
import os
import signal
import subprocess
import sys

from redis.asyncio import Redis
from taskiq_redis import RedisAsyncResultBackend, RedisStreamBroker

URL = f"redis://127.0.0.1:{os.environ.get('WORKER_PORT') or sys.argv[1]}"
PATIENCE = 60
broker = RedisStreamBroker(URL).with_result_backend(RedisAsyncResultBackend(URL))


@broker.task(task_name="add")
async def add(x: int, y: int) -> int:
    return x + y


async def abandon_next_job(redis: Redis) -> None:
    """Leaves it as a worker would that has taken it an hour ago, and has died."""
    await redis.xreadgroup("taskiq", "dead", {"taskiq": ">"}, count=1)
    pending = await redis.xpending("taskiq", "taskiq")
    assert await redis.xclaim("taskiq", "taskiq", "dead", 0, [pending["min"]], idle=3_600_000)


async def all_acknowledged(redis: Redis) -> None:
    while (await redis.xpending("taskiq", "taskiq"))["pending"] > 0:
        await asyncio.sleep(0.05)


async def main() -> None:
    redis = Redis(host="127.0.0.1", port=int(sys.argv[3]))
    await broker.startup()
    abandoned, early = await add.kiq(1, 2), await add.kiq(4, 4)
    await abandon_next_job(redis)
    command = [sys.executable, "-m", "taskiq", "worker", "--workers=1", "--log-level=WARNING", "taskiq_tasks:broker"]
    environment = {**os.environ, "WORKER_PORT": sys.argv[2]}
    worker = subprocess.Popen(command, cwd=os.path.dirname(__file__), env=environment, start_new_session=True)
    try:
        assert (await early.wait_result(timeout=PATIENCE)).return_value == 8
        assert (await abandoned.wait_result(timeout=PATIENCE)).return_value == 3
        tasks = [await add.kiq(n, n) for n in range(20)]
        assert sum([(await task.wait_result(timeout=PATIENCE)).return_value for task in tasks]) == 380
        await asyncio.wait_for(all_acknowledged(redis), PATIENCE)
        (group,) = await redis.xinfo_groups("taskiq")
        assert (group["consumers"], group["entries-read"], group["lag"]) == (2, 22, 0), group
    finally:
        os.killpg(worker.pid, signal.SIGKILL)
        await broker.shutdown()


if __name__ == "__main__":
    asyncio.run(main())
