"""The failures that `make failures` injects, each with its fix and the expected reports."""

import shutil
import signal
import sqlite3
from collections.abc import Callable
from contextlib import closing
from dataclasses import dataclass, field

from deployment import Deployment, Shape, wait_until

Step = Callable[[Deployment], object]
THREE = Shape(members=3)


@dataclass(frozen=True)
class Failure:
    """A failure, its fix, and the reports that it must cause."""

    name: str
    # The cause in the health report; None if no report can be had, which must be an error.
    cause: str | None
    alert: str
    inject: Step
    fix: Step
    shape: Shape = field(default_factory=Shape)


def stop(*names: str) -> Step:
    """Returns a step that kills processes."""

    def step(site: Deployment) -> None:
        for name in names:
            site.stop(name)

    return step


def start(*names: str) -> Step:
    """Returns a step that starts processes again."""

    def step(site: Deployment) -> None:
        for name in names:
            site.start(name)

    return step


def send(name: str, number: signal.Signals) -> Step:
    """Returns a step that sends a signal."""
    return lambda site: site.send(name, number)


def command(*arguments: str) -> Step:
    """Returns a step that runs a command of configsync."""
    return lambda site: site.require(*arguments)


def commit(content: str) -> Step:
    """Returns a step that pushes a commit."""
    return lambda site: site.commit(content)


def certificate(name: str, days: int) -> Step:
    """Returns a step that replaces a certificate."""
    return lambda site: site.issue_certificate(name, days)


def cut_off_reconciler(site: Deployment) -> None:
    """Moves the member's client port. Operators know the new one, and the reconciler does not."""
    moved = site.client_url("moved")
    site.stop("m0", signal.SIGTERM)
    site.start("m0", "--listen-client-urls", moved)
    site.environment["CONFIGSYNC_ENDPOINTS"] = moved


def reconnect_reconciler(site: Deployment) -> None:
    """Moves the member's client port back."""
    site.stop("m0", signal.SIGTERM)
    site.start("m0")
    site.environment["CONFIGSYNC_ENDPOINTS"] = site.client_url("m0")


def rewrite_branch(site: Deployment) -> None:
    """Replaces the live commit, as a force push does."""
    site.git("tag", "live")
    site.git("commit", "--amend", "--message", "Rewritten")


def fill_quota(site: Deployment) -> None:
    """Writes until the store refuses to."""
    wait_until("the quota", lambda: site.run("put", "/large", "x" * 120_000).returncode)


def raise_quota(site: Deployment) -> None:
    """Restarts the member with a larger quota, and clears the alarm."""
    site.stop("m0", signal.SIGTERM)
    site.start("m0", "--quota-backend-bytes", "100000000")
    site.require("alarm", "disarm")


def remove_member(site: Deployment) -> None:
    """Removes a member without a successor."""
    site.require("member", "remove", "m2")
    site.stop("m2")
    site.environment["CONFIGSYNC_ENDPOINTS"] = site.client_url("m0")


def add_member(site: Deployment) -> None:
    """Adds the removed member again."""
    shutil.rmtree(site.directory / "m2")
    site.require("member", "add", "m2", "--peer-urls", site.peer_url("m2"))
    site.start("m2", "--initial-cluster-state", "existing")


def corrupt_member(site: Deployment) -> None:
    """Changes a value in the database of a stopped member, as a faulty disk would."""
    site.stop("m2", signal.SIGTERM)
    with closing(sqlite3.connect(site.directory / "m2/state/state-0.db")) as database, database:
        changed = database.execute(
            "UPDATE history SET value = ? WHERE key = ?", (b"7", b"/app/replicas")
        )
        assert changed.rowcount > 0
    site.start("m2")


def replace_member(site: Deployment) -> None:
    """Gives the member an empty data directory and a new id."""
    site.stop("m2")
    shutil.rmtree(site.directory / "m2")
    site.require("member", "recover", "m2")
    site.start("m2")


FAILURES = [
    Failure(
        "Git server hangs",
        "reconciler_stalled",
        "SourceNeedsAttention",
        send("git", signal.SIGSTOP),
        send("git", signal.SIGCONT),
    ),
    Failure(
        "reconciler can't reach the store",
        "reconciler_lost",
        "SourceNeedsAttention",
        cut_off_reconciler,
        reconnect_reconciler,
    ),
    Failure("reconciler is killed", "reconciler_lost", "ReconcilerLost", stop("run"), start("run")),
    Failure(
        "reconciler hangs",
        "reconciler_lost",
        "ReconcilerLost",
        send("run", signal.SIGSTOP),
        send("run", signal.SIGCONT),
    ),
    Failure(
        "every process is down", None, "AllProcessesDown", stop("m0", "run"), start("m0", "run")
    ),
    Failure(
        "all members are down",
        None,
        "AllProcessesDown",
        stop("m0"),
        start("m0"),
        Shape(console="run"),
    ),
    Failure("quorum is lost", "no_leader", "NoLeader", stop("m1", "m2"), start("m1", "m2"), THREE),
    Failure(
        "a member is down",
        "member_unreachable",
        "FaultToleranceLost",
        stop("m2"),
        start("m2"),
        THREE,
    ),
    Failure(
        "only two voters remain",
        "no_fault_tolerance",
        "FaultToleranceLost",
        remove_member,
        add_member,
        THREE,
    ),
    Failure(
        "a member's data differ",
        "data_differ",
        "DataDiffer",
        corrupt_member,
        replace_member,
        Shape(members=3, member_flags=("--corrupt-check-time", "15s")),
    ),
    Failure(
        "quota is full",
        "quota_full",
        "QuotaFull",
        fill_quota,
        raise_quota,
        Shape(member_flags=("--quota-backend-bytes", "600000")),
    ),
    Failure(
        "Git server is down",
        "source_stale",
        "SourceNeedsAttention",
        stop("git"),
        start("git"),
        Shape(console="run"),
    ),
    Failure(
        "branch is rewritten",
        "source_stopped",
        "SourceNeedsAttention",
        rewrite_branch,
        lambda site: site.git("reset", "--hard", "live"),
    ),
    Failure(
        "latest commit is refused",
        "commit_refused",
        "CommitRefused",
        commit("replicas: ["),
        commit("replicas: 4"),
    ),
    Failure(
        "a key drifts",
        "source_drifted",
        "SourceDrifted",
        command("put", "/app/replicas", "5"),
        command("put", "/app/replicas", "3"),
        Shape(reconciler_flags=("--drift", "report")),
    ),
    Failure(
        "source is suspended",
        "source_suspended",
        "SourcePaused",
        command("suspend", "--source", "app", "--reason", "trial"),
        command("resume", "--source", "app", "--reason", "trial"),
    ),
    Failure(
        "consumer rejects a commit",
        "consumer_rejected",
        "ConsumerRejected",
        commit("replicas: 99"),
        commit("replicas: 4"),
        Shape(has_consumer=True),
    ),
    Failure(
        "member's certificate expires",
        "member_certificate_expiring",
        "CertificateExpiring",
        certificate("m2", 13),
        certificate("m2", 365),
        Shape(members=3, has_tls=True),
    ),
    Failure(
        "reconciler's certificate expires",
        "reconciler_certificate_expiring",
        "CertificateExpiring",
        certificate("run", 13),
        certificate("run", 365),
        Shape(has_tls=True),
    ),
    Failure(
        "consumer's certificate expires",
        "consumer_certificate_expiring",
        "CertificateExpiring",
        certificate("web", 13),
        certificate("web", 365),
        Shape(has_tls=True, has_consumer=True),
    ),
]
