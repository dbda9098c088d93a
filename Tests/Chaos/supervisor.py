"""The injection of faults, and the restarts that a service manager would do."""

import shutil
import signal
import time

from history import History, Outage
from product import Product
from schedule import Fault, Kind
from topology import MEMBERS


class Supervisor:
    """The only sender of signals during a run. It records each outage at its end."""

    def __init__(self, product: Product, history: History) -> None:
        self._product = product
        self._history = history
        self._active: dict[Fault, tuple[float, Kind]] = {}

    def inject(self, fault: Fault) -> None:
        """Starts a fault."""
        kind, name = fault.kind, fault.process
        if kind is Kind.WIPE and name in MEMBERS and self._history.unrecovered:
            # Two lost disks are a lost quorum, which only a restore repairs.
            kind = Kind.KILL
        self._active[fault] = (time.time(), kind)
        if kind is Kind.PARTITION:
            self._product.network.cut(name)
        elif kind is Kind.HANG:
            self._product.network.hang(name)
        elif kind is Kind.PAUSE:
            self._product.send(name, signal.SIGSTOP)
        else:
            self._product.stop(name)
        if kind is Kind.WIPE and (self._product.directory / name).exists():
            shutil.rmtree(self._product.directory / name)
            if name in MEMBERS:
                self._history.unrecovered.add(name)

    def heal(self, fault: Fault) -> None:
        """Ends a fault."""
        start, kind = self._active.pop(fault)
        if kind is Kind.PARTITION:
            self._product.network.heal(fault.process)
        elif kind is Kind.HANG:
            self._product.network.recover(fault.process)
        elif kind is Kind.PAUSE:
            self._product.send(fault.process, signal.SIGCONT)
        else:
            self._product.start(fault.process)
        self._history.outages.append(Outage(start, time.time(), fault.process, kind))

    def restart_exited(self) -> None:
        """Restarts the processes that have exited, as a wiped member does until its recovery."""
        for name, process in list(self._product.processes.items()):
            if (code := process.poll()) is not None:
                outage = Outage(time.time(), time.time(), name, f"exit {code}")
                self._history.outages.append(outage)
                if code < 0:
                    self._history.crashes.append(outage)
                self._product.start(name)
