"""The operator, whose only repairs are the commands that `status` names."""

import json
import subprocess
import threading
import time

from history import History, Probe, Quality, clock
from product import Product
from topology import PREFIX

# The pause between two commands of a duty.
PAUSE_SECONDS = 3


class OnCall:
    """The duties of the operator. Each runs in its own thread until `is_over` is set."""

    def __init__(self, product: Product, history: History) -> None:
        self.is_over = threading.Event()
        self._product = product
        self._history = history

    def watch_status(self) -> None:
        """Records the verdicts of `status`, and frees a rollout that a fault has held up."""
        while not self.is_over.wait(PAUSE_SECONDS):
            start = time.time()
            done = self._run("status", "--output", "json")
            problems = json.loads(done.stdout or "{}").get("health", {}).get("issues", [])
            causes = tuple(problem["cause"] for problem in problems)
            self._history.probes.append(Probe(start, time.time(), done.returncode == 0, causes))
            latest = self._history.commits[-1]
            if latest.quality is not Quality.GOOD:
                continue
            if "rollout_failed" in causes:
                self._run("rollout", "retry", "--reason", "A fault", "--timeout", "5s")
            elif {"source_restored", "rollout_stalled"} <= set(causes):
                # Consumers that keep newer values can't be canaries.
                skip = ("--skip", "--with-earlier", "--reason", "Rebuilt", "--timeout", "5s")
                self._run("rollout", "promote", latest.id, *skip)

    def recover_members(self) -> None:
        """Recovers each wiped member. Once the command has succeeded, the member must rejoin."""
        while not self.is_over.wait(PAUSE_SECONDS):
            for member in list(self._history.unrecovered):
                read = ("get", f"{PREFIX}a/serial", "--endpoints", self._product.client_url(member))
                if self._insist("member", "recover", member) and self._insist(*read):
                    self._history.unrecovered.remove(member)

    def _insist(self, *arguments: str) -> bool:
        """Repeats a command until it succeeds; returns false if the run ends first."""
        while self._run(*arguments).returncode != 0:
            if self.is_over.wait(PAUSE_SECONDS):
                return False
        return True

    def _run(self, *arguments: str) -> subprocess.CompletedProcess[str]:
        done = self._product.run(*arguments)
        with (self._product.directory / "operator.log").open("a") as log:
            title = f"{clock(time.time())} {' '.join(arguments)}: exit {done.returncode}"
            log.write(f"{title}\n{done.stdout}{done.stderr}")
        return done
