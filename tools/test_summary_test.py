#!/usr/bin/python3
"""tools/test_summary counts passed, failed and skipped tests from Bazel's build events."""

import json
import os
import subprocess
import tempfile
import unittest

SUMMARY = os.path.join(os.path.dirname(os.path.abspath(__file__)), "test_summary")


def summarize(tests, bazel_exit_code=0, ci="", more=()):
    """`tests` maps a label to its status and log; a status of None means that it did not build."""
    with tempfile.TemporaryDirectory() as folder:
        events = []
        for number, (label, (status, log)) in enumerate(tests.items()):
            events.append({"id": {"targetConfigured": {"label": label}}, "configured": {"testSize": "SMALL"}})
            if status is None:
                continue
            with open(f"{folder}/{number} log", "w") as file:
                file.write(log)
            output = {"name": "test.log", "uri": f"file://{folder}/{number}%20log"}
            events.append({"id": {"testResult": {"label": label}}, "testResult": {"testActionOutput": [output]}})
            events.append({"id": {"testSummary": {"label": label}}, "testSummary": {"overallStatus": status}})
        with open(f"{folder}/events", "w") as file:
            file.writelines(json.dumps(event) + "\n" for event in events)
        done = subprocess.run([SUMMARY, f"{folder}/events", str(bazel_exit_code), *more], capture_output=True, text=True, env={"CI": ci})
    return done.returncode, [line for line in done.stdout.splitlines() if not line.startswith("slowest")]


TESTS = {
    "//a:ok": ("PASSED", "fine\n"),
    "//a:server": ("PASSED", "ldap: SKIPPED: there is no slapd\n"),
    "//a:suite": ("PASSED", "a/x_test.cc:7: Skipped\nno W3C tests\n[  SKIPPED ] A.B (0 ms)\n"),
}


class SummaryTest(unittest.TestCase):
    def test_skipped_tests_are_counted_with_their_reasons(self):
        self.assertEqual(summarize(TESTS), (0, ["skipped: //a:server: there is no slapd", "skipped: //a:suite: no W3C tests",
                                                "1 passed, 0 failed, 2 skipped"]))

    def test_missing_server_fails_in_ci(self):
        self.assertEqual(summarize(TESTS, ci="true"), (1, ["failed: //a:server: there is no slapd", "skipped: //a:suite: no W3C tests",
                                                           "1 passed, 1 failed, 1 skipped"]))

    def test_missing_release_is_skipped_also_in_ci(self):
        self.assertEqual(summarize({"//a:upgrade": ("PASSED", "UNAVAILABLE: no release\n")}, ci="true"),
                         (0, ["skipped: //a:upgrade: no release", "0 passed, 0 failed, 1 skipped"]))

    def test_status_code_in_a_log_line_is_no_skip(self):
        self.assertEqual(summarize({"//a:disk": ("PASSED", "n1 E the log has failed: UNAVAILABLE: input/output error\n")}),
                         (0, ["1 passed, 0 failed, 0 skipped"]))

    def test_checks_outside_of_bazel_count(self):
        self.assertEqual(summarize({}, more=["--check", "good=0", "--check", "bad=1"]), (1, ["failed: bad", "1 passed, 1 failed, 0 skipped"]))

    def test_failed_and_unbuilt_tests_fail(self):
        self.assertEqual(summarize({"//a:red": ("FAILED", ""), "//a:unbuilt": (None, "")}, 3),
                         (1, ["failed: //a:red", "failed: //a:unbuilt", "0 passed, 2 failed, 0 skipped"]))

    def test_bazel_error_without_failed_test_fails(self):
        self.assertEqual(summarize({}, 1), (1, ["failed: Bazel ended with 1; the reason is above", "0 passed, 1 failed, 0 skipped"]))


if __name__ == "__main__":
    unittest.main()
