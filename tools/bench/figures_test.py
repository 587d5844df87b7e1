#!/usr/bin/env python3
"""figures.txt fits the manual, and figures.py changes exactly the measured numbers."""

import pathlib
import tempfile
import unittest
import unittest.mock

import figures
from harness import Failure

PAGE = '```sh not-run="benchmark"\n%s\n```\n| rate | %s | 7 |\nat best%s\n'
RULES = ["page page.md", "run echo", "rate {a} #; {a} => rate | {max(all_a)}", "=> at best{a:7}"]


class FiguresTest(unittest.TestCase):
    def test_the_pages_have_all_commands_and_places(self):
        for name, lines in figures.read_groups().items():
            figures.renew(name, lines, None)

    def renewed(self, command, rules):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.page = folder / "page.md"
        self.page.write_text(PAGE % (command, "1.0", "    2.5"))
        with unittest.mock.patch.object(figures, "ROOT", folder):
            figures.renew("group", rules, folder)
        return self.page.read_text()

    def test_numbers_keep_their_form(self):
        command = "echo 'rate 1,234.56 9; 0.004'"
        self.assertEqual(self.renewed(command, RULES), PAGE % (command, "1,234.6", "  0.004"))

    def test_a_failed_group_changes_nothing(self):
        works = "echo 'rate 3 4; 5'"
        for command, rule in ((works + "; false", ""), (works, "absent {b}"), (works, "=> absent {a}"), (works, "=> | {a}")):
            self.assertRaises(Failure, self.renewed, command, [*RULES, rule])
            self.assertEqual(self.page.read_text(), PAGE % (command, "1.0", "    2.5"))


if __name__ == "__main__":
    unittest.main()
