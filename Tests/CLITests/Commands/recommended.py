"""Runs each command line that a string in the sources quotes, with sample values.

A command may find nothing to do in the scenario's cluster, but it must not be refused for its form.
"""

import re
import shlex
import subprocess
import sys
from pathlib import Path

# A service that is still running after this time has accepted its arguments.
SERVICE_SECONDS = 5
# Only ends a command that would hang.
PATIENCE_SECONDS = 240
INTERPOLATION = r"\\#?\(((?:[^()]|\((?:[^()]|\([^()]*\))*\))*)\)"
# The value of a placeholder or an interpolation, by a pattern for its text.
SAMPLES = {
    r"BackupRecord|Self\.key": "/.configsync/backup",
    r"^flag$": "",
    r"^release$": "reject --undo HEAD",
    r"^option$": "--source acme",
    r"^given$": "--only /production/",
    r"serial": "1f",
    r'"ca"': "ca acme",
    r"url|endpoint": "http://127.0.0.1:1",
    r"revision": "2",
    r"commit|short": "HEAD",
    r"prefix|key": "/production/",
    r"": "acme",
}
MALFORMED = re.compile(r"Usage:|unknown command|has no flag|are reserved")


def sample(placeholder: re.Match[str]) -> str:
    """Returns a value for a placeholder."""
    return next(value for text, value in SAMPLES.items() if re.search(text, placeholder[1], re.I))


def recommended(sources: Path) -> set[str]:
    """Returns the command lines without the program's name."""
    found: set[str] = set()
    for file in sources.rglob("*.swift"):
        # The help and the hints for other tools' commands have their own tests.
        if file.parent.name == "Shell":
            continue
        code = re.sub(r"(?m)^\s*//.*", "", file.read_text())
        code = re.sub(INTERPOLATION, sample, re.sub(r'"\s*\+\s*"|\\\n\s*', "", code))
        code = re.sub(r"\$(serial)", sample, code)
        lines = re.findall(r"'configsync ([a-z][^'\"\n]*)'", code)
        found.update(re.sub(r"\b([A-Z]{2,})\b(?<!HEAD)", sample, line) for line in lines)
    return found


def complaint(program: str, line: str, seconds: int = SERVICE_SECONDS) -> str | None:
    """Returns the error if the command refuses the line."""
    command = ["timeout", "-s", "KILL", str(seconds), program, *shlex.split(line)]
    error = subprocess.run(command, input="", capture_output=True, text=True, check=False).stderr
    # A message may name a command without its arguments.
    is_name = "--" not in line and re.search("Missing expected argument|: pass ", error)
    return error.splitlines()[0] if MALFORMED.search(error) and not is_name else None


def main() -> None:
    """Fails with the lines that are refused."""
    program, sources = sys.argv[1:]
    lines = sorted(recommended(Path(sources)))
    assert "del /.configsync/backup" in lines
    assert complaint(program, "status --no-such-flag", PATIENCE_SECONDS)
    refused = [f"{line}: {error}" for line in lines if (error := complaint(program, line))]
    print(f"ran {len(lines)} commands")
    sys.exit("\n".join(refused) or None)


main()
