"""Tests of the Python library over TLS.

usage: python_tls.py CERTIFICATE KEY
"""

import itertools
import multiprocessing
import os
import signal
import ssl
import sys
import threading
import unittest
from contextlib import suppress
from http import HTTPStatus
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import configsync
from python_stub import PATIENCE

CERTIFICATE, KEY = sys.argv[1:]
LARGE_BYTES = 1 << 20
revisions = itertools.count(1)


class Handler(BaseHTTPRequestHandler):
    """Has a new revision for each poll, so that a client is always connecting."""

    def do_GET(self) -> None:
        """Ends the body by closing the connection, without TLS's own notice."""
        revision = next(revisions)
        text = "x" * LARGE_BYTES if "/large/" in self.path else ""
        with suppress(OSError):
            self.send_response(HTTPStatus.OK)
            self.send_header("ETag", f'"{revision}"')
            self.send_header("Configsync-Revision", str(revision))
            self.end_headers()
            self.wfile.write(f'{{"revision": {revision}, "text": "{text}"}}'.encode())

    def log_message(self, *_: object) -> None:
        """Logs nothing."""


def serve(server: ThreadingHTTPServer) -> None:
    """Runs in its own process, since its calls to OpenSSL must not meet the tests' forks."""
    context = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH)
    context.load_cert_chain(CERTIFICATE, KEY)
    server.socket = context.wrap_socket(server.socket, server_side=True)
    server.serve_forever()


def point(link: Path, target: Path | str) -> None:
    """Replaces a symbolic link in one step."""
    link.with_suffix(".new").symlink_to(target)
    link.with_suffix(".new").replace(link)


class Connections(unittest.TestCase):
    """Verification, bodies and forks."""

    def setUp(self) -> None:
        """Starts a relay whose certificate is for 127.0.0.1."""
        server = self.enterContext(ThreadingHTTPServer(("127.0.0.1", 0), Handler))
        process = multiprocessing.get_context("fork").Process(target=serve, args=[server])
        process.start()
        self.addCleanup(process.join)
        self.addCleanup(process.kill)
        self.url = f"https://127.0.0.1:{server.server_port}"
        self.env = {"CONFIGSYNC_RELAYS": self.url, "CONFIGSYNC_CACERT": CERTIFICATE}

    def test_certificate_is_verified(self) -> None:
        """Both its CA and its name count."""
        for change, message in (
            ({"CONFIGSYNC_CACERT": ""}, "self.signed"),
            ({"CONFIGSYNC_RELAYS": self.url.replace("127.0.0.1", "localhost")}, "mismatch"),
        ):
            with self.assertLogs("configsync"), self.assertRaisesRegex(Exception, message):
                configsync.follow("/api/", dict, env=self.env | change, timeout=0)

    def test_large_body_arrives_whole(self) -> None:
        """It spans many records."""
        with configsync.follow("/large/", dict, env=self.env, timeout=PATIENCE) as live:
            self.assertEqual(live.current["text"], "x" * LARGE_BYTES)

    def test_fork_waits_for_openssl(self) -> None:
        """A lock of OpenSSL that the parent's thread held would block the child forever."""
        parent = os.getpid()
        pem = Path(CERTIFICATE).read_bytes()
        link, pipe = Path(KEY).with_name("link"), Path(KEY).with_name("pipe")
        forking, written = threading.Event(), threading.Event()
        os.mkfifo(pipe)
        point(link, CERTIFICATE)

        def exit_in_child(*_: object) -> None:
            if os.getpid() != parent:
                os._exit(0 if written.is_set() else 1)

        env = self.env | {"CONFIGSYNC_CACERT": str(link)}
        self.enterContext(
            configsync.follow("/api/", dict, on_change=exit_in_child, env=env, timeout=PATIENCE)
        )
        # The thread stays in OpenSSL until the pipe is closed, after the fork has begun.
        point(link, pipe)
        writer = self.enterContext(pipe.open("wb"))
        point(link, CERTIFICATE)

        def finish_file() -> None:
            forking.wait()
            with writer:
                writer.write(pem)
                written.set()

        threading.Thread(target=finish_file).start()
        os.register_at_fork(before=forking.set)
        if not (child := os.fork()):
            signal.alarm(int(PATIENCE))
            signal.pause()
        self.assertEqual(os.waitpid(child, 0)[1], 0)


unittest.main(argv=sys.argv[:1])
