"""Lists the tools that a scenario can declare in `# needs:`, and checks whether each is available.

The tools of `Scripts/setup.sh --test`, such as Git, jq and etcdctl, need no declaration.
"""

import functools
import os
import shutil
import subprocess
from collections.abc import Callable
from pathlib import Path

from products import ROOT

Probe = Callable[[], bool]


def installed(path: str) -> Probe:
    """Returns a probe for a file that `make setup` installs."""
    return (ROOT / ".build-etcd" / path).exists


def on_path(program: str) -> Probe:
    """Returns a probe for a program of the system."""
    return lambda: shutil.which(program, path=os.environ["PATH"] + ":/usr/sbin") is not None


def succeeds(*command: str | Path) -> Probe:
    """Returns a probe that runs a command."""
    return lambda: subprocess.run(command, capture_output=True, check=False).returncode == 0


CONDA_PROGRAMS = (
    "actionlint",
    "consul",
    "docker-compose",
    "gitea",
    "helm",
    "nvim",
    "redis-server",
    "traefik",
    "vault",
)
SYSTEM_PROGRAMS = ("age", "chromium", "go", "javac", "jsonnet", "mvn", "nginx", "node", "sshd")
PYTHON_ENVIRONMENTS = (
    "browser",
    "consul",
    "consumers",
    "editors",
    "etcd3",
    "kubernetes",
    "secrets",
    "servers",
    "workers",
)

TOOLS: dict[str, Probe] = {
    **{name: installed(f"{name}/bin/{name}") for name in CONDA_PROGRAMS},
    **{name: on_path(name) for name in SYSTEM_PROGRAMS},
    **{f"python:{name}": installed(f"clients/{name}/ready") for name in PYTHON_ENVIRONMENTS},
    "control-plane": installed("kubernetes/bin/kube-apiserver"),
    "etcd": succeeds(ROOT / "Scripts/etcd35.sh", "etcd"),
    "former-release": lambda: bool(os.environ.get("FORMER")),
    "glewlwyd": installed("glewlwyd/ready"),
    "limits-example": (ROOT / ".build/debug/limits-example").exists,
    "mounts": succeeds("unshare", "--mount", "mount", "-t", "tmpfs", "tmpfs", "/tmp"),
    "namespaces": succeeds("unshare", "-rnm", "true"),
    "newest-etcd": installed("newest/usr/bin/etcd"),
    "newest-git": installed("git/bin/git"),
    "newest-node": installed("node/bin/node"),
    "node-tools": installed("node-tools/ready"),
    "prometheus": installed("prometheus/usr/bin/promtool"),
    "release-binary": lambda: Path(os.environ.get("TESTED_PROGRAM", "")).parent == ROOT / "dist",
    "swift-probe": (ROOT / ".build/debug/swift-probe").exists,
}


@functools.cache
def is_available(tool: str) -> bool:
    """Returns true if scenarios can use the tool on this machine."""
    return TOOLS[tool]()
