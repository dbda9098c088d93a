"""Usage: python3 follow.py http://127.0.0.1:2391/config/v1/production/api/ [URL...].

Examples/README.md lists the environment variables.
"""

import logging
import os
import signal
import sys
from pathlib import Path
from typing import NamedTuple
from urllib.parse import unquote

# Your own service installs the package instead.
sys.path.append(str(Path(__file__).resolve().parents[2] / "Clients/python/src"))
import configsync

VARIABLES = {
    "CA_FILE": "CACERT",
    "CERT_FILE": "CERT",
    "KEY_FILE": "KEY",
    "TOKEN": "TOKEN",
    "TOKEN_FILE": "TOKEN_FILE",
    "RELAY_USER": "USER",
    "RELAY_PASSWORD": "PASSWORD",
}


class Config(NamedTuple):
    """The service's settings."""

    version: str
    pool_size: int


def decode(keys: object) -> Config:
    """Returns a valid configuration."""
    match keys:
        case {"version": str(version), "pool": {"size": size}}:
            if version and type(size) is int and 1 <= size <= 1000:
                return Config(version, size)
    raise configsync.Reject("version must be a string, and pool.size an integer from 1 to 1000")


def show(event: str, config: Config) -> None:
    """Prints a configuration."""
    logging.info("%s: version %s, pool.size %d", event, *config)


if __name__ == "__main__":
    if len(sys.argv) < 2:
        sys.exit("usage: follow.py URL...")
    logging.basicConfig(stream=sys.stdout, format="%(message)s", level=logging.INFO)
    for number in signal.SIGTERM, signal.SIGINT:
        signal.signal(number, lambda *_: sys.exit())
    env = {f"CONFIGSYNC_{name}": os.getenv(own, "") for own, name in VARIABLES.items()}
    env["CONFIGSYNC_RELAYS"] = ",".join(url.partition("/config/v1/")[0] for url in sys.argv[1:])
    settings = configsync.follow(
        unquote(sys.argv[1].partition("/config/v1")[2]),
        decode,
        on_change=lambda _, config: show("accepted", config),
        saved_copy=os.getenv("SAVED_COPY"),
        instance=os.getenv("INSTANCE"),
        timeout=None,
        env=env,
    )
    show("restored" if settings.started_from_copy else "accepted", settings.current)
    signal.pause()
