"""Tests of how the Python library reports the exits of worker processes."""

import os
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from python_stub import PATIENCE, Stub

SERVICE = """
import configsync, multiprocessing, signal, sys
live = configsync.follow('/a/', int)
if __name__ == '__main__':
    context = multiprocessing.get_context(sys.argv[1])
"""


class Exits(unittest.TestCase):
    """A service that starts child processes."""

    def sign_offs(self, method: str, *lines: str) -> list[list[str | None]]:
        """Runs a service, and returns `Configsync-Exit` of each sign-off of each child."""
        relay = self.enterContext(Stub())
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

    def test_only_finished_work_is_a_planned_exit(self) -> None:
        """A signal handler calls `sys.exit` even in a child that hangs."""
        for method in "fork", "spawn":
            for target, is_planned in ("int", True), ("sys.exit", False), ("len", False):
                start = f"child = context.Process(target={target})"
                [[value]] = self.sign_offs(method, start, "child.start()", "child.join()")
                self.assertEqual(value == "planned", is_planned, (method, target))

    def test_pool_signs_off_the_workers_that_it_terminates(self) -> None:
        """That is planned unless a task is unfinished, which may hang."""
        for method in "fork", "spawn":
            for task, expected in ("pass", "planned"), ("pool.apply_async(signal.pause)", None):
                start = "with context.Pool(1) as pool:"
                [values] = self.sign_offs(method, start, f"    pool.apply(int); {task}")
                self.assertEqual(values[:1], [expected], (method, task))
                self.assertGreater(len(values), 1)


if __name__ == "__main__":
    unittest.main()
