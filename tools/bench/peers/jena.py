"""Finds Debian's Apache Jena."""

import pathlib
import shutil
import sys
import zipfile

JARS = pathlib.Path("/usr/share/java")
# These are Jena's own, and those that libapache-jena-java depends on.
JAR_NAMES = """jena-*[a-z2] slf4j-api slf4j-nop commons-lang3 commons-io commons-codec commons-csv
commons-cli commons-compress thrift dexx.collection gson protobuf guava jsonld-java titanium-json-ld
jakarta.json-api jackson-core jackson-databind jackson-annotations httpclient httpcore""".split()
XERCES = "org/apache/jena/ext/xerces/"


def class_path(folder: str) -> str:
    """Debian's jena-core has Xerces's messages in the wrong place, so this copies them to `folder`."""
    jars = [str(jar) for name in JAR_NAMES for jar in JARS.glob(name + ".jar")]
    if not shutil.which("javac") or not any("jena-tdb2" in jar for jar in jars):
        sys.exit("peers: missing programs; apt-get install libapache-jena-java default-jdk-headless")
    with zipfile.ZipFile(JARS / "jena-core.jar") as jar:
        for name in jar.namelist():
            if name.startswith(XERCES) and name.endswith(".properties"):
                path = pathlib.Path(folder, "xerces", name.removeprefix(XERCES))
                path.parent.mkdir(parents=True, exist_ok=True)
                path.write_bytes(jar.read(name))
    return ":".join([folder, *jars])
