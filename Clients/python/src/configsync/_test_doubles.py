"""Configurations for unit tests, which need no relay."""

from collections.abc import Callable
from dataclasses import replace
from typing import TypeVar

from ._callbacks import attempt, call_hook, refuse_async
from ._errors import Reject
from ._live import Live
from ._status import Status, next_revision, with_rejection

T = TypeVar("T")


class Fake(Live[T]):
    """A configuration that a test changes with `publish`."""

    def __init__(self, value: T, on_change: Callable[[T, T], None] | None = None) -> None:
        refuse_async(on_change=on_change)
        self.current = value
        self._on_change = on_change
        self._status = Status(revision=1)

    def publish(self, new: T) -> None:
        """Runs the hook and swaps the value, or raises Reject if the hook fails."""
        revision = next_revision(self._status)
        try:
            if hook := self._on_change:
                attempt(lambda _: call_hook(hook, self.current, new))
        except Reject as error:
            self._status = with_rejection(self._status, revision, str(error))
            raise
        self.current = new
        self._status = replace(self._status, revision=revision)


def fake(value: T, on_change: Callable[[T, T], None] | None = None) -> Fake[T]:
    """Returns a configuration to which a unit test can publish changes."""
    return Fake(value, on_change)


def fixed(value: T) -> Live[T]:
    """Returns a configuration that never changes, for unit tests."""
    live: Live[T] = Live()
    live.current = value
    return live
