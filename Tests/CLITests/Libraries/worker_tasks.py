"""A Celery app with a broker in the directory $QUEUE. As a script, it runs a task."""

import os

import configsync

settings = configsync.follow("/production/api/", lambda keys: str(keys["version"]), timeout=None)

# The library must not depend on the order of imports.
import celery  # type: ignore[import-not-found]  # noqa: E402

queue = os.environ["QUEUE"]
app = celery.Celery(broker="filesystem://", backend=f"file://{queue}/results")
app.conf.broker_transport_options = {
    "data_folder_in": f"{queue}/messages",
    "data_folder_out": f"{queue}/messages",
    "control_folder": f"{queue}/control",
    "polling_interval": 0.1,
}


def report() -> str:
    """Returns the version and the pool process's PID."""
    return f"{settings.current} {os.getpid()}"


task = app.task(report, name="report")

if __name__ == "__main__":
    print(task.delay().get(interval=0.1))
