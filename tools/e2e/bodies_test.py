#!/usr/bin/python3
"""Sends expanding, deep and repetitive bodies to every operation of /openapi.json that takes one.

    bodies_test.py QUADRAFT [--bytes N] [--timeout SECONDS] [--late SECONDS] [--only TEXT] [--every N] [--ordinary] [FLAG OF THE NODE...]

The node may occupy 2 GB, as in a container of that size. It must answer every request without an
internal error, and /livez after each. With --late, which needs an idle machine, an answer may come
only so long after its deadline. With --ordinary, the node must instead store ordinary data.
"""

import argparse
import contextlib
import itertools
import json
import pathlib
import re
import resource
import sys
import time
import urllib.parse

sys.path.append(str(pathlib.Path(__file__).parents[1] / "bench"))
from harness import CONNECTION_ERRORS, UPDATE_HEADERS, Client, Cluster, require, run_checks, say  # noqa: E402

RESIDENT_CAP = 2 << 30
# This limit protects the machine. It applies to each request, because the allocator keeps the
# address space of the pages that it has returned to the kernel.
MAPPED_GROWTH_CAP = 4 << 30
COUNTS_MAX = 12
LONG = "urn:" + "x" * 100_000 + "/"
RDF = 'xmlns:r="http://www.w3.org/1999/02/22-rdf-syntax-ns#"'


def repeat(piece, size):
    """Fills `size` bytes. A # in the piece becomes a running number."""
    if "#" not in piece:
        return piece * (size // len(piece))
    return "".join(piece.replace("#", str(i)) for i in range(size // (len(piece) + 6)))


def triples(size):
    """These are valid in Turtle and in SPARQL, where p: is long and q: is short."""
    return {
        "long prefix": "p:a p:a " + repeat("p:#,", size) + "1",
        "long subject": "p:a q:a " + repeat("#,", size) + "1",
        "one quad": "q:a q:a " + repeat("1,", size) + "1",
        "blank nodes": "q:a q:a " + repeat("[],", size) + "1",
        "list": "q:a q:a (" + repeat("1 ", size) + ")",
        "deep nodes": "q:a " + repeat("p:a [", size),
        "deep lists": "q:a q:a " + repeat("(", size),
        "deep triples": "q:a q:a " + repeat("<<( p:a p:a ", size),
    }


def in_frame(frame, size):
    return {name: f"PREFIX p: <{LONG}> PREFIX q: <urn:> " + frame % text for name, text in triples(size).items()} | {
        "relative prefixes": f"BASE <{LONG}> " + repeat("PREFIX p#: <a> ", size) + frame % "<a> <a> <a>",
        "growing base": "BASE <urn:a/> " + repeat("BASE <aaaaaaaa/> ", size) + frame % "<a> <a> <a>",
        "deep and long": f"PREFIX p: <urn:{'x' * (size // 2)}> " + frame % ("p:a p:a " + "<< p:a p:a " * 4000),
    }


def doubled(text):
    """Binds ?a21 to two million copies of the text."""
    return f'BIND("{text}" AS ?a0)' + "".join(f"BIND(CONCAT(?a{i},?a{i}) AS ?a{i + 1})" for i in range(21))


def queries(size):
    def columns(count):
        return "".join(f"(?a21 AS ?x{i})" for i in range(count))

    return in_frame("ASK { %s }", size) | {
        "wide row": "SELECT %s { %s }" % (columns(300), doubled("a" * 8)),
        "escaped row": "SELECT %s { %s }" % (columns(25), doubled("\\u0001" * 8)),
        "wide template": "CONSTRUCT { ?s a %s 1 } { BIND(<%s> AS ?s) }" % (repeat("#,", size), LONG),
        "blank template": "CONSTRUCT { ?s a %s 1 } { VALUES ?s { %s } }" % (repeat("[],", size), "1 " * 1000),
        "deep groups": "ASK " + repeat("{", size),
        "unions": "ASK { {}" + repeat("UNION{}", size) + "}",
        "values": "ASK { VALUES ?a { " + repeat("1 ", size) + "} }",
        "sum": "ASK { FILTER(" + repeat("1+", size) + "1) }",
        "arguments": "ASK { FILTER(0 IN (" + repeat("1,", size) + "1)) }",
    }


def updates(size):
    return in_frame("INSERT DATA { %s }", size) | {
        "operations": repeat("CLEAR ALL;", size),
        "data operations": repeat("INSERT DATA{_:# a []};", size),
        "data after a clear": "CLEAR ALL; INSERT DATA { <a:> a " + repeat("[],", size) + "1 }",
        "long graph": "WITH <%s> INSERT { <a:> a %s 1 } WHERE {}" % (LONG, repeat("#,", size)),
        "template": "INSERT { <a:> a " + repeat("[],", size) + "1 } WHERE {}",
    }


def xml(size):
    entities = "".join(f'<!ENTITY e{i + 1} "{f"&e{i};" * 10}">' for i in range(10))
    head = f'<r:RDF {RDF} xmlns:p="{LONG}" xmlns="urn:"><a>'
    return {
        "entities": f'<!DOCTYPE a [<!ENTITY e0 "x">{entities}]>{head}<a>&e10;</a></a></r:RDF>',
        "long prefix": head + repeat("<p:a#/>", size) + "</a></r:RDF>",
        "long attributes": head + "<a " + repeat('p:a#="" ', size) + "/></a></r:RDF>",
        "literal": head + '<a r:parseType="Literal">' + repeat("<p:a/>", size) + "</a></a></r:RDF>",
        "one quad": head + repeat("<a/>", size) + "</a></r:RDF>",
        "deep": head + repeat("<p:a>", size),
    }


def plain_json(size):
    return {"deep": repeat("[", size), "deep objects": repeat('{"a":', size), "array": '{"a":[' + repeat("{},", size) + "1]}"}


def json_ld(size):
    context = '{"@context":{"p":"%s"' % LONG
    return plain_json(size) | {
        "long prefix": context + "}," + repeat('"p:#":1,', size) + '"p:a":1}',
        "long terms": context + "," + repeat('"t#":"p:#",', size) + '"a":"p:a"},"a":1}',
        "long types": context + '},"@type":[' + repeat('"p:a",', size) + '"p:a"]}',
        "long predicate": context + '},"p:a":[' + repeat("#,", size) + "1]}",
        "list": '{"urn:a":{"@list":[' + repeat("1,", size) + "1]}}",
    }


def bodies_of(media_type, size):
    if media_type in ("text/turtle", "application/trig"):
        return in_frame("%s .", size)
    if media_type == "application/x-www-form-urlencoded":
        return {
            "fields": repeat("a=&", size),
            "update": urllib.parse.urlencode({"update": updates(size // 2)["long prefix"]}),
            "long graph": f"using-graph-uri={LONG * 2}&update=" + repeat("INSERT{}WHERE{};", size),
        }
    if media_type.startswith("multipart/"):
        part = "--b\r\nContent-Type: text/turtle\r\nContent-Disposition: form-data; name=a; filename=a.ttl\r\n\r\n%s\r\n"
        return {"parts": repeat(part % "[] <urn:a> 1 .", size) + "--b--", "long prefix": part % in_frame("%s .", size)["long prefix"] + "--b--"}
    makers = {
        "application/sparql-query": queries,
        "application/sparql-update": updates,
        "application/rdf+xml": xml,
        "application/ld+json": json_ld,
        "application/json": plain_json,
        "application/rdf-patch": lambda size: {"rows": repeat("A _:a <a:> 1 .\n", size)},
        "application/x-binary-rdf": lambda size: {"references": "BRDF\0\0\0\2\5UTF-8\3\0\1\5urn:a" + repeat("\1\6\0\6\0\6\0\0", size) + "\x7f"},
    }
    return makers.get(media_type, lambda size: {"lines": repeat("_:a <a:> _:a .\n", size), "empty lines": repeat("\n", size)})(size)


def operations_of(api, timeout):
    """Yields the media type, the method and the target of each way to send a body."""
    def resolved(part, kind):
        return api["components"][kind][part["$ref"].rsplit("/", 1)[1]] if "$ref" in part else part

    for path, methods in api["paths"].items():
        for method, operation in methods.items():
            if not isinstance(operation, dict) or "requestBody" not in operation:
                continue
            names = [resolved(one, "parameters")["name"] for one in operation.get("parameters", [])]
            query = ["default"] if "default" in names and method != "patch" else []
            if "timeout" in names:
                in_seconds = path.startswith(("/repositories", "/bigdata", "/blazegraph"))
                query.append(f"timeout={timeout * (1 if in_seconds else 1000)}")
            for media_type in resolved(operation["requestBody"], "requestBodies")["content"]:
                yield media_type, method.upper(), re.sub(r"\{\w+\}", "ds", path) + "?" + "&".join(query)


def send(cluster, method, target, media_type, body):
    """Returns the status, and the start of the answer."""
    headers = {"Content-Type": media_type + ("; boundary=b" if media_type.startswith("multipart/") else "")}
    with Client(cluster.http_ports[1], timeout=120) as client, client.request(method, target, body, headers) as response:
        return response.status, response.read(200)


def memory_of(cluster, field):
    status = pathlib.Path(f"/proc/{cluster.processes[1].pid}/status").read_text()
    return int(re.search(rf"{field}:\s*(\d+)", status)[1]) << 10


def limit_growth(cluster):
    limit = memory_of(cluster, "VmData") + MAPPED_GROWTH_CAP
    resource.prlimit(cluster.processes[1].pid, resource.RLIMIT_DATA, (limit, resource.RLIM_INFINITY))


def check_memory(cluster):
    peak = memory_of(cluster, "VmHWM")
    if peak > RESIDENT_CAP:
        raise MemoryError(f"the node has occupied {peak >> 20} MB")
    return peak


def check_ordinary_bodies(stack, options, flags):
    student = 'e:student{0:07} a e:GraduateStudent ; e:name "Graduate student {0:07}" ; e:advisor e:professor{1:03} ; e:email "student{0:07}@example.org" .\n'
    prefix = "PREFIX e: <http://example.org/university/department/>\n"
    students = (options.bytes - len(prefix + "INSERT DATA {}")) // len(student.format(0, 0))
    data = "".join(student.format(i, i % 999) for i in range(students))
    for dataset, target, media_type, body in (
        ("ds", "/store?default", "text/turtle", data),
        ("ds", "/update", "application/sparql-update", "INSERT DATA {%s}" % data),
        ("books", "/books/update", "application/sparql-update", "INSERT DATA {%s}" % data.replace("e:student", "_:student")),
    ):
        cluster = Cluster(stack, options.program, 1).found(1, *flags)
        if dataset != "ds":
            cluster.text(1, "POST", f"/$/datasets?dbName={dataset}")
        status, text = send(cluster, "POST", target, media_type, prefix + body)
        require(status < 300, f"{status}: {text}")
        # A read gets 503 if applying the commit and splitting its shard outlast its barrier.
        answers = (send(cluster, "GET", f"/repositories/{dataset}/size", "text/plain", "") for _ in range(COUNTS_MAX))
        status, count = next((answer for answer in answers if answer[0] != 503), (503, b""))
        require(status == 200, f"the triples cannot be counted: {status} {count}")
        require(int(count) == 4 * students, f"the node has {count} of {4 * students} triples")
        say(f"{len(data)} bytes of {media_type} in {dataset} have taken {check_memory(cluster) >> 20} MB: ok")
        cluster.kill(1)


def main():
    parser = argparse.ArgumentParser(allow_abbrev=False)
    parser.add_argument("program")
    parser.add_argument("--bytes", type=int, default=250_000)
    parser.add_argument("--timeout", type=int, default=1)
    parser.add_argument("--late", type=float)
    parser.add_argument("--only", default="", help="a regular expression for the cases to send")
    parser.add_argument("--every", type=int, default=1, help="sends only every Nth case")
    parser.add_argument("--ordinary", action="store_true")
    options, flags = parser.parse_known_args()
    faults, cases = [], 0
    with contextlib.ExitStack() as stack:
        if options.ordinary:
            check_ordinary_bodies(stack, options, flags)
            return
        cluster = Cluster(stack, options.program, 1).found(1, *flags)
        operations = sorted(operations_of(json.loads(cluster.text(1, "GET", "/openapi.json")), options.timeout))
        for media_type, group in itertools.groupby(operations, lambda one: one[0]):
            for (_, method, target), (name, body) in itertools.product(group, bodies_of(media_type, options.bytes).items()):
                case = f"{method} {target} {media_type} ({name})"
                if not re.search(options.only, case):
                    continue
                cases += 1
                if cases % options.every != 0:
                    continue
                limit_growth(cluster)
                began = time.monotonic()
                try:
                    status, text = send(cluster, method, target, media_type, body)
                    late = time.monotonic() - began - options.timeout
                    cluster.text(1, "GET", "/livez")
                    check_memory(cluster)
                    if status < 300 or status == 504:
                        cluster.call(1, "POST", "/update", "DROP ALL", UPDATE_HEADERS)
                except (MemoryError, *CONNECTION_ERRORS) as error:
                    status, text, late = 500, f"{error!r}; {cluster.log(1).read_text()[-100:]!r}", 0
                    cluster.kill(1)
                    cluster = Cluster(stack, options.program, 1).found(1, *flags)
                if status == 500 or (options.late is not None and late > options.late):
                    faults.append(case)
                    say(f"{case}: {status}, {late:.1f} s late: {text}")
    require(cases >= options.every and not faults, f"{len(faults)} of {cases // options.every} requests went wrong")
    say(f"{cases // options.every} requests of {options.bytes} bytes: ok")


if __name__ == "__main__":
    run_checks(main)
