"""Names of points that only the simulator knows: those in the code are the rows of the tables, and the other way round."""

import re
from collections.abc import Callable

from source import Source

# (macro, file of the table, where its rows begin, pattern of a row)
TABLES = [
    ("QR_MUTANT", "core/base/mutant_table.cc", "kPlanted[] = {", re.compile(r'^\s*\{\s*"([a-z0-9-]+)",', re.M)),
    ("SIM_MAYBE", "core/base/sim_points.cc", "kMaybeNames[] = {", re.compile(r'"([a-z0-9-]+)"')),
    ("SIM_SOMETIMES", "core/base/sim_points.cc", "kSometimesNames[] = {", re.compile(r'"([a-z0-9-]+)"')),
]


# A table may go on in other files.
INCLUDED_ROWS = re.compile(r'^#include "([a-z_/]+\.inc)"', re.M)


PLANTED_LIST = "third_party/planted.bzl"
PLANTED_HEAD = '''"""The sources with a planted bug or a simulation point. `tools/lint --rewrite-planted` writes this file."""

PLANTED = {
'''
POINT = re.compile(r"\b(QR_MUTANT|SIM_MAYBE|SIM_SOMETIMES)\(")
INCLUDE = re.compile(r'^#include "([^"]+)"', re.M)


def planted_list(sources: dict[str, Source]) -> str:
    """Returns the text of planted.bzl: the sources that use a point, themselves or through a header."""
    product = {path: source for path, source in sources.items()
               if source.is_cpp and not source.is_test and not path.startswith("core/base/")}
    includes = {path: set(INCLUDE.findall(source.text)) for path, source in product.items()}
    planted: set[str] = set()
    found = {path for path, source in product.items() if POINT.search(source.code)}
    while found:
        planted |= found
        found = {path for path in product if path not in planted and includes[path] & found}
    return PLANTED_HEAD + "".join(f'    "{path}": True,\n' for path in sorted(planted) if path.endswith(".cc")) + "}\n"


def rows_of(table, begin, pattern):
    text = table.text[table.text.index(begin):]
    return pattern.findall(text[: text.index("};")])


# A row of the table of planted bugs that ends with the label of its directed test.
DIRECTED_TEST = re.compile(r'\{\s*"([a-z0-9-]+)",[^{}]*"//([\w/]+):(\w+)"\s*\}')


def check_directed_tests(sources: dict[str, Source], report: Callable[[str, str, int, str], None]) -> None:
    """The test //folder:name that a planted bug names is folder/name.cc, and it switches that bug on."""
    for table in sources.values():
        if not table.path.startswith("core/base/") or "mutant" not in table.path:
            continue
        for row in DIRECTED_TEST.finditer(table.text):
            bug, path = row[1], f"{row[2]}/{row[3]}.cc"
            if path not in sources or f'"{bug}"' not in sources[path].text:
                report("points", table.path, table.text.count("\n", 0, row.start()) + 1,
                       f"the directed test of {bug} does not switch it on: {path} is missing or does not name it")


def check_tree(sources, report):
    check_directed_tests(sources, report)
    if PLANTED_LIST in sources and sources[PLANTED_LIST].text != planted_list(sources):
        report("points", PLANTED_LIST, 1, "the list differs from the sources that have a point: tools/lint --rewrite-planted")
    for macro, path, begin, pattern in TABLES:
        table = sources.get(path)
        if table is None:
            continue
        if begin not in table.text:
            report("points", path, 1, f"the table of {macro} does not begin with `{begin}`")
            continue
        rows = rows_of(table, begin, pattern)
        for included in INCLUDED_ROWS.findall(table.text):
            rows += pattern.findall(sources[included].text)
        if rows != sorted(rows) and macro == "SIM_MAYBE":
            report("points", path, 1, f"the rows of {macro} are not in order of their names")
        used = {}
        condition = r"(?:[^;]*?,\s*)?" if macro == "SIM_SOMETIMES" else ""
        use = re.compile(macro + r"\(" + condition + r'"([a-z0-9-]+)"\s*\)', re.S)
        for source in sources.values():
            if not source.is_cpp or source.path == path or source.is_test or source.path.startswith("core/base/"):
                continue
            for match in use.finditer(source.text):
                line = source.text.count("\n", 0, match.start()) + 1
                used.setdefault(match.group(1), (source.path, line))
                if source.is_header:
                    report("points", source.path, line, f"{macro} in a header: libraries without a twin include it, too")
        for name in sorted(set(used) - set(rows)):
            report("points", used[name][0], used[name][1], f"{macro}: {name} is no row of {path}")
        for name in sorted(set(rows) - set(used)):
            report("points", path, 1, f"{macro}: nothing in the code is called {name}")
        for name in sorted(set(row for row in rows if rows.count(row) > 1)):
            report("points", path, 1, f"{macro}: {name} is there twice")
