#!/usr/bin/env python3
"""figures.txt fits the manual, and figures.py changes exactly the measured numbers."""

import pathlib
import tempfile
import unittest
import unittest.mock

import figures
from harness import Failure
from lib.ratio_chart import Ratio, ratio_chart

PAGE = '```sh not-run="benchmark"\n%s\n```\n| rate | %s | 7 |\nat best%s\n'
RULES = ["page page.md", "run echo", "rate {a} #; {a} => rate | {max(all_a)}", "=> at best{a:7}"]


class FiguresTest(unittest.TestCase):
    def test_the_pages_have_all_commands_and_places(self):
        for name, lines in figures.read_groups().items():
            figures.Group(name, lines, None).renew()

    def renewed(self, command, rules, rate="1.0"):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.page = self.folder / "page.md"
        self.page.write_text(PAGE % (command, rate, "    2.5"))
        self.enterContext(unittest.mock.patch.object(figures, "ROOT", self.folder))
        figures.Group("group", rules, self.folder).renew()
        return self.page.read_text()

    def test_numbers_keep_their_form(self):
        command = "echo 'rate 1,234.56 9; 0.004'"
        self.assertEqual(self.renewed(command, RULES), PAGE % (command, "1,234.6", "  0.004"))

    def test_a_failed_group_changes_nothing(self):
        works = "echo 'rate 3 4; 5'"
        for command, rule in ((works + "; false", ""), (works, "absent {b}"), (works, "=> absent {a}"), (works, "=> | {a}")):
            self.assertRaises(Failure, self.renewed, command, [*RULES, rule])
            self.assertEqual(self.page.read_text(), PAGE % (command, "1.0", "    2.5"))

    def test_a_range_is_that_of_each_rounds_own_ratio(self):
        # The rounds give 1 / 1, 4 / 2 and 9 / 3.
        command = "echo >>count; n=$(wc -l <count); echo $((n * n)) $n"
        rules = ["page page.md", "rounds 3", "run echo", "{a} {b} => rate | {a / b:range}"]
        self.assertEqual(self.renewed(command, rules, "9.0 (9.0 to 9.0)"), PAGE % (command, "2.0 (1.0 to 3.0)", "    2.5"))
        figures.Group("group", rules, self.folder).renew()
        self.assertEqual((self.folder / "count").read_text(), 3 * "\n", "a second run repeats no command")
        self.assertRaises(Failure, self.renewed, command, [rule for rule in rules if rule != "rounds 3"], "9.0 (9.0 to 9.0)")

    def test_a_version_is_copied_as_text(self):
        command, rules = "echo Version: 3.10.0", ["page page.md", "run echo", "Version: {v:text} => rate | {v:text}"]
        self.assertEqual(self.renewed(command, rules, "3.4.23"), PAGE % (command, "3.10.0", "    2.5"))

    def test_the_chart_follows_the_page(self):
        rules = ["page page.md", "heading CPU time", "time a loss => rate | {:range}", "speed a win => at best {}", "chart chart.svg"]
        self.renewed("", rules, "4.0 (2.0 to 8.0)")
        chart = (self.folder / "chart.svg").read_text()
        self.assertEqual(chart, ratio_chart(["CPU time", Ratio("a loss", 0.25, 0.125, 0.5), Ratio("a win", 2.5, 2.5, 2.5)]))
        self.assertRegex(chart, "(?s)>CPU time<.*>a loss<.*>0.25<.*>a win<.*>2.5<")
        figures.Group("group", rules, None).renew()
        self.page.write_text(self.page.read_text().replace("2.5", "2.6"))
        self.assertRaises(Failure, figures.Group("group", rules, None).renew)


if __name__ == "__main__":
    unittest.main()
