"""clang-format and clang-tidy for the C++ files that are younger than the first release.

Older files are left as they are: a pass over all of them would hide every change behind it. clang-tidy checks
the sources of a folder as one unit, and a clean file is remembered in ~/.cache by its content and that of all
that it includes.

A new machine has no such cache, so the tree has a list of clean files, by their own content alone. The first tier
checks only the files without a matching entry. The long tier checks all, and so sees the effects of changed headers.
"""

import concurrent.futures
import functools
import hashlib
import math
import os
import pathlib
import pwd
import re
import subprocess
import sys
import tempfile
from collections.abc import Callable
from dataclasses import dataclass, field

sys.path.append(os.path.join(os.path.dirname(os.path.realpath(__file__)), "../../third_party/units"))
import join_sources  # noqa: E402

SINCE = "cc73618"  # The first released commit.
CLEAN_LIST = "tools/lint_lib/clean_files.txt"
# The first tier has time for this many files.
UNLISTED_FILES_MAX = 300
CONFIGURATION = (".clang-format", ".clang-tidy")
INCLUDE = re.compile(r'^#include "([^"]+)"', re.MULTILINE)
# Debian 12 and 13 both have these versions, so they report the same findings.
CLANG_FORMAT = "clang-format-22"
CLANG_TIDY = "clang-tidy-22"
UNIT_SOURCES_MAX = 32
# The rooms of these packages include the same expensive headers, so they share their units.
PACKAGES_WITH_ROOMS = ("node/", "tools/cli/")
SMALL_GROUP_SOURCES_MAX = 3
LINE = re.compile(r'#line 1 "(.*)"')
# A source with an entry point cannot share a unit with another one.
CHECKED_ALONE = re.compile(rb"^(int main\(|extern \"C\" int LLVMFuzzer|BENCHMARK_MAIN)", re.MULTILINE)
# misc-unused-using-decls looks at the main file only, so a header with a using-declaration is checked alone.
USING = re.compile(rb"^\s*using [\w:]+;", re.MULTILINE)
SYSTEM_FOLDERS = ("/usr/include/android", "/usr/share/include/llhttp")  # BoringSSL and llhttp, as Debian has them.


def moved_files(root: str) -> dict[str, str]:
    """The present paths of released files that have moved, by their old paths."""
    text = read(os.path.join(root, "third_party/released/moved.bzl")).decode()
    return dict(re.findall(r'^ +"(.+)": "(.+)",$', text, re.MULTILINE))


def added_paths(root: str) -> list[str]:
    """Files that the first release does not have, under any path. RuntimeError: the history does not go back so far."""
    git = ["git", "-c", f"safe.directory={root}", "-C", root]
    old = subprocess.run([*git, "ls-tree", "-r", "--name-only", SINCE], capture_output=True, text=True, check=False)
    if old.returncode != 0:
        raise RuntimeError(f"the history has no commit {SINCE}, so nobody can tell which files are new: {old.stderr.strip()}")
    now = subprocess.run([*git, "ls-files", "-co", "--exclude-standard"], capture_output=True, text=True, check=True)
    moved = moved_files(root)
    new = set(now.stdout.splitlines()) - {moved.get(path, path) for path in old.stdout.splitlines()}
    return sorted(f for f in new if os.path.isfile(os.path.join(root, f)))


def added_files(root: str) -> list[str]:
    """The C++ files among added_paths."""
    return [path for path in added_paths(root) if path.endswith((".h", ".cc"))]


def clean_entries(root: str, files: list[str]) -> dict[str, str]:
    """Returns the line that each file has in the list if it is clean as it stands."""
    checks = f"{CLANG_FORMAT} {CLANG_TIDY}".encode() + b"".join(read(os.path.join(root, name)) for name in CONFIGURATION)
    return {path: f"{path} {hashlib.sha256(checks + read(os.path.join(root, path))).hexdigest()[:16]}" for path in files}


def badly_formatted(root: str, files: list[str]) -> list[str]:
    def differs(path: str) -> bool:
        done = subprocess.run([CLANG_FORMAT, "--dry-run", "-Werror", path], cwd=root, capture_output=True, check=False)
        return done.returncode != 0

    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        return [path for path, wrong in zip(files, pool.map(differs, files)) if wrong]


def read(path: str) -> bytes:
    try:
        with open(path, "rb") as file:
            return file.read()
    except FileNotFoundError:
        return b""


def closure(paths: list[str], includes_of: Callable[[str], list[str]]) -> list[str]:
    """`paths` and every file that they include, directly or not."""
    seen: set[str] = set()
    waiting = list(paths)
    while waiting:
        one = waiting.pop()
        if one not in seen:
            seen.add(one)
            waiting += includes_of(one)
    return sorted(seen)


@dataclass
class Unit:
    """One run of clang-tidy: it checks `sources`, joined into one file, and `headers`."""

    sources: list[str] = field(default_factory=list)
    headers: list[str] = field(default_factory=list)


def is_test(path: str) -> bool:
    return path.endswith("_test.cc")


def join_small_groups(groups: dict[tuple[str, bool], list[str]]) -> list[list[str]]:
    """Joins the folders with few sources that lie in the same top-level folder. Tests stay apart."""
    joined: dict[tuple[str, bool], list[str]] = {}
    for (folder, tests), paths in groups.items():
        small = sum(path.endswith(".cc") for path in paths) <= SMALL_GROUP_SOURCES_MAX
        joined.setdefault((folder.split("/")[0] + "/*" if small else folder, tests), []).extend(paths)
    return list(joined.values())


def plan_units(root: str, files: list[str]) -> list[Unit]:
    """Groups the files of each folder, with its tests apart. Every file is in exactly one unit.

    Nearly all the time of a run goes to parsing headers, so a unit costs little more than one of its sources.
    """
    units: list[Unit] = []
    groups: dict[tuple[str, bool], list[str]] = {}
    for path in files:
        if CHECKED_ALONE.search(read(os.path.join(root, path))) or (path.endswith(".h") and USING.search(read(os.path.join(root, path)))):
            units.append(Unit(sources=[path]))
        else:
            folder = next(filter(path.startswith, PACKAGES_WITH_ROOMS), os.path.dirname(path))
            groups.setdefault((folder, is_test(path)), []).append(path)
    for paths in join_small_groups(groups):
        sources = [path for path in paths if path.endswith(".cc")]
        count = max(1, math.ceil(len(sources) / UNIT_SOURCES_MAX))
        parts = [Unit(sources[i * len(sources) // count:(i + 1) * len(sources) // count]) for i in range(count)]
        for header in (path for path in paths if path.endswith(".h")):
            source = header.removesuffix(".h") + ".cc"
            next((part for part in parts if source in part.sources), parts[0]).headers.append(header)
        units += parts
    return units


def text_of(root: str, unit: Unit) -> str:
    texts = {path: read(os.path.join(root, path)).decode("utf-8") for path in unit.sources}
    joined = join_sources.join(texts, tests=len(unit.sources) > 1 and is_test(unit.sources[0]))
    return "".join(f'#include "{header}"\n' for header in unit.headers) + joined


def with_original_places(output: str, unit_path: str, text: str) -> str:
    """Replaces lines of the joined file by those of the sources, because clang-tidy ignores `#line`."""
    starts = [(number, match.group(1)) for number, line in enumerate(text.split("\n"), 1) if (match := LINE.match(line))]

    def original(match: re.Match) -> str:
        before = [(start, path) for start, path in starts if start < int(match.group(1))]
        return f"{before[-1][1]}:{int(match.group(1)) - before[-1][0]}" if before else match.group()

    return re.sub(re.escape(unit_path) + r":(\d+)", original, output)


def gcc_folder() -> str:
    """Returns the installation of the GCC on the PATH, whose standard library the build uses (tools/precompile)."""
    library = subprocess.run(["gcc", "-print-libgcc-file-name"], capture_output=True, text=True, check=True).stdout
    return os.path.dirname(os.path.realpath(library.strip()))


def tidy(root: str, files: list[str]) -> list[str]:
    """Returns what clang-tidy says of each unit in which it finds something."""
    home = os.environ.get("XDG_CACHE_HOME") or os.path.join(pwd.getpwuid(os.getuid()).pw_dir, ".cache")
    cache = os.path.join(home, "quadraft-tidy")
    os.makedirs(cache, exist_ok=True)
    version = subprocess.run([CLANG_TIDY, "--version"], capture_output=True, check=True).stdout
    config = os.path.join(root, ".clang-tidy")
    protos = sorted(f"core/proto/{name}" for name in os.listdir(os.path.join(root, "core/proto")) if name.endswith(".proto"))
    common = hashlib.sha256(version + read(config) + b"".join(read(os.path.join(root, p)) for p in protos))

    includes_of = functools.cache(lambda path: INCLUDE.findall(read(os.path.join(root, path)).decode("utf-8", "replace")))
    digest_of = functools.cache(lambda path: hashlib.sha256(path.encode() + b"\0" + read(os.path.join(root, path))).digest())

    # A header is checked again with its source, which may instantiate its templates.
    def clean_mark(path: str) -> str:
        key = common.copy()
        key.update(path.encode())
        for one in closure([path, os.path.splitext(path)[0] + ".cc"], includes_of):
            key.update(digest_of(one))
        return os.path.join(cache, key.hexdigest())

    marks = {path: clean_mark(path) for path in files}
    unchecked = [path for path in files if not os.path.exists(marks[path])]

    with tempfile.TemporaryDirectory() as generated:
        subprocess.run(["protoc", f"--cpp_out={generated}", *protos], cwd=root, check=True)
        flags = ["-x", "c++", "-std=c++23", "-w", f"-I{root}", "-isystem", generated, f"--gcc-install-dir={gcc_folder()}"]
        for folder in SYSTEM_FOLDERS:
            flags += ["-isystem", folder]

        def look(unit: Unit) -> str:
            text = text_of(root, unit)
            path = os.path.join(generated, hashlib.sha256(text.encode()).hexdigest() + ".cc")
            with open(path, "w", encoding="utf-8") as file:
                file.write(text)
            headers = "|".join(re.escape(os.path.join(root, header)) for header in unit.headers)
            command = [CLANG_TIDY, "--quiet", f"--config-file={config}", f"--header-filter=^({headers or '/'})$", path, "--", *flags]
            done = subprocess.run(command, cwd=root, capture_output=True, text=True, check=False)
            if done.returncode == 0:
                for one in unit.sources + unit.headers:
                    pathlib.Path(marks[one]).touch()
                return ""
            return with_original_places(done.stdout, path, text).replace(root + "/", "").strip() or done.stderr.strip()

        with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
            return [said for said in pool.map(look, plan_units(root, unchecked)) if said]


def check(root: str, wanted: Callable[[str], bool], only_unlisted: bool = False, record: bool = False) -> int:
    """Prints the findings in the new files for which wanted(path) holds, and returns their number.

    With `record`, a run without findings adds those files to the list of clean files.
    """
    entries = clean_entries(root, added_files(root))
    listed = set(read(os.path.join(root, CLEAN_LIST)).decode().splitlines()) & set(entries.values())
    files = [path for path, entry in entries.items() if wanted(path) and not (only_unlisted and entry in listed)]
    if only_unlisted and not record and len(files) > UNLISTED_FILES_MAX:
        print(f"{CLEAN_LIST}:1: {len(files)} files have changed since they were listed, and the limit is {UNLISTED_FILES_MAX}: "
              "run `tools/lint --style-changed --record`, and commit this file [style]")
        return 1
    unformatted = badly_formatted(root, files)
    for path in unformatted:
        print(f"{path}:1: not formatted: {CLANG_FORMAT} -i {path} [format]")
    found = tidy(root, files)
    for text in found:
        print(f"{text}\nclang-tidy finds the above [tidy]")
    if record and not unformatted and not found:
        lines = sorted(listed | {entries[path] for path in files})
        pathlib.Path(root, CLEAN_LIST).write_text("".join(f"{line}\n" for line in lines), encoding="utf-8")
    print(f"style: checked {len(files)} of the {len(entries)} files that are newer than {SINCE}")
    return len(unformatted) + len(found)
