"""The course of one seed: the start, commits under faults, healing and convergence."""

import time
from concurrent.futures import ThreadPoolExecutor
from copy import deepcopy
from pathlib import Path
from random import Random
from sched import scheduler

from author import Author
from checker import divergences
from deployment import PATIENCE_SECONDS
from disaster import Disaster
from history import History, Quality
from observations import recorded
from on_call import OnCall
from product import Product
from schedule import LONG_OUTAGE_SECONDS, planned_faults
from supervisor import Supervisor
from topology import CONSUMERS

# The time between two commits.
TURN_SECONDS = 1.5


class Trial:
    """A run of the product, which records a history for the checker."""

    def __init__(self, program: str, directory: Path, seed: int) -> None:
        self._random = Random(f"faults {seed}")
        self._history = History()
        self._product = Product(program, directory)
        self._author = Author(self._product, self._history, Random(f"commits {seed}"))
        self._supervisor = Supervisor(self._product, self._history)

    def run(self, seconds: int) -> History:
        """Runs with `seconds` of faults, and ends all processes."""
        try:
            self._author.set_up()
            self._product.set_up()
            for name in CONSUMERS:
                self._product.start(name)
            return self._operate(seconds)
        finally:
            self._product.tear_down()

    def _operate(self, seconds: int) -> History:
        on_call = OnCall(self._product, self._history)
        with ThreadPoolExecutor() as pool:
            duties = [pool.submit(on_call.watch_status), pool.submit(on_call.recover_members)]
            try:
                history = self._converge()
                if not any(divergences(history)):
                    self._disturb(seconds)
                    history = self._converge()
                if not any(divergences(history)) and not history.has_offered_harm:
                    self._offer_harm()
                    history = self._converge()
                if not any(divergences(history)):
                    self._lose_cluster()
                    history = self._converge()
            finally:
                on_call.is_over.set()
        for duty in duties:
            duty.result()
        return history

    def _disturb(self, seconds: int) -> None:
        events, start, turns = scheduler(), time.monotonic(), self._author.turns()
        for fault in planned_faults(self._random, seconds):
            events.enterabs(start + fault.start, 0, self._supervisor.inject, (fault,))
            events.enterabs(start + fault.end, 0, self._supervisor.heal, (fault,))
        for turn in range(int(seconds / TURN_SECONDS)):
            offset = turn * TURN_SECONDS
            events.enterabs(start + offset, 0, self._look)
            if offset < LONG_OUTAGE_SECONDS:
                events.enterabs(start + offset, 0, self._author.commit, (Quality.GOOD,))
            else:
                events.enterabs(start + offset, 0, next, (turns,))
        events.run()

    def _lose_cluster(self) -> None:
        """Takes a backup, or none, and loses all members, both at random points of the commits."""
        disaster, turns = Disaster(self._product, self._history), self._author.turns()

        def turn() -> None:
            next(turns)
            time.sleep(TURN_SECONDS)
            self._look()

        for _ in range(self._random.randrange(5)):
            turn()
        if self._random.random() < 0.6:
            disaster.back_up()
        for _ in range(self._random.randrange(3, 9)):
            turn()
        disaster.strike(turn, kills_reconcilers=self._random.random() < 0.5)

    def _offer_harm(self) -> None:
        """Lets a harmful commit reach a canary, after the faults have kept all others from one."""
        for _ in self._author.harm():
            time.sleep(TURN_SECONDS)
            self._look()

    def _converge(self) -> History:
        """Makes a good commit; returns a copy of the history once all have it, or time is up."""
        self._author.commit(Quality.GOOD)
        deadline = time.monotonic() + PATIENCE_SECONDS
        while True:
            time.sleep(TURN_SECONDS)
            history = deepcopy(self._history)
            # The observations are read last, so that they cover every run of `status`.
            self._look()
            history.observations = self._history.observations
            if not any(divergences(history)) or time.monotonic() > deadline:
                return history

    def _look(self) -> None:
        self._supervisor.restart_exited()
        self._history.observations = recorded(self._product.directory)
