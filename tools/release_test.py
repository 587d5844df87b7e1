#!/usr/bin/env python3
"""Runs tools/release in a small repository, in which each check only notes that it was called."""

import os
import pathlib
import shutil
import subprocess
import tempfile
import unittest

RELEASE = pathlib.Path(__file__).with_name("release")
CHECK = """#!/bin/bash
[ "${0##*/} $*" != "fuzz --list" ] || exec echo '| turtle (`core/rdf`) | 0.0 | 0 | 0 |'
echo "${0##*/} $*" >>"$CALLS"
[ "${0##*/}" != "${FAILING:-}" ] || { echo the reason; exit 1; }
[ "${0##*/}" != "${INTERRUPTING:-}" ] || { kill -INT 0; sleep 60; }
"""
CHECKS = {
    "tree/tools/test": "",
    "tree/tools/fuzz": "",
    "tree/tools/released": "",
    "tree/tools/package": 'mkdir -p "$1"; echo 12 >"$1/q~deb12_amd64.deb"; echo tar >"$1/q.tar.gz"',
    "tree/tools/packaging/dependencies": "echo a library",
    "tree/tools/packaging/try_tutorial": '[ -f "$2" ]',
    "tree/tools/packaging/other_debian_test": 'to=.quadraft/debian13/tmp/packages; mkdir -p $to; echo 13 >$to/q~deb13_amd64.deb',
    "tree/tools/bench/endurance.py": "",
    "tree/tools/bench/figures.py": 'mkdir -p "$2"; echo new >>README.md; [ -z "${FIGURES_FAIL:-}" ]',
    "shared/data/released/check-interface": "",
    "shared/data/released/check-stores": "",
    "bin/bazel": "",
    "bin/dpkg-deb": 'install -D "$(dirname "$0")/bazel" "$3/usr/bin/quadraft-sim"',
}


class ReleaseTest(unittest.TestCase):
    def setUp(self):
        self.top = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(dir=os.environ.get("TEST_TMPDIR"))))
        self.tree = self.top / "tree"
        files = {path: CHECK + more for path, more in CHECKS.items()}
        files |= {"tree/.gitignore": ".quadraft", "tree/README.md": "", "tree/tools/bench/figures.txt": "page README.md"}
        for name, text in files.items():
            (self.top / name).parent.mkdir(parents=True, exist_ok=True)
            (self.top / name).write_text(text)
            (self.top / name).chmod(0o755)
        shutil.copy(RELEASE, self.tree / "tools")
        self.git("init")
        self.commit()

    def git(self, *words):
        identity = ["-c", "user.name=test", "-c", "user.email=test@localhost"]
        subprocess.run(["git", *identity, *words], cwd=self.tree, check=True, capture_output=True)

    def commit(self):
        self.git("add", "--all")
        self.git("commit", "--allow-empty", "--message", "a change")

    def release(self, code, *words, **variables):
        """Returns the calls of the checks, and keeps what the script has printed."""
        calls = self.top / "calls"
        calls.write_text("")
        variables |= {"CALLS": str(calls), "PATH": f"{self.top}/bin:{os.environ['PATH']}", "QUADRAFT_SHARED": ""}
        done = subprocess.run([self.tree / "tools/release", *words], env=os.environ | variables, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, start_new_session=True, check=False)
        self.output = done.stdout
        self.assertEqual(done.returncode, code, done.stdout)
        return calls.read_text().splitlines()

    def checksum_files(self):
        return list(self.tree.glob(".quadraft/release/*/packages/SHA256SUMS"))

    def test_checksums_cover_all_packages_after_every_check_has_passed(self):
        calls = self.release(0)
        self.assertIn("fuzz turtle --minutes 2", calls)
        self.assertEqual(calls.count("test --nocache_test_results"), 3)
        (sums,) = self.checksum_files()
        checked = subprocess.check_output(["sha256sum", "--check", sums], cwd=sums.parent, text=True)
        self.assertEqual(checked.split()[::2], ["DEPENDENCIES.tsv:", "q.tar.gz:", "q~deb12_amd64.deb:", "q~deb13_amd64.deb:"])
        self.assertEqual(self.release(0), [])

    def test_a_failed_step_withholds_the_checksums_and_is_repeated_alone(self):
        self.release(1, FAILING="check-stores")
        self.assertIn("the reason", self.output)
        self.assertEqual(self.checksum_files(), [])
        self.assertEqual([call.split()[0] for call in self.release(0)], ["check-stores"])
        self.assertEqual(len(self.checksum_files()), 1)

    def test_a_step_fails_at_its_first_failing_command(self):
        self.assertEqual(self.release(1, "repeated-tests", FAILING="test"), ["test --nocache_test_results"])

    def test_an_interrupted_run_goes_on_with_the_unfinished_step(self):
        self.release(130, INTERRUPTING="fuzz")
        self.assertEqual(self.release(0)[0], "fuzz turtle --minutes 2")

    def test_chosen_steps_give_no_checksums(self):
        self.release(0, "tests", "packages")
        self.assertEqual(self.checksum_files(), [])
        self.assertEqual(self.release(2, "test"), [])

    def test_another_commit_repeats_the_steps_with_other_seeds(self):
        def seeds():
            calls = [call.split() for call in self.release(0, "packages", "seeds") if " swarm " in call]
            return {seed for call in calls for seed in range(int(call[3]), int(call[3]) + int(call[5]))}

        earlier = seeds()
        self.commit()
        later = seeds()
        self.assertEqual((len(earlier), len(later), earlier & later), (5000, 5000, set()))

    def test_uncommitted_changes_are_refused_unless_they_are_renewed_figures(self):
        (self.tree / "README.md").write_text("edited")
        self.assertEqual(self.release(2), [])
        self.commit()
        self.release(1, "figures", FIGURES_FAIL="yes")
        self.release(0, "figures")
        (self.tree / "CHANGELOG.md").touch()
        self.assertEqual(self.release(2), [])


if __name__ == "__main__":
    unittest.main()
