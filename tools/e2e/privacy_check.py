"""Writes a clinic's data with rules for it, and checks an anonymized export of that data.

  privacy_check.py write DATA.nq RULES
  privacy_check.py check SOURCE.nq EXPORT.nq
  privacy_check.py search TEXT FOLDER...

The check shares no code with the program. It reads both files as text. The search prints the files of
a node that hold a text, also in the compressed blocks of LevelDB and of the dictionary.
"""
import collections
import ctypes
import pathlib
import random
import re
import sys

EX = "http://clinic.example/"
XSD = "http://www.w3.org/2001/XMLSchema#"
TABLE_MAGIC = (0xDB4775248B80FB57).to_bytes(8, "little")
TABLE_FOOTER_BYTES = 48
K = 4
PATIENTS = 200
RULES = f"""# The rules of the clinic.
prefix ex: <{EX}>
public ex:code/
k {K}
ex:diagnosis keep
ex:partner   keep
ex:asserts   keep
ex:email     hash
ex:born      decade     identifying
ex:postcode  round 1000 identifying
ex:seen      month
"""
RULED = {f"<{EX}{name}>" for name in ("diagnosis", "partner", "asserts", "email", "born", "postcode", "seen")}
IDENTIFYING = {f"<{EX}born>", f"<{EX}postcode>"}
TERM = re.compile(r'<[^<>\s]*>|_:\S+|"(?:[^"\\]|\\.)*"(?:\^\^<[^>]*>|@[\w-]+)?')


def write(data_path: str, rules_path: str) -> None:
    draw = random.Random(56)
    lines = []
    for number in range(PATIENTS):
        patient = f"<{EX}patient/{number}>" if number % 7 else f"_:patient{number}"
        ward = f"<{EX}ward/{number % 3}>"
        born = f'"{draw.randint(1935, 2004)}-0{draw.randint(1, 9)}-1{draw.randint(0, 9)}"^^<{XSD}date>'
        postcode = f'"{draw.randint(10, 15)}{draw.randint(101, 999)}"^^<{XSD}integer>'
        lines += [
            f'{patient} <{EX}name> "Patient {number}" .',
            f'{patient} <{EX}email> "p{number}@mail.example" .',
            f"{patient} <{EX}born> {born} .",
            f"{patient} <{EX}postcode> {postcode} {ward} .",
            f"{patient} <{EX}diagnosis> <{EX}code/{draw.randint(1, 9)}> {ward} .",
            f"{patient} <{EX}partner> <{EX}patient/{draw.randrange(PATIENTS)}> .",
            f'{patient} <{EX}seen> "2026-03-0{draw.randint(1, 9)}T09:30:00Z"^^<{XSD}dateTime> .',
            f'{patient} <{EX}seen> "after the accident of patient {number}" .',
            f"<{EX}doctor/1> <{EX}asserts> <<( {patient} <{EX}born> {born} )>> .",
            f'<{EX}doctor/2> <{EX}asserts> <<( {patient} <{EX}name> "Patient {number}" )>> .',
        ]
    with open(data_path, "w") as data, open(rules_path, "w") as rules:
        data.write("\n".join(lines) + "\n")
        rules.write(RULES)


def terms_by_line(path: str) -> list[list[str]]:
    with open(path) as file:
        return [TERM.findall(line) for line in file]


def groups_of(quads: list[list[str]], coarsen: bool) -> collections.Counter[frozenset[tuple[str, str]]]:
    """Counts the subjects by their identifying values, including those inside triple terms."""
    values = collections.defaultdict(set)
    for terms in quads:
        for at in range(1, len(terms) - 1):
            if terms[at] in IDENTIFYING:
                value = terms[at + 1]
                values[terms[at - 1]].add((terms[at], value[:4 if "born" in terms[at] else 3] if coarsen else value))
    return collections.Counter(frozenset(one) for one in values.values())


def check(source_path: str, export_path: str) -> list[str]:
    source, export = terms_by_line(source_path), terms_by_line(export_path)
    source_terms = {term for terms in source for term in terms}
    exported_terms = {term for terms in export for term in terms}
    leaked = {term for term in exported_terms & source_terms if term not in RULED and not term.startswith(f"<{EX}code/")}
    problems = [f"the source term {term} is exported" for term in sorted(leaked)]
    groups = groups_of(export, coarsen=False)
    problems += [f"the group {sorted(values)} has {size} subjects" for values, size in groups.items() if size < K]
    # An empty export would pass so far, so exactly the large groups of the source must be there.
    source_sizes = list(groups_of(source, coarsen=True).values())
    if sorted(groups.values()) != sorted(size for size in source_sizes if size >= K):
        problems.append(f"the groups have the sizes {sorted(groups.values())}, and in the source {sorted(source_sizes)}")
    if min(source_sizes) >= K:
        problems.append("the source has no small group, so the check proves nothing")
    if not RULED <= exported_terms:
        problems.append(f"these predicates are missing: {sorted(RULED - exported_terms)}")
    print(f"{len(export)} quads in {len(groups)} groups, from {len(source)} quads in {len(source_sizes)} groups")
    return problems


def decoded_parts(data: bytes) -> list[bytes]:
    """Returns the bytes themselves, and the content of every Zstandard frame among them."""
    zstd = ctypes.CDLL("libzstd.so.1")
    zstd.ZSTD_findFrameCompressedSize.restype = zstd.ZSTD_decompress.restype = ctypes.c_ssize_t
    parts, out = [data], ctypes.create_string_buffer(1 << 20)
    for magic in re.finditer(rb"\x28\xb5\x2f\xfd", data):
        frame = data[magic.start():]
        size = max(zstd.ZSTD_findFrameCompressedSize(frame, ctypes.c_size_t(len(frame))), 0)
        written = zstd.ZSTD_decompress(out, ctypes.c_size_t(len(out)), frame, ctypes.c_size_t(size))
        parts.append(out.raw[:max(written, 0)])
    return parts


def read_varint(data: bytes, at: int) -> tuple[int, int]:
    """Returns the number at that position, and the position after it."""
    number = shift = 0
    while data[at] >= 0x80:
        number |= (data[at] & 0x7F) << shift
        at, shift = at + 1, shift + 7
    return number | data[at] << shift, at + 1


def table_block(table: bytes, handle: bytes) -> bytes:
    """Returns the uncompressed block that a handle of a LevelDB table points to."""
    offset, at = read_varint(handle, 0)
    size, _ = read_varint(handle, at)
    block = table[offset:offset + size]
    if table[offset + size] == 0:
        return block
    length = ctypes.c_size_t(read_varint(block, 0)[0])
    out = ctypes.create_string_buffer(length.value)
    snappy = ctypes.CDLL("libsnappy.so.1")
    if snappy.snappy_uncompress(block, ctypes.c_size_t(size), out, ctypes.byref(length)) != 0:
        sys.exit("a block of a LevelDB table is damaged")
    return out.raw


def table_blocks(data: bytes) -> list[bytes]:
    """Returns the data blocks of a complete LevelDB table, and nothing for any other file."""
    if not data.endswith(TABLE_MAGIC):
        return []
    footer = data[-TABLE_FOOTER_BYTES:]
    index = table_block(data, footer[read_varint(footer, read_varint(footer, 0)[1])[1]:])
    end = len(index) - 4 * (int.from_bytes(index[-4:], "little") + 1)
    blocks, at = [], 0
    while at < end:
        key_bytes, at = read_varint(index, read_varint(index, at)[1])
        value_bytes, at = read_varint(index, at)
        blocks.append(table_block(data, index[at + key_bytes:at + key_bytes + value_bytes]))
        at += key_bytes + value_bytes
    return blocks


def search(text: str, folders: list[str]) -> None:
    for folder in folders:
        for path in pathlib.Path(folder).rglob("*"):
            if path.is_file() and path.name != "reserve":
                data = path.read_bytes()
                parts = (part for raw in (data, *table_blocks(data)) for part in decoded_parts(raw))
                if any(text.encode() in part for part in parts):
                    print(path)


def main() -> int:
    if sys.argv[1] == "write":
        write(sys.argv[2], sys.argv[3])
        return 0
    if sys.argv[1] == "search":
        search(sys.argv[2], sys.argv[3:])
        return 0
    problems = check(sys.argv[2], sys.argv[3])
    print(*problems[:20], sep="\n", end="")
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
