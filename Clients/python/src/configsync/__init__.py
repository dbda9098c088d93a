"""Typed configuration that follows Git, through a configsync relay."""

from ._errors import Reject, Unavailable
from ._live import Live, fixed, follow

__all__ = ["Live", "Reject", "Unavailable", "fixed", "follow"]
