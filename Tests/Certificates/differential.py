"""Tries generated certificate setups on etcd and on configsync, and compares the verdicts.

usage: differential.py CONFIGSYNC ETCD [--quick | NAME...]

In each role a product talks to itself: etcdctl to etcd, and configsync to configsync. The verdicts
must agree, except for the setups that Documentation/reference/security.md lists, where they must
differ.
"""

import contextlib
import os
import random
import re
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import time
import urllib.request
from collections.abc import Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, replace
from pathlib import Path

import setups
from setups import Setup

# Only ends a run that would hang.
PATIENCE = 240
# The trials of --quick. Their verdicts are the same in every recent release of Go.
QUICK_CLIENTS = re.compile(
    r"^(p256|p384|p521|ed25519|rsa-sha\d{3}.*|self-signed.*|.*-only|constraints-ip.*)$"
)
QUICK_ALONE = {
    ("ed25519", "server"),
    ("self-signed-ca", "server"),
    ("cross-signed", "server"),
    ("other-host", "server"),
    ("crl-intermediate", "client"),
}
MANUAL = Path(__file__).parents[2] / "Documentation/reference/security.md"
ENVIRONMENT = {"PATH": os.environ["PATH"], "NO_COLOR": "1"}
ports_lock = threading.Lock()
# The range is below Linux's ephemeral ports, and below those that `freePorts` gives to other tests.
candidates = iter(random.sample(range(3_000, 10_000), 7_000))


@dataclass(frozen=True)
class Verdict:
    """The result of a trial, with everything that the two sides printed."""

    accepted: bool
    output: str


def free_port() -> int:
    """Returns an unused port that no other trial gets."""
    while True:
        with ports_lock, socket.socket() as probe, contextlib.suppress(OSError):
            probe.bind(("127.0.0.1", next(candidates)))
            return int(probe.getsockname()[1])


def write(directory: str, content: bytes) -> str:
    """Writes a new file, and returns its path."""
    descriptor, path = tempfile.mkstemp(".pem", dir=directory)
    with os.fdopen(descriptor, "wb") as file:
        file.write(content)
    return path


class Member:
    """A running member of either product."""

    def __init__(self, process: subprocess.Popen[bytes], log: str, port: int, metrics: int) -> None:
        self.process, self.log, self.port, self.metrics = process, Path(log), port, metrics

    def is_healthy(self) -> bool:
        """Returns true if the member has a leader."""
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with contextlib.suppress(OSError):
            return (
                b"true" in opener.open(f"http://127.0.0.1:{self.metrics}/health", timeout=1).read()
            )
        return False

    def output(self) -> str:
        """Returns the member's log."""
        return self.log.read_text(errors="replace")


def await_start(members: Sequence[Member], refusal: str = "(?!)") -> bool:
    """Returns true once all members are healthy; false if one exits, or logs `refusal`."""
    deadline = time.monotonic() + PATIENCE
    while not all(member.is_healthy() for member in members):
        if any(m.process.poll() is not None or re.search(refusal, m.output()) for m in members):
            return False
        assert time.monotonic() < deadline, members[0].output()
        time.sleep(0.05)
    return True


class Product:
    """A server with its own client."""

    def __init__(self, server: list[str], client: str, directory: str) -> None:
        self.server, self.client, self.directory = server, client, directory
        self.is_etcd = client.endswith("etcdctl")

    def flags(self, **files: bytes | None) -> list[str]:
        """Writes each file, and returns the flags that name them."""
        return [
            f"--{flag.replace('_', '-')}={write(self.directory, content)}"
            for flag, content in files.items()
            if content is not None
        ]

    @contextlib.contextmanager
    def member(
        self, flags: list[str], name: str = "a", peers: Sequence[str] = ()
    ) -> Iterator[Member]:
        """Runs a member. `peers` are the peer URLs of the members a and b of a cluster."""
        port, metrics = free_port(), free_port()
        url = f"{'http' if peers else 'https'}://127.0.0.1:{port}"
        cluster = dict(zip("ab", peers or [f"http://127.0.0.1:{free_port()}"], strict=False))
        log = write(self.directory, b"")
        with tempfile.TemporaryDirectory(dir=self.directory) as data, open(log, "wb") as sink:
            command = [*self.server, *flags, f"--name={name}", f"--data-dir={data}"]
            command += [f"--{kind}-client-urls={url}" for kind in ("listen", "advertise")]
            command += [
                f"--{kind}-peer-urls={cluster[name]}" for kind in ("listen", "initial-advertise")
            ]
            command += ["--initial-cluster=" + ",".join(map("=".join, cluster.items()))]
            command += [f"--listen-metrics-urls=http://127.0.0.1:{metrics}"]
            command += ["--heartbeat-interval=50", "--election-timeout=500"]
            with subprocess.Popen(command, stdout=sink, stderr=sink, env=ENVIRONMENT) as process:
                try:
                    yield Member(process, log, port, metrics)
                finally:
                    process.kill()

    def connect(self, member: Member, host: str, flags: list[str]) -> Verdict:
        """Reads a key with the product's client."""
        command = [
            self.client,
            "get",
            "--prefix",
            "/k",
            f"--endpoints=https://{host}:{member.port}",
        ]
        if self.is_etcd:
            # etcdctl retries a refused handshake until its timeout, but logs each failure.
            options = ["--debug", f"--command-timeout={PATIENCE}s", f"--dial-timeout={PATIENCE}s"]
            return run([*command, *flags, *options], until="createTransport failed")
        deadline = time.monotonic() + PATIENCE
        while True:
            done = run([*command, *flags])
            # A timeout on a busy machine is no verdict.
            if done.accepted or not re.search("in time|timed out", done.output):
                return done
            assert time.monotonic() < deadline, done.output

    def serving_clients(
        self, setup: Setup, good: Setup
    ) -> contextlib.AbstractContextManager[Member]:
        """Runs a member with a good certificate that trusts the setup's CAs."""
        files = self.flags(cert_file=good.chain, key_file=good.key)
        trust = self.flags(trusted_ca_file=setup.trusted, client_crl_file=setup.crl)
        return self.member([*files, *trust, "--client-cert-auth"])

    def as_client(self, member: Member, setup: Setup, good: Setup) -> Verdict:
        """Presents the setup's certificate to a member of `serving_clients`."""
        if not await_start([member]):
            return Verdict(False, member.output())
        known = len(member.output())
        flags = self.flags(cacert=good.trusted, cert=setup.chain, key=setup.key)
        done = self.connect(member, "127.0.0.1", flags)
        return replace(done, output=done.output + member.output()[known:])

    def as_server(self, setup: Setup, with_tls12: bool) -> Verdict:
        """Serves with the setup's certificate. With TLS 1.2, curl presents it as the client."""
        trusted = setup.trusted if with_tls12 else None
        flags = self.flags(cert_file=setup.chain, key_file=setup.key, trusted_ca_file=trusted)
        with self.member(flags) as member:
            if not await_start([member]):
                return Verdict(False, member.output())
            if not with_tls12:
                return self.connect(member, setup.host, self.flags(cacert=setup.trusted))
            command = [
                "curl",
                "-qfsS",
                "--max-time",
                str(PATIENCE),
                "--tls-max",
                "1.2",
                "--ciphers",
                "DEFAULT@SECLEVEL=1",
            ]
            for flag in self.flags(cacert=setup.trusted, cert=setup.chain, key=setup.key):
                command += flag.split("=", 1)
            return run([*command, f"https://127.0.0.1:{member.port}/version"])

    def as_peer(self, setup: Setup) -> Verdict:
        """Starts a cluster of two members that both have the setup's certificate."""
        flags = self.flags(peer_cert_file=setup.chain, peer_key_file=setup.key)
        flags += self.flags(peer_trusted_ca_file=setup.trusted, peer_crl_file=setup.crl)
        flags += ["--peer-client-cert-auth"]
        peers = [f"https://127.0.0.1:{free_port()}" for _ in "ab"]
        with self.member(flags, "a", peers) as a, self.member(flags, "b", peers) as b:
            formed = await_start([a, b], "x509: |revoked|by an unknown CA|lacks the")
            return Verdict(formed, a.output() + b.output())

    def trial(self, setup: Setup, role: str, good: Setup) -> Verdict:
        """Tries a setup in one role, on members of its own."""
        if role == "client":
            with self.serving_clients(setup, good) as member:
                return self.as_client(member, setup, good)
        return self.as_peer(setup) if role == "peer" else self.as_server(setup, role == "tls12")

    def verdicts(self, trials: list[tuple[Setup, str]]) -> dict[tuple[str, str], Verdict]:
        """Runs the trials, and returns their verdicts by name and role."""
        good = setups.issued("good")
        shared = [setup for setup, role in trials if role == "client" and setup.shares_member]
        alone = [(setup, role) for setup, role in trials if role != "client" or setup not in shared]
        found: dict[tuple[str, str], Verdict] = {}
        with ThreadPoolExecutor(4 if self.is_etcd else 2) as pool:
            # A member logs at most 30 refusals a minute.
            for start in range(0, len(shared), 25):
                batch = shared[start : start + 25]
                bundle = replace(good, trusted=b"".join(setup.trusted for setup in batch))
                with self.serving_clients(bundle, good) as member:
                    for setup in batch:
                        found[setup.name, "client"] = self.as_client(member, setup, good)
            results = pool.map(lambda trial: self.trial(trial[0], trial[1], good), alone)
            return found | {(s.name, r): v for (s, r), v in zip(alone, results, strict=True)}


def run(command: list[str], until: str | None = None) -> Verdict:
    """Runs a client until it exits, or prints `until`."""
    output = ""
    with subprocess.Popen(
        command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, env=ENVIRONMENT
    ) as process:
        for line in process.stdout or []:
            output += line.decode(errors="replace")
            if until and until in output:
                process.kill()
                break
    return Verdict(process.returncode == 0, output)


def documented_exceptions() -> dict[str, bool]:
    """Returns the setups in the manual's table, each with true if configsync accepts it."""
    section = MANUAL.read_text().split("## Differences from etcd")[1].split("\n#")[0]
    rows = re.findall(r"^\|.*\| (accepted|denied) \|.*<!--(.*)--> \|$", section, re.MULTILINE)
    return {n: here == "accepted" for here, names in rows for n in re.findall("`(.*?)`", names)}


def problem(
    setup: Setup, role: str, etcd: Verdict, own: Verdict, listed: bool | None
) -> str | None:
    """Returns what is wrong with the verdicts of a trial."""
    if etcd.accepted == (setup.refused == "all" or role in setup.refused.split()):
        return f"etcd's verdict is not the expected one: {etcd.output[-600:]}"
    if own.accepted not in (etcd.accepted, listed):
        return f"only {'configsync' if own.accepted else 'etcd'} accepts it: {own.output[-600:]}"
    if re.search("OPENSSL|BoringSSL|NIOSSL", own.output):
        return f"configsync prints a library's error: {own.output[-600:]}"
    if not own.accepted and not re.search(setup.reason, own.output):
        return f"configsync does not give the reason '{setup.reason}': {own.output[-600:]}"
    return None


def main() -> int:
    """Runs the comparison, prints each trial, and returns the exit code."""
    configsync, etcd, *chosen = sys.argv[1:]
    generated = setups.generate(slow=not chosen or "rsa8192" in chosen or "rsa4096" in chosen)
    trials = [(setup, role) for setup in generated for role in setup.roles.split()]
    if chosen == ["--quick"]:
        trials = [
            (s, role)
            for s, role in trials
            if (s.name, role) in QUICK_ALONE or (role == "client" and QUICK_CLIENTS.match(s.name))
        ]
    elif chosen:
        trials = [(setup, role) for setup, role in trials if setup.name in chosen]
    with tempfile.TemporaryDirectory() as directory, ThreadPoolExecutor() as pool:
        products = (
            Product([etcd], etcd + "ctl", directory),
            Product([configsync, "server"], configsync, directory),
        )
        theirs, ours = pool.map(lambda product: product.verdicts(trials), products)
    exceptions = documented_exceptions()
    problems = [
        f"{name}: listed, but no setup" for name in exceptions.keys() - {s.name for s in generated}
    ]
    differing = set()
    for setup, role in trials:
        pair = theirs[setup.name, role], ours[setup.name, role]
        words = ["accepts" if verdict.accepted else "refuses" for verdict in pair]
        print(f"{setup.name:36} {role:7} etcd {words[0]}, configsync {words[1]}")
        if words[0] != words[1]:
            differing.add(setup.name)
        if found := problem(setup, role, *pair, exceptions.get(setup.name)):
            problems.append(f"{setup.name} as {role}: {found}")
    if not chosen:
        problems += [
            f"{name}: listed, but the verdicts agree" for name in exceptions.keys() - differing
        ]
    count = len({setup.name for setup, _ in trials})
    print(*sorted(problems), sep="\n")
    print(
        f"{count} setups, {len(trials)} trials, {len(differing)} differ, {len(problems)} problems"
    )
    return 1 if problems or not trials else 0


if __name__ == "__main__":
    # An exception stops the members, too.
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    sys.exit(main())
