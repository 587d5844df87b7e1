"""How a script checks, reports and ends."""

import os
import signal
import sys
import typing
from collections.abc import Callable


class Failure(Exception):
    """The cluster did not do what it promises."""


def require(condition: object, message: str) -> None:
    if not condition:
        raise Failure(message)


def say(line: str) -> None:
    print(line, flush=True)


def expect(actual: object, expected: object) -> None:
    require(actual == expected, f"got {actual!r:.2000}, expected {expected!r:.2000}")


def report_goals(missed: list[str], check: bool) -> None:
    say(f"These goals are missed: {', '.join(missed)}." if missed else "All goals are met.")
    require(not (missed and check), "a goal is missed")


def skip(reason: str) -> typing.NoReturn:
    """Ends a script that lacks a server or a tool. With CI=true, that is a failure."""
    say(f"SKIPPED: {reason}")
    sys.exit(1 if os.environ.get("CI") == "true" else 0)


def run_checks(checks: Callable[[], None]) -> None:
    """Runs a script's main function, and turns a Failure into a message and the exit code 1."""
    # Ending by an exception stops the nodes.
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    try:
        checks()
    except Failure as failure:
        print(f"FAILED: {failure}", *getattr(failure, "__notes__", []), sep="\n")
        sys.exit(1)
