"""Tests of how the Python library reports the exits of worker processes."""

import os
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from python_stub import PATIENCE, Stub

SERVICE = """
import configsync, multiprocessing, os, signal, subprocess, sys, time
live = configsync.follow('/a/', int)
if __name__ == '__main__':
    context = multiprocessing.get_context(sys.argv[1])
"""


class Exits(unittest.TestCase):
    """A service that starts child processes."""

    def sign_offs(self, method: str, *lines: str, **headers: str) -> list[list[str | None]]:
        """Runs a service, and returns `Configsync-Exit` of each sign-off of each child."""
        relay = self.enterContext(Stub())
        relay.publish(1, 1, **headers)
        self.addCleanup(relay.stop)
        script = Path(self.enterContext(tempfile.TemporaryDirectory()), "service.py")
        script.write_text(SERVICE + "".join(f"    {line}\n" for line in lines))
        env = os.environ | {"CONFIGSYNC_RELAYS": relay.url}
        command = [sys.executable, str(script), method]
        subprocess.run(command, env=env, capture_output=True, check=True, timeout=PATIENCE)
        exits: dict[str, list[str | None]] = {}
        for request in relay.requests:
            values = exits.setdefault(request.headers["Configsync-Instance"], [])
            if request.method == "DELETE":
                values.append(request.headers.get("Configsync-Exit"))
        parent, *children = exits.values()
        self.assertEqual(parent, [None])
        return children

    def test_every_clean_exit_of_a_worker_is_planned(self) -> None:
        """`len` raises an exception."""
        for method in "fork", "spawn", "forkserver":
            for target, kind in (("int", "planned"), ("sys.exit", "planned"), ("len", "failure")):
                start = f"child = context.Process(target={target})"
                exits = self.sign_offs(method, start, "child.start()", "child.join()")
                self.assertIn([kind], exits, (method, target))

    def test_a_fork_signs_off_in_os_exit(self) -> None:
        """RQ runs each job in such a fork."""
        for status, kind in (0, "planned"), (3, "failure"):
            lines = f"os.fork() or os._exit({status})", "os.wait()"
            self.assertEqual(self.sign_offs("fork", *lines), [[kind]])

    def test_the_fork_of_a_canary_reports_before_it_works(self) -> None:
        """Otherwise a value that kills each job at once would pass."""
        lines = "os.fork() or os.kill(os.getpid(), signal.SIGKILL)", "os.wait()"
        self.assertEqual(self.sign_offs("fork", *lines, Candidate="true"), [[]])

    def test_a_fork_waits_for_no_relay_during_an_outage(self) -> None:
        """The fork has not polled yet, so only its crash needs a sign-off."""
        outage = (
            "[source] = (each.source for each in configsync._subscription._open)",
            "source._pause = 1000",
        )
        for status, expected in (0, []), (3, [["failure"]]):
            lines = *outage, f"os.fork() or os._exit({status})", "os.wait()"
            self.assertEqual(self.sign_offs("fork", *lines), expected)

    def test_a_fork_of_subprocess_starts_no_follower(self) -> None:
        """Only with a `preexec_fn` does it run the fork handlers."""
        run = "subprocess.run('true', preexec_fn=lambda: time.sleep(0.5))"
        self.assertEqual(self.sign_offs("fork", run), [])

    def test_pool_signs_off_the_workers_that_it_terminates(self) -> None:
        """That is planned unless a task is unfinished, which may hang."""
        hang = "pool.apply_async(signal.pause)"
        for method in "fork", "spawn":
            for task, expected in ("pass", "planned"), (hang, "unhealthy"):
                start = "with context.Pool(1) as pool:"
                [values] = self.sign_offs(method, start, f"    pool.apply(int); {task}")
                self.assertEqual(values[:1], [expected], (method, task))
                self.assertGreater(len(values), 1)


if __name__ == "__main__":
    unittest.main()
