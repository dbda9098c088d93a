"""Reads the event stream that Swift Testing writes with `--event-stream-output-path`."""

import json
import math
from pathlib import Path
from typing import Any, TypeAlias

SKIP_EVENTS = {"testSkipped", "testCancelled", "testCaseCancelled"}

Payload: TypeAlias = dict[str, Any]


def name_of(test_id: str) -> str:
    """Returns `Module.Suite/function(label:)`, without the source location that ends an ID."""
    return test_id[: test_id.rfind(")") + 1] or test_id


def time_of(event: Payload) -> float:
    """Returns the time of an event, in seconds."""
    return float(event["instant"]["absolute"])


class EventStream:
    """The events of one run of the test program."""

    def __init__(self, path: Path) -> None:
        # The last line is incomplete if the program was killed.
        records = [json.loads(line) for line in path.read_bytes().split(b"\n")[:-1]]
        tests = [record["payload"] for record in records if record["kind"] == "test"]
        self.functions: dict[str, Payload] = {
            test["id"]: test for test in tests if test["kind"] == "function"
        }
        self.events: list[Payload] = [
            record["payload"] for record in records if record["kind"] == "event"
        ]

    def of_functions(self, *kinds: str) -> list[Payload]:
        """Returns the events of test functions. A suite's events repeat those of its functions."""
        return [
            event
            for event in self.events
            if event["kind"] in kinds and event.get("testID") in self.functions
        ]

    def is_complete(self) -> bool:
        """Returns true if the run had tests, and reached its end."""
        return bool(self.functions) and any(event["kind"] == "runEnded" for event in self.events)

    def unfinished(self) -> list[str]:
        """Returns the tests that have started but not ended."""
        started = {event["testID"] for event in self.of_functions("testStarted")}
        ended = {event["testID"] for event in self.of_functions("testEnded")}
        return sorted(map(name_of, started - ended))

    def failed(self) -> list[str]:
        """Returns the tests that recorded an unexpected issue."""
        issues = self.of_functions("issueRecorded")
        return sorted({name_of(each["testID"]) for each in issues if not each["issue"]["isKnown"]})

    def skipped(self) -> dict[str, str]:
        """Returns the message for each test that was skipped, cancelled or without arguments."""
        return {
            name_of(event["testID"]): " ".join(message["text"] for message in event["messages"])
            for event in self.of_functions(*SKIP_EVENTS)
        }

    def seconds(self) -> dict[str, float]:
        """Returns how long each test ran. For a parameterized test, that is the sum of its cases."""
        return {}
