#!/bin/bash
# Checks that the manual shows the Bazel target, the source and the output of each program in this folder.
set -euo pipefail
python3 - <<'PY'
import difflib, pathlib, re, subprocess, sys

folder = pathlib.Path("tools/examples")
pages = ("docs/develop/library.md", "docs/develop/testing-libraries.md")
page = "".join(pathlib.Path(path).read_text() for path in pages)
blocks = [text for _, text in re.findall(r"^```(\w*)\n(.*?)^```$", page, re.S | re.M)]
targets = re.findall(r'^cc_binary\(\n    name = "(\w+)",\n(.*?^\)\n)', (folder / "BUILD.bazel").read_text(), re.S | re.M)
assert sorted(name for name, _ in targets) == sorted(path.stem for path in folder.glob("*.cc")) != [], "each source needs a cc_binary"

failed = False
for name, rest in targets:
    # The page shows three blocks in a row for each program.
    head = f'cc_binary(\n    name = "{name}",\n'
    at = next((i for i, block in enumerate(blocks) if block.startswith(head)), len(blocks))
    actual = {
        "target": head + rest.replace('"//', '"@quadraft//'),
        "source": (folder / f"{name}.cc").read_text(),
        "output": subprocess.run([folder / name], check=True, stdout=subprocess.PIPE, text=True).stdout,
    }
    for (what, text), shown in zip(actual.items(), blocks[at:at + 3] + [""] * 3):
        if text != shown:
            failed = True
            print(f"FAILED: {' and '.join(pages)} do not show the {what} of {folder / name}:")
            sys.stdout.writelines(difflib.unified_diff(shown.splitlines(True), text.splitlines(True), "page", what))
if failed:
    sys.exit(1)
print(f"library: ok, {len(targets)} programs")
PY
