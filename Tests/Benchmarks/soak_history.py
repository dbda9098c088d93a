"""The repository of the soak test: a prepared history, published one commit at a time."""

import os
import subprocess

FILES = 100
KEYS_PER_FILE = 20
CHANGED_KEYS = 5
# Every twentieth commit has a syntax error, which the next commit removes.
REFUSED_EVERY = 20
# Every tenth commit renames a file, so that caches by path see new names.
RENAMED_EVERY = 10


def is_refused(number: int) -> bool:
    """Returns whether the commit with this number is invalid."""
    return number % REFUSED_EVERY == REFUSED_EVERY // 2


def write_file(path: str, text: str) -> str:
    """Returns the command of git-fast-import(1) that writes a file."""
    return f"M 644 inline {path}\ndata {len(text)}\n{text}\n"


def write_service(index: int, number: int) -> str:
    """Returns the command that writes a service's file as of a commit."""
    lines = (
        f"key{key}: value-{number if key < CHANGED_KEYS else 0}\n" for key in range(KEYS_PER_FILE)
    )
    return write_file(f"production/service{index}.yaml", "".join(lines))


def changes(number: int) -> list[str]:
    """Returns the commands that make the changes of a commit."""
    if number == 0:
        services = [write_service(index, 0) for index in range(FILES)]
        return [*services, write_file("production/job0.yaml", "retries: 3\n")]
    commands = [write_service(number % FILES, number)]
    if number % RENAMED_EVERY == 0:
        commands.append(
            f"R production/job{number - RENAMED_EVERY}.yaml production/job{number}.yaml\n"
        )
    if is_refused(number):
        commands.append(write_file("production/broken.yaml", f"broken: [{number}\n"))
    if is_refused(number - 1):
        commands.append("D production/broken.yaml\n")
    return commands


class History:
    """A bare repository with commits numbered from 0, whose branch `main` moves on request."""

    def __init__(self, path: str, last: int) -> None:
        self.path = path
        subprocess.run(["git", "init", "--quiet", "--bare", "-b", "main", path], check=True)
        stream = []
        for number in range(last + 1):
            message = f"Change {number}"
            stream += [
                "commit refs/heads/prepared\n",
                f"committer Ada <ada@example.com> {1_700_000_000 + number} +0000\n",
                f"data {len(message)}\n{message}\n",
                *changes(number),
            ]
        git = ["git", "--git-dir", path]
        subprocess.run(
            [*git, "fast-import", "--quiet"], input="".join(stream), text=True, check=True
        )
        listed = subprocess.check_output([*git, "rev-list", "--reverse", "prepared"], text=True)
        self.commits = listed.split()

    def publish(self, number: int) -> str:
        """Moves the branch to a commit, and returns its id."""
        staged = os.path.join(self.path, "next-main")
        with open(staged, "w") as file:
            file.write(self.commits[number] + "\n")
        os.replace(staged, os.path.join(self.path, "refs", "heads", "main"))
        return self.commits[number]
