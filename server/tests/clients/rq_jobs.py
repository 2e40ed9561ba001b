"""RQ with a real worker: python rq_jobs.py PORT PORT PORT

The worker and the caller use different servers."""

import os
import signal
import subprocess
import sys
import time
from datetime import timedelta

from redis import Redis
from rq import Queue, Retry, Worker
from rq.command import send_shutdown_command

PATIENCE = 60


def result_of(job):
    """Waits with XREAD."""
    return job.latest_result(timeout=PATIENCE)


def wait_for(condition):
    end = time.monotonic() + PATIENCE
    while not condition():
        assert time.monotonic() < end
        time.sleep(0.01)


redis = Redis(port=int(sys.argv[1]))
queue = Queue(connection=redis)
first = queue.enqueue("operator.add", 4, 4)
second = queue.enqueue("operator.mul", 6, 7, depends_on=first)
scheduled = queue.enqueue_in(timedelta(0), "operator.neg", 5)
cancelled = queue.enqueue("operator.neg", 1)
cancelled.cancel()
assert queue.job_ids == [first.id] and second.is_deferred and scheduled.is_scheduled

command = [sys.executable, "-m", "rq.cli", "worker", "--with-scheduler", "--url", f"redis://127.0.0.1:{sys.argv[2]}"]
worker = subprocess.Popen(command, start_new_session=True)
try:
    assert [result_of(job).return_value for job in (first, second, scheduled)] == [8, 42, -5]
    failing = queue.enqueue("operator.truediv", 1, 0, retry=Retry(max=1))
    wait_for(lambda: failing.id in queue.failed_job_registry)
    assert "ZeroDivisionError" in result_of(failing).exc_string
    assert queue.finished_job_registry.count == 3 and cancelled.is_canceled
    (seen,) = Worker.all(connection=redis)
    send_shutdown_command(redis, seen.name)
    wait_for(lambda: Worker.count(connection=redis) == 0)
finally:
    # Its thread for messages may wait for another minute, also with Redis.
    os.killpg(worker.pid, signal.SIGKILL)
