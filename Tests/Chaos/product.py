"""The whole product with TLS, permissions and a master key, behind a network that can fail."""

import os
import shlex
import subprocess
import sys
from pathlib import Path

from deployment import Deployment, Shape
from network import Network
from observations import FILE
from topology import (
    CANARIES,
    CONSUMERS,
    MEMBERS,
    PREFIX,
    RECONCILERS,
    RECORD_TTL_SECONDS,
    RELAYS,
    UPSTREAMS,
)

HERE = Path(__file__).resolve().parent
USER = "spiffe://chaos/user/"
ENCRYPTION = "apiVersion: configsync/v1\nmasterKeys: [{local: {file: master.key}}]\n"
TTL = f"{RECORD_TTL_SECONDS}s"


class Product(Deployment):
    """The processes of one seed. Commands run as the administrator."""

    def __init__(self, program: str, directory: Path) -> None:
        super().__init__(program, directory, Shape(members=len(MEMBERS), has_tls=True))
        self.network = Network(self.processes)

    def peer_url(self, member: str) -> str:
        """Returns the URL at which other members reach a member."""
        return self.client_url(f"{member} peer")

    def set_up(self) -> None:
        """Starts everything but the consumers, whose commands it prepares."""
        (self.directory / FILE).touch()
        self._create_keys()
        self.commands = {
            "git": self._git_command(),
            **{name: self._member_command(name) for name in MEMBERS},
            **{name: self._run_command(name) for name in RECONCILERS},
            **{name: self._relay_command(name) for name in RELAYS},
            **{name: self._service_command(name) for name in CONSUMERS},
        }
        for name in ("git", *MEMBERS):
            self.start(name)
        self.enable_permissions()
        for name in RECONCILERS:
            self.start(name)
        for name in RELAYS:
            self.start(name)
            self.require("get", f"{PREFIX}a/serial", "--endpoints", self.client_url(name))

    def start(self, name: str, *flags: str) -> None:
        """Starts a process in its own session, as a service manager would.

        Linux divides a busy CPU between sessions. In a shared one, health checks time out.
        """
        with (self.directory / f"{name}.log").open("ab") as log:
            self.processes[name] = subprocess.Popen(
                [*self.commands[name], *flags],
                cwd=self.directory,
                env=self.environment,
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                start_new_session=True,
            )

    def _create_keys(self) -> None:
        self.require("cert", "ca", "chaos")
        for name in (*MEMBERS, "admin", "run", "relay", "service", "stranger"):
            self.issue_certificate(name, days=365)
        self.require("cert", "issue", "listener", "--member", "--hosts", "127.0.0.1")
        self.require("secret", "master", "keygen", "--out", "master.key")
        (self.directory / "encryption.yaml").write_text(ENCRYPTION)
        (self.directory / "cache.key").touch(mode=0o600)
        (self.directory / "cache.key").write_bytes(os.urandom(32))
        self.environment |= {
            "CONFIGSYNC_CACERT": "ca.pem",
            "CONFIGSYNC_CERT": "admin.pem",
            "CONFIGSYNC_KEY": "admin.key",
        }

    def enable_permissions(self) -> None:
        """Creates the users and roles."""
        self.require(
            *("auth", "init", "--source", "app", "--admin", f"{USER}admin"),
            *("--reconciler", f"{USER}run", "--consumer", f"{USER}relay={PREFIX}"),
            *("--consumer", f"{USER}service={PREFIX}"),
        )
        self.require("auth", "role", "add", "configsync-relay")
        self.require("auth", "user", "give-role", f"{USER}relay", "configsync-relay")
        self.require("auth", "enable")

    def _proxied(self, server: str, listener: str) -> str:
        """Starts the proxy of a listener, and returns the URL that its server must listen on."""
        self.network.forward(server, self.address(listener), self.address(f"{listener} private"))
        return self.client_url(f"{listener} private")

    def _upstream_flags(self, name: str, user: str) -> list[str]:
        urls = ",".join(map(self.client_url, UPSTREAMS[name]))
        return ["--endpoints", urls, *self._certificate_flags(user)]

    def _listener_flags(self, name: str, certificate: str) -> list[str]:
        return [
            *("--name", name, "--data-dir", name, "--trusted-ca-file", "ca.pem"),
            *("--cert-file", f"{certificate}.pem", "--key-file", f"{certificate}.key"),
            *("--listen-client-urls", self._proxied(name, name)),
            *("--advertise-client-urls", self.client_url(name)),
        ]

    def founding_flags(self, name: str) -> list[str]:
        """Returns the flags that a member's server and its restore share."""
        founders = ",".join(f"{member}={self.peer_url(member)}" for member in MEMBERS)
        return ["--initial-cluster", founders, "--initial-advertise-peer-urls", self.peer_url(name)]

    def _member_command(self, name: str) -> list[str]:
        return [
            *(self.program, "server", *self._listener_flags(name, name)),
            *(*self.founding_flags(name), "--initial-admin", f"{USER}admin"),
            *("--listen-peer-urls", self._proxied(name, f"{name} peer")),
            *("--peer-cert-file", f"{name}.pem", "--peer-key-file", f"{name}.key"),
            *("--peer-trusted-ca-file", "ca.pem", "--encryption-config", "encryption.yaml"),
        ]

    def _run_command(self, name: str) -> list[str]:
        return [
            *(self.program, "run", "--repo", f"git://{self.address('git')}/config"),
            *("--source", "app", "--rev", "main", "--interval", "2s", "--lease-ttl", TTL),
            *("--mirror-dir", name, "--secret-key", "secret.key"),
            *self._upstream_flags(name, "run"),
        ]

    def _relay_command(self, name: str) -> list[str]:
        return [
            *(self.program, "relay", "--prefix", PREFIX, "--record-ttl", TTL),
            *("--cache-key-file", "cache.key", "--listen-http", self.client_url(f"{name} http")),
            *self._listener_flags(name, "listener"),
            *self._upstream_flags(name, "relay"),
        ]

    def _service_command(self, name: str) -> list[str]:
        kind, hook = name.split("-")[0], str(HERE / "observe.sh")
        command = [
            *(self.program, kind, "--prefix", PREFIX, "--instance", name, "--record-ttl", TTL),
            *(("--label", "role=canary") if name in CANARIES else ()),
            *self._upstream_flags(name, "service"),
        ]
        if kind == "exec":
            # Keys are cached only once they have settled, and a canary needs that time to fail.
            settle_time = "1s" if name in CANARIES else "0s"
            return [
                *(*command, "--quiet-period", "0s", "--settle-time", settle_time),
                *("--cache-file", f"{name}.cache", "--cache-key-file", "cache.key"),
                *("--variable-prefix", "APP_", "--", hook, "serve", name),
            ]
        if kind == "render":
            return [
                *(*command, "--out", f"{name}.json", "--check", shlex.join([hook, "check", name])),
                *("--command", shlex.join([hook, "reload", name])),
            ]
        suffix = " http" if kind == "poll" else ""
        urls = ",".join(self.client_url(upstream + suffix) for upstream in UPSTREAMS[name])
        return [sys.executable, str(HERE / "plain_clients.py"), kind, name, urls, self.program]
