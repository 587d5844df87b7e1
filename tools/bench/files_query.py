#!/usr/bin/env python3
"""Compares the time from a file to an answer: `quadraft query --data` against Jena's `arq --data`.

    tools/bench/files_query.py --quadraft bazel-bin/tools/quadraft

Each run starts a new process, which reads the file and answers a join with grouping. The times are
those of the clock, and both programs must give the same answer. The goal is a third of Jena's time.
It needs Debian's libapache-jena-java.
"""

import contextlib
import pathlib
import shutil
import subprocess
import time
import zipfile

from harness import Arguments, compare, expect, report_goals, require, run_checks, say, skip, temporary_folder

RATIO_MAX = 1 / 3
TRIPLES_OF_PERSON = 5
QUERY = """PREFIX : <http://example.org/>
SELECT ?city (COUNT(*) AS ?n) { ?a :knows ?b . ?b :city ?city ; :age ?age FILTER(?age < 50) }
GROUP BY ?city ORDER BY DESC(?n) ?city LIMIT 10"""
# Debian's package has no launcher, and its jars do not name the others that they need.
JARS = ["jena-*", "commons-cli", "commons-codec", "commons-compress", "commons-csv", "commons-io", "commons-lang3",
        "dexx*collection", "gson", "guava", "httpclient", "httpclient-cache", "httpcore", "jackson-core", "jackson-databind",
        "jsonld-java", "jakarta.json*", "protobuf", "slf4j-api", "slf4j-nop", "*thrift", "titanium-json-ld"]


def write_people(path: pathlib.Path, triples: int) -> None:
    people = max(1, triples // TRIPLES_OF_PERSON)
    with open(path, "w", encoding="ascii") as file:
        file.write("@prefix : <http://example.org/> .\n")
        for n in range(people):
            file.write(f':p{n} a :Person ; :name "Person {n}" ; :age {n % 80} ; :city :c{n % 97} ; :knows :p{n * 7919 % people} .\n')


def jena_command(folder: pathlib.Path, scratch: pathlib.Path) -> list[str]:
    jars = sorted({str(jar.resolve()) for name in JARS for jar in folder.glob(f"{name}.jar")})
    if not shutil.which("java") or not any("jena-arq" in jar for jar in jars):
        skip("libapache-jena-java or java is not installed")
    # Debian's jena-core has the messages of its copy of Xerces in another package than the classes.
    with zipfile.ZipFile(folder / "jena-core.jar") as core:
        core.extractall(scratch, [name for name in core.namelist() if name.endswith(".properties")])
    return ["java", "-cp", ":".join([*jars, str(scratch / "org/apache/jena/ext")]), "arq.arq", "--results", "csv"]


def main() -> None:
    parser = Arguments(__doc__, "quadraft", goals=True, triples=[100, 1_000_000], rounds=3)
    parser.add("--jars", type=pathlib.Path, default=pathlib.Path("/usr/share/java"), help="the folder of Jena's jars (%(default)s)")
    options = parser.parse()
    missed = []
    with contextlib.ExitStack() as stack:
        folder = temporary_folder(stack)
        jena, ours = jena_command(options.jars, folder), [options.quadraft, "query", "-o", "csv"]
        data = folder / "people.ttl"
        for triples in options.triples:
            write_people(data, triples)
            answers: list[list[str]] = []

            def seconds(command: list[str]) -> float:
                began = time.monotonic()
                done = subprocess.run([*command, "--data", str(data), QUERY], capture_output=True, text=True, check=False)
                require(done.returncode == 0, f"{command[0]} has failed: {done.stderr}")
                answers.append(done.stdout.split())
                return time.monotonic() - began

            times = compare(jena, ours, seconds, options.rounds, f"{triples} triples")
            for answer in answers:
                expect(answer, answers[0])
            say(f"{triples:,} triples: QuadRaft {times.b:.3f} s, Jena {times.a:.3f} s, ratio {times.ratio_of_medians:.2f} ({times.spread()})")
            if times.ratio_of_medians > RATIO_MAX:
                missed.append(f"{triples:,} triples")
    report_goals(missed, options.check)


run_checks(main)
