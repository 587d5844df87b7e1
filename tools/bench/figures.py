#!/usr/bin/env python3
"""Runs the benchmarks, and writes their results into the manual's tables and the README.

    tools/bench/figures.py --outputs /var/tmp/figures [GROUP...]

Use an idle machine. The commands are those that the pages show, and figures.txt says where each
result goes. The folder keeps each command's output, so an interrupted run continues where it
stopped. Take an empty one after a change of the programs. A group that fails changes no page.

Without --outputs, the script only checks that the pages have all those commands and places.
"""

import pathlib
import re
import subprocess
from collections.abc import Iterator

from harness import Arguments, Failure, Json, require, run_checks, say

ROOT = pathlib.Path(__file__).resolve().parents[2]
NUMBER = r"\d+(?:,\d{3})*(?:\.\d+)?(?:e-\d+)?"
FIELD = re.compile(r"\{(.*?)(?::(\d+))?\}")
WILDCARDS = {"#": NUMBER, "...": r"[\s\S]*?", " ": r"\s+"}


def read_groups() -> dict[str, list[str]]:
    text = re.sub(r"(?m)^(#.*)?\n", "", (ROOT / "tools/bench/figures.txt").read_text())
    groups = (group.splitlines() for group in re.split(r"(?m)^group ", text)[1:])
    return {name: list(expanded(iter(lines))) for name, *lines in groups}


def expanded(lines: Iterator[str]) -> Iterator[str]:
    for line in lines:
        if not line.startswith("for "):
            yield line
            continue
        rule = next(lines)
        for names in (case.split("=") for case in line.removeprefix("for ").split("; ")):
            yield rule.replace("$1", names[0]).replace("$2", names[-1])


def regex_of(pattern: str) -> str:
    """Each field becomes a group. One with a width includes the spaces before its number."""
    def translate(part: str) -> str:
        if field := FIELD.fullmatch(part):
            return f"({' +' if field[2] else ''}{NUMBER})"
        return WILDCARDS.get(part, re.escape(part))

    return "".join(map(translate, re.split(r"(\{.*?\}|\.\.\.|#| )", pattern)))


def spelled_like(old: str, value: float, width: str) -> str:
    """Keeps the page's decimal places, unless the value would then look like zero."""
    places = len(old.partition(".")[2])
    while value and not round(value, places):
        places += 1
    return f"{value:{width or ','}.{places}f}"


def output_of(command: str, kept: pathlib.Path, may_fail: bool) -> str:
    if not kept.exists():
        say(command)
        done = subprocess.run(["bash", "-ec", command], cwd=ROOT, stdout=subprocess.PIPE, text=True, check=False)
        require(done.returncode == 0 or may_fail, f"{command} ended with {done.returncode}:\n{done.stdout}")
        kept.parent.mkdir(parents=True, exist_ok=True)
        kept.write_text(done.stdout)
    return kept.read_text()


def command_in(page: str, wanted: str) -> str:
    """Includes the lines of its block that set up the environment."""
    blocks = re.findall(r'(?ms)^```sh not-run="benchmark"\n((?:eval [^\n]*\n)*)(.*?)^```', page)
    found = [setup + line for setup, block in blocks for line in block.splitlines() if re.search(wanted, line)]
    require(len(found) == 1, f"{len(found)} commands of the page match '{wanted}'; correct figures.txt")
    return found[0]


def filled(page: str, target: str, values: dict[str, Json]) -> str:
    """Without values, this only checks that the page has the place."""
    places = list(re.finditer(regex_of(target), page))
    require(len(places) == 1, f"the page has '{target}' {len(places)} times; correct figures.txt")
    for number, (expression, width) in reversed(list(enumerate(FIELD.findall(target), 1))) if values else ():
        start, end = places[0].span(number)
        page = page[:start] + spelled_like(page[start:end], eval(expression, {}, values), width) + page[end:]
    return page


def renew(name: str, lines: list[str], outputs: pathlib.Path | None) -> None:
    pages: dict[str, str] = {}
    values: dict[str, Json] = {}
    runs = 0
    for line in lines:
        verb, _, rest = line.partition(" ")
        if verb == "page":
            path = rest
            pages.setdefault(path, (ROOT / path).read_text())
        elif verb in ("run", "run?"):
            command, runs = command_in(pages[path], rest), runs + 1
            output = output_of(command, outputs / f"{name}-{runs}.txt", verb == "run?") if outputs else ""
        else:
            source, _, target = (side.strip() for side in line.partition("=>"))
            if outputs:
                if not (found := re.search(regex_of(source), output)):
                    raise Failure(f"{outputs}/{name}-{runs}.txt lacks '{source}'; remove it to measure again")
                for (field, _), number in zip(FIELD.findall(source), found.groups()):
                    values[field] = float(number.replace(",", ""))
                    values.setdefault(f"all_{field}", []).append(values[field])
            if target:
                pages[path] = filled(pages[path], target, values)
    for path in pages if outputs else ():
        (ROOT / path).write_text(pages[path])


def main() -> None:
    groups, failed = read_groups(), []
    parser = Arguments(__doc__)
    parser.add("groups", nargs="*", metavar="GROUP", help=f"some of {', '.join(groups)} (all)")
    parser.add("--outputs", type=pathlib.Path, help="the folder for the commands' outputs")
    options = parser.parse()
    for unknown in set(options.groups) - set(groups):
        parser.error(f"there is no group {unknown}; choose from {', '.join(groups)}")
    for name in options.groups or groups:
        try:
            renew(name, groups[name], options.outputs)
        except Failure as failure:
            say(f"{name}: {failure}")
            failed.append(name)
    require(not failed, f"these groups keep their figures: {', '.join(failed)}")
    say("Now check the sentences around the new figures." if options.outputs else "figures.txt fits the pages.")


if __name__ == "__main__":
    run_checks(main)
