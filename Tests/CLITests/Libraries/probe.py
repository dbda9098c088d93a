"""The test service in Python. services.sh describes it."""

import os
import signal
import sys
import time
import timeit
from typing import Any

import configsync


def decode(keys: dict[str, Any]) -> tuple[str, int]:
    """Returns the version and the ID."""
    if keys["version"] == "raise":
        raise KeyError(keys["password"])
    if keys["version"] == "reject":
        raise configsync.Reject("version is not supported")
    return keys["version"], keys["id"]


signal.signal(signal.SIGTERM, lambda *_: sys.exit())
settings = configsync.follow(
    sys.argv[1],
    decode,
    on_change=lambda _, new: print("using", *new, flush=True),
    saved_copy=os.getenv("COPY"),
    timeout=int(os.environ["TIMEOUT"]),
)
print("using", *settings.current, flush=True)
if os.getenv("READS"):
    print("read", timeit.timeit("settings.current", globals=globals()) * 1000, flush=True)
while settings.current[0] != "exit":
    time.sleep(0.1)
raise RuntimeError("fatal")
