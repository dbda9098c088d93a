"""The service of the demo. It writes its setting to NAME.now, and every offered one to NAME.seen.

usage: demo_service.py NAME
"""

import signal
import sys
from pathlib import Path

import configsync

# More replicas would exhaust the database's connections.
MAX_REPLICAS = 7


def replicas_in(keys: dict[str, int]) -> int:
    """Returns the number of replicas, or rejects it."""
    with Path(sys.argv[1] + ".seen").open("a") as seen:
        print("replicas:", keys["replicas"], file=seen)
    if keys["replicas"] > MAX_REPLICAS:
        raise configsync.Reject("too many database connections")
    return keys["replicas"]


def use(replicas: int) -> None:
    """Puts a setting into effect."""
    Path(sys.argv[1] + ".now").write_text(f"replicas: {replicas}\n")


settings = configsync.follow(
    "/production/checkout/",
    replicas_in,
    on_change=lambda _, replicas: use(replicas),
    instance=sys.argv[1],
    timeout=None,
)
use(settings.current)
signal.pause()
