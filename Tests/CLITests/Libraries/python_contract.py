"""Tests of the Python library against a scripted relay."""

import functools
import os
import socket
import subprocess
import sys
import tempfile
import threading
import unittest
from collections.abc import Callable
from http import HTTPStatus
from pathlib import Path
from typing import Any
from unittest.mock import patch

import configsync
from python_stub import PATIENCE, Stub

SHORT_RETRY = patch("configsync._versions.RETRY_INTERVAL", 0.05)


def only_odd(value: int) -> int:
    """Rejects even numbers."""
    if value % 2 == 0:
        raise configsync.Reject("even")
    return value


async def coroutine(*_: object) -> None:
    """Needs an event loop."""


class Case(unittest.TestCase):
    """A test with a stub, and a path for a saved copy."""

    def setUp(self) -> None:
        """Starts the stub, and silences the library's log."""
        self.relay = self.stub()
        self.env = {"CONFIGSYNC_RELAYS": self.relay.url}
        self.copy = Path(self.enterContext(tempfile.TemporaryDirectory()), "cache/api")
        self.errors = self.enterContext(patch("configsync._errors.log.error"))
        self.enterContext(patch("configsync._errors.log.warning"))

    def stub(self) -> Stub:
        """Returns a stub that ends with the test."""
        stub = self.enterContext(Stub())
        self.addCleanup(stub.stop)
        return stub

    def follow(
        self,
        decode: Callable[[Any], Any] = int,
        **options: Any,  # noqa: ANN401 - The options of `follow` have many types.
    ) -> configsync.Live[Any]:
        """Returns a configuration that is closed with the test."""
        options.setdefault("env", self.env)
        options.setdefault("timeout", PATIENCE)
        return self.enterContext(configsync.follow("/api/", decode, **options))

    def deliver(self, value: int, revision: int, **headers: str) -> None:
        """Publishes a response, and waits for its acknowledgement."""
        self.relay.publish(value, revision, **headers)
        self.relay.expect(lambda: self.relay.last("Revision") == str(revision))


class Declarations(Case):
    """Programs, jobs and sign-offs."""

    def test_program_is_in_every_request(self) -> None:
        """The option overrides the environment variable."""
        self.env["CONFIGSYNC_PROGRAM"] = "other"
        self.follow(program="web").close()
        self.assertEqual({r.headers["Configsync-Program"] for r in self.relay.requests}, {"web"})
        self.assertEqual(self.relay.requests[0].headers["Prefer"], "commit")

    def test_invalid_settings_are_named(self) -> None:
        """No request is sent."""
        for name, value in ("PROGRAM", "a b"), ("PROGRAM", "a" * 64), ("ONCE", "yes"):
            with self.assertRaisesRegex(configsync.Unavailable, f"^CONFIGSYNC_{name} "):
                self.follow(env=self.env | {f"CONFIGSYNC_{name}": value})
        with self.assertRaisesRegex(configsync.Unavailable, "^program "):
            self.follow(program="web\n")
        self.assertEqual(self.relay.requests, [])

    def test_job_reads_once(self) -> None:
        """It starts no thread, and is no instance."""
        self.env["CONFIGSYNC_ONCE"] = "True"
        with patch("configsync._subscription.start_thread") as start_thread:
            self.follow(instance="report").close()
        start_thread.assert_not_called()
        self.assertEqual([r.method for r in self.relay.requests], ["GET", "DELETE"])
        for request in self.relay.requests:
            self.assertRegex(request.headers["Configsync-Job"], "^report")
            self.assertNotIn("Configsync-Instance", request.headers)

    def test_exits(self) -> None:
        """A job's child does not sign off."""
        for code, outcome, failure in (
            ("pass", "clean", None),
            ("1 / 0", "error", "failure"),
            ("live.close(failed=True)", "error", "failure"),
            ("with live: sys.exit(3)", "error", "failure"),
            ("os.fork() and os.wait()", "clean", None),
        ):
            self.relay.requests.clear()
            start = "import configsync, os, sys; live = configsync.follow('/a/', int, once=True)"
            command = [sys.executable, "-c", f"{start}\n{code}"]
            subprocess.run(command, env=os.environ | self.env, capture_output=True, check=False)
            self.assertEqual([r.method for r in self.relay.requests], ["GET", "DELETE"])
            self.assertEqual(self.relay.last("Outcome"), outcome)
            self.assertEqual(self.relay.last("Exit"), failure)

    def test_a_typo_in_a_console_is_no_crash(self) -> None:
        """The interpreter keeps that exception until its exit."""
        lines = b"import configsync\nconfigsync.follow('/a/', int, once=True)\ntypo\n"
        command = [sys.executable, "-i"]
        subprocess.run(
            command, input=lines, env=os.environ | self.env, capture_output=True, check=True
        )
        self.assertEqual(self.relay.last("Outcome"), "clean")

    @patch("configsync._follower.MIN_RESPONSE_TIMEOUT", PATIENCE)
    def test_failed_start_blames_only_rejected_keys(self) -> None:
        """An outage is no evidence."""
        self.relay.publish(2, 2)
        for code, outcome in (HTTPStatus.OK, "error"), (HTTPStatus.BAD_GATEWAY, "unknown"):
            self.relay.code = code
            with self.assertRaises(configsync.Unavailable):
                self.follow(only_odd, timeout=0)
            self.assertEqual(self.relay.last("Outcome"), outcome)
            self.assertEqual(self.relay.last("Exit"), "failure")


class Rejections(Case):
    """Retries, the status and the saved copy."""

    @SHORT_RETRY
    def test_retry_is_acknowledged_and_saved(self) -> None:
        """A repeated rejection is logged once."""
        failures = [OSError(), OSError(), OSError()]

        def hook(old: int, new: int) -> None:
            if failures:
                raise failures.pop()

        live = self.follow(on_change=hook, saved_copy=self.copy)
        self.relay.publish(2, 5)
        self.relay.expect(lambda: self.relay.last("Using") == '"2"')
        self.assertEqual((live.current, live.status.revision), (2, 5))
        self.assertEqual(self.copy.read_text(), "5 /api/\n2")
        self.assertIsNone(self.relay.last("Reason"))
        self.errors.assert_called_once()

    @SHORT_RETRY
    def test_retry_needs_no_relay(self) -> None:
        """The body is kept."""
        is_offline = threading.Event()
        accepted = threading.Event()

        def hook(old: int, new: int) -> None:
            assert is_offline.is_set()
            accepted.set()

        self.follow(on_change=hook)
        self.deliver(2, 5)
        self.relay.stop()
        is_offline.set()
        self.assertTrue(accepted.wait(PATIENCE))

    def test_only_a_promoted_candidate_is_retried(self) -> None:
        """A pending retry shortens the poll."""
        self.follow(only_odd)
        self.deliver(2, 5, Candidate="abc")
        self.assertEqual(self.relay.requests[-1].wait, 50)
        self.deliver(2, 6)
        self.assertLessEqual(self.relay.requests[-1].wait, 20)

    def test_status(self) -> None:
        """It describes the version in use, and keeps the last rejection."""
        live = self.follow(only_odd)
        first = live.status
        self.assertEqual((first.revision, first.commit, first.last_rejection), (1, None, None))
        self.assertIsNotNone(first.last_contact)
        self.deliver(1, 2, Commit="a")
        self.deliver(2, 3, Commit="b")
        rejection = live.status.last_rejection
        assert rejection
        self.assertEqual((live.status.revision, live.status.commit), (2, "a"))
        self.assertEqual((rejection.revision, rejection.reason), (3, "even"))
        self.deliver(3, 4, Commit="c", Candidate="c")
        self.assertEqual((live.status.commit, live.status.is_canary), ("c", True))
        self.deliver(3, 5, Commit="c")
        self.assertEqual((live.status.is_canary, live.status.last_rejection), (False, rejection))
        self.assertEqual(first.revision, 1)

    def test_saved_copy(self) -> None:
        """Git ignores it, and it serves a start on a rejected version."""
        self.follow(saved_copy=self.copy, once=True)
        self.assertEqual(self.copy.parent.stat().st_mode & 0o777, 0o700)
        self.assertEqual((self.copy.parent / ".gitignore").read_text(), "*\n")
        self.relay.publish(2, 5)
        live = self.follow(only_odd, saved_copy=self.copy)
        self.assertEqual((live.current, live.status.revision, live.started_from_copy), (1, 1, True))


class Addresses(Case):
    """A name with several addresses."""

    def resolve_to(self, *endpoints: object, is_stable: bool = True) -> None:
        """Gives the relay's name these addresses."""
        records = [(socket.AF_INET, socket.SOCK_STREAM, 0, "", each) for each in endpoints]

        def resolve(*_: object) -> object:
            if not is_stable:
                records.reverse()
            return list(records)

        self.enterContext(patch("socket.getaddrinfo", resolve))
        self.env["CONFIGSYNC_RELAYS"] = "http://relay.test:2391"

    def test_start_passes_addresses_that_hang_or_refuse(self) -> None:
        """The saved copy is the last resort."""
        self.follow(saved_copy=self.copy, once=True)
        hanging = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        refusing = self.enterContext(socket.socket())
        refusing.bind(("127.0.0.1", 0))
        self.resolve_to(hanging.getsockname(), refusing.getsockname(), self.relay.server_address)
        live = self.follow(saved_copy=self.copy, timeout=6)
        self.assertFalse(live.started_from_copy)
        self.assertEqual(self.relay.requests[-1].headers["Host"], "relay.test:2391")

    def test_stale_address_is_left_in_any_order(self) -> None:
        """The working address then stays in use."""
        stale = self.stub()
        stale.publish(1, 1, Stale="60")
        self.resolve_to(self.relay.server_address, stale.server_address, is_stable=False)
        live = self.follow()
        self.relay.expect(lambda: self.relay.requests)
        self.deliver(2, 2)
        self.deliver(3, 3)
        self.assertEqual((live.current, len(stale.requests)), (3, 1))


class Callbacks(Case):
    """Coroutines, and the test double."""

    def test_async_callbacks_are_refused(self) -> None:
        """Strict mypy fails on an unused `ignore`, so this also tests the annotation."""
        with self.assertRaisesRegex(TypeError, "on_change can't be async"):
            configsync.follow("/a/", int, on_change=coroutine, env=self.env)  # type: ignore[arg-type]
        with self.assertRaisesRegex(TypeError, "decode can't be async"):
            self.follow(functools.partial(coroutine))

    def test_hidden_coroutine_is_a_rejection(self) -> None:
        """A lambda looks like a plain function."""
        live = self.follow(on_change=lambda old, new: coroutine())
        self.deliver(2, 2)
        self.assertEqual(live.current, 1)
        self.assertRegex(self.relay.last("Reason") or "", "awaitable")

    def test_fake(self) -> None:
        """It runs the hook before the swap."""

        def hook(old: int, new: int) -> None:
            self.assertEqual(live.current, old)
            only_odd(new)

        live = configsync.fake(1, hook)
        live.publish(3)
        with self.assertRaisesRegex(configsync.Reject, "even"):
            live.publish(4)
        rejection = live.status.last_rejection
        assert rejection
        self.assertEqual((live.current, live.status.revision, rejection.revision), (3, 2, 3))


if __name__ == "__main__":
    unittest.main()
