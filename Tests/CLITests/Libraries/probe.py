"""The test service in Python. services.sh describes it."""

import multiprocessing
import os
import signal
import sys
import time
import timeit
from pathlib import Path
from typing import Any

import configsync


def decode(keys: dict[str, Any]) -> tuple[str, int]:
    """Returns the version and the ID."""
    if keys["version"] == "raise":
        raise KeyError(keys["password"])
    if keys["version"] == "reject":
        raise configsync.Reject("version is not supported")
    return keys["version"], keys["id"]


def show(_: object, new: tuple[str, int]) -> None:
    """Prints a value, unless it is the first attempt at `flaky`."""
    if new[0] == "flaky" and not Path(os.environ["FAILED"]).exists():
        Path(os.environ["FAILED"]).touch()
        raise ConnectionError
    print("using", *new, flush=True)


def stop(*_: object) -> None:
    """Kills the children and exits, as the master of a server does."""
    for child in multiprocessing.active_children():
        child.kill()
        child.join()
    sys.exit()


def status_line(status: configsync.Status) -> str:
    """Returns the content of the file STATUS."""
    contact = int(status.last_contact.timestamp()) if status.last_contact else "-"
    last = status.last_rejection
    rejection = f"{last.revision} {int(last.time.timestamp())} {last.reason}" if last else "-"
    is_canary = str(status.is_canary).lower()
    return f"{status.revision} {status.commit or '-'} {contact} {is_canary} {rejection}"


def use_double() -> None:
    """Publishes a value that the hook accepts, and one that it rejects."""
    double = configsync.fake(("v1", 1), show)
    for version in ("v2", "flaky"):
        print("current", double.current[0])
        try:
            double.publish((version, 1))
        except configsync.Reject:
            print("rejected")
    print("current", double.current[0])


if sys.argv[1] == "fake":
    use_double()
    sys.exit()
signal.signal(signal.SIGTERM, stop)
if other := os.getenv("OTHER_PREFIX"):
    configsync.follow(other, decode)
settings = configsync.follow(
    sys.argv[1],
    decode,
    on_change=show,
    saved_copy=os.getenv("COPY"),
    timeout=int(os.environ["TIMEOUT"]),
)
show(None, settings.current)
if os.getenv("CONFIGSYNC_ONCE"):
    time.sleep(1)
    sys.exit()
if os.getenv("CHILDREN"):
    multiprocessing.get_context("fork").Process(target=signal.pause).start()
if os.getenv("READS"):
    print("read", timeit.timeit("settings.current", globals=globals()) * 1000, flush=True)
while settings.current[0] not in ("crash", "exit"):
    if path := os.getenv("STATUS"):
        Path(path).write_text(status_line(settings.status))
    time.sleep(0.1)
raise RuntimeError("fatal")
