#!/usr/bin/env python3
"""Measures how long a commit takes from the forge to a service that watches.

Starts nginx with `git http-backend` for a repository of 10,000 files, a cluster of three members
(configsync, or etcd 3.5 with --etcd), a reconciler (`configsync run`, release build) and a watcher.
Each of the following commits changes ten keys. After its push the script sends a webhook, and
measures the time until the watcher has the last key.

Prints the median and the 99th percentile of the whole time and of its parts: the webhook and Git's
fetch, compiling, the store's commit, and the rest, which is mostly the watch. As many commits then
go through a relay to the Python library, which decodes a prefix of 500 keys. At the end one commit
changes many keys, and another reverts it. The exit code is not 0 if one of them gives more than
one revision.

usage: latency.py [--commits N] [--files N] [--large N] [--etcd]
"""

import argparse
import base64
import contextlib
import http.client
import importlib
import json
import os
import queue
import shutil
import signal
import statistics
import subprocess
import sys
import tempfile
import threading
import time

from cluster import PROGRAM, ROOT, Cluster, etcd_program, free_ports

KEYS = 5  # Number of keys in a file. A commit changes two files.
PARTS = ["fetch", "compile", "commit"]
SECRET = "a secret of the webhooks"
IDENTITY = {
    "GIT_AUTHOR_NAME": "Ada",
    "GIT_AUTHOR_EMAIL": "ada@example.com",
    "GIT_COMMITTER_NAME": "Ada",
    "GIT_COMMITTER_EMAIL": "ada@example.com",
    "GIT_CONFIG_GLOBAL": "/dev/null",
}


def git(folder: str, *arguments: str) -> None:
    """Runs Git in a folder, independent of the user's settings."""
    environment = {**os.environ, **IDENTITY}
    subprocess.run(
        ["git", "-C", folder, *arguments], check=True, capture_output=True, env=environment
    )


def nginx_configuration(folder: str, scratch: str, socket: str, port: int) -> str:
    """Returns the settings of an nginx that serves the repositories of a folder over smart HTTP."""
    return f"""
        daemon off; pid {scratch}/pid; error_log {scratch}/log;
        {"user root;" if os.getuid() == 0 else ""}
        events {{}}
        http {{
          access_log off; tcp_nodelay on; keepalive_timeout 60;
          client_body_temp_path {scratch}/body; proxy_temp_path {scratch}/proxy;
          fastcgi_temp_path {scratch}/fastcgi; uwsgi_temp_path {scratch}/uwsgi;
          scgi_temp_path {scratch}/scgi;
          server {{
            listen 127.0.0.1:{port};
            location / {{
              include /etc/nginx/fastcgi_params; fastcgi_pass unix:{socket};
              fastcgi_param SCRIPT_FILENAME /usr/lib/git-core/git-http-backend;
              fastcgi_param GIT_PROJECT_ROOT {folder}; fastcgi_param GIT_HTTP_EXPORT_ALL 1;
              fastcgi_param PATH_INFO $uri; fastcgi_param GIT_PROTOCOL $http_git_protocol;
            }}
          }}
        }}"""


class Origin:
    """A repository with a work tree, and a bare copy of it that nginx serves."""

    def __init__(self, folder: str, files: int) -> None:
        self.work = os.path.join(folder, "work")
        served = os.path.join(folder, "srv")
        bare = os.path.join(served, "config.git")
        os.makedirs(self.work)
        git(self.work, "init", "-q", "-b", "main")
        for number in range(files):
            self.write(number, "0")
        self.commit("first")
        git(folder, "clone", "-q", "--bare", self.work, bare)
        git(self.work, "remote", "add", "origin", bare)
        port = free_ports(1)[0]
        self.url = f"http://127.0.0.1:{port}/config.git"
        self.servers = self.serve(served, os.path.join(folder, "nginx"), port)

    def serve(self, folder: str, scratch: str, port: int) -> list[subprocess.Popen[bytes]]:
        """Starts nginx and fcgiwrap."""
        os.mkdir(scratch)
        socket, settings = os.path.join(scratch, "socket"), os.path.join(scratch, "nginx.conf")
        with open(settings, "w") as file:
            file.write(nginx_configuration(folder, scratch, socket, port))
        # PATH may lack the folder with programs for administrators.
        environment = {**os.environ, "PATH": os.environ["PATH"] + ":/usr/sbin"}
        return [
            subprocess.Popen(
                command, stderr=subprocess.DEVNULL, env=environment, start_new_session=True
            )
            for command in (
                ["fcgiwrap", "-s", "unix:" + socket, "-c", "2"],
                ["nginx", "-c", settings, "-p", scratch, "-e", f"{scratch}/log"],
            )
        ]

    def stop(self) -> None:
        """Ends nginx and fcgiwrap with their child processes."""
        for server in self.servers:
            os.killpg(server.pid, signal.SIGTERM)
            server.wait()

    def write(self, number: int, value: str, keys: int = KEYS) -> None:
        """Writes a file in which each key has the same value."""
        folder = os.path.join(self.work, f"n{number % 100}")
        os.makedirs(folder, exist_ok=True)
        with open(os.path.join(folder, f"f{number}.yaml"), "w") as file:
            file.write("".join(f"k{key}: {value}\n" for key in range(keys)))

    def commit(self, message: str) -> None:
        """Commits all changes of the work tree."""
        git(self.work, "add", "-A")
        git(self.work, "commit", "-q", "-m", message)

    def push(self) -> None:
        """Pushes to the served repository."""
        git(self.work, "push", "-q", "origin", "main")


class Watcher(threading.Thread):
    """Watches the keys of all namespaces through the JSON gateway, and records their times."""

    def __init__(self, endpoint: str) -> None:
        super().__init__(daemon=True)
        self.changed = threading.Condition()
        self.seen: dict[tuple[str, str], float] = {}
        # Numbers of events by revisions.
        self.revisions: dict[int, int] = {}
        self.connection = http.client.HTTPConnection(endpoint)
        request = {"key": encoded("/n"), "range_end": encoded("/o")}
        self.connection.request("POST", "/v3/watch", json.dumps({"create_request": request}))
        self.response = self.connection.getresponse()
        self.start()

    def run(self) -> None:
        """Records events until the connection ends."""
        while line := self.response.readline():
            now = time.perf_counter()
            result = json.loads(line).get("result", {})
            with self.changed:
                for event in result.get("events", []):
                    item = event["kv"]
                    self.seen[(item["key"], item.get("value", ""))] = now
                    revision = int(item["mod_revision"])
                    self.revisions[revision] = self.revisions.get(revision, 0) + 1
                self.changed.notify_all()

    def wait(self, key: str, value: str, seconds: float = 120) -> float:
        """Waits until a key has a value, and returns the time at which it came."""
        event = (encoded(key), encoded(value))
        with self.changed:
            if not self.changed.wait_for(lambda: event in self.seen, seconds):
                sys.exit(f"latency: {key} = {value} did not come")
            return self.seen[event]


def encoded(text: str) -> str:
    """Returns a text as the JSON gateway writes bytes."""
    return base64.b64encode(text.encode()).decode()


def send_webhook(port: int, payload: str) -> None:
    """Tells the reconciler that there is a new commit."""
    connection = http.client.HTTPConnection("127.0.0.1", port)
    connection.request(
        "POST", "/hooks/default", json.dumps({"push": payload}), {"x-gitlab-token": SECRET}
    )
    status = connection.getresponse().status
    if status != 202:
        sys.exit(f"latency: the webhook was answered with {status}")


def percentile(values: list[float], share: float) -> float:
    """Returns the value below which a share of the values is."""
    return sorted(values)[min(len(values) - 1, int(share * len(values)))]


def timings(log: str) -> list[dict[str, float]]:
    """Returns the milliseconds of each part for each run of the reconciler with new commits."""
    parts = []
    with open(log) as lines:
        for line in lines:
            if not line.startswith("{"):
                continue
            entry = json.loads(line)
            if entry.get("message") == "processed new commits":
                parts.append({name: float(entry[f"{name}-ms"]) for name in PARTS})
    return parts


def measure(
    origin: Origin, watcher: Watcher, port: int, options: argparse.Namespace
) -> list[float]:
    """Makes the commits one after the other, and returns the milliseconds that each has taken."""
    totals = []
    for number in range(options.commits):
        # The factor is a prime number, so that the commits change different files.
        place, other = number * 7919 % options.files, (number * 7919 + 1) % options.files
        origin.write(place, f"v{number}")
        origin.write(other, f"v{number}")
        origin.commit(f"change {number}")
        origin.push()
        start = time.perf_counter()
        send_webhook(port, str(number))
        end = watcher.wait(f"/n{place % 100}/f{place}/k4", f"v{number}")
        totals.append((end - start) * 1000)
    return totals


def print_parts(totals: list[float], log: str) -> None:
    """Prints the median and the 99th percentile of the parts of all commits but the first."""
    # The reconciler writes its line after the watcher has the change.
    for _ in range(50):
        parts = timings(log)[1:]
        if len(parts) >= len(totals):
            break
        time.sleep(0.1)
    if len(parts) != len(totals):
        sys.exit(f"latency: {len(parts)} runs for {len(totals)} commits")
    rows = {name: [part[name] for part in parts] for name in PARTS}
    rows["rest"] = [total - sum(part.values()) for total, part in zip(totals, parts, strict=True)]
    rows["from the push to the watcher"] = totals
    print(f"\n{'part':30} {'p50':>9} {'p99':>9}")
    for name, values in rows.items():
        print(f"{name:30} {statistics.median(values):6.1f} ms {percentile(values, 0.99):6.1f} ms")


def measure_service(origin: Origin, cluster: Cluster, port: int, commits: int) -> None:
    """Prints the time from the webhook until a service behind a relay has the new settings."""
    sys.path.insert(0, os.path.join(ROOT, "Clients/python/src"))
    configsync = importlib.import_module("configsync")
    etcd_api, http_api = (f"127.0.0.1:{number}" for number in free_ports(2))
    endpoints = ",".join(f"http://{endpoint}" for endpoint in cluster.endpoints)
    command = [PROGRAM, "relay", "--prefix", "/", "--endpoints", endpoints]
    command += ["--listen-client-urls", f"http://{etcd_api}", "--listen-http", http_api]
    reloads: queue.Queue[tuple[float, str]] = queue.Queue()
    totals = []
    with subprocess.Popen(command, stderr=subprocess.DEVNULL) as relay:
        try:
            settings = configsync.follow(
                "/n0/",
                dict,
                on_change=lambda _, new: reloads.put((time.perf_counter(), new["f100"]["k4"])),
                env={"CONFIGSYNC_RELAYS": f"http://{http_api}"},
            )
            for number in range(commits):
                origin.write(0, f"s{number}")
                origin.write(100, f"s{number}")
                origin.commit(f"reload {number}")
                origin.push()
                start = time.perf_counter()
                send_webhook(port, f"reload {number}")
                end, value = reloads.get(timeout=120)
                assert value == f"s{number}", value
                totals.append((end - start) * 1000)
            settings.close()
        finally:
            relay.terminate()
    name, median = "to a library behind a relay", statistics.median(totals)
    print(f"{name:30} {median:6.1f} ms {percentile(totals, 0.99):6.1f} ms")


def measure_large(origin: Origin, watcher: Watcher, port: int, keys: int) -> None:
    """Measures a commit that adds many keys, and its revert. Each must give one revision."""
    origin.write(1_000_000, "a", keys)
    origin.commit("many keys")
    measure_revision(origin, watcher, port, f"a commit of {keys:,} keys", "a", keys)
    git(origin.work, "revert", "--no-edit", "HEAD")
    measure_revision(origin, watcher, port, "its revert", "", keys)


def measure_revision(
    origin: Origin, watcher: Watcher, port: int, what: str, value: str, keys: int
) -> None:
    """Pushes a commit, and prints the time until all keys of the large file have a value."""
    origin.push()
    before = set(watcher.revisions)
    start = time.perf_counter()
    send_webhook(port, what)
    end = watcher.wait(f"/n0/f1000000/k{keys - 1}", value)
    new = {number: count for number, count in watcher.revisions.items() if number not in before}
    if list(new.values()) != [keys]:
        sys.exit(f"latency: {what} came as {new}")
    print(f"{what:30} {end - start:6.2f} s   one revision, {keys:,} events")


def start_cluster(folder: str, is_etcd: bool) -> Cluster:
    """Starts three members of etcd or configsync."""
    if is_etcd:
        limits = ["--max-txn-ops", "100000", "--max-request-bytes", "67108864"]
        return Cluster("etcd", [etcd_program(), *limits], 3, folder)
    return Cluster("configsync", [PROGRAM, "server"], 3, folder)


def start_reconciler(
    folder: str, url: str, cluster: Cluster, port: int, log: str, program: str = PROGRAM
) -> subprocess.Popen[bytes]:
    """Starts `configsync run`, which listens for webhooks and writes its log as JSON."""
    secret = os.path.join(folder, "secret")
    with open(secret, "w") as file:
        file.write(SECRET)
    flags = {
        "--repo": url,
        "--rev": "main",
        "--interval": "3600",
        "--mirror-dir": os.path.join(folder, "mirrors"),
        "--listen-webhooks": f"127.0.0.1:{port}",
        "--webhook-forge": "gitlab",
        "--webhook-secret-file": secret,
        "--log-format": "json",
        "--endpoints": ",".join(f"http://{endpoint}" for endpoint in cluster.endpoints),
    }
    command = [program, "run", *(part for flag in flags.items() for part in flag)]
    with open(log, "w") as output:
        return subprocess.Popen(command, stdout=output, stderr=subprocess.STDOUT)


def main() -> None:
    """Starts all servers, measures, and ends them."""
    parser = argparse.ArgumentParser(description="Measures a commit's way to a watcher.")
    parser.add_argument("--commits", type=int, default=200)
    parser.add_argument("--files", type=int, default=10_000)
    parser.add_argument("--large", type=int, default=10_000, help="keys of the large commit")
    parser.add_argument("--etcd", action="store_true", help="reconcile into etcd")
    options = parser.parse_args()
    folder = tempfile.mkdtemp(prefix="configsync-latency-")
    with contextlib.ExitStack() as started:
        started.callback(shutil.rmtree, folder)
        origin = Origin(folder, options.files)
        started.callback(origin.stop)
        cluster = start_cluster(folder, options.etcd)
        started.callback(cluster.stop)
        leader = cluster.leader()
        port, log = free_ports(1)[0], os.path.join(folder, "run.log")
        reconciler = start_reconciler(folder, origin.url, cluster, port, log)
        started.callback(reconciler.wait)
        started.callback(reconciler.terminate)
        watcher = Watcher(leader)
        keys = options.files * KEYS
        print(f"{options.files:,} files, {keys:,} keys; three members of {cluster.name}")
        watcher.wait("/n0/f0/k4", "0")
        # The line about the first commit comes after the watcher has its keys.
        while not timings(log):
            time.sleep(0.1)
        print_parts(measure(origin, watcher, port, options), log)
        measure_service(origin, cluster, port, options.commits)
        measure_large(origin, watcher, port, options.large)


if __name__ == "__main__":
    main()
