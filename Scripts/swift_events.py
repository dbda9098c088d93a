"""Reads the event stream that Swift Testing writes with `--event-stream-output-path`."""

import json
import math
from collections import defaultdict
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
        """Returns how long each test ran. For a test with arguments, that is the sum of its cases.

        All tests report their start when they join one queue, and only a case reports when it
        leaves. Any other test left no later than those behind it, and its time counts from then.
        """
        cases: dict[str, float] = defaultdict(float)
        first_sign: dict[str, float] = {}
        for event in self.of_functions("testCaseStarted", "testCaseEnded", "testEnded"):
            first_sign.setdefault(event["testID"], time_of(event))
            if event["kind"] != "testEnded":
                sign = 1 if event["kind"] == "testCaseEnded" else -1
                cases[event["testID"]] += sign * time_of(event)
        ends = {event["testID"]: time_of(event) for event in self.of_functions("testEnded")}
        seconds: dict[str, float] = {}
        left_queue = math.inf
        for event in reversed(self.of_functions("testStarted")):
            test = event["testID"]
            if test not in ends:
                continue
            left_queue = min(left_queue, first_sign[test])
            seconds[name_of(test)] = cases.get(test, ends[test] - left_queue)
        return seconds
