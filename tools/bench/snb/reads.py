"""Runs one read on either system, and returns its answer in a form that can be compared."""

import collections
import datetime
import itertools
import re
import typing

from snb.clients import System, Rows

COMPLEX_READS = tuple(f"IC{number}" for number in range(1, 15))
SHORT_READS = tuple(f"IS{number}" for number in range(1, 8))
PATH_READS = ("IC13", "IC14")
TIMESTAMP = re.compile(r"\d{4}-\d\d-\d\d[T ][\d:.]+(Z|\+00)")
# These are the columns of IC7 with the times of the like and of the message.
LIKED, CREATED = 3, 6

Path = tuple[int, ...]


class Read(typing.NamedTuple):
    name: str
    parameters: dict[str, int | str]


class Search:
    """Searches breadth-first from one person, with one request for each level."""

    def __init__(self, start: int) -> None:
        self.frontier = {start}
        self.parents: dict[int, list[int]] = {start: []}

    def advance(self, client: System) -> None:
        level: dict[int, list[int]] = {}
        persons: list[Path] = [(person,) for person in sorted(self.frontier)]
        for person, friend in client.select("friends", {"Persons": persons}):
            if int(friend) not in self.parents:
                level.setdefault(int(friend), []).append(int(person))
        self.parents |= level
        self.frontier = set(level)

    def paths_to(self, person: int) -> list[Path]:
        paths = [path for parent in self.parents[person] for path in self.paths_to(parent)]
        return [(*path, person) for path in paths] or [(person,)]


def shortest_paths(client: System, start: int, end: int) -> list[Path]:
    """Advances the end with the smaller frontier, until the two meet or one is exhausted."""
    forward, backward = Search(start), Search(end)
    while forward.frontier and backward.frontier and not forward.frontier & backward.frontier:
        min(forward, backward, key=lambda search: len(search.frontier)).advance(client)
    return [
        head[:-1] + tail[::-1]
        for middle in forward.frontier & backward.frontier
        for head in forward.paths_to(middle)
        for tail in backward.paths_to(middle)
    ]


def weighted_paths(client: System, paths: list[Path]) -> Rows:
    def edges(path: Path) -> list[Path]:
        return [*itertools.pairwise(path), *itertools.pairwise(reversed(path))]

    halves: collections.Counter[Path] = collections.Counter()
    if pairs := sorted({edge for path in paths for edge in edges(path)}):
        for person, other, count in client.select("replies", {"Pairs": pairs}):
            halves[int(person), int(other)] += int(count)
    weights = {path: sum(halves[edge] for edge in edges(path)) / 2 for path in paths}
    ranked = sorted(paths, key=lambda path: (-weights[path], path))
    return [[" ".join(map(str, path)), f"{weights[path]:.1f}"] for path in ranked]


def canonical(field: str) -> str:
    """Gives timestamps one format, and sorts the members of a set."""
    if TIMESTAMP.fullmatch(field):
        return datetime.datetime.fromisoformat(field).isoformat()
    return "|".join(sorted(field.split("|")))


def answer(client: System, read: Read) -> Rows:
    if read.name in PATH_READS:
        start, end = int(read.parameters["Person"]), int(read.parameters["OtherPerson"])
        with client.snapshot():
            paths = shortest_paths(client, start, end)
            if read.name == "IC14":
                return weighted_paths(client, paths)
        return [[str(len(paths[0]) - 1 if paths else -1)]]
    rows = [list(map(canonical, row)) for row in client.select(read.name, read.parameters)]
    if read.name == "IC7":
        for row in rows:
            liked, created = map(datetime.datetime.fromisoformat, (row[LIKED], row[CREATED]))
            row[CREATED] = str((liked - created) // datetime.timedelta(minutes=1))
    return rows
