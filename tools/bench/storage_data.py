"""Makes the data and the queries of storage.py. Files stay in their folder for the next run."""

import base64
import pathlib
import random
import subprocess
from collections.abc import Callable

HERE = pathlib.Path(__file__).resolve().parent
LITERAL_RANDOM_BYTES = 180


class DataFolder:
    def __init__(self, folder: pathlib.Path, generate: str) -> None:
        self.folder, self.generate = folder, generate
        folder.mkdir(parents=True, exist_ok=True)

    def made(self, name: str, write: Callable[[pathlib.Path], None]) -> pathlib.Path:
        """A file gets its name only once it is whole, so an interrupted run leaves none."""
        path = self.folder / name
        if not path.exists():
            unfinished = path.with_suffix(".part")
            write(unfinished)
            unfinished.rename(path)
        return path

    def generator(self, benchmark: str, triples: int) -> list[str]:
        return [self.generate, benchmark, "--triples", str(triples)]

    def plain(self, benchmark: str, triples: int) -> pathlib.Path:
        def write(path: pathlib.Path) -> None:
            subprocess.run([*self.generator(benchmark, triples), "--out", str(path)], check=True)

        return self.made(f"{benchmark}-{triples}.nt", write)

    def shuffled(self, benchmark: str, triples: int) -> pathlib.Path:
        def write(path: pathlib.Path) -> None:
            with open(self.plain(benchmark, triples), "rb") as file:
                lines = file.readlines()
            random.Random(1).shuffle(lines)
            with open(path, "wb") as file:
                file.writelines(lines)

        return self.made(f"{benchmark}-{triples}-shuffled.nt", write)

    def lines(self, benchmark: str, triples: int) -> int:
        def write(path: pathlib.Path) -> None:
            with open(self.plain(benchmark, triples), "rb") as file:
                pieces = iter(lambda: file.read(1 << 22), b"")
                path.write_text(str(sum(piece.count(b"\n") for piece in pieces)))

        return int(self.made(f"{benchmark}-{triples}.lines", write).read_text())

    def preloaded(self, quads: int) -> pathlib.Path:
        """Returns the quads that `bench-http --preloaded` reads. Their texts hardly compress."""

        def write(path: pathlib.Path) -> None:
            generator = random.Random(1)
            line = (
                b"<http://bench.example/preloaded/%d> <http://bench.example/p> "
                b'"value preloaded %d %s" <http://bench.example/g> .\n'
            )
            with open(path, "wb") as file:
                for number in range(quads):
                    text = base64.b64encode(generator.randbytes(LITERAL_RANDOM_BYTES))
                    file.write(line % (number, number, text))

        return self.made(f"preloaded-{quads}.nq", write)


def lubm_queries() -> dict[str, str]:
    """Returns the queries by their names. They have no parameters."""
    prefixes, *parts = (HERE / "peers" / "lubm.txt").read_text().split("\n## ")
    named = (part.split("\n", 1) for part in parts)
    return {name: f"{prefixes}\n{text}" for name, text in named}
