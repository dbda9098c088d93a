"""Usage: python3 follow.py http://127.0.0.1:2391/config/v1/production/api/."""

import contextlib
import json
import os
import signal
import socket
import sys
import time
from http.client import HTTPException
from typing import NamedTuple
from urllib.error import HTTPError
from urllib.parse import quote
from urllib.request import Request, urlopen


class Config(NamedTuple):
    """The service's settings."""

    version: str
    pool_size: int


def decode(body: bytes) -> Config:
    """Returns a valid configuration, or raises ValueError."""
    match json.loads(body):
        case {"version": str(version), "pool": {"size": size}}:
            if version and type(size) is int and 1 <= size <= 1000:
                return Config(version, size)
    raise ValueError("version must be a string, and pool.size an integer from 1 to 1000")


instance = os.getenv("INSTANCE") or f"{socket.gethostname()}:{os.getpid()}"
headers = {"Configsync-Instance": instance, "Configsync-Using": ""}
if token := os.getenv("TOKEN"):
    headers["Authorization"] = f"Bearer {token}"
config: Config | None = None  # The service reads this once per unit of work.

signal.signal(signal.SIGTERM, signal.default_int_handler)
with contextlib.suppress(KeyboardInterrupt):
    while True:  # Each request reports the outcome of the previous one.
        try:
            with urlopen(Request(f"{sys.argv[1]}?wait=60s", headers=headers), timeout=70) as reply:
                body, headers["If-None-Match"] = reply.read(), reply.headers["ETag"]
        except (OSError, HTTPException) as error:
            if not (isinstance(error, HTTPError) and error.code == 304):
                print(f"poll failed: {error}", flush=True)
                time.sleep(1)
            continue
        try:
            config = decode(body)
        except ValueError as error:
            headers["Configsync-Reason"] = quote(str(error))
            print(f"rejected: {error}", flush=True)
        else:
            headers["Configsync-Using"] = headers["If-None-Match"]
            print(f"accepted: version {config.version}, pool.size {config.pool_size}", flush=True)
with contextlib.suppress(OSError):  # If this fails, the instance's record expires.
    urlopen(Request(sys.argv[1], headers=headers, method="DELETE"), timeout=5).close()
