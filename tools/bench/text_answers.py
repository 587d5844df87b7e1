#!/usr/bin/env python3
"""Checks text search against Lucene, with generated queries on WordNet.

    tools/bench/text_answers.py --driver bazel-bin/core/text/search_driver

Both must refuse the same queries, match the same texts for all others, and share 95 % of their best
ten. For queries of plain words they must also highlight alike. The driver runs core/text without a
node. It and lib/Lucene.java print one line for each query: `refused`, or these fields between tabs:
the number of matches, a digest of their line numbers, the line numbers of the best ten, and the
first match with highlights. The texts are sorted, so both break ties in the same way.
"""

import argparse
import collections
import contextlib
import dataclasses
import pathlib
import re
import subprocess
from collections.abc import Callable

from harness import Arguments, require, run_checks, say, skip, temporary_folder
from lib import lucene, wordnet
from lib.text_queries import Generator, foreign_texts

OVERLAP_MIN = 0.95
FRAGMENT_SIZE = 30
DIFFERENCES_SHOWN = 20
# Lucene silently ignores the rest of a term such as "red~fox", which we refuse on purpose.
IGNORED_BY_LUCENE = re.compile(r'(?<!\\)~\d*[^\s\d.!()^"~]')
Kind = Callable[[Generator], str]
HIGHLIGHTED: tuple[Kind, ...] = (Generator.word, Generator.words)


@dataclasses.dataclass
class Suite:
    name: str
    analyzer: str
    texts: list[str]
    # Each kind has its share of all queries, in percent.
    shares: dict[Kind, int]


def suites() -> list[Suite]:
    synsets = wordnet.synsets()
    glosses = sorted({synset.gloss for synset in synsets})
    labels = sorted({synset.label for synset in synsets})
    g = Generator
    mixed: dict[Kind, int] = {g.word: 10, g.words: 15, g.phrase: 12, g.boolean: 25}
    mixed |= {g.wildcard: 5, g.fuzzy: 2, g.symbols: 8}
    return [
        Suite("glosses", "words", glosses, mixed),
        Suite("glosses", "stems", glosses, {g.words: 4, g.phrase: 3, g.boolean: 4}),
        Suite("labels", "keyword", labels, {g.label: 6}),
        Suite("scripts", "words", sorted(set(foreign_texts(2000))), {g.words: 3, g.phrase: 3}),
    ]


@dataclasses.dataclass
class Tally:
    queries: int = 0
    refused: int = 0
    stricter: int = 0
    matching: int = 0
    # This sums, over the queries with a match, the share of Lucene's best ten that we have too.
    overlap: float = 0
    differences: list[str] = dataclasses.field(default_factory=list)

    def add(self, query: str, ours: list[str], theirs: list[str], highlighted: bool) -> None:
        self.queries += 1
        if ours == ["refused"] and ours != theirs and IGNORED_BY_LUCENE.search(query):
            self.stricter += 1
        elif ours[:2] != theirs[:2]:
            self.differences.append(f"{query!r}: we have {ours[0]}, and Lucene has {theirs[0]}")
        elif ours == ["refused"]:
            self.refused += 1
        elif best := set(theirs[2].split()):
            self.matching += 1
            self.overlap += len(best & set(ours[2].split())) / len(best)
            if highlighted and ours[3] != theirs[3]:
                self.differences.append(f"{query!r}: we mark {ours[3]!r}, and Lucene {theirs[3]!r}")


def compare(suite: Suite, options: argparse.Namespace, path: pathlib.Path) -> dict[Kind, Tally]:
    path.write_text("".join(f"{text}\n" for text in suite.texts), encoding="utf-8")
    generator = Generator(suite.texts, options.seed)
    kinds = [kind for kind, share in suite.shares.items() for _ in range(options.queries * share // 100)]
    queries = [generator.make(kind) for kind in kinds]
    lines = "".join(f"{query}\n" for query in queries)
    command = [options.driver, suite.analyzer, str(path), f"z:{FRAGMENT_SIZE}|jh:n"]
    ours = subprocess.run(command, input=lines, stdout=subprocess.PIPE, encoding="utf-8", check=True)
    theirs = lucene.run("answer", suite.analyzer, str(path), str(FRAGMENT_SIZE), lines=lines)
    tallies: dict[Kind, Tally] = collections.defaultdict(Tally)
    answers = zip(kinds, queries, ours.stdout.splitlines(), theirs.splitlines(), strict=True)
    for kind, query, our_line, their_line in answers:
        tallies[kind].add(query, our_line.split("\t"), their_line.split("\t"), kind in HIGHLIGHTED)
    return tallies


def check(options: argparse.Namespace) -> None:
    differences: list[str] = []
    ranked: list[Tally] = []
    say(
        "| texts | analyzer | kind | queries | refused by both | refused for a word after ~ "
        "| with matches | differences | best ten |"
    )
    say("| --- " * 9 + "|")
    with contextlib.ExitStack() as stack:
        path = temporary_folder(stack) / "texts.txt"
        for suite in suites():
            for kind, tally in compare(suite, options, path).items():
                say(
                    f"| {suite.name} | {suite.analyzer} | {kind.__name__} | {tally.queries} "
                    f"| {tally.refused} | {tally.stricter} | {tally.matching} "
                    f"| {len(tally.differences)} | {tally.overlap / max(1, tally.matching):.1%} |"
                )
                differences += tally.differences
                require(tally.matching > 0, f"no query of the kind {kind.__name__} found anything")
                if suite.name == "glosses":
                    ranked.append(tally)
    overlap = sum(tally.overlap for tally in ranked) / sum(tally.matching for tally in ranked)
    say(f"\n{len(differences)} answers differ, and the best ten glosses overlap by {overlap:.1%}.")
    require(not differences, "\n".join(["answers differ:", *differences[:DIFFERENCES_SHOWN]]))
    require(overlap >= OVERLAP_MIN, f"the best ten must overlap by {OVERLAP_MIN:.0%}")


def main() -> None:
    parser = Arguments(__doc__, seed=1)
    parser.add("--driver", required=True, help="the built //core/text:search_driver")
    parser.add("--queries", type=int, default=10000)
    options = parser.parse()
    if not (lucene.installed() and wordnet.installed()):
        skip("it needs a JDK, liblucene8-java and wordnet-base")
    check(options)


if __name__ == "__main__":
    run_checks(main)
