#!/usr/bin/python3
"""Counts how many queries of public collections an empty node accepts. It does not judge answers.

    tools/bench/public_queries.py --quadraft Q --clones FOLDER [--refusals FILE]

FOLDER has a git clone of each repository in COLLECTIONS, named OWNER+NAME. Every remote SERVICE is
replaced by a mock on loopback, and the node may contact nothing else. It needs Debian's
python3-jinja2, python3-rdflib and python3-yaml.
"""

import contextlib
import datetime
import http.server
import importlib
import json
import re
import subprocess
import threading
import urllib.parse
from collections.abc import Callable, Iterator

from harness import Arguments, Cluster, run_checks, say

WIKI_SAMPLE = 4000
BUILT_IN = r"<http://(?:wikiba\.se|www\.bigdata\.com)/|wikibase:|bd:|gas:"
REMOTE_SERVICE = re.compile(rf"(?i)(\bSERVICE\s*(?:SILENT\s*)?)(?!{BUILT_IN})(?:<[^>\s]*>|[\w-]*:[\w-]*)(?=\s*[{{#])")
DBPEDIA_GEO = {"geo": "http://www.w3.org/2003/01/geo/wgs84_pos#"}
WIKIBASE_GEO = {"geo": "http://www.opengis.net/ont/geosparql#", "geof": "http://www.opengis.net/def/geosparql/function/"}
TEMPLATE_VALUES = {"q": "Q1", "q1": "Q1", "q2": "Q2", "qs": ["Q1", "Q2"], "p": "P1", "lexeme": "L1", "doi": "10.1/A",
                   "dois": ["10.1/A"], "languages": ["en"], "datetime": datetime}


def git(clone: str, *arguments: str) -> str:
    return subprocess.run(["git", "-C", clone, *arguments], check=True, capture_output=True).stdout.decode(errors="replace")


def read(clone: str, path: str) -> str:
    return git(clone, "show", f"HEAD:{path}")


def paths(clone: str, pattern: str) -> list[str]:
    return [path for path in git(clone, "ls-tree", "-r", "-z", "--name-only", "HEAD").split("\0") if re.fullmatch(pattern, path)]


def render(text: str, load: Callable[[str], str] = str) -> str:
    loader = importlib.import_module("jinja2").FunctionLoader(load)
    templates = importlib.import_module("jinja2.sandbox").SandboxedEnvironment(loader=loader)
    return str(templates.from_string(text).render(TEMPLATE_VALUES))


def shacl_examples(clone: str, sample: int = 0) -> Iterator[str]:
    files = paths(clone, r"examples/.*\.ttl")
    if sample:
        files = [files[n * len(files) // sample] for n in range(sample)]
    for path in files:
        graph = importlib.import_module("rdflib").Graph().parse(data=read(clone, path), format="turtle")
        yield from (str(text) for _, predicate, text in graph if re.search("#(select|ask|construct|describe)$", predicate))


def scholia(clone: str) -> Iterator[str]:
    folder = "scholia/app/templates/"
    for path in paths(clone, folder + r"(?!sparql-helpers).*\.sparql"):
        yield render(read(clone, path), lambda name: read(clone, folder + name))


def snapquery(clone: str, name: str) -> list[str]:
    text = read(clone, f"snapquery/samples/query-sets/yaml/{name}-2025-12-04.yaml")
    return [query["sparql"] for query in importlib.import_module("yaml").safe_load(text)["queries"]]


def log(clone: str, name: str) -> Iterator[str]:
    for target in re.findall(r'/sparql/?\?([^\s"]*)', read(clone, "lsq-core/src/test/resources/" + name)):
        yield from urllib.parse.parse_qs(target).get("query", [])


def qald(clone: str) -> Iterator[str]:
    for part in ("train", "test"):
        yield from (one["query"]["sparql"] for one in json.loads(read(clone, f"9/data/qald-9-{part}-multilingual.json"))["questions"])


COLLECTIONS: list[tuple[str, str, Callable[[str], Iterator[str] | list[str]]]] = [
    ("SIB's examples", "sib-swiss+sparql-examples", shacl_examples),
    ("Scholia for QLever", "WDscholia+scholia", scholia),
    ("Scholia for Blazegraph", "WolfgangFahl+snapquery", lambda clone: [render(text) for text in snapquery(clone, "scholia")]),
    ("Wikidata's examples", "WolfgangFahl+snapquery", lambda clone: snapquery(clone, "wikidata-examples")),
    ("Wikidata's wiki", "JervenBolleman+wikibase-sparql-examples", lambda clone: shacl_examples(clone, WIKI_SAMPLE)),
    ("DBpedia's log of 2016", "AKSW+LSQ", lambda clone: log(clone, "logs/commonVirtuoso.dbpedia.20160411-1000.log")),
    ("DBpedia's log of 2010", "AKSW+LSQ", lambda clone: log(clone, "dbpedia.log-20100502")),
    ("LC-QuAD", "AskNowQA+LC-QuAD", lambda clone: [one["sparql_query"] for one in json.loads(read(clone, "test-data.json"))]),
    ("QALD-9", "ag-sc+QALD", qald),
]


class EmptyEndpoint(http.server.BaseHTTPRequestHandler):
    def answer(self) -> None:
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        body = b'{"head": {"vars": []}, "results": {"bindings": []}}'
        self.send_response(200)
        self.send_header("Content-Type", "application/sparql-results+json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    do_GET = do_POST = answer

    def log_message(self, *_: object) -> None:
        pass


def main() -> None:
    parser = Arguments(__doc__, "quadraft")
    parser.add("--clones", required=True, help="the folder with the repositories")
    parser.add("--refusals", default="/dev/null", help="a file that gets each refusal as a line of JSON")
    parser.add("--store-geo", action="store_true", help="store geo: and geof: as each collection's own endpoint declares them")
    options = parser.parse()
    with contextlib.ExitStack() as stack:
        mock = stack.enter_context(http.server.ThreadingHTTPServer(("127.0.0.1", 0), EmptyEndpoint))
        threading.Thread(target=mock.serve_forever, daemon=True).start()
        endpoint = f"http://127.0.0.1:{mock.server_port}/sparql"
        cluster = Cluster(stack, options.quadraft, 1).found(1, "--service-allow", endpoint)
        refusals = stack.enter_context(open(options.refusals, "w", encoding="utf-8"))
        total = accepted = 0
        for name, repository, queries_in in COLLECTIONS:
            for prefix, iri in (DBPEDIA_GEO if "DBpedia" in name else WIKIBASE_GEO).items() if options.store_geo else ():
                cluster.text(1, "PUT", f"/repositories/ds/namespaces/{prefix}", iri, {"Content-Type": "text/plain"})
            texts = [REMOTE_SERVICE.sub(rf"\1<{endpoint}>", text) for text in queries_in(f"{options.clones}/{repository}")]
            answers = [cluster.call(1, "POST", "/sparql", text, {"Content-Type": "application/sparql-query"}) for text in texts]
            for text, answer in zip(texts, answers):
                if answer.status != 200:
                    print(json.dumps({"collection": name, "status": answer.status, "error": answer.text, "query": text}), file=refusals)
            good = sum(answer.status == 200 for answer in answers)
            total, accepted = total + len(texts), accepted + good
            say(f"{name:24} {good:6} of {len(texts):6}")
        say(f"{'All':24} {accepted:6} of {total:6}  {100 * accepted / total:.1f} %")


if __name__ == "__main__":
    run_checks(main)
