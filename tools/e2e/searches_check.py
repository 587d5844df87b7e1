"""The client of searches_test.sh.

  searches_check.py write DATA.nq
  searches_check.py compare URL URL... [--until FILE]
  searches_check.py transact URL
"""
import concurrent.futures
import itertools
import os
import pathlib
import random
import sys
import urllib.parse

sys.path.append(str(pathlib.Path(__file__).parents[1] / "bench"))
from harness import Answer, Client, insist  # noqa: E402

GEO = "http://www.opengis.net/ont/geosparql#"
PREFIXES = f"""PREFIX : <urn:> PREFIX text: <http://jena.apache.org/text#> PREFIX qr: <urn:quadraft:> PREFIX geo: <{GEO}>
PREFIX geof: <http://www.opengis.net/def/function/geosparql/> PREFIX spatial: <http://jena.apache.org/spatial#> """
WORDS = [a + b + c for a in "bdfklm" for b in ("ar", "el", "is", "on") for c in ("", "s", "ing", "ter")]
ITEMS, AREAS, RACES, RACERS = 6000, 40, 40, 4


def vector(draw: random.Random) -> str:
    return '"[' + ",".join(f"{draw.gauss(0, 1):.4f}" for _ in range(8)) + ']"^^<urn:quadraft:vector>'


def box(draw: random.Random) -> str:
    w, s = draw.uniform(0, 9), draw.uniform(40, 49)
    return f'"POLYGON(({w} {s},{w + 1} {s},{w + 1} {s + 1},{w} {s + 1},{w} {s}))"^^<{GEO}wktLiteral>'


def words(draw: random.Random, most: int) -> list[str]:
    return [WORDS[int(len(WORDS) * draw.random() ** 2)] for _ in range(draw.randint(1, most))]


def write(path: str) -> None:
    draw = random.Random(58)
    with open(path, "w") as data:
        for i in range(ITEMS):
            item, graph = f"<urn:item{i}>", "<urn:g> " if i % 5 == 0 else ""
            print(f'{item} <urn:text> "{" ".join(words(draw, 6))}"@en {graph}.', file=data)
            print(f"{item} <urn:kind> <urn:kind{i % 7}> .\n{item} <urn:vector> {vector(draw)} .", file=data)
            print(f"{item} <{GEO}hasGeometry> <urn:point{i}> .", file=data)
            print(f'<urn:point{i}> <{GEO}asWKT> "POINT({draw.uniform(0, 10):.5f} {draw.uniform(40, 50):.5f})"^^<{GEO}wktLiteral> .', file=data)
        for i in range(AREAS):
            print(f"<urn:area{i}> <urn:outline> {box(draw)} .", file=data)


def searches(draw: random.Random) -> list[str]:
    return [
        f"SELECT * {{ (?s ?score ?o) text:query (:text '{' '.join(words(draw, 3))}' 10) }}",
        f"SELECT * {{ GRAPH ?g {{ (?s ?score) text:query (:text '{' '.join(words(draw, 3))}' 25) }} ?s :kind ?k }}",
        f"SELECT ?k (COUNT(*) AS ?n) {{ ?s text:query (:text '{draw.choice(WORDS)[:2]}*') ; :kind ?k }} GROUP BY ?k",
        f"SELECT ?s {{ ?s geo:hasGeometry/geo:asWKT ?w FILTER geof:sfWithin(?w, {box(draw)}) }}",
        f"SELECT ?s {{ ?s spatial:nearby ({draw.uniform(41, 49):.3f} {draw.uniform(1, 9):.3f} 60 "
        "<http://www.opengis.net/def/uom/OGC/1.0/kilometre> 5) }",
        f"SELECT ?w {{ :area{draw.randrange(AREAS)} :outline ?a . ?p geo:asWKT ?w FILTER geof:sfContains(?a, ?w) }}",
        f"SELECT * {{ (?s ?score) qr:nearest (:vector {vector(draw)} 10) }}",
        f"SELECT ?s {{ ?s :kind :kind3 ; :vector ?v }} ORDER BY DESC(qr:cosine(?v, {vector(draw)})) LIMIT 5",
    ]


def send(url: str, path: str, transaction: str = "", **form: str) -> Answer:
    headers = {"Accept": "text/csv, */*;q=0.1", "Content-Type": "application/x-www-form-urlencoded"}
    with Client(url, {"Quadraft-Transaction": transaction} if transaction else {}, timeout=120) as client:
        return client.call("POST", path, urllib.parse.urlencode(form), headers)


def ask(url: str, query: str, transaction: str = "", at: str = "") -> list[str]:
    answer = send(url, "/sparql" + (f"?at={at}" if at else ""), transaction, query=PREFIXES + query)
    return sorted(answer.must(200).text.splitlines()[1:])


def update(url: str, text: str, transaction: str = "") -> str:
    return send(url, "/sparql", transaction, update=PREFIXES + text).must(200, 204).headers.get("quadraft-timestamp", "")


def compare(urls: list[str], until: str) -> None:
    compared = rows = 0
    for seed in itertools.count():
        for query in searches(random.Random(seed)):
            expected = ask(urls[0], query)
            assert expected, f"no rows for {query}"
            for url in urls[1:]:
                got = ask(url, query)
                assert got == expected, f"{url} has {got[:12]} instead of {expected[:12]} for {query}"
            compared, rows = compared + 1, rows + len(expected)
        if not until or os.path.exists(until):
            print(f"{compared} searches with {rows} rows are equal on {len(urls)} nodes")
            return


def begin(url: str) -> str:
    return send(url, "/transactions").json()["transaction"]


def transact(url: str) -> None:
    def found(word: str, transaction: str = "", at: str = "") -> list[str]:
        return ask(url, f"SELECT ?s {{ ?s text:query (:text '{word}' 5) }}", transaction, at)

    def insert_unless_found(race_and_racer: tuple[int, int]) -> None:
        word = f"race{race_and_racer[0]}"
        text = (f"INSERT {{ :{word}-{race_and_racer[1]} :text '{word}' }} "
                f"WHERE {{ FILTER NOT EXISTS {{ ?s text:query (:text '{word}') }} }}")
        insist(lambda: send(url, "/sparql", update=PREFIXES + text), [409], pause=0).must(200)

    with concurrent.futures.ThreadPoolExecutor(RACERS) as pool:
        list(pool.map(insert_unless_found, itertools.product(range(RACES), range(RACERS))))
    for race in range(RACES):
        assert len(found(f"race{race}")) == 1, f"race {race} has the winners {found(f'race{race}')}"

    before = update(url, "INSERT DATA { :old :text 'zebra' }")
    first, second = begin(url), begin(url)
    assert found("okapi", first) == found("okapi", second) == []
    update(url, "DELETE DATA { :old :text 'zebra' } ; INSERT DATA { :first :text 'okapi' }", first)
    update(url, "INSERT DATA { :second :text 'okapi' }", second)
    assert found("okapi zebra", first) == ["urn:first"] and found("okapi zebra") == ["urn:old"]
    assert send(url, f"/transactions/{first}/commit").status == 200
    assert send(url, f"/transactions/{second}/commit").status == 409, "a phantom has gone unnoticed"
    assert found("okapi zebra") == ["urn:first"] and found("okapi zebra", at=before) == ["urn:old"]
    update(url, "DELETE { ?s :text ?o } WHERE { (?s ?score ?o) text:query (:text 'race* okapi') }")
    print(f"{RACES} races of {RACERS} updates each have one winner")


if __name__ == "__main__":
    if sys.argv[1] == "write":
        write(sys.argv[2])
    elif sys.argv[1] == "transact":
        transact(sys.argv[2])
    elif "--until" in sys.argv:
        compare(sys.argv[2:-2], sys.argv[-1])
    else:
        compare(sys.argv[2:], "")
