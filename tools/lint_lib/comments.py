"""Comments are wrapped, and comments and includes name files by their present paths.

The rules apply to the C++ files that are newer than the first release (style.added_files).
"""

import re
from collections.abc import Callable, Iterable, Iterator

from layers import INCLUDE, ROOMS
from source import TOKEN, Source

Report = Callable[[str, int, str], None]  # Takes the rule, the line and the message.

COLUMNS_MAX = 100
# A marker applies to the line that it stands on, so it cannot be wrapped or moved.
MARKER = re.compile(r"\blint:\s*allow\b|\bNOLINT")

# Only sources and documents count. Names of data files (.ttl, .json, .txt) are mostly examples.
CITATION = re.compile(r"(?<![\w./*<>{}$@:~-])(?:\.\./|\./)*((?:[\w-]+/)*\w[\w.-]*\.(?:h|cc|md|py|sh|bzl|proto))(?![\w/(*-]|\.\w)")
URL = re.compile(r"\w+://\S+")
PLACEHOLDER = re.compile(r"([a-z]|foo|bar)(_test|_fuzz|_benchmark)?\.\w+")  # As in x.h and a_test.cc.
GENERATED = re.compile(r"\.pb\.(h|cc)$")  # protoc makes these from a .proto file.
OUR_FOLDERS = (*ROOMS, "docs")


def comment_lines(text: str) -> Iterator[tuple[int, str]]:
    """Yields the line number and the text of each comment in C++ `text`, one line at a time."""
    number, position = 1, 0
    for token in TOKEN.finditer(text):
        if token.group().startswith("/"):
            number += text.count("\n", position, token.start())
            position = token.start()
            yield from enumerate(token.group().split("\n"), number)


def is_too_long(line: str, comment: str) -> bool:
    """Returns true if `line`, which contains `comment`, exceeds the limit and could be wrapped."""
    is_one_token = line.strip() == comment.strip() and len(comment.lstrip("/* \t").split()) <= 1
    return len(line) > COLUMNS_MAX and not is_one_token and not MARKER.search(comment)


class Tree:
    """The files that a comment may cite. `moved` maps old paths to present ones."""

    def __init__(self, files: Iterable[str], moved: dict[str, str]) -> None:
        self.moved = moved
        self._names: set[str] = set()  # Every path, and every ending of it that follows a slash.
        self._folders: set[str] = set(OUR_FOLDERS)  # The name of every folder, at any depth.
        for path in files:
            parts = path.split("/")
            self._names.update("/".join(parts[start:]) for start in range(len(parts)))
            if parts[0] != "third_party":  # Its folders are named after other projects.
                self._folders.update(parts[:-1])

    def is_missing(self, name: str) -> bool:
        """Returns true if no file matches `name`, unless it is an example or belongs to another project."""
        if PLACEHOLDER.fullmatch(name.rpartition("/")[2]):
            return False
        if "/" in name and name.split("/")[0] not in self._folders:
            return False
        return name not in self._names and GENERATED.sub(".proto", name) not in self._names

    def present_paths(self, name: str) -> list[str]:
        """Returns the present paths of the moved files that `name` used to match."""
        return [new for old, new in self.moved.items() if f"/{old}".endswith(f"/{name}")]


def missing_citations(comment: str, tree: Tree) -> list[str]:
    return [name for name in CITATION.findall(URL.sub("", comment)) if tree.is_missing(name)]


def check(source: Source, tree: Tree, report: Report) -> None:
    lines = source.text.split("\n")
    too_long: set[int] = set()
    for number, comment in comment_lines(source.text):
        if is_too_long(lines[number - 1], comment):
            too_long.add(number)
        for name in missing_citations(comment, tree):
            advice = "correct it, or name the other project first, as in leveldb/db.h"
            if present := tree.present_paths(name):
                advice = f"it has moved to {' or '.join(present)}"
            report("stale-path", number, f"the comment cites {name}, which does not exist: {advice}")
    for number in sorted(too_long):
        report("comment-width", number, f"a line with a comment has {len(lines[number - 1])} columns: wrap it at {COLUMNS_MAX}, or put it above the code")
    for number, (line, code) in enumerate(zip(source.lines, source.code_lines), 1):
        included = INCLUDE.match(line)
        if included and code.lstrip().startswith("#") and included.group(1) in tree.moved:
            report("stale-path", number, f"{included.group(1)} has moved: include {tree.moved[included.group(1)]}")
