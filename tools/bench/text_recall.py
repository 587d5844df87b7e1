#!/usr/bin/env python3
"""Counts how much of what Lucene's analyzer for a language finds a search of a node finds too.

    tools/bench/text_recall.py --quadraft bazel-bin/tools/quadraft

The labels are the names of countries, regions, languages, scripts and currencies in the translations
of Debian's iso-codes. The queries are all their words, as they stand and in lower case, each as a
phrase. Recall is the share of Lucene's pairs of a query and a label that the node returns.
"""

import gettext
import pathlib
import re

from harness import Arguments, Cluster, report_goals, run_checks, running, say, skip
from lib import lucene

LOCALES = pathlib.Path("/usr/share/locale")
CATALOGS = ("iso_3166-1", "iso_3166-2", "iso_639-2", "iso_4217", "iso_15924")
LANGUAGES = ("en", "fr", "de", "es", "it", "pt", "nl", "sv", "ru", "tr", "ar", "fa", "ja")
INDEXES = {"stems": ("--analyzer", "stems"), "stems without accents": ("--analyzer", "stems", "--fold-accents")}
RECALL_MIN = 0.99
QUERIES_AT_ONCE = 500
WORD = re.compile(r"\w+(?:['’]\w+)*")
Pairs = set[tuple[int, int]]


def labels_of(language: str) -> list[str]:
    """The English labels are the originals of the French catalogs."""
    labels: set[str] = set()
    for name in CATALOGS:
        path = LOCALES / language.replace("en", "fr") / "LC_MESSAGES" / f"{name}.mo"
        if path.exists():
            with path.open("rb") as file:
                catalog: dict[str, str] = vars(gettext.GNUTranslations(file))["_catalog"]
            labels |= {key if language == "en" else value for key, value in catalog.items() if key}
    return sorted(label for label in labels if not re.search(r'["\\\n]', label))


def our_pairs(cluster: Cluster, language: str, queries: list[str]) -> Pairs:
    pairs: Pairs = set()
    for first in range(0, len(queries), QUERIES_AT_ONCE):
        batch = enumerate(queries[first:first + QUERIES_AT_ONCE], first)
        values = " ".join(f'({number} "\\"{query}\\"")' for number, query in batch)
        search = f"?s <http://jena.apache.org/text#query> (<urn:label:{language}> ?q)"
        rows = cluster.select(1, f"SELECT ?n ?s {{ VALUES (?n ?q) {{ {values} }} {search} }}")
        pairs |= {(int(number), int(subject.rsplit(":", 1)[1])) for number, subject in rows}
    return pairs


def recalls_of(cluster: Cluster, language: str) -> list[float]:
    labels = labels_of(language)
    words = {word for label in labels for word in WORD.findall(label)}
    queries = sorted(words | {word.lower() for word in words if "İ" not in word})
    texts, quads = cluster.folder / "labels.txt", cluster.folder / "labels.nt"
    texts.write_text("".join(f"{label}\n" for label in labels), encoding="utf-8")
    rows = (f'<urn:s:{n}> <urn:label:{language}> "{label}"@{language} .\n' for n, label in enumerate(labels))
    quads.write_text("".join(rows), encoding="utf-8")
    cluster.load(quads)
    found = lucene.run("find", language, str(texts), lines="".join(f"{query}\n" for query in queries))
    theirs = {(number, int(label)) for number, line in enumerate(found.splitlines()) for label in line.split()}
    recalls, cells = [], []
    for flags in INDEXES.values():
        cluster.cli("index", "create", "labels", "--text", "--predicate", f"<urn:label:{language}>", *flags)
        ours = our_pairs(cluster, language, queries)
        cluster.cli("index", "drop", "labels")
        recalls.append(len(theirs & ours) / len(theirs))
        cells.append(f"{recalls[-1]:.1%}")
    missed = ", ".join(f"{queries[query]}: {labels[label]}" for query, label in sorted(theirs - ours)[::40][:3])
    say(f"| {language} | {len(labels):,} | {len(theirs):,} | {' | '.join(cells)} | {missed} |")
    return recalls


def main() -> None:
    parser = Arguments(__doc__, "quadraft", goals=True)
    parser.add("--languages", nargs="+", choices=LANGUAGES, default=LANGUAGES)
    options = parser.parse()
    if not (lucene.installed() and labels_of("fr")):
        skip("it needs a JDK, liblucene8-java and iso-codes")
    say(f"| language | labels | Lucene's pairs | {' | '.join(INDEXES)} | some that the last misses |")
    say("| --- " * (len(INDEXES) + 4) + "|")
    with running(options.quadraft, 1) as cluster:
        cluster.finalize()
        missed = [one for one in options.languages if max(recalls_of(cluster, one)) < RECALL_MIN]
    report_goals(missed, options.check)


if __name__ == "__main__":
    run_checks(main)
