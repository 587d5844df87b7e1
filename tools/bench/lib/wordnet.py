"""Reads WordNet, the corpus for text search: apt-get install wordnet-base"""

import dataclasses
import pathlib
import re

FOLDER = pathlib.Path("/usr/share/wordnet")


@dataclasses.dataclass
class Synset:
    # This is the first of its synonyms.
    label: str
    # This is the definition, with its examples.
    gloss: str


def installed() -> bool:
    return (FOLDER / "data.noun").exists()


def synsets(count_max: int | None = None) -> list[Synset]:
    """Returns all 117,659 synsets, or so many at even distances."""
    found = []
    for part in ("noun", "verb", "adj", "adv"):
        for line in (FOLDER / f"data.{part}").read_text(encoding="latin-1").splitlines():
            # The lines of the licence begin with a space.
            if not line.startswith(" "):
                fields, _, gloss = line.partition(" | ")
                label = re.sub(r"\(\w+\)$", "", fields.split()[4]).replace("_", " ")
                found.append(Synset(label, gloss.strip()))
    return found[:: max(1, len(found) // count_max)][:count_max] if count_max else found
