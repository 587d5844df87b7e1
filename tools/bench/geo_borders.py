#!/usr/bin/env python3
"""Compares the processor time of finding the countries that touch with that of Shapely.

    tools/bench/geo_borders.py --quadraft Q --countries FILE

FILE is a feature collection in GeoJSON, such as Natural Earth's countries. Run the script with a Python
that has Shapely 2. Both sides begin with the geometries' texts, as a query does, and Shapely is also
timed with parsed ones. The pairs must be equal.
"""

import importlib
import json
import pathlib
import statistics
import time

from harness import Arguments, require, run_checks, running, say, take_turns

QUERY = """SELECT ?a ?b { ?a <urn:outline> ?x . ?b <urn:outline> ?y
  FILTER <http://www.opengis.net/def/function/geosparql/sfTouches>(?x, ?y) }"""
WKT = "<http://www.opengis.net/ont/geosparql#wktLiteral>"
Pairs = set[tuple[int, ...]]


def main() -> None:
    parser = Arguments(__doc__, "quadraft", rounds=5)
    parser.add("--countries", type=pathlib.Path, required=True, metavar="FILE", help="the borders")
    options = parser.parse()
    shapely = importlib.import_module("shapely")
    features = json.loads(options.countries.read_text())["features"]
    shapes = shapely.make_valid([shapely.from_geojson(json.dumps(one["geometry"])) for one in features])
    texts = shapely.to_wkt(shapes, rounding_precision=-1)

    def touching(parsed: object) -> Pairs:
        return set(map(tuple, shapely.STRtree(parsed).query(parsed, predicate="touches").T.tolist()))

    with running(options.quadraft, 1) as cluster:
        triples = (f'<urn:{number}> <urn:outline> "{text}"^^{WKT} .' for number, text in enumerate(texts))
        cluster.update(1, f"INSERT DATA {{ {' '.join(triples)} }}")
        cluster.cli("index", "create", "places", "--geo")
        sides = {
            "QuadRaft": lambda: {tuple(int(iri.removeprefix("urn:")) for iri in row) for row in cluster.select(1, QUERY)},
            "Shapely from texts": lambda: touching(shapely.from_wkt(texts)),
            "Shapely from parsed shapes": lambda: touching(shapes),
        }
        expected = touching(shapes)

        def seconds_of(side: str) -> float:
            clock = cluster.cpu_seconds if side == "QuadRaft" else time.process_time
            before = clock()
            require(sides[side]() == expected, f"{side} has other pairs")
            return clock() - before

        turns = take_turns(list(sides), seconds_of, options.rounds)
        ours, *theirs = (statistics.median(times) for times in turns)
    say(f"{len(texts)} countries have {len(expected)} pairs. Shapely has GEOS {shapely.geos_version_string}.")
    for side, seconds in zip(list(sides)[1:], theirs, strict=True):
        say(f"QuadRaft takes {ours * 1e3:.0f} ms, or {ours / seconds:.1f} times as long as {side}.")


if __name__ == "__main__":
    run_checks(main)
