"""Prints the times of one file of queries as a Markdown table, with the answers compared.

A ratio is QuadRaft's time over the other system's. Only queries that both answer alike count for
the geometric mean and the worst ratio. The other ratios stand in parentheses.

A query named NAME~HOW is another spelling of the query NAME, which comes directly before its other
spellings. QuadRaft must answer them alike, and a further table compares their times.
"""

import dataclasses
import pathlib
import statistics
from collections.abc import Iterable

import answers

REASON_CHARACTERS_MAX = 400
# Virtuoso takes about 4 ms to write this many rows, which is more than a simple query takes it. The
# ratio for a larger answer therefore compares the writers as much as the engines.
SMALL_ANSWER_ROWS_MAX = 1000
SPELLING_MARK = "~"


@dataclasses.dataclass
class Result:
    """What one system did with one query."""

    # The rows or triples of the answer, or the truth of an ASK. None means that the query failed.
    size: int | None
    ms: float
    error: str
    # The file with the answer to a SELECT.
    answer: pathlib.Path

    def difference(self, query: str, other: "Result") -> str | None:
        if answers.form_of(query) == "SELECT":
            return answers.difference(query, self.answer, other.answer)
        return None if self.size == other.size else f"{self.size} against {other.size}"


@dataclasses.dataclass
class Peer:
    """A system that QuadRaft is compared with, and what the comparison has found so far."""

    name: str
    # The number of rows at which it cuts an answer.
    rows_max: float
    # Another build of QuadRaft must give the same answers, while other stores have known faults.
    must_agree: bool
    ratios: dict[str, float] = dataclasses.field(default_factory=dict)

    def objection(self, query: str, ours: Result, theirs: Result) -> str | None:
        """Returns why the two times cannot be compared, or None. Both systems have answered."""
        if theirs.size == self.rows_max and ours.size is not None and ours.size > self.rows_max:
            return f"{self.name} cut the answer at {theirs.size:,} rows"
        difference = ours.difference(query, theirs)
        return difference and f"QuadRaft and {self.name} differ: {difference}"


def ratio_text(ratio: float) -> str:
    return f"{ratio:.2f}" if ratio >= 0.1 else f"{ratio:.2g}"


def print_row(cells: Iterable[str]) -> None:
    print(f"| {' | '.join(cells)} |", flush=True)


def print_header(cells: list[str]) -> None:
    print()
    print_row(cells)
    print_row(["---"] * len(cells))


class Report:
    def __init__(self, title: str, peers: list[Peer]) -> None:
        self.title, self.peers = title, peers
        self.queries = 0
        self.notes: list[str] = []
        self.large_answers: set[str] = set()
        # The name and QuadRaft's result of the last query that is not another spelling.
        self.original: tuple[str, Result] | None = None
        # QuadRaft's milliseconds for the original and for the other spelling, by the latter's name.
        self.spellings: dict[str, tuple[float, float]] = {}
        # False once QuadRaft has failed, or has differed from a peer that must agree.
        self.fine = True
        print(f"\n### {title}")
        columns = [cell for peer in peers for cell in (f"{peer.name}, ms", "ratio")]
        print_header(["query", "rows", "QuadRaft, ms", *columns])

    def note(self, name: str, reason: str) -> None:
        reason = " ".join(reason.split())
        ending = "..." if len(reason) > REASON_CHARACTERS_MAX else ""
        self.notes.append(f"- `{name}`: {reason[:REASON_CHARACTERS_MAX]}{ending}")

    def time_cell(self, name: str, system: str, result: Result) -> str:
        if result.size is not None:
            return f"{result.ms:,.1f}"
        self.note(name, f"{system} failed: {result.error}")
        return "failed"

    def add(self, name: str, query: str, ours: Result, others: list[Result]) -> None:
        """Prints the row of a query. `others` has a result for each peer.

        The file of our answer may be renamed, to compare it with later spellings.
        """
        self.queries += 1
        self.fine = self.fine and ours.size is not None
        size = "" if ours.size is None else f"{ours.size:,}"
        cells = [name, size, self.time_cell(name, "QuadRaft", ours)]
        for peer, theirs in zip(self.peers, others, strict=True):
            cells.append(self.time_cell(name, peer.name, theirs))
            if ours.size is None or theirs.size is None:
                cells.append("")
            elif objection := peer.objection(query, ours, theirs):
                self.note(name, objection)
                self.fine = self.fine and not peer.must_agree
                cells.append(f"({ratio_text(ours.ms / theirs.ms)})")
            else:
                peer.ratios[name] = ours.ms / theirs.ms
                cells.append(ratio_text(peer.ratios[name]))
        print_row(cells)
        if ours.size is not None:
            if ours.size > SMALL_ANSWER_ROWS_MAX:
                self.large_answers.add(name)
            self.add_spelling(name, query, ours)

    def add_spelling(self, name: str, query: str, ours: Result) -> None:
        stem, mark, _ = name.partition(SPELLING_MARK)
        if not mark:
            kept = ours.answer.replace(ours.answer.with_suffix(".original"))
            self.original = name, dataclasses.replace(ours, answer=kept)
        elif self.original and self.original[0] == stem:
            if difference := ours.difference(query, self.original[1]):
                self.note(name, f"the answer differs from that to `{stem}`: {difference}")
                self.fine = False
            else:
                self.spellings[name] = self.original[1].ms, ours.ms

    def finish(self) -> None:
        if self.notes:
            print("", *self.notes, sep="\n")
        if self.spellings:
            print_header(["spelling", "original, ms", "this one, ms", "slower over faster"])
            for name, times in self.spellings.items():
                ratio = ratio_text(max(times) / min(times))
                print_row([name, *(f"{ms:,.1f}" for ms in times), ratio])
        print_summary([self])


def print_means(reports: list[Report], heading: str, with_large_answers: bool) -> None:
    print_header([heading, "against", "alike", "geometric mean", "slower", "worst ratio"])
    for report in reports:
        omitted = set() if with_large_answers else report.large_answers
        for peer in report.peers:
            cells = ["", "", ""]
            if ratios := {name: one for name, one in peer.ratios.items() if name not in omitted}:
                worst = max(ratios, key=ratios.__getitem__)
                mean = statistics.geometric_mean(ratios.values())
                slower = sum(ratio > 1 for ratio in ratios.values())
                cells = [ratio_text(mean), str(slower), f"{ratio_text(ratios[worst])} ({worst})"]
            alike = f"{len(ratios)} of {report.queries - len(omitted)}"
            print_row([report.title, peer.name, alike, *cells])


def print_summary(reports: list[Report]) -> None:
    if not any(report.peers for report in reports):
        return
    print_means(reports, "queries", with_large_answers=True)
    print_means(reports, f"up to {SMALL_ANSWER_ROWS_MAX:,} rows", with_large_answers=False)
    print(flush=True)
