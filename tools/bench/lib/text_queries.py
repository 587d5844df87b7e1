"""Draws queries in Lucene's syntax from a list of texts, so that most of them find something."""

import random
import re
from collections.abc import Callable

# Skosmos escapes exactly these, and leaves `*` as a wildcard.
SPECIAL = re.compile(r'[ +\-&|!(){}\[\]^"~?:\\/]')
# A field, a range and a regular expression are not supported, so `:`, `[`, `{` and `/` are absent.
SYMBOLS = [*'+-!()"^~*?\\', " ", " ", " ", " AND ", " OR ", " NOT ", " && ", " || ", "^2", "~1 "]
# This leaves out the differences that docs/text-search.md lists, such as "ß" and Thai.
FOREIGN_PIECES = [
    *"Éclair Ärger żółć Москва ΑΘΗΝΑ İzmir 東京 大学 ひらがな カタカナ 한국어 שלום مرحبا हिन्दी".split(),
    *"ann@example.org 3.14 1,000 a_b x:y l’eau 👩‍🚀 🇫🇮 😀 ٣٤ ｆｕｌｌ".split(),
]


def escaped(text: str) -> str:
    return SPECIAL.sub(r"\\\g<0>", text)


def foreign_texts(count: int) -> list[str]:
    """Returns texts in which several scripts meet, with and without a separator."""
    draw = random.Random(1)
    separators = [" ", " ", " ", "", "-", ".", ", ", "_", "’", "、"]
    return [
        "".join(piece + draw.choice(separators) for piece in draw.sample(FOREIGN_PIECES, 4)).strip()
        for _ in range(count)
    ]


class Generator:
    """Each public method returns one query of its kind, whose words come from one text."""

    def __init__(self, texts: list[str], seed: int) -> None:
        self.texts = texts
        self.draw = random.Random(seed)
        self.pieces: list[str] = []

    def make(self, kind: Callable[["Generator"], str]) -> str:
        self.pieces = self.draw.choice(self.texts).split()
        return kind(self)

    def word(self) -> str:
        """The word keeps its punctuation, and one in five comes from another text."""
        pieces = self.draw.choice(self.texts).split() if self.draw.random() < 0.2 else self.pieces
        word = escaped(self.draw.choice(pieces)).replace("*", "\\*")
        return word.title() if self.draw.random() < 0.1 and word.isascii() else word

    def letters(self) -> str:
        return str(self.draw.choice(re.findall(r"[^\W_]{3,}", " ".join(self.pieces)) or ["fox"]))

    def words(self) -> str:
        return " ".join(self.word() for _ in range(self.draw.randint(2, 4)))

    def phrase(self) -> str:
        start = self.draw.randrange(len(self.pieces))
        pieces = self.pieces[start : start + self.draw.randint(2, 4)]
        slop = self.draw.choice(["", "", "~1", "~2", "~5"])
        if slop:
            pieces = self.draw.sample(pieces, self.draw.randint(min(2, len(pieces)), len(pieces)))
        return '"' + " ".join(map(escaped, pieces)) + '"' + slop

    def wildcard(self) -> str:
        word = self.letters()
        at = self.draw.randrange(1, len(word))
        head, tail = word[:at], word[at + 1 :]
        patterns = [f"{head}*", f"{word}*", f"{head}?{tail}", f"{head}*{tail}", f"*{word[1:]}"]
        return self.draw.choice(patterns)

    def fuzzy(self) -> str:
        letters = list(self.letters())
        at = self.draw.randrange(1, len(letters))
        letters[at - 1 : at + 1] = self.draw.choice([[letters[at], letters[at - 1]], ["e"], ["a", "e"]])
        return "".join(letters) + self.draw.choice(["~", "~0", "~1", "~1", "~2", "~0.7"])

    def boolean(self, depth: int = 0) -> str:
        query = ""
        for _ in range(self.draw.randint(2, 3)):
            if query:
                query += self.draw.choice([" ", " ", " AND ", " OR ", " && ", " || "])
            query += self.draw.choice(["", "", "", "", "+", "+", "-", "NOT ", "!"])
            if depth < 2 and self.draw.random() < 0.15:
                query += f"({self.boolean(depth + 1)})"
            else:
                kinds = [self.word, self.phrase, self.wildcard, self.fuzzy]
                query += self.draw.choices(kinds, [80, 12, 7, 1])[0]()
            query += self.draw.choice(["", "", "", "", "", "^2", "^0.5"])
        return query

    def symbols(self) -> str:
        """Most of these are malformed, and the others are odd."""
        parts = [
            self.letters() if self.draw.random() < 0.45 else self.draw.choice(SYMBOLS)
            for _ in range(self.draw.randint(2, 6))
        ]
        return "".join(parts)

    def label(self) -> str:
        """These are the searches of Skosmos."""
        label = " ".join(self.pieces)
        at = self.draw.randint(1, len(label))
        start, end = label[:at], label[at - 1 :]
        return escaped(self.draw.choice([label, f"{start}*", f"{start.upper()}*", f"*{end}", f"*{end}*"]))
