#!/usr/bin/python3
"""tools/changed_tests maps changed files to the targets that they stand for."""

import contextlib
import os
import pathlib
import runpy
import tempfile
import unittest

roots_of = runpy.run_path(os.path.join(os.path.dirname(os.path.abspath(__file__)), "changed_tests"))["roots_of"]


class RootsTest(unittest.TestCase):
    def setUp(self):
        self.enterContext(contextlib.chdir(self.enterContext(tempfile.TemporaryDirectory())))
        for path in ("BUILD.bazel", "docs/a.md", "docs/b.md", "node/BUILD.bazel", "node/room/x.cc"):
            pathlib.Path(path).parent.mkdir(parents=True, exist_ok=True)
            pathlib.Path(path).touch()
        self.sources = {"//:docs/a.md", "//node:room/x.cc"}

    def test_file_belongs_to_the_nearest_package(self):
        self.assertEqual(roots_of(["node/room/x.cc", "docs/a.md"], self.sources), ["//:docs/a.md", "//node:room/x.cc"])

    def test_file_that_no_target_uses_affects_nothing(self):
        self.assertEqual(roots_of(["docs/b.md"], self.sources), [])

    def test_build_file_and_deleted_file_affect_their_package(self):
        self.assertEqual(roots_of(["node/BUILD.bazel"], self.sources), ["//node:all"])
        self.assertEqual(roots_of(["node/room/gone.cc"], self.sources), ["//node:all"])

    def test_build_configuration_affects_everything(self):
        for path in (".bazelrc", "third_party/units/units.bzl"):
            self.assertEqual(roots_of(["docs/b.md", path], self.sources), ["//..."])


if __name__ == "__main__":
    unittest.main()
