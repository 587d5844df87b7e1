"""Checks the `quadraft` commands of a shell script against the program's --help.

The commands are not run, so they may have placeholders and name hosts that do not exist.
"""
import functools
import itertools
import re
import subprocess
from collections.abc import Iterator

# The program stands where a command begins, or behind `bazel run`. `q` is its name in Kubernetes.
COMMAND = re.compile(
    r"(?:(?:^|[|&;({)]|\bsudo |\bdo |\bthen ) *(?:\w+=\S* )*(?:(?:\S*/)?quadraft|\$Q|q)"
    r"|//tools:quadraft --) +([a-z][^|&;)\n]*)",
    re.M,
)
QUOTED_OR_COMMENT = re.compile(r"""'[^']*'|"[^"]*"|(?<!\S)#.*""")


@functools.cache
def help_of(program: str, *command: str) -> str:
    arguments = [program, *command, "--help"]
    return subprocess.run(arguments, capture_output=True, text=True, check=False).stdout


def argument_problems(program: str, words: list[str]) -> Iterator[str]:
    command: list[str] = []
    text = help_of(program)
    while words and re.search(r"^Usage: .*COMMAND", text, re.M):
        command, words = [*command, words[0]], words[1:]
        text = help_of(program, *command)
        if not re.search(rf"^Usage: \S+ {re.escape(' '.join(command))}\s", text, re.M | re.I):
            yield f"there is no command `{' '.join(command)}`"
            return
    name = " ".join(command)
    verbs = re.search(r"^Positionals:\n +\w+ TEXT:\{(.*?)\}", text, re.M)
    if verbs and words and words[0][0] != "-" and words[0] not in verbs[1].split(","):
        yield f"there is no command `{name} {words[0]}`"
    spellings = re.findall(r"^ {2,4}(-\S+(?:, -\S+)*)", text, re.M)
    flags = set(itertools.chain(*(re.findall(r"-[\w-]+", names) for names in spellings)))
    for word in words:
        if (flag := re.match(r"--?[a-z][\w-]*", word)) and flag[0] not in flags:
            yield f"`{name}` has no flag {flag[0]}"


def command_problems(program: str, script: str) -> Iterator[str]:
    """Yields a description of each command and each flag in `script` that `program` lacks."""
    script = QUOTED_OR_COMMENT.sub("TEXT", script.replace("\\\n", " "))
    for arguments in COMMAND.findall(script):
        yield from argument_problems(program, arguments.split())
