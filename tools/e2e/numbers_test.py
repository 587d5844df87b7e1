"""Judges a node's integers, decimals and years with Python's decimal module.

Usage: numbers_test.py URL

The rules are those under "Numbers" in docs/functions.md.
"""

import decimal
import pathlib
import random
import sys
import unittest
import urllib.parse
from decimal import Decimal
from typing import Callable

sys.path.append(str(pathlib.Path(__file__).parents[1] / "bench"))
from harness import Answer, Client  # noqa: E402

URL = sys.argv[1]
PREFIXES = (
    "PREFIX : <urn:n:> PREFIX xsd: <http://www.w3.org/2001/XMLSchema#> "
    "PREFIX fn: <http://www.w3.org/2005/xpath-functions#> "
)
RESULT = decimal.Context(prec=100, rounding=decimal.ROUND_HALF_EVEN)
# Python's operators are exact for every number of this test.
decimal.setcontext(decimal.Context(prec=2000))

EDGES = [
    "0", "1", "3", "-7", "0.5", "-2.5", "1000.0", "0.001", "30000000000",
    "0.00001157407407407407407407407407407407",
    "0.00000000000000000000000000166053878283",
    "1000000000000000000000", "1000000000000000000000000", "0.000000000000001",
    str(2**127 - 1), str(2**127), str(-(2**127)), str(-(2**127) - 1), str(2**256 - 1),
    "1." + "0" * 60 + "1", "1." + "0" * 60 + "2", "-0." + "9" * 120,
    "+000" + "12" * 25 + ".500", "-" + "3" * 45 + ".5", "." + "0" * 400 + "1", "1" + "0" * 400,
]  # fmt: skip
YEARS = [-999999999999, -300000000000, -13798000000, -4540000000, -44, 1969, 12020, 999999999999]


def send(kind: str, text: str) -> Answer:
    accept = {"Accept": "application/sparql-results+json"} if kind == "query" else {}
    with Client(URL, {"Content-Type": "application/x-www-form-urlencoded"}) as client:
        return client.call("POST", "/sparql", urllib.parse.urlencode({kind: PREFIXES + text}), accept).must()


def select(text: str) -> list[list[str]]:
    """Returns the lexical forms of each row. An unbound variable has the text 'unbound'."""
    answer = send("query", text).json()
    return [
        [row[name]["value"] if name in row else "unbound" for name in answer["head"]["vars"]]
        for row in answer["results"]["bindings"]
    ]


def column(text: str) -> list[str]:
    return [row[0] for row in select(text)]


def canonical(number: Decimal) -> str:
    return format(number.normalize(), "f") if number else "0"


def quotient(a: Decimal, b: Decimal) -> str:
    if not b:
        return "unbound"
    exact = a / b
    if RESULT.plus(exact) == exact:
        return canonical(exact)
    digits = min(max(exact.adjusted() + 1 + 18, 34), 100)
    return canonical(decimal.Context(prec=digits).divide(a, b))


def random_number(draw: random.Random) -> str:
    def digits() -> str:
        return "".join(draw.choices(draw.choice(["0123456789", "09"]), k=draw.randint(1, 48)))

    shape = draw.choice(["{0}", "{0}.{1}", "0.{1}", "0." + "0" * 30 + "{1}"])
    return draw.choice(["", "-"]) + shape.format(digits(), digits())


def store(predicate: str, literals: list[str]) -> None:
    quads = " ".join(f":{predicate}{i} :{predicate} {text} ." for i, text in enumerate(literals))
    send("update", f"INSERT DATA {{ {quads} }}")


def moment(year: int) -> str:
    return f"{'-' if year < 0 else ''}{abs(year):04}-01-01T00:00:00Z"


class NumbersTest(unittest.TestCase):
    few: list[str]
    many: list[str]

    @classmethod
    def setUpClass(cls) -> None:
        draw = random.Random(1)
        cls.few = EDGES + [random_number(draw) for _ in range(20)]
        # Most of these are small, so that the columnar paths meet long numbers among their own.
        cls.many = [str(Decimal(draw.randint(-900, 900)) / 8) for _ in range(500)]
        cls.many += [text for text in cls.few if len(text) < 50 or "." not in text and len(text) < 60]
        store("few", cls.few)
        store("many", cls.many)
        store("when", [f'"{moment(year)}"^^xsd:dateTime' for year in YEARS])

    def test_stored_terms_keep_their_spelling_and_are_numbers(self) -> None:
        self.assertCountEqual(column("SELECT ?v { ?s :few ?v FILTER(isNumeric(?v)) }"), self.few)

    def test_operators(self) -> None:
        rows = select(
            "SELECT ?a ?b (?a + ?b AS ?sum) (?a - ?b AS ?difference) (?a * ?b AS ?product) "
            "(?a / ?b AS ?quotient) (?a < ?b AS ?less) (?a = ?b AS ?equal) { ?s :few ?a . ?t :few ?b }"
        )
        self.assertEqual(len(rows), len(self.few) ** 2)
        for row in rows:
            a, b = Decimal(row[0]), Decimal(row[1])
            rounded = [canonical(RESULT.plus(exact)) for exact in (a + b, a - b, a * b)]
            truths = [str(a < b).lower(), str(a == b).lower()]
            self.assertEqual(row[2:], [*rounded, quotient(a, b), *truths], row[:2])

    def test_functions_and_casts(self) -> None:
        def to(places: int, mode: str) -> Callable[[Decimal], Decimal]:
            return lambda v: v.quantize(Decimal(1).scaleb(-places), mode)

        expected: dict[str, Callable[[Decimal], Decimal]] = {
            "-?v": lambda v: -v,
            "ABS(?v)": abs,
            "FLOOR(?v)": to(0, decimal.ROUND_FLOOR),
            "CEIL(?v)": to(0, decimal.ROUND_CEILING),
            "ROUND(?v)": lambda v: to(0, decimal.ROUND_FLOOR)(v + Decimal("0.5")),
            "fn:round-half-to-even(?v, 40)": to(40, decimal.ROUND_HALF_EVEN),
            "fn:round-half-to-even(?v, -3)": to(-3, decimal.ROUND_HALF_EVEN),
            "xsd:integer(?v)": to(0, decimal.ROUND_DOWN),
            "xsd:decimal(STR(?v))": lambda v: v,
            "xsd:string(?v)": lambda v: v,
        }
        for call, function in expected.items():
            for text, result in select(f"SELECT ?v ({call} AS ?r) {{ ?s :few ?v }}"):
                self.assertEqual(result, canonical(function(Decimal(text))), (call, text))
        for text, result in select("SELECT ?v (xsd:double(?v) AS ?r) { ?s :few ?v }"):
            self.assertEqual(float(result), float(text), text)

    def test_order_and_aggregates(self) -> None:
        for name, texts in ("few", self.few), ("many", self.many):
            values = sorted(map(Decimal, texts))
            pattern = f"{{ ?s :{name} ?v }}"
            ordered = column(f"SELECT ?v {pattern} ORDER BY ?v")
            self.assertEqual(list(map(Decimal, ordered)), values)
            top = column(f"SELECT ?v {pattern} ORDER BY DESC(?v) LIMIT 9")
            self.assertEqual(list(map(Decimal, top)), values[:-10:-1])
            [row] = select(f"SELECT (MIN(?v) AS ?a) (MAX(?v) AS ?b) (MEDIAN(?v) AS ?c) {pattern}")
            middle = RESULT.plus((values[(len(values) - 1) // 2] + values[len(values) // 2]) / 2)
            self.assertEqual(list(map(Decimal, row)), [values[0], values[-1], middle])

    def test_sum_and_average(self) -> None:
        values = [Decimal(text) for text in self.many]
        total = sum(values, Decimal(0))
        self.assertEqual(RESULT.plus(total), total, "the sum must not depend on its order")
        self.assertEqual(
            select("SELECT (SUM(?v) AS ?sum) (AVG(?v) AS ?average) { ?s :many ?v }"),
            [[canonical(total), quotient(total, Decimal(len(values)))]],
        )

    def test_filters(self) -> None:
        for bound in "1", "-2.5", str(2**127), "0." + "9" * 50, "1." + "0" * 50 + "1":
            found = column(f"SELECT ?v {{ ?s :many ?v FILTER(?v < {bound}) }}")
            self.assertCountEqual(found, [v for v in self.many if Decimal(v) < Decimal(bound)], bound)

    def test_sort_on_disk(self) -> None:
        query = "SELECT ?a { ?s :few ?a . ?t :many ?b } ORDER BY ?a ?b"
        expected = sorted(map(Decimal, self.few * len(self.many)))
        self.assertEqual(list(map(Decimal, column(query))), expected)

    def test_years(self) -> None:
        moments = [moment(year) for year in YEARS]
        self.assertEqual(column("SELECT ?d { ?s :when ?d } ORDER BY ?d"), moments)
        self.assertEqual(
            select("SELECT (MIN(?d) AS ?a) (MAX(?d) AS ?b) (SUM(YEAR(?d)) AS ?c) { ?s :when ?d }"),
            [[moments[0], moments[-1], str(sum(YEARS))]],
        )
        before = column(f'SELECT ?d {{ ?s :when ?d FILTER(?d < "{moment(1969)}"^^xsd:dateTime) }}')
        self.assertCountEqual(before, moments[:5])
        there_and_back = "SELECT ?b (?a + (?b - ?a) AS ?c) { ?s :when ?a . ?t :when ?b }"
        for end, reached in select(there_and_back):
            self.assertEqual(reached, end)


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
