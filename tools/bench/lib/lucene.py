"""Runs Debian's Lucene, which is the engine of Jena's text:query, through Lucene.java.

It needs a JDK, and: apt-get install liblucene8-java
"""

import pathlib
import shutil
import subprocess

from harness import require

JARS = pathlib.Path("/usr/share/java")
MODULES = ("core", "analyzers-common", "queryparser", "queries", "highlighter", "memory")
# Lucene's speed is never measured, and its runs are too short for the optimizing compiler to pay.
JAVA_FLAGS = ("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx1g")
RUN_SECONDS_MAX = 1800


def jars() -> list[pathlib.Path]:
    return [jar for module in MODULES for jar in JARS.glob(f"lucene-{module}-8.*.jar")]


def installed() -> bool:
    return len(jars()) == len(MODULES) and shutil.which("javac") is not None


def run(*arguments: str, lines: str = "") -> str:
    """Returns what Lucene.java prints for these arguments and this input."""
    source = pathlib.Path(__file__).with_name("Lucene.java")
    command = ["java", *JAVA_FLAGS, "-cp", ":".join(map(str, jars())), str(source)]
    done = subprocess.run(
        [*command, *arguments],
        input=lines,
        capture_output=True,
        encoding="utf-8",
        timeout=RUN_SECONDS_MAX,
        check=False,
    )
    require(done.returncode == 0, f"Lucene failed: {done.stderr[-2000:]}")
    return done.stdout
