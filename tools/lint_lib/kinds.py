"""No room of node/ asks for the kind of cluster more often than it does today.

Code that branches on the kind has to be written and tested once for each kind. New code asks
Shards, ReadSnapshots or UpdateAttempt for the fact that it needs instead. The record holds the
exact number of questions in each room, so a question that was removed cannot return unnoticed.

The same holds for JSON that is glued from text, and for parameters that are parsed by hand.
"""

import collections
import os
import re
from collections.abc import Callable
from typing import NamedTuple

from source import Source

RECORD = "tools/lint_lib/kind_questions.txt"

# The last one is the form that Storage has of the first.
QUESTIONS = ("several", "elastic", "stamped", "has_several")
# A declaration or a definition is followed by `const`, and is not a call.
CALL = re.compile(rf"\b(?:{'|'.join(QUESTIONS)})\s*\(\s*\)(?!\s*const\b)")
ROW = re.compile(r"(node(?:/\w+)?)\s+([0-9]+)")

Report = Callable[[str, str, int, str], None]


class Ratchet(NamedTuple):
    rule: str
    record: str
    call: re.Pattern[str]
    what: str
    advice: str


RATCHETS = (
    Ratchet("kinds", RECORD, CALL, "the questions for the kind of cluster",
            "ask Shards for the fact that the code needs, such as which nodes hold a shard"),
    Ratchet("by-hand", "tools/lint_lib/raw_json.txt", re.compile(r"\bAddRaw\s*\("), "the calls of AddRaw",
            "build the answer as a Json (node/base/json_text.h)"),
    Ratchet("by-hand", "tools/lint_lib/parsed_forms.txt", re.compile(r"\b(?:Parse|Decode)Form\s*\("),
            "the calls of ParseForm and DecodeForm", "declare the parameters in the row (node/api/arguments.h)"),
)


def calls_by_room(ratchet: Ratchet, sources: dict[str, Source]) -> dict[str, dict[str, int]]:
    """Counts the calls in each file of the product. Files directly in node/ form the room `node`."""
    rooms: dict[str, dict[str, int]] = collections.defaultdict(dict)
    for path, source in sorted(sources.items()):
        if source.room != "node" or not source.is_cpp or source.is_test:
            continue
        if calls := len(ratchet.call.findall(source.code)):
            rooms["/".join(path.split("/")[:-1][:2])][path] = calls
    return rooms


def read_record(ratchet: Ratchet, root: str, report: Report) -> dict[str, int]:
    """Returns the recorded number of each room. A tree without a record allows no calls."""
    path = os.path.join(root, ratchet.record)
    if not os.path.exists(path):
        return {}
    record: dict[str, int] = {}
    with open(path, encoding="utf-8") as file:
        for number, line in enumerate(file, 1):
            text = line.partition("#")[0].strip()
            row = ROW.fullmatch(text)
            if row and row[1] not in record:
                record[row[1]] = int(row[2])
            elif text:
                report(ratchet.rule, ratchet.record, number, "expected one row for each room, such as `node/txn 3`")
    return record


def check_tree(root: str, sources: dict[str, Source], report: Report) -> None:
    for ratchet in RATCHETS:
        check_ratchet(ratchet, root, sources, report)


def check_ratchet(ratchet: Ratchet, root: str, sources: dict[str, Source], report: Report) -> None:
    record, rooms = read_record(ratchet, root, report), calls_by_room(ratchet, sources)
    for room in sorted(record.keys() | rooms.keys()):
        files = rooms.get(room, {})
        found, recorded = sum(files.values()), record.get(room, 0)
        if found > recorded:
            places = ", ".join(f"{os.path.relpath(path, room)} {calls}" for path, calls in files.items())
            report(ratchet.rule, room, 1,
                   f"{ratchet.what} rose from {recorded} to {found} ({places}): {ratchet.advice}")
        elif found < recorded:
            report(ratchet.rule, room, 1,
                   f"{ratchet.what} fell from {recorded} to {found}: "
                   f"lower the number in {ratchet.record}")
