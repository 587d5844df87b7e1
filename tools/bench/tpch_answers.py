#!/usr/bin/env python3
"""Checks a real node's answers to TPC-H's 22 queries on the tables of scale factor 0.01.

    tools/bench/tpch_answers.py --quadraft bazel-bin/tools/quadraft \\
        --generate bazel-bin/tools/bench/generate

The tables and the reference answers are read from $QUADRAFT_SHARED/data/tpch. The check is skipped
without them. Rows must come in the reference's order, and values must be equal, except for the
quotients in TOLERANCES. Numbers are compared by value, because 8971 and 8971.00 are both right.

At this scale the reference says little about three queries: Q8's shares are zero, Q16 excludes no
supplier, and Q17 finds no part. They run once more with other parameters, and are compared with
answers that this script computes from the tables.
"""

import collections
import contextlib
import gzip
import os
import pathlib
import re
import subprocess
from fractions import Fraction

from harness import Arguments, Cluster, require, run_checks, say

QUERIES = pathlib.Path(__file__).parent / "peers" / "tpch.txt"
# The reference was computed with the fraction of scale factor 1.
FRACTION = "0.0001"
NUMBER = re.compile(r"-?\d+(\.\d+)?")
# Sums and products of decimals are exact, but SPARQL leaves the precision of a quotient open.
# The reference rounds Q1's averages to cents, and gives Q14 as a double of 15 digits.
HALF_CENT = Fraction(1, 200)
QUOTIENT_ERROR = Fraction(1, 10**12)
# This maps a query and the index of a column to the largest difference that is allowed.
TOLERANCES = {
    ("Q1", 6): HALF_CENT,
    ("Q1", 7): HALF_CENT,
    ("Q1", 8): HALF_CENT,
    ("Q8", 1): QUOTIENT_ERROR,
    ("Q14", 0): QUOTIENT_ERROR,
    ("Q17", 0): QUOTIENT_ERROR,
}

Rows = list[list[str]]
Expected = list[list[str | Fraction]]
Tables = dict[str, Rows]


def read_queries() -> dict[str, str]:
    prefixes, *parts = QUERIES.read_text().replace("%Fraction%", FRACTION).split("\n## ")
    named = (part.split("\n", 1) for part in parts)
    return {name: f"{prefixes}\n{body}" for name, body in named}


def split_rows(lines: list[str]) -> Rows:
    return [line.removesuffix("|").split("|") for line in lines]


def read_table(folder: pathlib.Path, name: str) -> Rows:
    with gzip.open(folder / f"{name}.tbl.gz", "rt") as file:
        return split_rows(file.read().splitlines())


def expected_value(field: str) -> str | Fraction:
    # The sum of no rows is null in SQL, and 0 in SPARQL.
    if field == "null":
        return Fraction(0)
    return Fraction(field) if NUMBER.fullmatch(field) else field


def read_reference(folder: pathlib.Path, name: str) -> Expected:
    _header, *lines = (folder / "answers" / f"{name.lower()}.result").read_text().splitlines()
    return [[expected_value(field) for field in row] for row in split_rows(lines)]


def agrees(actual: str, expected: str | Fraction, tolerance: Fraction) -> bool:
    if isinstance(expected, str):
        return actual == expected
    return NUMBER.fullmatch(actual) is not None and abs(Fraction(actual) - expected) <= tolerance


def difference(name: str, actual: Rows, expected: Expected) -> str | None:
    """Describes the first difference, or returns None if the answers agree."""
    for number, (row, wanted) in enumerate(zip(actual, expected), 1):
        if len(row) != len(wanted):
            return f"row {number} has {len(row)} columns instead of {len(wanted)}"
        for column, (field, value) in enumerate(zip(row, wanted)):
            if not agrees(field, value, TOLERANCES.get((name, column), Fraction(0))):
                shown = value if isinstance(value, str) else float(value)
                return f"column {column + 1} of row {number} is not {shown!r}: {row}"
    if len(actual) != len(expected):
        return f"the answer has {len(actual)} rows instead of {len(expected)}"
    return None


def market_shares(tables: Tables, nation: str) -> Expected:
    """Computes Q8 for the suppliers of another nation."""
    (region,) = (row[0] for row in tables["region"] if row[1] == "AMERICA")
    nations = {row[0]: row for row in tables["nation"]}
    customers = {row[0] for row in tables["customer"] if nations[row[3]][2] == region}
    suppliers = {row[0] for row in tables["supplier"] if nations[row[3]][1] == nation}
    parts = {row[0] for row in tables["part"] if row[4] == "ECONOMY ANODIZED STEEL"}
    years = {row[0]: row[4][:4] for row in tables["orders"] if row[1] in customers}
    shares: Expected = []
    for year in ("1995", "1996"):
        lines = [row for row in tables["lineitem"] if row[1] in parts and years.get(row[0]) == year]
        volumes = [(row[2], Fraction(row[5]) * (1 - Fraction(row[6]))) for row in lines]
        own = sum((volume for supplier, volume in volumes if supplier in suppliers), Fraction(0))
        shares.append([Fraction(year), own / sum(volume for _, volume in volumes)])
    return shares


def supplier_counts(tables: Tables, pattern: str) -> Expected:
    """Computes Q16 without the suppliers whose comments match another pattern."""
    excluded = {row[0] for row in tables["supplier"] if re.search(pattern, row[6])}
    parts = {row[0]: (row[3], row[4], int(row[5])) for row in tables["part"]}
    groups: dict[tuple[str, str, int], set[str]] = collections.defaultdict(set)
    for part, supplier, *_ in tables["partsupp"]:
        brand, kind, size = parts[part]
        wanted = brand != "Brand#45" and not kind.startswith("MEDIUM POLISHED")
        if wanted and size in (49, 14, 23, 45, 19, 3, 36, 9) and supplier not in excluded:
            groups[parts[part]].add(supplier)
    order = sorted(groups, key=lambda group: (-len(groups[group]), group))
    return [[*group[:2], Fraction(group[2]), Fraction(len(groups[group]))] for group in order]


def small_order_revenue(tables: Tables, container: str) -> Expected:
    """Computes Q17 for another container."""
    total = Fraction(0)
    for part in (row[0] for row in tables["part"] if (row[3], row[6]) == ("Brand#23", container)):
        lines = [(int(row[4]), Fraction(row[5])) for row in tables["lineitem"] if row[1] == part]
        average = Fraction(sum(quantity for quantity, _ in lines), len(lines))
        total += sum(price for quantity, price in lines if quantity < average / 5)
    return [[total / 7]]


def read_cases(folder: pathlib.Path) -> list[tuple[str, str, str, Expected]]:
    """Returns the name, a note on the parameters, the text and the answer of each query."""
    queries = read_queries()
    names = [f"Q{number}" for number in range(1, 23)]
    require(list(queries) == names, f"{QUERIES} must have the queries Q1 to Q22")
    cases = [(name, "", queries[name], read_reference(folder, name)) for name in names]
    table_names = "region nation supplier part partsupp customer orders lineitem".split()
    tables = {name: read_table(folder, name) for name in table_names}
    for name, old, new, compute in (
        ("Q8", "BRAZIL", "PERU", market_shares),
        ("Q16", "Customer.*Complaints", "regular.*deposits", supplier_counts),
        ("Q17", "MED BOX", "LG BOX", small_order_revenue),
    ):
        expected = compute(tables, new)
        unchanged = expected == read_reference(folder, name)
        require(not unchanged, f"{new} does not change the answer of {name}")
        cases.append((name, f" with {new}", queries[name].replace(old, new), expected))
    return cases


def main() -> None:
    parser = Arguments(__doc__, "quadraft", "generate")
    shards = os.environ.get("QUADRAFT_TEST_SHARDS", "1")
    parser.add("--shards", default=shards, help="shards of the node ($QUADRAFT_TEST_SHARDS, or 1)")
    options = parser.parse()
    shared = os.environ.get("QUADRAFT_SHARED")
    folder = pathlib.Path(shared or "", "data", "tpch")
    if not shared or not folder.is_dir():
        # tools/test_summary takes this form, which is GoogleTest's, for missing public data.
        say("tpch_answers.py:1: Skipped\nQUADRAFT_SHARED does not lead to data/tpch")
        return
    cases = read_cases(folder)
    with contextlib.ExitStack() as stack:
        cluster = Cluster(stack, options.quadraft)
        data = cluster.folder / "tpch.nt"
        convert = [options.generate, "tpch", "--tables", str(folder), "--out", str(data)]
        require(subprocess.run(convert, check=False).returncode == 0, "the conversion failed")
        cluster.found_variant(options.shards)
        cluster.load(data)
        wrong = []
        for name, note, text, expected in cases:
            problem = difference(name, cluster.select(1, text), expected)
            say(f"{name}{note}: {problem or 'right'}")
            if problem:
                wrong.append(name + note)
    require(not wrong, f"wrong answers to {', '.join(wrong)}")


if __name__ == "__main__":
    run_checks(main)
