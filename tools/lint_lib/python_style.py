"""flake8 and mypy for the Python files that are newer than the first release.

Both take only seconds, and a change to one module can break another, so every run checks all new files.
"""

import os
import re
import subprocess
import tempfile
from collections.abc import Callable

import style

# Debian's programs run without the user's configuration and packages, so all machines report the same findings.
FLAKE8 = ("/usr/bin/flake8", "--isolated", "--jobs=1", "--select=F,E9,E4,E7")
MYPY = ("/usr/bin/mypy", "--config-file=", "--no-site-packages", "--disallow-untyped-defs", "--follow-imports=silent",
        "--explicit-package-bases", "--scripts-are-modules", "--no-error-summary")
SHEBANG = re.compile(rb"#!.*\bpython")
# tools/e2e holds only tests, with their mocks and clients.
TEST = re.compile(r"^tools/e2e/|_(self)?test(\.py)?$")
# These folders are imported as packages by the scripts of their parent folder.
PACKAGES = ("tools/bench/harness", "tools/bench/lib", "tools/bench/snb")
# Scripts of other folders import modules from these.
SHARED_FOLDERS = ("tools/bench", "third_party/units")


def is_python(root: str, path: str) -> bool:
    suffix = os.path.splitext(path)[1]
    return suffix == ".py" if suffix else bool(SHEBANG.match(style.read(os.path.join(root, path))))


def findings_of(root: str, command: list[str], **variables: str) -> list[str]:
    """Returns the lines that a checker prints if it fails. FileNotFoundError: it is not installed."""
    done = subprocess.run(command, cwd=root, env=os.environ | variables, capture_output=True, text=True, check=False)
    if done.returncode == 0:
        return []
    lines = [line for line in (done.stdout + done.stderr).splitlines() if ": note: " not in line]
    return lines or [f"{command[0]} failed with exit code {done.returncode}"]


def flake8(root: str, files: list[str]) -> list[str]:
    # Without arguments, flake8 would check the whole tree.
    return findings_of(root, [*FLAKE8, *files]) if files else []


def mypy(root: str, files: list[str]) -> list[str]:
    """Checks each folder separately, because scripts import from their own folder and module names repeat."""
    groups: dict[str, list[str]] = {}
    for path in files:
        folder = os.path.dirname(path)
        groups.setdefault(os.path.dirname(folder) if folder in PACKAGES else folder, []).append(path)
    found = []
    with tempfile.TemporaryDirectory() as cache:
        for folder, paths in groups.items():
            search_path = os.pathsep.join([folder or ".", *SHARED_FOLDERS])
            found += findings_of(root, [*MYPY, f"--cache-dir={cache}", *paths], MYPYPATH=search_path)
    return found


def check(root: str, wanted: Callable[[str], bool]) -> int:
    """Prints the findings in the new files for which wanted(path) holds, and returns their number."""
    files = [path for path in style.added_paths(root) if wanted(path) and is_python(root, path)]
    sources = [path for path in files if not TEST.search(path)]
    found = [f"{line} [flake8]" for line in flake8(root, files)] + [f"{line} [mypy]" for line in mypy(root, sources)]
    for line in found:
        print(line)
    print(f"python: {len(files)} files are newer than {style.SINCE}, and {len(sources)} of them are type-checked")
    return len(found)
