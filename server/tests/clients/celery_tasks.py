"""Celery with a real worker, as broker and for results: python celery_tasks.py PORT PORT PORT

The worker imports this file too. It and the caller use different servers."""

import os
import signal
import subprocess
import sys

from celery import Celery, chord

port = os.environ.get("WORKER_PORT") or sys.argv[1]
app = Celery("celery_tasks", broker=f"redis://127.0.0.1:{port}/0", backend=f"redis://127.0.0.1:{port}/1")
PATIENCE = 60


@app.task(acks_late=True)
def add(x, y):
    return x + y


@app.task
def total(numbers):
    return sum(numbers)


@app.task(bind=True, max_retries=1)
def fail(self):
    raise self.retry(exc=ValueError(f"attempt {self.request.retries + 1}"), countdown=0.05)


def main():
    # It waits in the queue for the worker.
    early = add.delay(4, 4)
    command = [sys.executable, "-m", "celery", "--quiet", "-A", "celery_tasks", "worker", "-c2"]
    environment = {**os.environ, "WORKER_PORT": sys.argv[2]}
    worker = subprocess.Popen(command, cwd=os.path.dirname(__file__), env=environment, start_new_session=True)
    try:
        assert early.get(PATIENCE) == 8
        assert (add.s(1, 2) | add.s(3)).delay().get(PATIENCE) == 6
        assert chord(add.s(n, n) for n in range(20))(total.s()).get(PATIENCE) == 380
        assert str(fail.delay().get(PATIENCE, propagate=False)) == "attempt 2"
        (answer,) = app.control.ping(timeout=PATIENCE, limit=1)
        assert list(answer.values()) == [{"ok": "pong"}]
    finally:
        os.killpg(worker.pid, signal.SIGKILL)


if __name__ == "__main__":
    main()
