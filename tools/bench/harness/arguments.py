"""The options that have the same name and meaning in all scripts."""

import argparse

PROGRAMS = {
    "quadraft": "the program",
    "bench-http": "the program //tools/bench:bench-http",
    "generate": "the program //tools/bench:generate",
}
NUMBERS: dict[str, tuple[type, str]] = {
    "nodes": (int, "the nodes of each cluster"),
    "shards": (int, "the shards of each cluster"),
    "quads": (int, "the size of the data"),
    "triples": (int, "the size of the generated data"),
    "clients": (int, "the connections that send requests"),
    "seconds": (float, "how long each case is measured"),
    "rounds": (int, "how often each case runs"),
    "settle": (float, "the most seconds to wait for idle servers"),
    "seed": (int, "the seed of the random choices"),
}


class Arguments(argparse.ArgumentParser):
    """Requires the given PROGRAMS, and has the given NUMBERS with their defaults.

    A default that is a list allows several values. `goals` adds --check.
    """

    def __init__(self, about: str, *programs: str, goals: bool = False, **defaults: float | list[int]) -> None:
        super().__init__(description=about, formatter_class=argparse.RawDescriptionHelpFormatter)
        self.add = self.add_argument
        for name in programs:
            self.add(f"--{name}", required=True, help=PROGRAMS[name])
        for name, default in defaults.items():
            kind, meaning = NUMBERS[name]
            flags = ["--rounds", "--turns", "--runs"] if name == "rounds" else [f"--{name}"]
            option = self.add(*flags, type=kind, default=default, help=f"{meaning} (%(default)s)")
            option.nargs = "+" if isinstance(default, list) else None
        if goals:
            self.add("--check", action="store_true", help="fails if a goal is missed")

    def parse(self, **minimums: float) -> argparse.Namespace:
        options = self.parse_args()
        for name, least in minimums.items():
            if getattr(options, name) < least:
                self.error(f"--{name} must be at least {least}")
        return options
