#!/usr/bin/env python3
"""Compares GeoSPARQL's tests and measures with those of PostGIS, on generated geometries.

    tools/bench/geo_answers.py --cases bazel-bin/core/geo/peer_cases

All 24 tests must be equal, and metres must agree within 0.5 %, or the exit code is 1. Pairs with a
geometry that PostGIS calls invalid are left out, because its answers for those are not defined. A
collection is tested as the union of its members.

QuadRaft's edges are straight in longitude and latitude, and those of PostGIS's `geography` are
great circles. For distances and buffers, PostGIS therefore gets the edges divided into short ones.
"""

import collections
import contextlib
import os
import pathlib
import subprocess

from harness import Arguments, require, run_checks, say
from lib.postgres import Postgres, find_extended_programs

TOLERANCE = 0.005
# Each test must hold for at least so many pairs.
TRUE_CASES_MIN = 3
# The measures are compared for one pair in so many, because PostGIS takes long for them.
MEASURED_STRIDE = 7
SHOWN_MAX = 20

SIMPLE_FEATURES = "Equals Disjoint Intersects Touches Crosses Within Contains Overlaps".split()
EGENHOFER = {
    "Overlap": "T*T***T**",
    "Covers": "T*TFT*FF*",
    "CoveredBy": "TFF*TFT**",
    "Inside": "TFF*FFT**",
    "Contains": "T*TFF*FF*",
}
RCC8 = {
    "eq": "TFFFTFFFT",
    "dc": "FFTFFTTTT",
    "ec": "FFTFTTTTT",
    "po": "TTTTTTTTT",
    "tppi": "TTTFTTFFT",
    "tpp": "TFFTTFTTT",
    "ntpp": "TFFTFFTTT",
    "ntppi": "TTTFFTFFT",
}
AREAS = "ST_Dimension(a) = 2 AND ST_Dimension(b) = 2"
TESTS = {
    **{f"sf{name}": f"ST_{name}(a, b)" for name in SIMPLE_FEATURES},
    "ehEquals": "ST_Equals(a, b)",
    "ehDisjoint": "ST_Disjoint(a, b)",
    "ehMeet": "ST_Touches(a, b)",
    **{f"eh{name}": f"ST_Relate(a, b, '{pattern}')" for name, pattern in EGENHOFER.items()},
    **{f"rcc8{name}": f"{AREAS} AND ST_Relate(a, b, '{pattern}')" for name, pattern in RCC8.items()},
}
STEP = "ST_MaxDistance(ST_Collect(a, b), ST_Collect(a, b)) / 100 + 1e-9"
# The buffer of `geography` uses a projection that is up to 1 % off, so a closer one is chosen here.
DEGREES = "'+proj=longlat +datum=WGS84'"
LOCAL = "format('+proj=aeqd +datum=WGS84 +lon_0=%s +lat_0=%s', ST_XMin(a), ST_YMin(a))"
MEASURES = {
    "distance": f"ST_Distance(ST_Segmentize(a, {STEP})::geography, ST_Segmentize(b, {STEP})::geography)",
    "length": "ST_Length(ST_CollectionExtract(a, 2)::geography)"
    " + ST_Perimeter(ST_CollectionExtract(a, 3)::geography)",
    "area": "ST_Area(ST_UnaryUnion(a)::geography)",
    "buffer": f"ST_Area(ST_Buffer(ST_Transform(ST_Segmentize(a, 0.01), {DEGREES}, {LOCAL}), 500, 16))",
}
UNION = "CASE WHEN GeometryType({0}) = 'GEOMETRYCOLLECTION' THEN ST_UnaryUnion({0}) ELSE {0} END AS {0}"
UNITED = f"SELECT n, {UNION.format('a')}, {UNION.format('b')} FROM pairs OFFSET 0"
# PostGIS 3.6 sometimes finds a geometry within a collection's areas, but not within the collection.
CONTRADICTS = "ST_Within({0}, ST_CollectionExtract({1}, 3)) AND NOT ST_Within({0}, {1})"
CONTRADICTIONS_MAX = 3
VALID = "ST_IsValid(a, 0) AND ST_IsValid(b, 0)"


def compare_tests(cases: list[list[str]], rows: list[list[str]]) -> list[str]:
    differences = []
    held: collections.Counter[str] = collections.Counter()
    for number, *answers in rows:
        a, b, ours = cases[int(number)][:3]
        theirs = {name for name, answer in zip(TESTS, answers, strict=True) if answer == "t"}
        held.update(theirs)
        if different := theirs ^ set(ours.split()):
            differences.append(f"{sorted(different)} of {a} and {b}")
    say(f"{len(rows) - len(differences):,} of {len(rows):,} pairs agree in all {len(TESTS)} tests.")
    rare = [name for name in TESTS if held[name] < TRUE_CASES_MIN]
    return differences + [f"{name} holds for too few pairs" for name in rare]


def compare_measures(cases: list[list[str]], rows: list[list[str]]) -> list[str]:
    differences = []
    worst = dict.fromkeys(MEASURES, 0.0)
    for number, *answers in rows:
        a, b, _, *ours = cases[int(number)]
        for name, our, their in zip(MEASURES, map(float, ours), map(float, answers), strict=True):
            # Geometries that touch in the plane may lie centimetres apart on great circles.
            if name == "distance" and our == 0 and their < 0.1:
                continue
            error = abs(our - their) / max(our, their, 1e-9)
            worst[name] = max(worst[name], error)
            if error > TOLERANCE:
                differences.append(f"the {name} is {our}, not {their}, for {a} and {b}")
    errors = ", ".join(f"{name} {error:.4%}" for name, error in worst.items())
    say(f"In {len(rows):,} pairs, the largest differences are: {errors}.")
    return differences


def main() -> None:
    parser = Arguments(__doc__)
    parser.add("--cases", required=True, help="the program //core/geo:peer_cases")
    found = find_extended_programs("postgis")
    parser.add("--postgis", type=pathlib.Path, default=found, help="the folder with initdb")
    options = parser.parse()
    if not options.postgis and "TEST_TMPDIR" in os.environ and os.environ.get("CI") != "true":
        say("SKIPPED: PostGIS is not installed")
        return
    require(options.postgis, 'PostGIS is missing; eval "$(tools/test_services)" or give --postgis')
    lines = subprocess.run([options.cases], stdout=subprocess.PIPE, text=True, check=True).stdout
    cases = [line.split("\t") for line in lines.splitlines()]
    with contextlib.ExitStack() as stack:
        server = Postgres(stack, options.postgis.resolve())
        server.execute("CREATE EXTENSION postgis")
        server.execute("CREATE TABLE pairs (n int, a geometry, b geometry)")
        server.copy("pairs", ((str(n), case[0], case[1]) for n, case in enumerate(cases)))
        server.execute(f"DELETE FROM pairs WHERE NOT ({VALID})")
        contradicts = f"{CONTRADICTS.format('a', 'b')} OR {CONTRADICTS.format('b', 'a')}"
        left_out = server.execute(f"DELETE FROM pairs WHERE {contradicts} RETURNING n")
        say(f"Pairs that are left out because PostGIS contradicts itself: {len(left_out)}.")
        require(len(left_out) <= CONTRADICTIONS_MAX, "too many pairs are left out")
        tests = server.execute(f"SELECT n, {', '.join(TESTS.values())} FROM ({UNITED}) AS united")
        measures = server.execute(
            f"SELECT n, {', '.join(MEASURES.values())} FROM pairs WHERE n % {MEASURED_STRIDE} = 0"
        )
    differences = compare_tests(cases, tests) + compare_measures(cases, measures)
    require(not differences, "\n".join([f"{len(differences)} differences", *differences[:SHOWN_MAX]]))


if __name__ == "__main__":
    run_checks(main)
