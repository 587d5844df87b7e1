"""clang-format and clang-tidy for the C++ files that are younger than the first release.

Older files are left as they are: a pass over all of them would hide every change behind it. clang-tidy takes
seconds for a file, so what it finds clean is remembered in ~/.cache by the content of the file and of all
that it includes.
"""

import concurrent.futures
import hashlib
import os
import pwd
import re
import subprocess
import tempfile

SINCE = "cc73618"  # The first released commit.
INCLUDE = re.compile(r'^#include "([^"]+)"', re.MULTILINE)
USING = re.compile(rb"^\s*using [\w:]+;", re.MULTILINE)
SYSTEM_FOLDERS = ("/usr/include/android", "/usr/share/include/llhttp")  # BoringSSL and llhttp, as Debian has them.


def added_files(root: str) -> list[str]:
    """C++ files that the first release does not have. RuntimeError: the history does not go back so far."""
    git = ["git", "-c", f"safe.directory={root}", "-C", root]
    old = subprocess.run([*git, "ls-tree", "-r", "--name-only", SINCE], capture_output=True, text=True, check=False)
    if old.returncode != 0:
        raise RuntimeError(f"the history has no commit {SINCE}, so nobody can tell which files are new: {old.stderr.strip()}")
    now = subprocess.run([*git, "ls-files", "-co", "--exclude-standard"], capture_output=True, text=True, check=True)
    new = set(now.stdout.splitlines()) - set(old.stdout.splitlines())
    return sorted(f for f in new if f.endswith((".h", ".cc")) and os.path.isfile(os.path.join(root, f)))


def badly_formatted(root: str, files: list[str]) -> list[str]:
    def differs(path: str) -> bool:
        done = subprocess.run(["clang-format", "--dry-run", "-Werror", path], cwd=root, capture_output=True, check=False)
        return done.returncode != 0

    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        return [path for path, wrong in zip(files, pool.map(differs, files)) if wrong]


def read(path: str) -> bytes:
    try:
        with open(path, "rb") as file:
            return file.read()
    except FileNotFoundError:
        return b""


def closure(root: str, path: str) -> list[str]:
    """`path` and every file of the tree that it includes, directly or not."""
    seen: set[str] = set()
    waiting = [path]
    while waiting:
        one = waiting.pop()
        text = read(os.path.join(root, one)).decode("utf-8", "replace")
        if one in seen or not text:
            continue
        seen.add(one)
        waiting += INCLUDE.findall(text)
    return sorted(seen)


def with_headers(root: str, files: list[str]) -> dict[str, str | None]:
    """The files to run clang-tidy on, each with the header that is checked in the same run.

    Nearly all the time of a run goes to the system's headers, so x.h alone would cost as much as x.cc.
    A header with a using-declaration keeps its own run: misc-unused-using-decls looks at the main file only.
    """
    runs: dict[str, str | None] = dict.fromkeys(files)
    for source in files:
        header = source.removesuffix(".cc") + ".h"
        if header in runs and header in closure(root, source) and not USING.search(read(os.path.join(root, header))):
            runs[source] = header
            del runs[header]
    return runs


def tidy(root: str, files: list[str]) -> dict[str, str]:
    """What clang-tidy says of each file that it finds something in. Findings in x.h are listed under x.cc."""
    runs = with_headers(root, files)
    home = os.environ.get("XDG_CACHE_HOME") or os.path.join(pwd.getpwuid(os.getuid()).pw_dir, ".cache")
    cache = os.path.join(home, "quadraft-tidy")
    os.makedirs(cache, exist_ok=True)
    version = subprocess.run(["clang-tidy", "--version"], capture_output=True, check=True).stdout
    protos = sorted(f"core/proto/{name}" for name in os.listdir(os.path.join(root, "core/proto")) if name.endswith(".proto"))
    common = hashlib.sha256(version + read(os.path.join(root, ".clang-tidy")) + b"".join(read(os.path.join(root, p)) for p in protos))

    with tempfile.TemporaryDirectory() as generated:
        subprocess.run(["protoc", f"--cpp_out={generated}", *protos], cwd=root, check=True)
        flags = ["-x", "c++", "-std=c++20", f"-I{root}", "-isystem", generated]
        for folder in SYSTEM_FOLDERS:
            flags += ["-isystem", folder]

        def look(path: str) -> str:
            header = runs[path]
            options = [f"--header-filter=^{re.escape(os.path.join(root, header))}$"] if header else []
            key = common.copy()
            key.update((header or "").encode())
            for one in closure(root, path):
                key.update(one.encode() + b"\0" + read(os.path.join(root, one)))
            clean = os.path.join(cache, key.hexdigest())
            if os.path.exists(clean):
                return ""
            done = subprocess.run(["clang-tidy", "--quiet", *options, path, "--", *flags], cwd=root, capture_output=True, text=True, check=False)
            if done.returncode == 0:
                with open(clean, "w", encoding="utf-8"):
                    return ""
            return done.stdout.replace(root + "/", "").strip() or done.stderr.strip()

        with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
            said = dict(zip(runs, pool.map(look, runs)))
    return {path: text for path, text in said.items() if text}


def check(root: str, wanted) -> int:
    """Prints what is wrong with new files for which wanted(path) holds; how many those are."""
    files = [path for path in added_files(root) if wanted(path)]
    unformatted = badly_formatted(root, files)
    for path in unformatted:
        print(f"{path}:1: not formatted: clang-format -i {path} [format]")
    found = tidy(root, files)
    for path, text in found.items():
        print(f"{text}\n{path}:1: clang-tidy finds the above [tidy]")
    print(f"style: {len(files)} files are newer than {SINCE}")
    return len(unformatted) + len(found)
