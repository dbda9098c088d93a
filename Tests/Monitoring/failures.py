#!/usr/bin/env python3
"""Injects failures, and prints how long each observer takes to report them and to recover.

usage: failures.py CONFIGSYNC [--jobs N] [--only TEXT]

Each failure gets a deployment of its own. One real Prometheus scrapes them all, and evaluates the
shipped alerts unchanged. The script exits with 1 if an observer takes longer than a minute.
"""

import argparse
import json
import os
import shutil
import subprocess
import sys
import tempfile
import time
import urllib.parse
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from catalog import FAILURES, Failure
from deployment import Deployment, free_port, get_json, wait_until

ROOT = Path(__file__).resolve().parents[2]
ALERTS = ROOT / "Packaging/helm/configsync/monitoring/alerts.yaml"
LIMIT_SECONDS = 60
# An observer that is late is still timed, up to this limit.
GIVE_UP_SECONDS = 100
OBSERVERS = ("status", "check", "console", "Prometheus")

# The causes or the alerts that an observer reports; None if it reports an error instead.
Observation = set[str] | None


class Prometheus:
    """A running Prometheus, to which deployments are added by files."""

    def __init__(self, directory: Path) -> None:
        self.directory = directory
        self.address = f"127.0.0.1:{free_port()}"

    @contextmanager
    def running(self) -> Iterator[None]:
        """Runs the server."""
        discovery = {"files": [f"{self.directory}/*.targets.json"]}
        settings = {
            "global": {"scrape_interval": "5s", "evaluation_interval": "5s"},
            "rule_files": [str(ALERTS)],
            "scrape_configs": [{"job_name": "trials", "file_sd_configs": [discovery]}],
        }
        (self.directory / "prometheus.yaml").write_text(json.dumps(settings))
        tools = subprocess.check_output([ROOT / "Scripts/prometheus.sh"], text=True).strip()
        flags = ["--config.file=prometheus.yaml", "--storage.tsdb.path=series"]
        command = [f"{tools}/prometheus", *flags, f"--web.listen-address={self.address}"]
        with (self.directory / "prometheus.log").open("wb") as log:
            server = subprocess.Popen(command, cwd=self.directory, stdout=log, stderr=log)
        try:
            wait_until("Prometheus", lambda: self.query("vector(1)"))
            yield
        finally:
            server.terminate()
            server.wait()

    def add(self, site: Deployment) -> None:
        """Scrapes a deployment under its own `cluster` label, and waits for the first scrapes."""
        cluster = site.directory.name
        groups = [
            {"targets": targets, "labels": {"job": job, "cluster": cluster}}
            for job, targets in site.scrape_targets().items()
        ]
        staged = self.directory / f"{cluster}.staged"
        staged.write_text(json.dumps(groups))
        staged.rename(self.directory / f"{cluster}.targets.json")
        scraped = f'count(up{{cluster="{cluster}"}} == 1) == {site.shape.members + 1}'
        wait_until("the first scrapes", lambda: self.query(scraped))

    def query(self, expression: str) -> list[dict[str, Any]] | None:
        """Returns the samples of an instant query, or None if it fails."""
        parameters = urllib.parse.urlencode({"query": expression})
        response = get_json(f"http://{self.address}/api/v1/query?{parameters}")
        return response["data"]["result"] if response else None

    def firing(self, site: Deployment) -> Observation:
        """Returns the names of the alerts that fire for a deployment."""
        found = self.query(f'ALERTS{{alertstate="firing",cluster="{site.directory.name}"}}')
        return None if found is None else {sample["metric"]["alertname"] for sample in found}


def causes(report: dict[str, Any]) -> set[str]:
    """Returns the causes in a health report."""
    return {issue["cause"] for issue in report["issues"]}


def observe(observer: str, site: Deployment, prometheus: Prometheus) -> Observation:
    """Asks one observer. A command's exit code must agree with its output."""
    if observer == "Prometheus":
        return prometheus.firing(site)
    if observer == "console":
        page = get_json(f"http://{site.address('console')}/console/v1/status")
        return causes(page["report"]) if page else None
    done = site.run(observer, "-o", "json")
    output = json.loads(done.stdout or "{}")
    report = output.get("health", output)
    found = causes(report) if "issues" in report else None
    if (done.returncode == 0) != (found == set()):
        raise RuntimeError(f"{observer} exits with {done.returncode}, and reports {found}")
    return found


@dataclass
class Trial:
    """The seconds that each observer took to report a failure, and to recover after its fix."""

    failure: Failure
    reported: dict[str, float] = field(default_factory=dict)
    recovered: dict[str, float] = field(default_factory=dict)
    error: str = ""

    @property
    def has_passed(self) -> bool:
        """True if every observer did both in time."""
        times = [*self.reported.values(), *self.recovered.values()]
        return len(times) == 2 * len(OBSERVERS) and max(times) <= LIMIT_SECONDS

    def run(self, site: Deployment, prometheus: Prometheus) -> None:
        """Starts from a deployment that all observers call healthy."""

        def time_until(is_done: Callable[[str, Observation], bool]) -> dict[str, float]:
            start = time.monotonic()
            times: dict[str, float] = {}
            while time.monotonic() - start < GIVE_UP_SECONDS:
                for observer in OBSERVERS:
                    if observer in times:
                        continue
                    if is_done(observer, observe(observer, site, prometheus)):
                        times[observer] = time.monotonic() - start
                if len(times) == len(OBSERVERS):
                    break
                time.sleep(2)
            return times

        site.set_up()
        prometheus.add(site)
        if len(time_until(is_healthy)) < len(OBSERVERS):
            raise RuntimeError("the deployment is not healthy before the failure")
        self.failure.inject(site)
        self.reported = time_until(self.is_reported)
        self.failure.fix(site)
        self.recovered = time_until(is_healthy)

    def is_reported(self, observer: str, found: Observation) -> bool:
        """Returns True if an observation names the failure."""
        expected = self.failure.alert if observer == "Prometheus" else self.failure.cause
        return found is None if expected is None else expected in (found or set())

    def row(self) -> list[str]:
        """Returns the cells of the table."""
        times = [
            " / ".join(
                f"{phase[observer]:.0f}" if observer in phase else "never"
                for phase in (self.reported, self.recovered)
            )
            for observer in OBSERVERS
        ]
        failure = self.failure
        result = "ok" if self.has_passed else f"FAILED {self.error}".strip()
        return [failure.name, failure.cause or "(an error)", failure.alert, *times, result]


def is_healthy(_observer: str, found: Observation) -> bool:
    """Returns True if an observer reports nothing at all."""
    return found == set()


def print_table(rows: list[list[str]]) -> None:
    """Prints a table in Markdown, with aligned columns."""
    widths = [max(map(len, column)) for column in zip(*rows, strict=True)]
    for row in (rows[0], ["-" * width for width in widths], *rows[1:]):
        print("| " + " | ".join(map(str.ljust, row, widths)) + " |")


def main() -> None:
    """Runs the trials, several at a time. The logs are kept if one fails."""
    parser = argparse.ArgumentParser(description="Injects failures, and times their reports.")
    parser.add_argument("program", type=os.path.abspath)
    parser.add_argument("--jobs", type=int, default=7, help="trials that run at the same time")
    parser.add_argument("--only", default="", help="run the failures whose names contain this")
    options = parser.parse_args()
    directory = Path(tempfile.mkdtemp(prefix="failures-"))
    prometheus = Prometheus(directory)

    def attempt(failure: Failure) -> Trial:
        trial = Trial(failure)
        name = f"trial{FAILURES.index(failure)}"
        site = Deployment(options.program, directory / name, failure.shape)
        try:
            trial.run(site, prometheus)
        except (OSError, RuntimeError, subprocess.SubprocessError) as error:
            trial.error = str(error)
        finally:
            site.tear_down()
        print(f"{name}, {failure.name}: {trial.row()[-1]}", file=sys.stderr)
        return trial

    with prometheus.running(), ThreadPoolExecutor(options.jobs) as pool:
        trials = list(pool.map(attempt, [one for one in FAILURES if options.only in one.name]))
    print("Seconds until the failure is reported / until nothing is reported after the fix:\n")
    print_table([["failure", "cause", "alert", *OBSERVERS, "result"], *map(Trial.row, trials)])
    if not trials or not all(trial.has_passed for trial in trials):
        sys.exit(f"failures: not all were reported in time. The logs are in {directory}")
    shutil.rmtree(directory)


if __name__ == "__main__":
    main()
