"""Calls `rollback` with random arguments, from stale clones, beside another source and typos.

usage: rollback_model.py CONFIGSYNC WORK SEED STEPS

Whenever the command exits with 0, the store must differ from before by exactly the previewed
changes. Whenever it refuses, the store must be unchanged.
"""

import json
import random
import subprocess
import sys
from pathlib import Path

SOURCES = ("shop", "billing")


class Model:
    """An author, two stale clones, and the operator who rolls back."""

    def __init__(self, program: str, work: Path, seed: int) -> None:
        self.program = program
        self.work = work
        self.random = random.Random(seed)
        self.count = 0
        self.commits: list[str] = []
        self.author, *self.clones = (work / name for name in ("author", "old", "older"))
        for clone in (self.author, *self.clones):
            self.git(work, "clone", "-q", f"file://{work}/remote", str(clone))

    def git(self, directory: Path, *arguments: str) -> str:
        """Returns the output of Git."""
        return subprocess.check_output(["git", *arguments], cwd=directory, text=True).strip()

    def run(self, directory: Path, *arguments: str) -> subprocess.CompletedProcess[str]:
        """Runs configsync as a script would."""
        command = [self.program, *arguments]
        return subprocess.run(
            command,
            cwd=directory,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            check=False,
        )

    def values(self) -> dict[str, str]:
        """Returns the live values of both sources."""
        text = "".join(
            self.run(self.work, "get", "--prefix", f"/{name}/").stdout for name in SOURCES
        )
        return dict(line.split(" = ") for line in text.splitlines())

    def settle(self) -> None:
        """Waits until the reconciler has seen the branch."""
        for name in SOURCES:
            self.run(self.work, "sync", "--source", name)

    def push(self) -> None:
        """Changes a key, and adds or removes an invalid file now and then."""
        self.git(self.author, "pull", "-q", "--rebase")
        self.count += 1
        source = self.author / self.random.choice(SOURCES)
        (source / f"{self.random.choice('abc')}.yaml").write_text(f"value: {self.count}\n")
        broken = source / "broken.yaml"
        if self.random.random() < 0.25:
            broken.write_text("a: [\n")
        else:
            broken.unlink(missing_ok=True)
        self.git(self.author, "add", "-A")
        self.git(self.author, "commit", "-qm", f"Change {self.count}")
        self.git(self.author, "push", "-q")
        self.commits.append(self.git(self.author, "rev-parse", "HEAD"))
        if self.random.random() < 0.3:
            self.git(self.random.choice(self.clones), "pull", "-q", "--rebase")

    def arguments(self) -> tuple[Path, list[str]]:
        """Returns a directory, and a command to run there."""
        log = json.loads(self.run(self.work, "log", "-o", "json").stdout)
        revision = str(self.random.choice(log[:3])["revision"])
        commit = self.random.choice(self.commits[-3:])
        target = self.random.choice(
            [[], [revision], [revision], [commit], ["--to", revision], ["--to", commit]]
        )
        source = self.random.choice([[], [], ["--source", self.random.choice(SOURCES)]])
        # A script must name what it undoes through Git.
        is_emergency = not target or self.random.random() < 0.1
        path = ["--emergency", "--reason", "model"] if is_emergency else ["--push", "--wait"]
        places = [self.work, *(clone / name for clone in self.clones for name in ("", *SOURCES))]
        return self.random.choice(places), ["rollback", *target, *source, *path, "-o", "json"]

    def roll_back(self) -> bool:
        """Returns true if the command has changed keys."""
        directory, arguments = self.arguments()
        before = self.values()
        preview = self.run(
            directory, *(word for word in arguments if word != "--wait"), "--dry-run"
        )
        result = self.run(directory, *arguments)
        after = self.values()
        story = f"in {directory}:\n{preview}\n{result}\n{before}\n{after}"
        assert "Usage:" not in result.stderr, story
        expected = dict(before)
        if result.returncode == 0:
            shown, answer = json.loads(preview.stdout), json.loads(result.stdout)
            assert (shown["source"], shown["changes"]) == (answer["source"], answer["changes"]), (
                story
            )
            expected |= {change["key"]: str(change["new"]) for change in answer["changes"] or []}
        assert after == expected, story
        if result.returncode == 0 and "--emergency" in arguments:
            self.run(
                self.work, "resume", "--source", answer["source"], "--reason", "model", "--force"
            )
        return after != before


def main(program: str, work: str, seed: str, steps: str) -> None:
    """Runs the steps of one seed."""
    model = Model(program, Path(work), int(seed))
    changed = 0
    for _ in range(int(steps)):
        for _ in range(2):
            model.push()
        model.settle()
        changed += model.roll_back()
    assert changed >= int(steps) // 4, f"only {changed} rollbacks have changed a key"
    print(f"{changed} of {steps} rollbacks changed keys")


if __name__ == "__main__":
    main(*sys.argv[1:])
