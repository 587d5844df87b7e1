#!/usr/bin/python3
"""Tests how peers/run compares answers and chooses queries, and runs it once on small data.

    tools/bench/peers/run_test.py bazel-bin/tools/quadraft bazel-bin/tools/bench/generate
"""

import contextlib
import io
import math
import os
import pathlib
import subprocess
import sys
import tempfile
import unittest

import answers
import report
import suites

PLAIN = "SELECT * { ?a ?p ?b }"


class FolderTest(unittest.TestCase):
    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory(dir=os.environ.get("TEST_TMPDIR"))
        self.folder = pathlib.Path(self.enterContext(folder))

    def file(self, name: str, lines: str) -> pathlib.Path:
        """Writes a file with one line for each word of `lines`."""
        (self.folder / name).write_text(lines.replace(" ", "\n") + "\n")
        return self.folder / name


class AnswersTest(FolderTest):
    def difference(self, ours: str, theirs: str, query: str = PLAIN) -> str | None:
        return answers.difference(query, self.file("ours", ours), self.file("theirs", theirs))

    def test_rows_are_multisets(self) -> None:
        self.assertIsNone(self.difference("a,b x,1 y,2", '"b","a" 2,"y" 1,"x"'))
        self.assertEqual(self.difference("a x x y", "a x y y"), "?a = x against ?a = y")
        self.assertEqual(self.difference("a x x", "a x"), "2 rows against 1")
        self.assertEqual(self.difference("a ", "a 0"), "?a = unbound against ?a = 0")
        self.assertEqual(self.difference("a x", "b x"), "the columns a against b")

    def test_values_are_compared_and_not_spellings(self) -> None:
        for ours, theirs in (("2.50", "2.5"), ("1.234567891E6", "1.23457e+06"), ("true", "1"),
                             ("0.333333333333333333", "0.333333333333333"), ("_:x", "nodeID://b1")):
            self.assertIsNone(self.difference(f"a {ours}", f"a {theirs}"), ours)
        for ours, theirs in (("10000000001", "10000000000"), ("1234567.89", "1234567.98"),
                             ("1.2346E6", "1.23457e+06"), ("_:x", "x"), ("false", "1")):
            self.assertIsNotNone(self.difference(f"a {ours}", f"a {theirs}"), ours)

    def test_both_kinds_of_tsv_are_read_like_csv(self) -> None:
        ours = '?a\t?b <urn:x>\t"q\\"\\t\\\\n\\u0041"@en \t"2.50"^^<urn:t> _:x\t'
        tabs = '"a"\t"b" "urn:x"\t"q""\t\\nA" \t2.5 "nodeID://b1"\t'
        self.assertIsNone(self.difference(ours, tabs))
        self.assertIsNone(self.difference(ours, 'a,b urn:x,"q""\t\\nA" ,2.5 _:y,'))
        self.assertEqual(self.difference('?a "x,y"@en', '"a" "x,z"'), "?a = x,y against ?a = x,z")

    def test_rounding_may_change_the_order_of_rows(self) -> None:
        self.assertIsNone(self.difference("a,b 1.0000001,9 1.0000002,8", "a,b 1.0,8 1.0,9"))

    def test_limit_without_order_allows_any_rows(self) -> None:
        self.assertIsNone(self.difference("a x y", "a y z", PLAIN + " LIMIT 2"))
        self.assertIsNotNone(self.difference("a x y", "a y z", PLAIN + " LIMIT 3"))
        self.assertIsNotNone(self.difference("a x y", "a y z", "SELECT * {{SELECT * {} LIMIT 2}}"))
        self.assertIsNotNone(self.difference("a x y", "a y z", PLAIN + " # LIMIT 2"))

    def test_only_ties_at_the_ends_of_a_slice_may_differ(self) -> None:
        query, ours = PLAIN + " ORDER BY DESC(?b) LIMIT 3", "a,b x,3 y,2 z,1"
        self.assertIsNone(self.difference(ours, "a,b x,3 y,2 w,1", query))
        self.assertIsNotNone(self.difference(ours, "a,b x,3 y,2 z,0", query))
        self.assertIsNotNone(self.difference(ours, "a,b w,3 y,2 z,1", query))
        self.assertIsNone(self.difference(ours, "a,b w,3 y,2 z,1", query + " OFFSET 1"))
        self.assertIsNotNone(self.difference(ours, "a,b x,3 w,2 z,1", query + " OFFSET 1"))
        for keys in ("?hidden", "(?b + ?a)"):
            query = f"{PLAIN} ORDER BY {keys} LIMIT 3"
            self.assertIsNotNone(self.difference(ours, "a,b x,3 y,2 w,1", query))

    def test_any_sample_is_accepted(self) -> None:
        query = "SELECT ?a (SAMPLE(?x) AS ?b) { ?a ?p ?x } GROUP BY ?a"
        self.assertIsNone(self.difference("a,b x,1", "a,b x,2", query))
        self.assertIsNotNone(self.difference("a,b x,1", "a,b y,1", query))

    def test_form_is_found_behind_comments_and_prefixes(self) -> None:
        self.assertEqual(answers.form_of("# SELECT\nPREFIX select: <urn:SELECT#> ask {}"), "ASK")


class ReportTest(FolderTest):
    def result(self, name: str, rows: str | None, ms: float) -> report.Result:
        size = None if rows is None else len(rows.split())
        return report.Result(size, ms, "too late", self.file(name, f"a {rows}"))

    def test_only_alike_answers_count(self) -> None:
        cases = [("fast", "x", 1, "x"), ("slow", "x", 16, "x"), ("wrong", "x", 100, "y"),
                 ("cut", "x y z", 100, "x y"), ("late", "x", 100, None)]
        with contextlib.redirect_stdout(io.StringIO()) as output:
            table = report.Report("suite", [report.Peer("Peer", 2, must_agree=False)])
            for name, ours, ms, theirs in cases:
                table.add(name, PLAIN, self.result("o", ours, ms), [self.result("t", theirs, 8)])
            table.finish()
        for line in ("| wrong | 1 | 100.0 | 8.0 | (12.50) |",
                     "- `wrong`: QuadRaft and Peer differ: ?a = x against ?a = y",
                     "- `cut`: Peer cut the answer at 2 rows",
                     "- `late`: Peer failed: too late",
                     "| suite | Peer | 2 of 5 | 0.50 | 1 | 2.00 (slow) |"):
            self.assertIn(line, output.getvalue().splitlines())
        self.assertTrue(table.fine)

    def test_second_mean_omits_large_answers(self) -> None:
        large = " ".join("x" * (report.SMALL_ANSWER_ROWS_MAX + 1))
        with contextlib.redirect_stdout(io.StringIO()) as output:
            table = report.Report("suite", [report.Peer("Peer", math.inf, must_agree=False)])
            for name, rows, ms in (("small", "x", 16), ("large", large, 1)):
                table.add(name, PLAIN, self.result("o", rows, ms), [self.result("t", rows, 8)])
            table.finish()
        every, _, small = output.getvalue().partition("up to 1,000 rows")
        self.assertIn("| suite | Peer | 2 of 2 | 0.50 |", every)
        self.assertIn("| suite | Peer | 1 of 1 | 2.00 |", small)

    def test_spellings_are_compared_with_their_original(self) -> None:
        cases = [("q", "x", 8), ("q~fast", "x", 2), ("q~wrong", "y", 1), ("r~alone", "x", 1)]
        with contextlib.redirect_stdout(io.StringIO()) as output:
            table = report.Report("suite", [])
            for name, rows, ms in cases:
                table.add(name, PLAIN, self.result("o", rows, ms), [])
            table.finish()
        self.assertIn("| q~fast | 8.0 | 2.0 | 4.00 |", output.getvalue())
        self.assertIn("`q~wrong`: the answer differs from that to `q`", output.getvalue())
        self.assertEqual(list(table.spellings), ["q~fast"])
        self.assertFalse(table.fine)

    def test_our_failure_and_a_difference_between_builds_fail_the_run(self) -> None:
        for ours in (None, "y"):
            with contextlib.redirect_stdout(io.StringIO()):
                table = report.Report("suite", [report.Peer("baseline", math.inf, must_agree=True)])
                table.add("q", PLAIN, self.result("o", ours, 1), [self.result("t", "x", 1)])
            self.assertFalse(table.fine)


class SuitesTest(unittest.TestCase):
    def chosen(self, only: str | None, file: str | None = None) -> dict[str, list[str]]:
        with contextlib.redirect_stderr(io.StringIO()):
            chosen = suites.choose(only, file, ["lubm"], lambda _suite, _path: ["Q1", "Q2", "Q12"])
        return {path.stem: names for files in chosen.values() for path, names in files.items()}

    def test_patterns(self) -> None:
        self.assertEqual(self.chosen(None), {"lubm": ["Q1", "Q2", "Q12"]})
        self.assertEqual(list(self.chosen("bsbm")), ["bsbm-explore", "bsbm-bi"])
        self.assertEqual(self.chosen("lubm/Q2|12"), {"lubm": ["Q2", "Q12"]})
        self.assertEqual(self.chosen("(lubm|watdiv)/Q2"), {"lubm": ["Q2"], "watdiv": ["Q2"]})
        self.assertEqual(list(self.chosen("watdiv", "watdiv-stars")), ["watdiv-stars"])

    def test_bad_choices_are_errors(self) -> None:
        for only, file in (("lubm/Q3", None), ("(", None), ("lubm", "no-such-file")):
            self.assertRaises(suites.SelectionError, self.chosen, only, file)


class RunTest(FolderTest):
    quadraft = generate = ""

    def test_changed_shards_answer_like_one_loaded_shard(self) -> None:
        queries = self.folder / "queries.tsv"
        queries.write_text(f"all [Every triple]\t{PLAIN}\nany\tASK {{ ?s ?p ?o }}\n")
        command = [sys.executable, str(suites.HERE / "run"), "--only", "sparqloscope", "--ours"]
        command += ["--file", str(queries), "--triples", "2000", "--runs", "1", "--settle", "0"]
        command += ["--shards", "3", "--change", "--baseline", self.quadraft]
        variables = {"QUADRAFT_BIN": self.quadraft, "QUADRAFT_GENERATE_BIN": self.generate,
                     "QUADRAFT_BENCH_DIR": str(self.folder)}
        done = subprocess.run(
            command, env=os.environ | variables, capture_output=True, text=True, check=False
        )
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertIn("ours changes a tenth", done.stdout)
        self.assertRegex(done.stdout, r"\| all \| 2,\d\d\d \|")
        self.assertIn("| sparqloscope | baseline | 2 of 2 |", done.stdout)


if __name__ == "__main__":
    if len(sys.argv) < 3:
        sys.exit(__doc__)
    RunTest.quadraft, RunTest.generate = (os.path.abspath(path) for path in sys.argv[1:3])
    unittest.main(argv=[sys.argv[0], *sys.argv[3:]])
