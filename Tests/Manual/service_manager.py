#!/usr/bin/python3 -I
"""Stands in for systemctl on the hosts of hosts.sh, where systemd is not booted.

It runs a packaged unit with its own ExecStart, Environment, EnvironmentFile, User, UMask,
directories and Restart. It applies no sandboxing, ignores dependencies, and never fires a timer.
"""

import fcntl
import os
import pwd
import signal
import subprocess
import sys
import time
from pathlib import Path
from typing import IO

UNITS = Path("/lib/systemd/system")
DIRECTORIES = {"StateDirectory": Path("/var/lib"), "CacheDirectory": Path("/var/cache")}
# Debug builds share the machine with other tests, whose load would cause needless elections.
SLOW_MACHINE = {"CONFIGSYNC_HEARTBEAT_INTERVAL": "400", "CONFIGSYNC_ELECTION_TIMEOUT": "4000"}


def assignments(lines: list[str]) -> dict[str, str]:
    """Returns the NAME=VALUE lines of a unit or an environment file."""
    return dict(line.split("=", 1) for line in lines if "=" in line and line[0] != "#")


def lock(unit: str) -> IO[str] | None:
    """Returns the lock that is held while a unit is active; None if it is active."""
    file = Path(f"/run/{unit}.lock").open("w")  # noqa: SIM115 (held until the process exits)
    try:
        fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        file.close()
        return None
    return file


def run_once(unit: str, settings: dict[str, str], held: IO[str]) -> int:
    """Runs a unit's command, and returns its exit code."""
    user = pwd.getpwnam(settings["User"])
    for key, parent in DIRECTORIES.items():
        if key in settings:
            (parent / settings[key]).mkdir(int(settings[key + "Mode"], 8), exist_ok=True)
            os.chown(parent / settings[key], user.pw_uid, user.pw_gid)
    environment = {"PATH": "/usr/sbin:/usr/bin", "HOME": user.pw_dir} | SLOW_MACHINE
    environment |= assignments(settings["Environment"].split())
    environment |= assignments(Path(settings["EnvironmentFile"]).read_text().splitlines())
    words: list[str] = []
    for word in settings["ExecStart"].split():
        words += environment.get(word[1:], "").split() if word[0] == "$" else [word]
    with Path(f"/var/log/{unit}.log").open("a") as log:
        return subprocess.call(
            words,
            env=environment,
            cwd=settings["WorkingDirectory"],
            umask=int(settings["UMask"], 8),
            user=user.pw_uid,
            group=user.pw_gid,
            extra_groups=[] if user.pw_uid else None,
            stdin=subprocess.DEVNULL,
            # The unit stays active until its program has ended.
            pass_fds=[held.fileno()],
            stdout=log,
            stderr=log,
        )


def start(unit: str) -> int:
    """Starts a service in the background, or runs a oneshot service to its end."""
    settings = assignments((UNITS / unit).read_text().splitlines())
    held = lock(unit)
    if held is None or unit.endswith(".timer"):
        return 0
    if settings["Type"] == "oneshot":
        return run_once(unit, settings, held)
    if os.fork() == 0:
        os.setsid()
        Path(f"/run/{unit}.pid").write_text(str(os.getpid()))
        # The caller waits until its output is closed.
        for descriptor in (0, 1, 2):
            os.dup2(os.open(os.devnull, os.O_RDWR), descriptor)
        while run_once(unit, settings, held) != 0 and settings["Restart"] == "on-failure":
            time.sleep(int(settings["RestartSec"]))
        os._exit(0)
    return 0


def restart(unit: str) -> int:
    """Stops a running service, and starts it again."""
    os.killpg(int(Path(f"/run/{unit}.pid").read_text()), signal.SIGTERM)
    with Path(f"/run/{unit}.lock").open("w") as file:
        fcntl.flock(file, fcntl.LOCK_EX)
    return start(unit)


def main() -> int:
    """Runs one command of systemctl."""
    command, *names = (word for word in sys.argv[1:] if not word.startswith("-"))
    units = [name if "." in name else name + ".service" for name in names]
    if not all((UNITS / unit).exists() for unit in units):
        return 1
    match command:
        case "cat":
            print("".join((UNITS / unit).read_text() for unit in units))
        case "enable":
            for unit in units:
                Path(f"/etc/{unit}.enabled").touch()
        case "is-enabled":
            return 0 if all(Path(f"/etc/{unit}.enabled").exists() for unit in units) else 1
        case "is-active":
            return 0 if lock(units[0]) is None else 3
        case "start":
            return max(start(unit) for unit in units)
        case "restart":
            return max(restart(unit) for unit in units)
        case _:
            return 2
    return 0


if __name__ == "__main__":
    sys.exit(main())
