"""Names the suites of queries, and finds their files.

A suite has the name of its data set in the `generate` program. A new one needs a row in SUITES.
"""

import os
import pathlib
import re
import sys
from collections.abc import Callable, Iterable

HERE = pathlib.Path(__file__).resolve().parent
SHARED = pathlib.Path(os.environ.get("QUADRAFT_SHARED") or HERE.parents[2].parent / "shared")
SUITES = {
    "lubm": [HERE / "lubm.txt"],
    "sp2bench": [HERE / "sp2bench.txt"],
    "bsbm": [HERE / "bsbm-explore.txt", HERE / "bsbm-bi.txt"],
    "watdiv": [HERE / "watdiv.txt"],
    "sparqloscope": [SHARED / "data/sparqloscope/dblp.benchmark.tsv"],
    "tpch": [HERE / "tpch.txt"],
    "knowledge": [HERE / "knowledge.txt"],
}
# The data of these suites has named graphs.
QUAD_SUITES = ("knowledge",)
# These suites run unless --only names others.
PLAIN_SUITES = ("lubm", "sp2bench", "bsbm", "watdiv")
REPORT_SUITES = ("sparqloscope", "lubm", "sp2bench", "tpch")

# The names of the chosen queries, by their files.
Chosen = dict[pathlib.Path, list[str]]


class SelectionError(Exception):
    """The options name no query, or a file that is missing."""


def data_name(suite: str) -> str:
    """Returns a name for the file of data, from whose ending the loaders take the syntax."""
    return suite + (".nq" if suite in QUAD_SUITES else ".nt")


def title(suite: str, path: pathlib.Path) -> str:
    return path.stem if path.parent == HERE else suite


def files_of(suite: str, file: str | None) -> list[pathlib.Path]:
    """`file` is a path, or the name of a file in this folder without its ".txt"."""
    if file is None:
        return SUITES[suite]
    beside = HERE / f"{file}.txt"
    return [beside if beside.is_file() else pathlib.Path(file)]


def missing(suite: str, path: pathlib.Path) -> str:
    where = "set QUADRAFT_SHARED, or " if SHARED in path.parents else ""
    return f"there is no file {path}; {where}name the queries with --only {suite} --file PATH"


def choose(
    only: str | None,
    file: str | None,
    defaults: Iterable[str],
    names_in: Callable[[str, pathlib.Path], Iterable[str]],
) -> dict[str, Chosen]:
    """Returns the queries of each suite that `only` chooses.

    `only` is SUITE, or SUITE/PATTERN with a regular expression for the names of its queries.
    Anything else is a regular expression that is searched in "suite/query" for all suites.
    """
    head, _, tail = (only or "").partition("/")
    across = bool(only) and head not in SUITES
    try:
        pattern = re.compile(only if only and across else tail)
    except re.error as error:
        raise SelectionError(f"--only {only}: not a regular expression: {error}") from None
    chosen: dict[str, Chosen] = {}
    for suite in SUITES if across else [head] if only else defaults:
        prefix = f"{suite}/" if across else ""
        for path in files_of(suite, file):
            if not path.is_file():
                if not across or file or pattern.search(prefix):
                    raise SelectionError(missing(suite, path))
                print(f"peers: not searching {suite}: {missing(suite, path)}", file=sys.stderr)
            elif names := [one for one in names_in(suite, path) if pattern.search(prefix + one)]:
                chosen.setdefault(suite, {})[path] = names
    if not chosen:
        raise SelectionError(f"the options match no query; the suites are {', '.join(SUITES)}")
    return chosen
