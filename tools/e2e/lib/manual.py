"""Reads the pages of the manual for manual_test.sh and page_test.sh.

  manual.py check QUADRAFT            checks the marks and the commands of all pages
  manual.py list                      prints the pages that have steps
  manual.py extract PAGE FOLDER       writes FOLDER/NNNN.sh and NNNN.expected, and prints the ports
  manual.py compare EXPECTED ACTUAL   prints the difference and exits with 1 if there is one

A step is a block marked `sh` or `sparql`, and is named after its line. A block marked `text`
directly behind it is its output. CONTRIBUTING.md describes all marks.
"""
import dataclasses
import difflib
import pathlib
import random
import re
import shlex
import socket
import sys
import textwrap
from collections.abc import Iterator

from manual_flags import command_problems

NODES = 9
BLOCK = re.compile(r"^( *)```(.*)\n((?:.*\n)*?)\1```$", re.M)
STEPS = ("sh", "sparql")
NOT_RUN = re.compile(r'sh not-run="[^"]+"')
DATA = ("cpp", "http", "js", "json", "nginx", "python", "text", "toml", "turtle", "yaml")
# The program writes these pages, so their blocks have no marks.
GENERATED = ("docs/commands.md",)

# These rows replace what differs from run to run, both in the page and in the real output.
VARYING = [
    (r"^.*: line \d+: +\d+ Killed .*\n", ""),  # Bash reports the killed leader at some later step.
    (r"(leader|follower)( +\d+){4}", "ROLE LEADER TERM COMMIT APPLIED"),
    (r"in [\d.]+ s \([\d,]+ quads/s\)", "in TIME"),
    (r'(index"?:?) \d+', r"\1 INDEX"),
    (r"\d+ bytes", "SIZE"),
    (r"^(\d) +live .*", r"\1 live"),
    (r"^\d+ +(\d+-\d+) +\d+ +\S+ +\d,\d,\d +(\d+) .*", r"SHARD \1 \2"),
    (r"^((split|merge) \d+:|  shard \d+ moves ).*\n", ""),  # These lines show the progress.
    (r"\((split|merge) \d+\)", r"(\1 ID)"),
    (r"\b(tree|history)( +\d+ +\d+) +[\d.]+ k?B +[\d.]+ m?s$", r"\1\2 TRAFFIC TIME"),
    (r"\b(yes|no) +[0-9a-f]{16} +\S+$", r"\1 SITE TIME"),
    (r" +", " "),  # The width of a table's column depends on the ports.
]


def claim(port: int) -> None:
    """Raises OSError if another test has claimed `port` within the last minute.

    The accepted connection closes first, which leaves the port in TIME_WAIT after this process ends.
    """
    with socket.socket() as listener:
        listener.bind(("127.0.0.1", port))
        listener.listen()
        with socket.create_connection(("127.0.0.1", port)):
            listener.accept()[0].close()


def free_port_prefixes() -> list[int]:
    """Returns two numbers that give a free port of loopback when a node's digit is appended.

    The page makes ports as in `800$1`. The ports lie below the range from which the kernel assigns
    them, so no connection takes the port of the killed node before that node starts again.
    """
    prefixes: list[int] = []
    for prefix in random.sample(range(1100, 3200), 100):
        try:
            # The ports stay free until the nodes start, so another page could choose them too.
            claim(prefix * 10)
            for node in range(1, NODES + 1):
                with socket.socket() as probe:
                    probe.bind(("127.0.0.1", prefix * 10 + node))
        except OSError:
            continue
        prefixes.append(prefix)
        if len(prefixes) == 2:
            return prefixes
    sys.exit("manual: found no free ports")


@dataclasses.dataclass
class Block:
    first_line: int
    last_line: int
    mark: str
    text: str


def line_of(match: re.Match[str]) -> int:
    return match.string.count("\n", 0, match.start()) + 1


def blocks_of(page: pathlib.Path) -> Iterator[Block]:
    for match in BLOCK.finditer(page.read_text()):
        line = line_of(match)
        yield Block(line, line + match[0].count("\n"), match[2], textwrap.dedent(match[3]))


def all_pages() -> list[pathlib.Path]:
    return sorted([*pathlib.Path().glob("*.md"), *pathlib.Path("docs").rglob("*.md")])


def problems_of(page: pathlib.Path, program: str) -> Iterator[tuple[int, str]]:
    """Yields the line and the description of each fault in the blocks of `page`."""
    for block in blocks_of(page):
        if block.mark == "sh" or NOT_RUN.fullmatch(block.mark):
            for problem in command_problems(program, block.text):
                yield block.first_line, problem
        elif block.mark not in STEPS + DATA:
            yield block.first_line, 'mark this block as sh, sh not-run="REASON" or text'
        elif re.search(r"^(\$ |\$Q |quadraft |curl )", block.text, re.M):
            yield block.first_line, "this block has a command, so mark it as sh"
    prose = BLOCK.sub(lambda match: "\n" * match[0].count("\n"), page.read_text())
    for match in re.finditer(r"^(#.*)?\n {4,}\S|^[ >]*(```|~~~)", prose, re.M):
        yield line_of(match), "put this block between two lines of ```, and mark it"


def check(program: str) -> int:
    problems = [
        f"{page}:{line}: {problem}"
        for page in all_pages()
        if str(page) not in GENERATED
        for line, problem in problems_of(page, program)
    ]
    print(*problems, f"manual: {len(problems)} problems", sep="\n")
    return 1 if problems else 0


def localize(text: str, prefixes: dict[str, int]) -> str:
    """Moves the addresses in `text` to free ports of loopback, and its system paths below $HOME.

    The pages call node N either 10.0.0.N:8001 or 127.0.0.1:800N.
    """
    text = re.sub(r"10\.0\.0\.(\d):([78]00)1", r"127.0.0.1:\2\1", text)
    text = re.sub(r"10\.0\.0\.\d+", "127.0.0.1", text)
    text = re.sub(r"(?<=127\.0\.0\.1:)[78]00", lambda match: str(prefixes[match[0]]), text)
    return re.sub(r"(?<=[ >])/(?=(etc|srv|tmp|var)/)", "$HOME/", text)


def script_of(block: Block) -> str:
    if block.mark == "sparql":
        return f"quadraft query {shlex.quote(block.text)}\n"
    # A reader gives a node its own terminal, unless the page starts it in the background.
    return re.sub(r"^(quadraft|\$Q) start (?!(.*\\\n)*.*&)", "serve ", block.text, flags=re.M)


def extract(page: pathlib.Path, folder: pathlib.Path) -> None:
    prefixes = dict(zip(("700", "800"), free_port_prefixes()))
    step = None
    for block in blocks_of(page):
        if block.mark in STEPS:
            step = block
            (folder / f"{step.first_line:04}.sh").write_text(localize(script_of(block), prefixes))
        elif block.mark == "text" and step and block.first_line == step.last_line + 1:
            (folder / f"{step.first_line:04}.expected").write_text(localize(block.text, prefixes))
    assert step, "the page has no commands"
    print(*(prefix * 10 + node for prefix in prefixes.values() for node in range(1, NODES + 1)))


def comparable_lines(path: str) -> list[str]:
    text = pathlib.Path(path).read_text()
    leaders = len(re.findall(r" leader +\d", text))
    for pattern, replacement in VARYING:
        text = re.sub(pattern, replacement, text, flags=re.M)
    return text.splitlines() + ([f"({leaders} of the nodes lead)"] if leaders else [])


def compare(expected: str, actual: str) -> int:
    difference = list(difflib.unified_diff(comparable_lines(expected), comparable_lines(actual), "page", "program", lineterm=""))
    print(*difference, sep="\n")
    return 1 if difference else 0


if __name__ == "__main__":
    match sys.argv[1:]:
        case ["check", quadraft]:
            sys.exit(check(quadraft))
        case ["list"]:
            print(*(page for page in all_pages() if any(b.mark in STEPS for b in blocks_of(page))))
        case ["extract", source, target]:
            extract(pathlib.Path(source), pathlib.Path(target))
        case ["compare", wanted, printed]:
            sys.exit(compare(wanted, printed))
        case _:
            sys.exit(__doc__)
