"""Measures the parts that bound a benchmark's result, each with nothing else around it."""

import os
import re
import shutil
import socket
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from pathlib import Path

from bars import figure
from cluster import free_ports
from validators import peer_program

LOAD_SECONDS = 2
START_SECONDS = 10
PARSE_ONLY = """
import sys, time, yaml
texts = [open(name, "rb").read() for name in sys.stdin.read().splitlines()]
begin = time.perf_counter()
for text in texts:
    yaml.CSafeLoader(text).raw_parse()
print(time.perf_counter() - begin)
"""


def seconds(work: Callable[[], object]) -> float:
    """Returns the time of one call."""
    begin = time.perf_counter()
    work()
    return time.perf_counter() - begin


def synced_append(byte_count: int, rounds: int = 50) -> float:
    """Returns the median seconds to append bytes to a file and sync it."""
    data = os.urandom(byte_count)
    with tempfile.TemporaryFile(buffering=0) as file:

        def append() -> None:
            file.write(data)
            os.fdatasync(file.fileno())

        return statistics.median(seconds(append) for _ in range(rounds))


def disk(byte_count: int, in_flight: int = 1) -> str:
    """Describes the requests per second if all that are in flight share one write and one sync."""
    rate = in_flight / synced_append(byte_count * in_flight)
    return f"write and sync alone: {figure(rate, '/s')}"


def wait_for_port(port: int) -> None:
    """Waits until a server accepts connections."""
    deadline = time.monotonic() + START_SECONDS
    while time.monotonic() < deadline:
        with socket.socket() as probe:
            if probe.connect_ex(("127.0.0.1", port)) == 0:
                return
        time.sleep(0.02)
    sys.exit("bench: nghttpd did not start")


def nghttp2(request: bytes, response_bytes: int, shape: str) -> str:
    """Describes the rate at which nghttpd answers the same load from a static file."""
    program = shutil.which("nghttpd", path=os.environ["PATH"] + ":/usr/sbin")
    if not program:
        sys.exit("bench: nghttpd is not installed; 'make bench' installs it")
    connections, streams = shape.split("x")
    port = free_ports(1)[0]
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "request").write_bytes(request)
        Path(folder, "response").write_bytes(b"x" * response_bytes)
        command = [program, "--no-tls", "--address=127.0.0.1", f"--htdocs={folder}", str(port)]
        with subprocess.Popen(command, stderr=subprocess.DEVNULL) as server:
            try:
                wait_for_port(port)
                flags = ["-D", str(LOAD_SECONDS), "-c", connections, "-m", streams]
                url = f"http://127.0.0.1:{port}/response"
                output = subprocess.check_output(
                    ["h2load", *flags, "-d", f"{folder}/request", url], text=True
                )
            finally:
                server.terminate()
    rate = re.search(r"finished in .*, ([\d.]+) req/s", output)
    if not rate or "0 3xx, 0 4xx, 0 5xx" not in output:
        sys.exit(f"bench: h2load failed against nghttpd:\n{output}")
    return f"nghttpd: {figure(float(rate[1]), '/s')}"


def aes_gcm(value_bytes: int) -> float:
    """Returns the values per second that OpenSSL encrypts with AES-256-GCM under one key."""
    flags = ["-mr", "-aead", "-seconds", "1", "-bytes", str(value_bytes), "-evp", "aes-256-gcm"]
    output = subprocess.check_output(
        ["openssl", "speed", *flags], text=True, stderr=subprocess.DEVNULL
    )
    return float(output.strip().rsplit(":", 1)[1]) / value_bytes


def libyaml(paths: list[str]) -> float:
    """Returns the seconds in which libyaml parses files on one thread, without building values."""
    command = [peer_program("python"), "-c", PARSE_ONLY]
    return float(subprocess.check_output(command, input="\n".join(paths), text=True))


def git_output(repository: str, *arguments: str) -> float:
    """Returns the seconds of a Git command whose output is discarded."""
    command = ["git", "-C", repository, *arguments]
    return seconds(lambda: subprocess.run(command, check=True, stdout=subprocess.DEVNULL))
