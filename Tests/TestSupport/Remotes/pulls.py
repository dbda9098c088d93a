"""The pull requests of a stand-in for GitHub or GitLab, and their merges in a real repository."""

import os
import subprocess
import time
from dataclasses import dataclass, field
from datetime import UTC, datetime


@dataclass
class Review:
    """A person's verdict on a head."""

    by: str
    state: str
    head: str
    time: int


@dataclass
class Version:
    """A head of a pull request, with the merge base of its diff."""

    head: str
    base: str
    time: int


@dataclass
class Pull:
    """A pull request."""

    number: int
    by: str
    branch: str
    base: str
    updated: int
    versions: list[Version] = field(default_factory=list)
    reviews: list[Review] = field(default_factory=list)
    events: list[tuple[str, int]] = field(default_factory=list)
    requested: list[str] = field(default_factory=list)
    pipeline: int = 0
    # The status code with which requests for its reviews fail.
    error: int = 0
    merged: int | None = None
    merger: str = ""
    method: str = ""
    # The commits that the merge added to the base's first-parent history, oldest first.
    landed: list[str] = field(default_factory=list)
    stack: dict[str, dict[str, str]] | None = None

    @property
    def head(self) -> str:
        """The latest head."""
        return self.versions[-1].head


def stamp(seconds: int | None) -> str | None:
    """Returns a time as the APIs write it."""
    return None if seconds is None else datetime.fromtimestamp(seconds, UTC).isoformat()


class Repository:
    """A repository with pull requests. Its branches may be pushed to at any time."""

    def __init__(self, path: str, *, is_gitlab: bool) -> None:
        """Starts without pull requests."""
        self.path, self.is_gitlab = path, is_gitlab
        self.pulls: list[Pull] = []
        self.time = 0

    def tick(self) -> int:
        """Returns the time of a new event. No two share a second."""
        self.time = max(self.time + 1, int(time.time()))
        return self.time

    def git(self, *arguments: str, **variables: str) -> str:
        """Runs Git, and returns its output."""
        environment = {**os.environ, **variables}
        command = ["git", "-C", self.path, *arguments]
        return subprocess.check_output(command, env=environment, text=True).strip()

    def commit(self, tree: str, parents: list[str], message: str, by: str, **author: str) -> str:
        """Writes a commit of the provider."""
        now, email = f"{self.tick()} +0000", f"{by}@users.noreply.example.com"
        variables = {"GIT_AUTHOR_NAME": by, "GIT_AUTHOR_EMAIL": email, "GIT_AUTHOR_DATE": now}
        variables |= {key.replace("AUTHOR", "COMMITTER"): text for key, text in variables.items()}
        options = [word for parent in parents for word in ("-p", parent)]
        return self.git("commit-tree", tree, *options, "-m", message, **(variables | author))

    def merged_tree(self, first: str, second: str) -> str:
        """Returns the tree of a merge."""
        return self.git("merge-tree", "--write-tree", first, second)

    def touch(self, pull: Pull) -> None:
        """Updates a pull request for a review. GitLab does that at most once a minute."""
        if not self.is_gitlab or self.time >= pull.updated + 60:
            pull.updated = self.time

    def notice_pushes(self) -> None:
        """Gives each open pull request whose branch has moved a new version."""
        lines = self.git("for-each-ref", "--format=%(refname:lstrip=2) %(objectname)", "refs/heads")
        tips = dict(line.split() for line in lines.splitlines())
        for pull in self.pulls:
            if not pull.merged and (not pull.versions or pull.head != tips[pull.branch]):
                self.add_version(pull, tips[pull.branch])

    def add_version(self, pull: Pull, head: str) -> None:
        """Records a head against the current base."""
        pull.updated = self.tick()
        pull.versions.append(Version(head, self.git("merge-base", pull.base, head), pull.updated))

    def proposed(self, pull: Pull, *options: str) -> list[str]:
        """Returns the commits of a pull request, oldest first."""
        span = f"{pull.versions[-1].base}..{pull.head}"
        return self.git("rev-list", "--reverse", "--topo-order", *options, span).split()

    def open(self, by: str, branch: str, base: str = "main") -> Pull:
        """Opens a pull request."""
        self.pulls.append(Pull(len(self.pulls) + 1, by, branch, base, self.tick()))
        self.notice_pushes()
        return self.pulls[-1]

    def review(self, pull: Pull, by: str, state: str) -> None:
        """Adds a review. Only GitLab lets an author approve."""
        if by != pull.by or self.is_gitlab:
            pull.reviews.append(Review(by, state, pull.head, self.tick()))
            self.touch(pull)

    def dismiss(self, pull: Pull, by: str) -> None:
        """Dismisses a person's latest verdict."""
        for review in [r for r in pull.reviews if r.by == by and r.state != "COMMENTED"][-1:]:
            review.state = "DISMISSED"
        self.tick()
        self.touch(pull)

    def request_again(self, pull: Pull, by: str) -> None:
        """Asks a reviewer for another review. Only GitLab removes the approval."""
        pull.events.append(("review_requested", self.tick()))
        if self.is_gitlab:
            pull.reviews = [review for review in pull.reviews if review.by != by]
        self.touch(pull)

    def discuss(self, pull: Pull, count: str) -> None:
        """Adds comments and other events that mean nothing for a review."""
        pull.reviews += [Review("cy", "COMMENTED", pull.head, self.tick())] * int(count)
        pull.events += [("mentioned", self.time)] * int(count)

    def delete_branch(self, merged: Pull) -> None:
        """Deletes a merged branch, which retargets the pull requests into it."""
        self.git("update-ref", "-d", f"refs/heads/{merged.branch}")
        for pull in self.pulls:
            if pull.base == merged.branch:
                self.retarget(pull, merged.base, "automatic_base_change_succeeded")

    def retarget(self, pull: Pull, base: str, event: str = "base_ref_changed") -> None:
        """Changes the target branch."""
        pull.base = base
        pull.events.append((event, self.tick()))
        self.add_version(pull, pull.head)

    def update(self, pull: Pull, tree: str = "") -> None:
        """Merges the base into the branch."""
        tree = tree or self.merged_tree(pull.head, pull.base)
        self.move(pull, self.commit(tree, [pull.head, pull.base], "Update the branch", pull.by))

    def rebase(self, pull: Pull) -> None:
        """Rebases a branch with one commit on its base."""
        tree = self.merged_tree(pull.head, pull.base)
        self.move(pull, self.copy(pull.head, tree, pull.base, pull.by))

    def move(self, pull: Pull, head: str) -> None:
        """Updates the branch. GitHub moves the approvals of the head along."""
        old = pull.head
        self.git("update-ref", f"refs/heads/{pull.branch}", head)
        for review in pull.reviews:
            if review.head == old and review.state == "APPROVED":
                review.head = head
        self.notice_pushes()

    def merge(self, pull: Pull, by: str, method: str) -> None:
        """Presses a merge button: merge, squash or rebase."""
        tip = self.git("rev-parse", pull.base)
        tree = self.merged_tree(tip, pull.head)
        if method == "merge":
            pull.landed = [self.commit(tree, [tip, pull.head], "Merge a branch", by)]
        elif method == "squash":
            pull.landed = [self.commit(tree, [tip], "Squash a branch", pull.by)]
        elif self.is_gitlab and self.is_linear(pull, on=tip):
            pull.landed = self.proposed(pull)
        else:
            for commit in self.proposed(pull, "--no-merges"):
                parent = pull.landed[-1] if pull.landed else tip
                pull.landed.append(self.copy(commit, self.merged_tree(tip, commit), parent, by))
        pull.merged, pull.merger, pull.method = self.tick(), by, method
        self.git("update-ref", f"refs/heads/{pull.base}", pull.landed[-1])

    def is_linear(self, pull: Pull, on: str) -> bool:
        """Returns true if the base can be fast-forwarded to the branch, without a merge commit."""
        return self.git("merge-base", on, pull.head) == on and not self.proposed(pull, "--merges")

    def copy(self, commit: str, tree: str, parent: str, by: str) -> str:
        """Rebases a commit."""
        details = self.git("show", "-s", "--format=%an%n%ae%n%aI%n%B", commit)
        name, email, date, message = details.split("\n", 3)
        author = {"GIT_AUTHOR_NAME": name, "GIT_AUTHOR_EMAIL": email, "GIT_AUTHOR_DATE": date}
        return self.commit(tree, [parent], message, by, **author)
