"""The loss of all members, and their restore from a backup or their rebuild from Git."""

import shutil
import time
from collections.abc import Callable

from history import History, Outage
from product import Product
from topology import MEMBERS, PREFIX, RECONCILERS

BACKUP = "backup.snapshot"
# The number of turns that the operator takes to react.
IDLE_TURNS = 6


class Disaster:
    """An outage that lasts until the operator resumes the source or enables permissions."""

    def __init__(self, product: Product, history: History) -> None:
        self._product = product
        self._history = history

    def back_up(self) -> None:
        """Saves the snapshot. Without one, the cluster is rebuilt."""
        self._product.require("snapshot", "save", BACKUP)

    def strike(self, turn: Callable[[], None], *, kills_reconcilers: bool) -> None:
        """Replaces all members, and calls `turn` while the operator has not reacted yet."""
        product = self._product
        lost = (*MEMBERS, *(RECONCILERS if kills_reconcilers else ()))
        has_backup = (product.directory / BACKUP).exists()
        for name in lost:
            product.stop(name)
        start = time.time()
        for name in MEMBERS:
            shutil.rmtree(product.directory / name)
            if has_backup:
                self._restore(name)
        for name in lost:
            product.start(name)
        for _ in range(IDLE_TURNS):
            turn()
            self._intrude()
        cause = "restore" if has_backup else "rebuild"
        self._history.disasters.append(Outage(start, time.time(), "cluster", cause))
        if has_backup:
            product.require("resume", "--reason", "Restored")
        else:
            product.enable_permissions()
        self._intrude()
        self._history.outages += [Outage(start, time.time(), name, cause) for name in lost]

    def _restore(self, member: str) -> None:
        token = ("--initial-cluster-token", "restored")
        self._product.require(
            *("snapshot", "restore", BACKUP, "--name", member, "--data-dir", member, *token),
            *self._product.founding_flags(member),
        )
        self._product.commands[member] += token

    def _intrude(self) -> None:
        """Asks a member and a relay for the secret, with a certificate that has no permissions."""
        for server in ("m0", "region"):
            done = self._product.run(
                *("get", f"{PREFIX}db/password", "--serializable"),
                *("--endpoints", self._product.client_url(server)),
                *("--cert", "stranger.pem", "--key", "stranger.key"),
            )
            if done.stdout:
                self._history.leaks.append(server)
