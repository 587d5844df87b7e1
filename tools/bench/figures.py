#!/usr/bin/env python3
"""Runs the benchmarks, and writes their results into the manual's tables and the README.

    tools/bench/figures.py --outputs /var/tmp/figures [GROUP...]

Use an idle machine. The commands are those that the pages show, and figures.txt says where each
result goes. The folder keeps each command's output, so an interrupted run continues where it
stopped. Take an empty one after a change of the programs. A group that fails changes no page.

Without --outputs, the script only checks that the pages have all those commands and places, and
that the chart shows the pages' figures.
"""

import collections
import itertools
import pathlib
import re
import statistics
import subprocess
from collections.abc import Iterator

from harness import Arguments, Failure, Json, require, run_checks, say
from lib.ratio_chart import Ratio, ratio_chart

ROOT = pathlib.Path(__file__).resolve().parents[2]
NUMBER = r"\d+(?:,\d{3})*(?:\.\d+)?(?:e-\d+)?"
FIELD = re.compile(r"\{(.*?)(?::(\d+|range|text))?\}")
FORMS = {None: NUMBER, "range": rf"{NUMBER} \({NUMBER} to {NUMBER}\)", "text": r"[\w.]+"}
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
            return f"({FORMS.get(field[2], ' +' + NUMBER)})"
        return WILDCARDS.get(part, re.escape(part))

    return "".join(map(translate, re.split(r"(\{.*?\}|\.\.\.|#| )", pattern)))


def spelled_like(old: str, value: float, width: str) -> str:
    """Keeps the page's decimal places, unless the value would then look like zero."""
    places = len(old.partition(".")[2])
    while value and not round(value, places):
        places += 1
    return f"{value:{width or ','}.{places}f}"


def spelled(old: str, rounds: list[Json], form: str) -> str:
    """Returns the text of a field that has these values in the rounds."""
    if form == "text":
        require(len(set(rounds)) == 1, f"the rounds differ in a text: {rounds}")
        return str(rounds[0])
    if form != "range":
        return spelled_like(old, statistics.median(rounds), form)
    require(len(rounds) > 1, "a range needs several rounds; correct figures.txt")
    figures = statistics.median(rounds), min(rounds), max(rounds)
    return "{} ({} to {})".format(*(spelled_like(old.split()[0], value, "") for value in figures))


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


def place_of(page: str, target: str) -> re.Match[str]:
    places = list(re.finditer(regex_of(target), page))
    require(len(places) == 1, f"the page has '{target}' {len(places)} times; correct figures.txt")
    return places[0]


class Group:
    """Renews the figures of one group. Without `outputs`, it only checks that its rules fit the pages."""

    def __init__(self, name: str, lines: list[str], outputs: pathlib.Path | None) -> None:
        self.name, self.outputs = name, outputs
        self.pages: dict[str, str] = {}
        self.rounds = 1
        # These are the verb, the rest of the line, and the page of each rule.
        self.rules: list[tuple[str, str, str]] = []
        self.chart_rules: list[tuple[str, str, str]] = []
        for verb, _, rest in (line.partition(" ") for line in lines):
            if verb == "page":
                self.pages.setdefault(path := rest, (ROOT / rest).read_text())
            elif verb == "rounds":
                self.rounds = int(rest)
            elif verb in ("run", "run?"):
                self.rules.append((verb, command_in(self.pages[path], rest), path))
            elif verb in ("heading", "speed", "time", "chart"):
                self.chart_rules.append((verb, rest, path))
            else:
                self.rules.append(("=>", f"{verb} {rest}", path))

    def measure(self, folder: pathlib.Path) -> Iterator[tuple[int, list[Json]]]:
        """Runs one round, and yields the number of each rule with the values of its fields in the page."""
        values: dict[str, Json] = {}
        files = (folder / f"{self.name}-{run}.txt" for run in itertools.count(1))
        for number, (verb, rest, _) in enumerate(self.rules):
            if verb in ("run", "run?"):
                output = output_of(rest, kept := next(files), verb == "run?")
            elif verb == "=>":
                source, _, target = (side.strip() for side in rest.partition("=>"))
                if not (found := re.search(regex_of(source), output)):
                    raise Failure(f"{kept} lacks '{source}'; remove it to measure again")
                for (field, form), text in zip(FIELD.findall(source), found.groups()):
                    values[field] = text if form == "text" else float(text.replace(",", ""))
                    values.setdefault(f"all_{field}", []).append(values[field])
                yield number, [eval(expression, {}, values) for expression, _ in FIELD.findall(target)]

    def fill(self, path: str, target: str, rounds: list[list[Json]]) -> None:
        page = self.pages[path]
        place = place_of(page, target)
        for number, ((_, form), values) in reversed(list(enumerate(zip(FIELD.findall(target), zip(*rounds)), 1))):
            start, end = place.span(number)
            page = page[:start] + spelled(page[start:end], list(values), form) + page[end:]
        self.pages[path] = page

    def draw(self) -> None:
        rows: list[Ratio | str] = []
        for verb, rest, path in self.chart_rules:
            if verb == "heading":
                rows.append(rest)
            elif verb == "chart":
                self.pages[rest] = ratio_chart(rows)
            else:
                label, _, target = (side.strip() for side in rest.partition("=>"))
                figures = [float(one.replace(",", "")) for one in re.findall(NUMBER, place_of(self.pages[path], target)[1])]
                middle, *ends = figures if verb == "speed" else [1 / one for one in figures]
                rows.append(Ratio(label, middle, min(ends, default=middle), max(ends, default=middle)))

    def renew(self) -> None:
        measured: dict[int, list[list[Json]]] = collections.defaultdict(list)
        for folder in [self.outputs / f"round-{n + 1}" for n in range(self.rounds)] if self.outputs else ():
            for number, values in self.measure(folder):
                measured[number].append(values)
        for number, (verb, rest, path) in enumerate(self.rules):
            if verb == "=>" and (target := rest.partition("=>")[2].strip()):
                self.fill(path, target, measured[number])
        self.draw()
        for path, text in self.pages.items():
            if self.outputs:
                (ROOT / path).write_text(text)
            require((ROOT / path).read_text() == text, f"{path} is out of date; renew the group {self.name}")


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
            Group(name, groups[name], options.outputs).renew()
        except Failure as failure:
            say(f"{name}: {failure}")
            failed.append(name)
    require(not failed, f"these groups keep their figures: {', '.join(failed)}")
    say("Now check the sentences around the new figures." if options.outputs else "figures.txt fits the pages.")


if __name__ == "__main__":
    run_checks(main)
