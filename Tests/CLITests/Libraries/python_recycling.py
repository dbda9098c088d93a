"""Tests of how workers of the real gunicorn, uWSGI and Celery sign off at a scripted relay."""

import os
import signal
import socket
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from python_stub import PATIENCE, Request, Stub

WSGI = """
import configsync, os, signal
live = configsync.follow('/a/', int)
def app(environ, respond):
    if name := environ['PATH_INFO'][1:]:
        os.kill(os.getpid(), signal.Signals[name])
    respond('200 OK', [])
    return []
"""
# gunicorn catches a request's exception, but not this one.
CRASH = """
import gunicorn.workers.sync, sys
gunicorn.workers.sync.SyncWorker.{method} = lambda *_: {effect}
"""
CELERY = """
import celery, celery.signals, configsync
live = configsync.follow('/a/', int)
app = celery.Celery(broker='memory://')
@app.task
def task(): pass
celery.signals.worker_ready.connect(lambda **_: task.delay(), weak=False)
"""


def first_exit(service: str, command: str, path: str = "/") -> str | None:
    """Sends a server one request, and returns `Configsync-Exit` of the first sign-off."""
    with (
        Stub() as relay,
        tempfile.TemporaryDirectory() as directory,
        socket.create_server(("127.0.0.1", 0)) as listener,
        socket.create_connection(listener.getsockname()) as client,
    ):

        def sign_offs() -> list[Request]:
            return [request for request in relay.requests if request.method == "DELETE"]

        Path(directory, "service.py").write_text(service)
        client.sendall(f"GET {path} HTTP/1.0\r\n\r\n".encode())
        client.shutdown(socket.SHUT_WR)
        program, *arguments = command.format(socket=f"fd://{listener.fileno()}").split()
        server = subprocess.Popen(
            [Path(sys.executable).with_name(program), *arguments],
            cwd=directory,
            env=os.environ | {"CONFIGSYNC_RELAYS": relay.url, "HOME": directory},
            pass_fds=[listener.fileno()],
            start_new_session=True,
        )
        try:
            relay.expect(sign_offs)
            return sign_offs()[0].headers.get("Configsync-Exit")
        finally:
            os.killpg(server.pid, signal.SIGKILL)
            server.wait(PATIENCE)
            relay.stop()


class Recycling(unittest.TestCase):
    """A worker's clean exit is planned, unless it has reached a timeout or a memory limit."""

    def test_gunicorn(self) -> None:
        """The master sends SIGABRT at a timeout, which may hit a worker's last request."""
        for options, path, expected in (
            ("--max-requests 1", "/", "planned"),
            ("--max-requests 1 --preload", "/", "planned"),
            ("--max-requests 1 --preload", "/SIGABRT", "unhealthy"),
            ("--max-requests 2 --preload", "/SIGTERM", "planned"),
        ):
            command = f"gunicorn --bind {{socket}} --timeout 0 {options} service:app"
            self.assertEqual(first_exit(WSGI, command, path), expected, (options, path))

    def test_gunicorn_reports_an_uncaught_exception(self) -> None:
        """It turns that into `sys.exit`, both before and after the worker has booted."""
        for options, method, effect in (
            ("", "handle", "1 / 0"),
            ("", "handle", "sys.exit(1)"),
            ("--preload", "handle", "1 / 0"),
            ("--preload", "load_wsgi", "1 / 0"),
        ):
            command = f"gunicorn --bind {{socket}} --timeout 0 {options} service:app"
            service = WSGI + CRASH.format(method=method, effect=effect)
            self.assertEqual(first_exit(service, command), "failure", (options, effect))

    def test_gunicorn_with_a_follower_in_a_thread(self) -> None:
        """The worker is then not on the follower's stack."""
        service = WSGI.replace("live = configsync.follow('/a/', int)", "").replace(
            "    respond(", "    configsync.follow('/a/', int)\n    respond("
        )
        command = "gunicorn --bind {socket} --timeout 0 --threads 2 --max-requests 1 service:app"
        self.assertEqual(first_exit(service, command), "planned")

    def test_uwsgi(self) -> None:
        """SIGHUP stops a worker after its request."""
        start = "uwsgi --http-socket {socket} --module service:app --master --lazy-apps"
        for options, path, expected in (
            ("--max-requests 1", "/", "planned"),
            ("--max-requests 2", "/SIGHUP", "planned"),
            ("--max-requests 1 --reload-on-rss 1000", "/", "planned"),
            ("--max-requests 2 --reload-on-rss 1", "/", "unhealthy"),
        ):
            command = f"{start} --min-worker-lifetime 0 {options}"
            self.assertEqual(first_exit(WSGI, command, path), expected, options)

    def test_celery(self) -> None:
        """The pool process has the same exit code for both limits."""
        for limit, expected in ("tasks", "planned"), ("memory", "unhealthy"):
            command = f"celery --app service worker --concurrency 1 --max-{limit}-per-child 1"
            self.assertEqual(first_exit(CELERY, command), expected, limit)


if __name__ == "__main__":
    unittest.main()
