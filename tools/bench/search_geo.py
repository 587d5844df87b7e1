#!/usr/bin/env python3
"""Compares the processor time of spatial searches on one node with that of PostGIS.

    tools/bench/search_geo.py --quadraft bazel-bin/tools/quadraft [--points 100000]

Both load the same points and polygons, and index them. Half of the points lie in towns, and the
rest are spread over a region of 20 by 10 degrees. Both then count the points in boxes and circles
of several sizes, and the pairs of a polygon and a point inside it.

With --coordinates, QuadRaft stores each point as wgs84_pos:lat and wgs84_pos:long, which are decimals,
floats or plain strings, and answers Jena's searches. There is no join then.

The counts must agree, or the exit code is 1. The goal for each ratio is at most 1. Without
--quadraft, only PostGIS runs.
"""

import argparse
import contextlib
import math
import os
import pathlib
import random
import statistics
import typing
from collections.abc import Callable

from harness import Arguments, Cluster, await_quiet, cpu_seconds, require, run_checks, say, temporary_folder
from lib.postgres import Postgres, find_extended_programs
from lib.suites import QUIET_SECONDS_MAX

WEST, SOUTH, WIDTH, HEIGHT = 0, 42, 20, 10
TOWNS = 200
TOWN_DEGREES = 0.1
POINTS_PER_POLYGON = 100
BOX_DEGREES = (0.05, 0.2, 1.0)
CIRCLE_METRES = (2000, 10_000, 50_000)
WKT = "<http://www.opengis.net/ont/geosparql#wktLiteral>"
COUNT = "PREFIX geof: <http://www.opengis.net/def/function/geosparql/> SELECT (COUNT(*) AS ?n)"
WGS84 = "http://www.w3.org/2003/01/geo/wgs84_pos#"
JENA = "http://jena.apache.org/spatial#"
COORDINATE_TYPES = ("^^<http://www.w3.org/2001/XMLSchema#decimal>", "^^<http://www.w3.org/2001/XMLSchema#float>", "")


class Search(typing.NamedTuple):
    sparql: str
    sql: str
    jena: str = ""


class System(typing.NamedTuple):
    ask: Callable[[Search], int]
    pids: list[int]


class Places:
    def __init__(self, seed: int) -> None:
        self.random = random.Random(seed)
        self.towns = [self.anywhere() for _ in range(TOWNS)]

    def anywhere(self) -> tuple[float, float]:
        return WEST + WIDTH * self.random.random(), SOUTH + HEIGHT * self.random.random()

    def position(self) -> tuple[float, float]:
        if self.random.random() < 0.5:
            return self.anywhere()
        x, y = self.random.choice(self.towns)
        return self.random.gauss(x, TOWN_DEGREES), self.random.gauss(y, TOWN_DEGREES)

    def point(self) -> str:
        return "POINT(%.6f %.6f)" % self.position()

    def polygon(self) -> str:
        """Returns a star of 8 to 40 corners, which is about 15 km wide."""
        (x, y), count = self.anywhere(), self.random.randint(8, 40)
        corners = []
        for number in range(count):
            angle, radius = 2 * math.pi * number / count, self.random.uniform(0.05, 0.11)
            corners.append((x + radius * math.cos(angle), y + radius * math.sin(angle)))
        return polygon_text(corners)

    def box(self, degrees: float) -> Search:
        x, y = self.position()
        box = polygon_text([(x, y), (x + degrees, y), (x + degrees, y + degrees), (x, y + degrees)])
        return Search(
            f'{COUNT} {{ ?s <urn:point> ?p FILTER geof:sfWithin(?p, "{box}"^^{WKT}) }}',
            f"SELECT count(*) FROM points WHERE ST_Within(shape, 'SRID=4326;{box}')",
            f"{COUNT} {{ ?s <{JENA}withinBox> ({y:.7f} {x:.7f} {y + degrees:.7f} {x + degrees:.7f}) }}",
        )

    def circle(self, metres: int) -> Search:
        middle = self.point()
        x, y = coordinates_of(middle)
        distance = f'geof:metricDistance(?p, "{middle}"^^{WKT})'
        return Search(
            f"{COUNT} {{ ?s <urn:point> ?p FILTER({distance} <= {metres}) }}",
            f"SELECT count(*) FROM places WHERE ST_DWithin(shape, '{middle}'::geography, {metres})",
            f"{COUNT} {{ ?s <{JENA}nearby> ({y} {x} {metres / 1000}) }}",
        )


JOIN = Search(
    f"{COUNT} {{ ?r <urn:polygon> ?a . ?s <urn:point> ?p FILTER geof:sfWithin(?p, ?a) }}",
    "SELECT count(*) FROM polygons JOIN points ON ST_Contains(polygons.shape, points.shape)",
)


def coordinates_of(point: str) -> list[str]:
    return point.removeprefix("POINT(").removesuffix(")").split()


def polygon_text(corners: list[tuple[float, float]]) -> str:
    return "POLYGON((%s))" % ",".join("%.7f %.7f" % corner for corner in [*corners, corners[0]])


def load_postgis(
    stack: contextlib.ExitStack, programs: pathlib.Path, points: list[str], polygons: list[str]
) -> System:
    """Boxes and the join use the type `geometry`. Circles need `geography` for their metres."""
    server = Postgres(stack, programs.resolve())
    server.execute("CREATE EXTENSION postgis")
    tables = (
        ("points", "geometry(Point, 4326)", points),
        ("places", "geography(Point, 4326)", points),
        ("polygons", "geometry(Polygon, 4326)", polygons),
    )
    for table, kind, texts in tables:
        server.execute(f"CREATE UNLOGGED TABLE {table} (id int, shape {kind})")
        server.copy(table, ((str(n), f"SRID=4326;{text}") for n, text in enumerate(texts)))
        server.execute(f"CREATE INDEX ON {table} USING gist (shape)")
        server.execute(f"VACUUM ANALYZE {table}")
    return System(lambda search: int(server.execute(search.sql)[0][0]), server.pids())


def load_quadraft(
    stack: contextlib.ExitStack, options: argparse.Namespace, points: list[str], polygons: list[str]
) -> System:
    data = temporary_folder(stack) / "places.nt"
    with open(data, "w", encoding="utf-8") as file:
        for kind, texts in (("point", points), ("polygon", polygons)):
            for number, text in enumerate(texts):
                if kind == "point" and options.coordinates:
                    datatype = COORDINATE_TYPES[number % len(COORDINATE_TYPES)]
                    for axis, degrees in zip(("long", "lat"), coordinates_of(text), strict=True):
                        file.write(f'<urn:point:{number}> <{WGS84}{axis}> "{degrees}"{datatype} .\n')
                else:
                    file.write(f'<urn:{kind}:{number}> <urn:{kind}> "{text}"^^{WKT} .\n')
    cluster = Cluster(stack, options.quadraft).found(1)
    cluster.await_formats()
    cluster.load(data)
    cluster.cli("index", "create", "places", "--geo")
    cluster.cli("index", "verify", "places")
    return System(
        lambda search: int(cluster.select(1, search.jena if options.coordinates else search.sparql)[0][0]), cluster.pids()
    )


def measure(system: System, searches: list[Search]) -> tuple[list[int], float]:
    """Returns the counts, and the mean milliseconds of processor time in a second run."""
    counts = [system.ask(search) for search in searches]
    before = sum(cpu_seconds(system.pids).values())
    require(counts == [system.ask(search) for search in searches], "a count has changed")
    return counts, 1000 * (sum(cpu_seconds(system.pids).values()) - before) / len(searches)


def compare(title: str, searches: list[Search], postgis: System, quadraft: System | None) -> float:
    """Prints a row of the table, and returns its ratio."""
    expected, base = measure(postgis, searches)
    row = f"{title:18} {statistics.mean(expected):10,.0f} {base:9.2f} ms"
    if quadraft is None:
        say(row)
        return math.nan
    counts, milliseconds = measure(quadraft, searches)
    for search, count, wanted in zip(searches, counts, expected, strict=True):
        require(count == wanted, f"the count is {count}, but {wanted} in PostGIS: {search.sparql}")
    say(f"{row} {milliseconds:9.2f} ms {milliseconds / base:6.2f}")
    return milliseconds / base


def benchmark(stack: contextlib.ExitStack, options: argparse.Namespace) -> None:
    places = Places(options.seed)
    points = [places.point() for _ in range(options.points)]
    polygons = [places.polygon() for _ in range(options.points // POINTS_PER_POLYGON)]
    postgis = load_postgis(stack, options.postgis, points, polygons)
    quadraft = load_quadraft(stack, options, points, polygons) if options.quadraft else None
    await_quiet(postgis.pids + (quadraft.pids if quadraft else []), options.settle)
    draws = range(options.draws)
    groups = {
        "boxes": {f"box of {d} deg": [places.box(d) for _ in draws] for d in BOX_DEGREES},
        "circles": {f"circle of {m} m": [places.circle(m) for _ in draws] for m in CIRCLE_METRES},
    }
    if not options.coordinates:
        groups["the join"] = {"join": [JOIN]}
    say(f"The data has {len(points):,} points and {len(polygons):,} polygons.")
    say(f"{'search':18} {'mean count':>10} {'PostGIS':>12} {'QuadRaft':>12} {'ratio':>6}")
    ratios = {
        name: [compare(title, searches, postgis, quadraft) for title, searches in group.items()]
        for name, group in groups.items()
    }
    if quadraft:
        means = (f"{statistics.geometric_mean(each):.2f} for {name}" for name, each in ratios.items())
        say(f"All counts agree. The ratios of processor time are {', '.join(means)}.")


def main() -> None:
    parser = Arguments(__doc__, seed=1, settle=QUIET_SECONDS_MAX)
    parser.add("--quadraft", help="the program")
    found = find_extended_programs("postgis")
    parser.add("--postgis", type=pathlib.Path, default=found, help="the folder with its initdb")
    parser.add("--points", type=int, default=1_000_000, help="with a polygon for each 100 (1,000,000)")
    parser.add("--draws", type=int, default=50, help="the boxes and circles of each size (50)")
    parser.add("--coordinates", action="store_true", help="stores the points as latitudes and longitudes")
    options = parser.parse(points=POINTS_PER_POLYGON, draws=1)
    if not options.postgis and "TEST_TMPDIR" in os.environ and os.environ.get("CI") != "true":
        say("SKIPPED: PostGIS is not installed")
        return
    require(options.postgis, 'PostGIS is missing; eval "$(tools/test_services)" or give --postgis')
    with contextlib.ExitStack() as stack:
        benchmark(stack, options)


if __name__ == "__main__":
    run_checks(main)
