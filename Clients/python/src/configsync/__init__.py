"""Typed configuration that follows Git, through a configsync relay."""

from ._errors import Reject, Unavailable
from ._live import Live, follow
from ._status import Rejection, Status
from ._test_doubles import Fake, fake, fixed

__all__ = [
    "Fake",
    "Live",
    "Reject",
    "Rejection",
    "Status",
    "Unavailable",
    "fake",
    "fixed",
    "follow",
]
