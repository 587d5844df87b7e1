"""Checks the Markdown pages: their links, the source paths that they cite, and the manual's sizes and index."""

import dataclasses
import os
import pathlib
import re
from collections.abc import Callable, Iterator

import comments

Report = Callable[[str, str, int, str], None]  # Takes the rule, the path, the line and the message.

INDEX = "docs/README.md"
PARTS = ("start", "concepts", "develop", "operate", "secure", "internals", "reference")
# Tests compare these pages with tables in the code, so they grow with the product.
GENERATED = tuple(f"docs/{name}.md" for name in ("commands", "functions", "http", "metrics", "mutants", "settings"))
# Words are counted as by `wc -w`, which includes examples.
README_WORDS_MAX, PAGE_WORDS_MAX, MANUAL_WORDS_MAX = 600, 1_200, 75_000

BLOCK = re.compile(r"^ *```.*?^ *```", re.M | re.S)
CODE = re.compile(r"`([^`\n]+)`")
LINK = re.compile(r"\]\(([^):#\s]*)(?:#([^)\s]*))?\)")
SOURCE_PATH = re.compile(rf"(?:{'|'.join(comments.OUR_FOLDERS)})/[\w./-]+")
# Instructions name the file that the reader will add in one of these ways.
PLACEHOLDER = re.compile(r"/(NAME\.|x_)")


@dataclasses.dataclass
class Page:
    path: str
    text: str

    def __post_init__(self) -> None:
        self.prose = BLOCK.sub(lambda block: "\n" * block[0].count("\n"), self.text)
        self.words = len(self.text.split())
        self.anchors: set[str] = set()
        for heading in re.findall(r"^#+ (.*)$", self.prose, re.M):
            anchor = first = re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-")
            repeats = 0
            while anchor in self.anchors:
                repeats += 1
                anchor = f"{first}-{repeats}"
            self.anchors.add(anchor)

    def links(self) -> Iterator[tuple[int, str, str]]:
        """Yields the line, the target and the anchor of each link within the tree."""
        # tools/packaging/manual puts this page at the root of a package.
        folder = "" if self.path == "tools/packaging/README.md" else os.path.dirname(self.path)
        for number, line in enumerate(CODE.sub("", self.prose).split("\n"), 1):
            for target, anchor in LINK.findall(line):
                yield number, os.path.normpath(os.path.join(folder, target)) if target else self.path, anchor

    def code_spans(self) -> Iterator[tuple[int, str]]:
        for number, line in enumerate(self.prose.split("\n"), 1):
            yield from ((number, span) for span in CODE.findall(line))


def check_links(root: pathlib.Path, page: Page, pages: dict[str, Page], report: Report) -> None:
    for line, target, anchor in page.links():
        if not (root / target).exists():
            report("link", page.path, line, f"the link leads to {target}, which does not exist")
        elif anchor and target in pages and anchor not in pages[target].anchors:
            report("link", page.path, line, f"{target} has no heading with the anchor #{anchor}")


def check_cited_paths(root: pathlib.Path, page: Page, tree: comments.Tree, report: Report) -> None:
    for line, span in page.code_spans():
        if comments.CITATION.fullmatch(span):
            is_missing = bool(comments.missing_citations(span, tree))
        else:
            # A path without a suffix may stand for a header and its source.
            is_missing = bool(SOURCE_PATH.fullmatch(span)) and not any(
                (folder / span).exists() or any(folder.glob(span + ".*")) for folder in (root, (root / page.path).parent))
        if is_missing and not PLACEHOLDER.search(span):
            report("stale-path", page.path, line, f"the page cites {span}, which does not exist")


def check_manual(pages: dict[str, Page], report: Report) -> None:
    parts = [page for page in pages.values() if page.path.startswith(tuple(f"docs/{part}/" for part in PARTS))]
    prose = parts + [page for page in pages.values() if os.path.dirname(page.path) == "docs" and page.path not in GENERATED]
    limits = {page.path: PAGE_WORDS_MAX for page in prose} | {"README.md": README_WORDS_MAX}
    for path, most in limits.items():
        if path in pages and pages[path].words > most:
            report("words", path, 1, f"the page has {pages[path].words} words, and may have {most}: shorten or split it")
    if (total := sum(page.words for page in prose)) > MANUAL_WORDS_MAX:
        report("words", INDEX, 1, f"the manual has {total} words, and may have {MANUAL_WORDS_MAX}")
    listed = {target for _, target, _ in pages.get(INDEX, Page(INDEX, "")).links()}
    for page in parts:
        if page.path not in listed:
            report("index", page.path, 1, f"{INDEX} has no link to this page")


def check_tree(root: str, files: list[str], report: Report) -> None:
    folder = pathlib.Path(root)
    pages = {path: Page(path, (folder / path).read_text(encoding="utf-8")) for path in files if path.endswith(".md")}
    tree = comments.Tree(files, {})
    for page in pages.values():
        check_links(folder, page, pages, report)
        check_cited_paths(folder, page, tree, report)
    check_manual(pages, report)
