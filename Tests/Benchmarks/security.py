#!/usr/bin/env python3
"""Measures what TLS and permissions cost, beside etcd 3.5 and in one run.

Each program runs with one member in clear text, with TLS, and with TLS and permissions. h2load
sends the requests of bench.py to all of them in turn, over 10 connections with 10 streams each.
With permissions, a user writes and reads below one prefix, and sends the token of one login.

Prints for each operation the median of the rounds, its ratio to the same program in clear text, and
the ratio to etcd with the same protection.

usage: security.py [--rounds N] [--seconds S] [--load 10x10]
"""

import argparse
import json
import os
import ssl
import statistics
import subprocess
import tempfile
import urllib.request

from bench import compare
from cluster import PROGRAM, Cluster, etcd_program
from operations import OPERATIONS

PASSWORD = "benchmark"


def certificate(folder: str) -> list[str]:
    """Makes a certificate, and returns the flags of a server that shows it."""
    for arguments in [["ca", "bench"], ["issue", "server", "--member", "--hosts", "127.0.0.1"]]:
        command = [PROGRAM, "cert", *arguments, "--dir", folder]
        subprocess.run(command, check=True, capture_output=True)
    path = os.path.join(folder, "server")
    return ["--cert-file", path + ".pem", "--key-file", path + ".key"]


def protect(cluster: Cluster, folder: str) -> None:
    """Switches permissions on, and lets the cluster's load send the token of a user.

    The user may read and write the keys below `/`.
    """
    flags = ["--endpoints", cluster.url(cluster.leader()), *cluster.trust]
    for command in [
        f"user add root:{PASSWORD}",
        "user grant-role root root",
        "role add bench",
        "role grant-permission bench --prefix=true readwrite /",
        f"user add bench:{PASSWORD}",
        "user grant-role bench bench",
        "auth enable",
    ]:
        subprocess.run(
            ["etcdctl", *flags, *command.split()],
            check=True,
            capture_output=True,
            env={**os.environ, "ETCDCTL_API": "3"},
        )
    # etcd tells its status only to a user.
    cluster.trust = [*cluster.trust, "--user", f"root:{PASSWORD}"]
    trust = ssl.create_default_context(cafile=os.path.join(folder, "ca.pem"))
    body = json.dumps({"name": "bench", "password": PASSWORD}).encode()
    url = cluster.url(cluster.leader()) + "/v3/auth/authenticate"
    with urllib.request.urlopen(url, body, context=trust) as answer:
        cluster.headers = ["-H", "token: " + json.load(answer)["token"]]


def start(name: str, command: list[str], flags: list[str], folder: str) -> list[Cluster]:
    """Starts a program three times: in clear text, with TLS, and with permissions, too."""
    trust = ["--cacert", os.path.join(folder, "ca.pem")]
    clusters = [Cluster(f"{name}, clear text", command, 1, folder)]
    for protection in ["TLS", "TLS and permissions"]:
        clusters.append(Cluster(f"{name}, {protection}", command + flags, 1, folder, trust))
    protect(clusters[-1], folder)
    return clusters


def main() -> None:
    """Measures puts and ranges of all clusters."""
    parser = argparse.ArgumentParser(description="Measures what TLS and permissions cost.")
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--seconds", type=float, default=1.0, help="length of one round")
    parser.add_argument("--load", default="10x10", help="connections x streams")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory() as folder:
        flags = certificate(folder)
        ours = start("configsync", [PROGRAM, "server"], flags, folder)
        theirs = start("etcd", [etcd_program()], flags, folder)
        try:
            print(f"{'operation':<13} {'':<32} {'rate':>10}  to clear text  to etcd")
            for operation, request in OPERATIONS.items():
                rates = compare(ours + theirs, request, options.load, options, folder)
                for clusters in (ours, theirs):
                    for cluster, other in zip(clusters, theirs, strict=True):
                        own = rates[cluster.name]
                        ratios = [
                            statistics.median(a / b for a, b in zip(own, base, strict=True))
                            for base in (rates[clusters[0].name], rates[other.name])
                        ]
                        rate = statistics.median(own)
                        row = f"{operation:<13} {cluster.name:<32} {rate:>8.0f}/s"
                        print(f"{row}  {ratios[0]:>13.2f}  {ratios[1]:>7.2f}", flush=True)
        finally:
            for cluster in ours + theirs:
                cluster.stop()


if __name__ == "__main__":
    main()
