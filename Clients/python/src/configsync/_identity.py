"""The name under which a process appears in `status`, `wait` and rollouts."""

import multiprocessing
import os
import socket
from collections.abc import Mapping


class Identity:
    """A name for each process. Workers also name their parent, and are canaries with it."""

    def __init__(
        self, instance: str | None, env: Mapping[str, str], labels: Mapping[str, str], number: int
    ) -> None:
        """`number` counts the followers of one prefix in this process, from 1."""
        name = instance or env.get("CONFIGSYNC_INSTANCE") or socket.gethostname()
        self._name = name if number == 1 else f"{name}#{number}"
        self._labels = ",".join(f"{key}={value}" for key, value in labels.items())
        parent = _spawning_process()
        # Workers share their environment, so only a name from the code can do without a PID.
        self._owner = os.getpid() if instance and not parent else None
        self._parent = 0 if instance else parent or os.getpid()

    def headers(self) -> dict[str, str]:
        """Returns the headers for the current process."""
        pid = os.getpid()
        name = self._name if pid == self._owner else f"{self._name}:{pid}"
        headers = {"Configsync-Instance": name, "Configsync-Parent": str(self._parent)}
        if self._labels:
            headers["Configsync-Labels"] = self._labels
        return headers


def _spawning_process() -> int | None:
    """Returns the PID of the process that has started this one with multiprocessing."""
    if parent := multiprocessing.parent_process():
        return parent.pid
    # That is not set yet while a new process imports its parent's main module.
    return os.getppid() if getattr(multiprocessing.current_process(), "_inheriting", 0) else None
