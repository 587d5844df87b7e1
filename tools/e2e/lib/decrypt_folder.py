"""Writes a plain copy of a node's encrypted folder, by store/FORMAT.md and without QuadRaft's code.

    decrypt_folder.py MASTER_KEY_FILE SEALED_FOLDER PLAIN_FOLDER

It needs version 42 or later of the package `cryptography`, and knows only the provider `file:`.
The node must have been stopped in order, because any bad frame is an error here.
"""

import pathlib
import struct
import sys

from cryptography.hazmat.primitives.ciphers.aead import AESGCMSIV  # type: ignore
from cryptography.hazmat.primitives.hashes import SHA256  # type: ignore
from cryptography.hazmat.primitives.kdf.hkdf import HKDF  # type: ignore

SEALED_DIRECTORIES = ("log", "state", "state-damaged", "audit", "monitoring")
PLAIN_FILES = ("log/shards", "log/elastic", "log/dense")
LEFT_OUT = ("keyring", "keyring-2", "reserve", "encrypted", "sweep.tmp", "truncation.tmp")
ALL_SEALED = 2


def require(condition: object, message: str) -> None:
    if not condition:
        sys.exit(f"decrypt_folder: {message}")


def crc32c(data: bytes) -> int:
    crc = 0xFFFFFFFF
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ (0x82F63B78 if crc & 1 else 0)
    return crc ^ 0xFFFFFFFF


def has_checksum(data: bytes) -> bool:
    return crc32c(data[:-4]) == int.from_bytes(data[-4:], "little")


def hkdf(secret: bytes, info: str, salt: bytes | None = None, length: int = 32) -> bytes:
    return bytes(HKDF(SHA256(), length, salt=salt, info=info.encode()).derive(secret))


def open_box(key: bytes, box: bytes, associated: bytes) -> bytes:
    return bytes(AESGCMSIV(key).decrypt(box[:12], box[12:], associated))


def split_varint(data: bytes) -> tuple[int, bytes]:
    value = used = 0
    while True:
        value |= (data[used] & 0x7F) << (7 * used)
        used += 1
        if data[used - 1] < 0x80:
            return value, data[used:]


def split_field(data: bytes) -> tuple[bytes, bytes]:
    length, rest = split_varint(data)
    return rest[:length], rest[length:]


def read_keyring(data: bytes, master: bytes) -> tuple[int, dict[int, bytes]]:
    """Returns the phase, and the data keys by their ids."""
    magic, version, _generation, phase = struct.unpack_from("<8sIQB", data)
    require((magic, version) == (b"QRKEYRNG", 1) and has_checksum(data), "the keyring is damaged")
    wrapped, box = split_field(data[21:-4])
    _name, rest = split_field(wrapped)
    check, rest = split_field(rest)
    wrapping, rest = split_field(rest)
    ring_key = open_box(hkdf(master, "quadraft key wrapping 1"), wrapping, b"")
    require(hkdf(ring_key, "quadraft key check 1", length=16) == check, "the check value differs")
    content = open_box(ring_key, box, data[:-4 - len(box)])
    _former_master, rest = split_field(content[8:])
    count, rest = split_varint(rest)
    keys = {key_id: key for key_id, _created, key in struct.iter_unpack("<QQ32s", rest)}
    require(len(keys) == count, "the number of data keys differs")
    return phase, keys


def open_file(name: str, stored: bytes, keys: dict[int, bytes], nonces: set[bytes]) -> bytes:
    magic, version, key_id, salt = struct.unpack_from("<8sIQ32s", stored)
    sound = (magic, version) == (b"QRSEALED", 1) and has_checksum(stored[:56])
    require(sound and stored[:512] == stored[512:1024], f"{name} is not sealed")
    key = hkdf(keys[key_id], "quadraft file 1", salt)
    content, at = bytearray(), 1024
    while at < len(stored):
        place = stored[at:at + 8]
        # A crash leaves zeros at the end of a preallocated segment of the log.
        if name.startswith("log/") and not any(place) and not any(stored[at:]):
            break
        offset, length = int.from_bytes(place[:6], "little"), int.from_bytes(place[6:], "little")
        require(offset == len(content), f"{name} has a gap at {offset}")
        require(0 < length <= 4096 - offset % 4096, f"{name} has a frame of {length} at {offset}")
        box = stored[at + 8:at + 36 + length]
        require(box[:12] not in nonces, f"{name} repeats a nonce")
        nonces.add(box[:12])
        content += open_box(key, box, place)
        at += 36 + length
    if name.endswith((".ldb", ".run")):
        frames = -(-len(content) // 4096)
        require(at == 1024 + len(content) + 36 * frames, f"the table {name} has short frames")
    return bytes(content)


def main() -> None:
    key_file, sealed, plain = map(pathlib.Path, sys.argv[1:])
    master = bytes.fromhex(key_file.read_text(encoding="ascii"))
    keyring = (sealed / "keyring").read_bytes()
    require(keyring == (sealed / "keyring-2").read_bytes(), "the two keyrings differ")
    phase, keys = read_keyring(keyring, master)
    nonces: set[bytes] = set()
    for path in sorted(sealed.rglob("*")):
        name = path.relative_to(sealed).as_posix()
        directory = name.rpartition("/")[0]
        if path.is_dir() or path.name in LEFT_OUT or directory == "spill":
            continue
        data = path.read_bytes()
        is_covered = directory in SEALED_DIRECTORIES and name not in PLAIN_FILES
        if data and is_covered and (phase == ALL_SEALED or data.startswith(b"QRSEALED")):
            data = open_file(name, data, keys, nonces)
        (plain / name).parent.mkdir(parents=True, exist_ok=True)
        (plain / name).write_bytes(data)
    print(f"decrypted {len(nonces)} frames")


if __name__ == "__main__":
    main()
