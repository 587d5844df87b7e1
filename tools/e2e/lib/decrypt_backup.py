"""Writes a plain copy of a sealed backup folder, by store/FORMAT.md and without QuadRaft's code.

    decrypt_backup.py MASTER_KEY_FILE SEALED_FOLDER PLAIN_FOLDER

It needs version 42 or later of the package `cryptography`, and knows only the provider `file:`.
It leaves out the fingerprints and checksums, because the tags cover the same bytes.
"""

import json
import pathlib
import struct
import sys

from cryptography.hazmat.primitives.ciphers.aead import AESGCMSIV  # type: ignore
from cryptography.hazmat.primitives.hashes import SHA256  # type: ignore
from cryptography.hazmat.primitives.kdf.hkdf import HKDF  # type: ignore


def require(condition: object, message: str) -> None:
    if not condition:
        sys.exit(f"decrypt_backup: {message}")


def hkdf(secret: bytes, info: str, length: int = 32) -> bytes:
    return bytes(HKDF(SHA256(), length, salt=None, info=info.encode()).derive(secret))


def open_box(key: bytes, box: bytes, associated: bytes) -> bytes:
    return bytes(AESGCMSIV(key).decrypt(box[:12], box[12:], associated))


def split_field(data: bytes) -> tuple[bytes, bytes]:
    """Returns the field that follows its length as a varint, and the rest."""
    length = used = 0
    while True:
        length |= (data[used] & 0x7F) << (7 * used)
        used += 1
        if data[used - 1] < 0x80:
            return data[used:used + length], data[used + length:]


def read_key(path: pathlib.Path, master: bytes) -> tuple[int, bytes, bytes]:
    """Returns the key's number, the id of its place, and the key that seals the objects."""
    data = path.read_bytes()
    magic, version, number, place = struct.unpack_from("<4sBQ16s", data)
    require((magic, version) == (b"QRKY", 1), f"{path} is no key")
    _, rest = split_field(data[29:-4])
    check, rest = split_field(rest)
    wrapping, rest = split_field(rest)
    key = open_box(hkdf(master, "quadraft key wrapping 1"), wrapping, b"")
    require(not rest and hkdf(key, "quadraft key check 1", 16) == check, f"{path} is malformed")
    return number, place, hkdf(key, "quadraft backup object 1")


def open_object(name: str, stored: bytes, keys: dict[int, tuple[bytes, bytes]]) -> bytes:
    if name.endswith(".json"):
        note = json.loads(stored)
        require(note["format"] == 2, f"{name} is not sealed")
        stored = bytes.fromhex(note["sealed"])
    magic, number, length = struct.unpack_from("<8sQQ", stored)
    require(magic == b"QRBK\3\1\0\0", f"{name} is not sealed")
    place, key = keys[number]
    content = open_box(key, stored[40:], stored[:24] + place + name.encode())
    require(len(content) == length, f"{name} has the wrong length")
    return content


def main() -> None:
    key_file, sealed, plain = map(pathlib.Path, sys.argv[1:])
    master = bytes.fromhex(key_file.read_text(encoding="ascii"))
    keys = {}
    for path in sealed.glob("*/key"):
        number, place, key = read_key(path, master)
        keys[number] = (place, key)
    for path in sealed.rglob("*"):
        if path.is_dir() or path.name in ("key", "schedule.lock") or path.suffix == ".part":
            continue
        name = path.relative_to(sealed).as_posix()
        (plain / name).parent.mkdir(parents=True, exist_ok=True)
        (plain / name).write_bytes(open_object(name, path.read_bytes(), keys))


if __name__ == "__main__":
    main()
