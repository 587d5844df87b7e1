#!/usr/bin/env python3
"""Compares a node's transformations and measures in other reference systems with those of PostGIS.

    tools/bench/geo_systems.py --quadraft bazel-bin/tools/quadraft

Each system gets random triangles and points in its area. The table has the largest difference of a
position after a transformation in each direction, and the largest relative difference of a measure.
PostGIS measures in the plane where the projection is true to scale, and otherwise on the ellipsoid.
"""

import contextlib
import math
import pathlib
import random
import re

from harness import Arguments, Cluster, require, run_checks, running, say, skip
from lib.postgres import Postgres, find_extended_programs

# Each system has a longitude and a latitude in its area, whether the EPSG puts north first, and the
# metres in its unit if it is measured in its plane.
SYSTEMS: dict[int, tuple[float, float, bool, float | None]] = {
    28992: (5.4, 52.1, False, 1),
    25832: (9.0, 51.0, False, 1),
    27700: (-1.5, 53.0, False, 1),
    2056: (8.2, 46.8, False, 1),
    2154: (2.5, 46.5, False, 1),
    2180: (19.0, 52.0, True, 1),
    2263: (-73.5, 40.8, False, 1200 / 3937),
    32756: (151.2, -33.8, False, 1),
    3857: (10.7, 59.9, False, None),
    3035: (14.0, 48.0, True, None),
    4258: (12.5, 41.9, True, None),
    4269: (-100.0, 40.0, True, None),
    7844: (133.0, -25.0, True, None),
}
CASES = 40
SPREAD_DEGREES, SIZE_DEGREES = 0.3, 0.02
METRES_PER_DEGREE = 111_000
# The two programs may have other versions of the EPSG's database, and other grids for a datum.
SHIFT_METRES_MAX, MEASURE_ERROR_MAX = 3, 1e-4
BUFFER_METRES = 300
PREFIXES = """PREFIX f: <http://www.opengis.net/def/function/geosparql/>
PREFIX wkt: <http://www.opengis.net/ont/geosparql#wktLiteral> """
CRS84 = "<http://www.opengis.net/def/crs/OGC/1.3/CRS84>"


def position_of(text: str) -> list[float]:
    return [float(number) for number in re.findall(r"[-\d.e+]+", text.split("(")[1])]


def their_rows(server: Postgres, code: int, draw: random.Random) -> list[list[str]]:
    """Returns a point in CRS84, the point and a triangle in the system, and their measures."""
    longitude, latitude, north_first, unit = SYSTEMS[code]
    cases = []
    for _ in range(CASES):
        x, y, px, py = (middle + draw.uniform(-1, 1) * SPREAD_DEGREES for middle in (longitude, latitude) * 2)
        ring = f"{x} {y},{x + SIZE_DEGREES} {y},{x} {y + SIZE_DEGREES},{x} {y}"
        cases.append(f"('SRID=4326;POINT({px} {py})'::geometry, 'SRID=4326;POLYGON(({ring}))'::geometry)")
    p, t = ("p", "t") if unit else ("ST_Transform(p, 4326)::geography", "ST_Transform(t, 4326)::geography")
    scale = unit or 1
    buffer = f"ST_Area(ST_Buffer(p, {BUFFER_METRES / scale}, 16)) * {scale ** 2}"
    return server.execute(
        f"SELECT ST_AsText(degrees), ST_AsText({'ST_FlipCoordinates(p)' if north_first else 'p'}), ST_AsEWKT(t),"
        f" ST_Distance({p}, {t}) * {scale}, ST_Perimeter({t}) * {scale}, ST_Area({t}) * {scale ** 2},"
        f" {buffer if unit else 32 * math.sin(math.pi / 32) * BUFFER_METRES ** 2}"
        f" FROM (SELECT degrees, ST_Transform(degrees, {code}) p, ST_Transform(triangle, {code}) t"
        f" FROM (VALUES {', '.join(cases)}) AS cases (degrees, triangle)) AS projected"
    )


def compare(cluster: Cluster, code: int, rows: list[list[str]]) -> bool:
    system = f"<http://www.opengis.net/def/crs/EPSG/0/{code}>"
    shifts, errors = [], []
    for degrees, point, triangle, *measures in rows:
        p, t = f'"{system} {point}"^^wkt:', f'"{triangle}"^^wkt:'
        calls = [f'f:transform("{degrees}"^^wkt:, {system})', f"f:transform({p}, {CRS84})"]
        calls += [f"f:metricDistance({p}, {t})", f"f:metricPerimeter({t})", f"f:metricArea({t})"]
        calls += [f"f:metricArea(f:metricBuffer({p}, {BUFFER_METRES}))"]
        columns = " ".join(f"({call} AS ?c{n})" for n, call in enumerate(calls))
        there, back, *ours = cluster.select(1, f"{PREFIXES} SELECT {columns} {{}}")[0]
        require(there and back and all(ours), f"a result is unbound for {p} and {t}")
        unit = METRES_PER_DEGREE if all(abs(axis) <= 180 for axis in position_of(point)) else SYSTEMS[code][3] or 1
        shifts.append(math.dist(position_of(there), position_of(point)) * unit)
        shifts.append(math.dist(position_of(back), position_of(degrees)) * METRES_PER_DEGREE)
        pairs = zip(map(float, ours), map(float, measures), strict=True)
        errors += [abs(our - their) / max(our, their, 1e-9) for our, their in pairs]
    say(f"| {code} | {'plane' if SYSTEMS[code][3] else 'ellipsoid'} | {max(shifts):.3f} | {max(errors):.1e} |")
    return max(shifts) <= SHIFT_METRES_MAX and max(errors) <= MEASURE_ERROR_MAX


def main() -> None:
    parser = Arguments(__doc__, "quadraft", seed=1)
    parser.add("--postgis", type=pathlib.Path, default=find_extended_programs("postgis"), help="the folder with initdb")
    options = parser.parse()
    if not options.postgis:
        skip('PostGIS is missing; eval "$(tools/test_services)" or give --postgis')
    draw = random.Random(options.seed)
    say("| EPSG | measured in the | positions differ by, in m | measures differ by |\n| --- | --- | --- | --- |")
    with contextlib.ExitStack() as stack, running(options.quadraft, 1) as cluster:
        server = Postgres(stack, options.postgis.resolve())
        server.execute("CREATE EXTENSION postgis")
        wrong = [code for code in SYSTEMS if not compare(cluster, code, their_rows(server, code, draw))]
    require(not wrong, f"these systems differ: {wrong}")


if __name__ == "__main__":
    run_checks(main)
