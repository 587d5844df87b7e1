#!/usr/bin/python3
"""The commands of a new user: queries over files, start --load, export, the shell and the verbs.

    first_steps_test.py QUADRAFT
"""

import concurrent.futures
import contextlib
import fcntl
import json
import os
import pathlib
import pty
import re
import select
import signal
import socket
import struct
import subprocess
import sys
import termios
import time

sys.path.append(str(pathlib.Path(__file__).parents[1] / "bench"))
from harness import PASSWORD, WAIT_SECONDS, Cluster, expect, require, run_checks, say, temporary_folder  # noqa: E402

PROGRAM = str(pathlib.Path(sys.argv[1]).absolute())
FILES = {
    "people.ttl": '@prefix : <urn:e:> . :alice :name "Alice" ; :knows :bob . :bob :name "Bob" .',
    "other.ttl": "@prefix : <urn:other:> . @prefix o: <urn:o:> . :a o:p _:b .",
    "graphs.trig": "@prefix g: <urn:g:> . g:one { g:a g:p 1, 2 }",
    "x.rdf": '<r:RDF xmlns:r="http://www.w3.org/1999/02/22-rdf-syntax-ns#" xmlns:x="urn:x:"><x:T r:about="urn:x:a"/></r:RDF>',
    "j.jsonld": '{"@context": {"j": "urn:j/"}, "@id": "j:a", "@type": "j:T"}',
    "bad.ttl": "<urn:a> <urn:p> oops .",
    "shapes.ttl": "@prefix sh: <http://www.w3.org/ns/shacl#> . [] sh:targetSubjectsOf <urn:e:name> ; "
                  "sh:property [ sh:path <urn:e:knows> ; sh:minCount 1 ] .",
    "names.rq": "SELECT ?n { ?s :name ?n } ORDER BY ?n",
}
NUMBERS = " ".join(map(str, range(300)))
ENDLESS = "SELECT (COUNT(*) AS ?n) {" + "".join(f" VALUES ?{v} {{ {NUMBERS} }}" for v in "abcde") + " FILTER(?a + ?b + ?c + ?d + ?e < 0) }"


def run(*words, code=0, stdin="", **variables):
    done = subprocess.run([PROGRAM, *words], input=stdin, capture_output=True, text=True, check=False, env=os.environ | variables)
    require(done.returncode == code, f"quadraft {words} has ended with {done.returncode}: {done.stdout}{done.stderr}")
    return done


def says(text, *words, **options):
    done = run(*words, **options)
    require(text in done.stdout + done.stderr, f"quadraft {words} does not say {text!r}: {done.stdout}{done.stderr}")


def csv(*words, **options):
    return run("query", "-o", "csv", *words, **options).stdout.split()[1:]


def check_files():
    expect(csv("--data", "people.ttl", "other.ttl", FILES["names.rq"]), ["Alice", "Bob"])
    cluster = {"QUADRAFT_ENDPOINT": "http://127.0.0.1:1", "QUADRAFT_DATASET": "books", "QUADRAFT_TOKEN": "x", "QUADRAFT_TRANSACTION": "1"}
    expect(csv("-f", "names.rq", "--data", "-", "--data-syntax", "ttl", stdin=FILES["people.ttl"], **cluster), ["Alice", "Bob"])
    expect(run("query", "--data", "x.rdf", "j.jsonld", "ASK { x:a a x:T . j:a a j:T }").stdout, "true\n")
    expect(csv("--named", "people.ttl", "other.ttl", "SELECT ?s { GRAPH <other.ttl> { ?s ?p ?o } }"), ["urn:other:a"])
    says("All data is in named graphs", "query", "--data", "graphs.trig", "SELECT * { ?s ?p ?o }")
    says("line 2, column 4", "query", "--data", "people.ttl", "ASK {\n?s }", code=1)
    says("line 1, column 7", "query", "--strict", "--data", "people.ttl", "ASK { :a :b :c }", code=1)
    says("bad.ttl: line 1", "query", "--data", "bad.ttl", "ASK {}", code=1)
    says("no such file", "query", "--data", "none.ttl", "ASK {}", code=2)
    says("say -f names.rq", "query", "--data", "people.ttl", "names.rq", code=2)
    says("`quadraft update`", "query", "--data", "people.ttl", "CLEAR ALL", code=1)
    says("is for a cluster", "query", "--data", "people.ttl", "ASK {}", "-e", "http://127.0.0.1:1", code=2)
    says("read once", "query", "--data", "-", "--data-syntax", "nt", "-f", "-", code=2)
    says("does not conform: 1 result", "validate", "--data", "people.ttl", "shapes.ttl", code=1)
    says("does not conform: 1 result", "validate", "--data", "other.ttl", "--named", "people.ttl", "shapes.ttl", code=1)
    says("as in --data-syntax ttl", "query", "--data", "-", "ASK {}", code=2)
    says("use `quadraft load --syntax`", "start", "--load", "names.rq", code=2)
    says("create the first admin", "start", "--auth", "required", "--load", "people.ttl", code=2)
    says("The graph conforms", "validate", "shapes.ttl", "--data", "other.ttl")
    says("the union is empty", "validate", "shapes.ttl", "--data", "people.ttl", "--graph", "union")
    says("does not conform", "validate", "shapes.ttl", "--named", "people.ttl", "--graph", "people.ttl", code=1)
    says("disagree on the prefix :", "query", "--data", "people.ttl", "other.ttl", "ASK {}")
    # The first input fills the table of 256 prefixes.
    many = "".join(f"@prefix {name}: <urn:many:> . " for name in ["", *(f"p{number}" for number in range(255))])
    says("disagree on the prefix :", "query", "--data-syntax", "ttl", "--data", "-", "other.ttl", "ASK {}", stdin=many + ":a :b :c .")
    says("redefine the prefix rdfs:", "query", "--data-syntax", "ttl", "--data", "-", "ASK {}", stdin="@prefix rdfs: <urn:x:> . [] a rdfs:T .")
    run("shell", "--data", "people.ttl", stdin="\ufeffBEGIN;\nCOMMIT;\n")
    says("files is required", "validate", "--data", "people.ttl", code=2)
    expect(run("convert", "people.ttl", "-o", "turtle").stdout, run("convert", "people.ttl", "--to", "ttl").stdout)


def check_nothing_is_left():
    """The signal comes while the command waits for more input, after it has stored several batches."""
    triples = "".join(f"<urn:s{number}> <urn:p> <urn:o> .\n" for number in range(200_000)).encode()
    command = [PROGRAM, "query", "--data-syntax", "nt", "--data", "-", "ASK {}"]
    with subprocess.Popen(command, stdin=subprocess.PIPE, preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL)) as process:
        process.stdin.write(triples)
        process.stdin.flush()
        process.send_signal(signal.SIGINT)
        expect(process.wait(WAIT_SECONDS), -signal.SIGINT)
    expect([*pathlib.Path("tmp").iterdir(), *pathlib.Path("state").iterdir()], [])
    expect(sorted(os.listdir()), sorted([*FILES, "tmp", "state"]))


def check_start(cluster):
    cluster.flags[1] = [*cluster.peer_flags([1]), "--load", "bad.ttl"]
    cluster.start(1)
    expect(cluster.processes.pop(1).wait(WAIT_SECONDS), 1)
    cluster.flags[1][-1:] = ["people.ttl", "graphs.trig"]
    cluster.start(1)
    cluster.wait_until_ready()
    os.environ["QUADRAFT_ENDPOINT"] = cluster.endpoints()
    expect(csv("-f", "names.rq"), ["Alice", "Bob"])
    require(f"SPARQL endpoint: {cluster.endpoints()}/sparql" in cluster.log(1).read_text(), "the log has no URL")


def check_corrected_file():
    """The failed start has stored some batches, whose blank nodes the corrected file must keep."""
    with contextlib.ExitStack() as stack:
        cluster = Cluster(stack, PROGRAM, 1)
        file = cluster.folder / "blank.nt"
        triples = "".join(f"<urn:s{number}> <urn:p> _:b{number} .\n" for number in range(140_000))
        file.write_text(triples + "oops\n")
        cluster.flags[1] = [*cluster.peer_flags([1]), "--load", str(file)]
        cluster.start(1)
        expect(cluster.processes.pop(1).wait(WAIT_SECONDS), 1)
        file.write_text(triples)
        cluster.start(1)
        cluster.wait_until_ready()
        require(" 0 already there" not in cluster.log(1).read_text(), "the second load has found none of its quads")
        says("(0 new", "load", str(file), "-e", cluster.endpoints())
        expect(csv("-e", cluster.endpoints(), "SELECT (COUNT(*) AS ?n) { ?s ?p ?o }"), ["140000"])


def check_probes_during_load():
    """The load cannot finish before the second founder starts."""
    with contextlib.ExitStack() as stack:
        cluster = Cluster(stack, PROGRAM, 2)
        peers = cluster.peer_flags([1, 2])
        cluster.flags = {1: [*peers, "--load", "people.ttl"], 2: peers}
        cluster.start(1)
        cluster.wait_for("the node is live", lambda: cluster.text(1, "GET", "/livez"))
        client = stack.enter_context(cluster.client(1))
        for path in ("/readyz", "/store?default"):
            require("still loading" in client.call("GET", path).must(503).text, f"{path} gives no reason")
        client.call("POST", "/store?default", "<urn:early> <urn:p> 1 .", {"Content-Type": "text/turtle"}).must(503)
        cluster.start(2)
        cluster.wait_for("the same client finds the node ready", lambda: client.attempt("GET", "/readyz").must())
        expect(client.select("SELECT (COUNT(*) AS ?n) { ?s ?p ?o }"), [["3"]])


def check_export():
    def canonical(text, syntax):
        return run("convert", "-", "--syntax", syntax, "-o", "canonical", stdin=text).stdout

    whole = run("convert", "people.ttl", "graphs.trig", "-o", "canonical").stdout
    for syntax in ("nq", "trig", "jsonld"):
        expect(canonical(run("export", "-o", syntax).stdout, syntax), whole)
    for syntax in ("nt", "ttl", "rdf"):
        expect(canonical(run("export", "--graph", "default", "-o", syntax).stdout, syntax), canonical(FILES["people.ttl"], "ttl"))
        expect(run("export", "-o", syntax, code=1).stdout, "")
    says("g:a g:p 1, 2 .", "export", "--graph", "urn:g:one", "-o", "turtle")
    says("export: 5 quads", "export")
    says("does not exist", "export", "--graph", "urn:none", code=1)
    for flag in ("--subject", "--anonymize", "--graph"):
        expect(run("export", flag, "", code=2).stdout, "")


def check_prefixes_and_datasets(cluster):
    says("keeps its own namespaces for :\n", "load", "other.ttl")
    expect([cluster.text(1, "GET", f"/repositories/ds/namespaces/{name}") for name in ("", "o")], ["urn:e:", "urn:o:"])
    run("dataset", "create", "books")
    run("load", "people.ttl", "--dataset", "books", "--no-prefixes")
    run("load", "other.ttl", "--dataset", "books")
    expect(cluster.text(1, "GET", "/repositories/books/namespaces/"), "urn:other:")
    expect(len(run("export", QUADRAFT_DATASET="books").stdout.splitlines()), 4)
    says(":a", "shell", "--dataset", "books", stdin="SELECT ?s { ?s o:p [] }")


def check_verbs():
    expect(json.loads(run("graph", "-o", "json").stdout), [{"graph": "default", "triples": 4}, {"graph": "urn:g:one", "triples": 2}])
    says("with 2 triples", "graph", "drop", "urn:g:one")
    says("urn:g:one  2", "graph", "show", "urn:g:one")
    run("graph", "drop", "urn:g:one", "--yes")
    says("there is no graph", "graph", "show", "urn:g:one", code=1)
    run("group", "create", "staff", "--role", "reader")
    run("group", "set", "staff", "--role", "writer")
    says("writer", "group", "show", "staff")
    run("group", "drop", "staff")
    for command in ("group", "user", "token", "dataset", "index", "feed", "trigger"):
        says(f"there is no {command} staff", command, "show", "staff", code=1)
    for words in (["member"], ["node", "list"], ["cluster", "status"]):
        says("leader", *words)
    for command in ("member", "node", "shard"):
        says("\n1 ", command, "show", "1")
        says(f"there is no {command} 2", command, "show", "2", code=1)
        says("number is missing", command, "show", code=2)
    says("/books/sparql", "dataset", "show", "books")
    require("Other commands" not in run("--help").stdout, "a command has no group in the help")
    require(re.search(r"(?ms)^Options:\n  -h,--help .*^Subcommands:$.*^  start  ", run("--help").stdout), "the help lacks a heading")


def check_stalled_export():
    with socket.create_server(("127.0.0.1", 0)) as node, concurrent.futures.ThreadPoolExecutor() as pool:
        node.settimeout(WAIT_SECONDS)
        exported = pool.submit(says, "INCOMPLETE", "export", "--timeout", "1", "-e", f"127.0.0.1:{node.getsockname()[1]}", code=1)
        with node.accept()[0] as connection:
            connection.recv(4096)
            connection.sendall(b"HTTP/1.1 200 OK\r\nContent-Length: 1000\r\n\r\n<urn:s> <urn:p> <urn:o> .\n")
            exported.result()


def check_paused_node(cluster):
    """A socket that nobody reads looks like a paused node. Waiting for it would outlast the test."""
    with socket.create_server(("127.0.0.1", 0)) as paused, concurrent.futures.ThreadPoolExecutor(16) as pool:
        flags = ["--timeout", "3600", "-e", f"127.0.0.1:{paused.getsockname()[1]},{cluster.endpoints()}"]
        for asked in [pool.submit(says, "The samples cover", "forecast", *flags), pool.submit(says, "leader", "member", *flags),
                      pool.submit(says, "<urn:e:alice>", "export", *flags), pool.submit(check_stalled_export),
                      pool.submit(says, "Alice", "query", "-f", "names.rq", *flags),
                      pool.submit(says, "Alice", "shell", *flags, stdin="SELECT ?o { ?s :name ?o }"),
                      pool.submit(says, "Alice", "export", "--subject", "urn:e:alice", *flags),
                      pool.submit(says, "does not conform", "validate", "shapes.ttl", *flags, code=1),
                      pool.submit(run, "update", "CLEAR SILENT GRAPH <urn:none>", *flags),
                      pool.submit(run, "shell", *flags, stdin="BEGIN;\nCOMMIT;\n"),
                      pool.submit(run, "erase", "--subject", "urn:e:alice", "--dry-run", *flags),
                      pool.submit(says, "does not even answer /livez", "status", *flags, code=1)]:
            asked.result()


def check_script():
    script = "PREFIX x: <urn:x:>;\nBEGIN;\nINSERT DATA {\n x:a x:p 1 ;\n x:q 2 };\nCOMMIT;\n\\output csv\nSELECT ?o { x:a x:q ?o }"
    expect(run("shell", stdin=script).stdout.split()[-2:], ["o", "2"])
    says("stopped at its line 3", "shell", stdin="BEGIN;\nCLEAR ALL;\nSELECT oops;\nCOMMIT;\n", code=1)
    says("not committed", "shell", stdin="BEGIN;\nCLEAR ALL;\n", code=1)
    says("No transaction is open", "transaction", "list")
    expect(csv("-f", "names.rq"), ["Alice", "Bob"])


class Terminal:
    """A shell in a pseudo-terminal."""

    def __init__(self, stack, *words):
        self.master, slave = pty.openpty()
        stack.callback(os.close, self.master)
        fcntl.ioctl(slave, termios.TIOCSWINSZ, struct.pack("HHHH", 50, 200, 0, 0))

        def take_terminal():
            signal.signal(signal.SIGINT, signal.SIG_DFL)
            fcntl.ioctl(0, termios.TIOCSCTTY, 0)

        self.process = subprocess.Popen([PROGRAM, "shell", *words], stdin=slave, stdout=slave, stderr=slave, start_new_session=True,
                                        preexec_fn=take_terminal, env=os.environ | {"TERM": "vt100", "LC_ALL": "C"})
        os.close(slave)
        stack.callback(self.process.wait)
        stack.callback(self.process.kill)
        self.unread = b""

    def type(self, keys, *patterns):
        """Sends the keys, and waits for output that matches each of the patterns in turn."""
        os.write(self.master, keys.encode())
        deadline = time.monotonic() + WAIT_SECONDS
        for pattern in patterns:
            while not (found := re.search(pattern.encode(), self.unread)):
                require(time.monotonic() < deadline and self.process.poll() is None, f"after {keys!r}, {pattern!r} is not in {self.unread!r}")
                if select.select([self.master], [], [], 1)[0]:
                    with contextlib.suppress(OSError):
                        self.unread += os.read(self.master, 1 << 16)
            self.unread = self.unread[found.end():]

    def end(self):
        os.write(self.master, b"\x04")
        expect(self.process.wait(WAIT_SECONDS), 0)


def check_terminal(stack, cluster):
    def running_queries():
        return cluster.get(1, "/cluster")["nodes"][0]["queries_running"]

    shell = Terminal(stack)
    shell.type("", "ds> ")
    shell.type("sel\t", "ect")
    shell.type(" ?friend {\r", r"\.\.> ")
    shell.type(":alice :kn\t", "ows")
    shell.type(" ?fr\t", "iend")
    shell.type(" };\r", r"\n:bob", r"\(1 row\)", r"Time: [\d.]+ ms", "ds> ")
    shell.type("CLEAR\r", r"\.\.> ")
    shell.type("ALL\x03", r"\^C", "ds> ")
    shell.type("begin;\r", r"ds\*> ")
    shell.type('INSERT DATA { :zoe :name "Zoë\\u001B" };\r', "Time", r"ds\*> ")
    shell.type("SELECT ?n { :zoe :name ?n };\r", r'\n"Zoë\\u001B"', r"ds\*> ")
    expect(csv("-f", "names.rq"), ["Alice", "Bob"])
    shell.type("rollback;\r", "Time", "ds> ")
    shell.type("ASK { oops };\r", "line 1, column 7", "ds> ")
    for line in re.findall(".{1,900}(?: |$)", ENDLESS):
        shell.type(line + "\r", r"\.\.> ")
    shell.type(";\r")
    cluster.wait_for("the query runs", running_queries)
    shell.type("\x03", "Cancelled", "ds> ")
    cluster.wait_for("the query has ended", lambda: running_queries() == 0)
    shell.type("ASK { :alice :knows :bob };\r", "true", "ds> ")
    shell.end()
    expect(pathlib.Path("state/quadraft/history").stat().st_mode & 0o777, 0o600)

    shell = Terminal(stack, "--data", "other.ttl")
    shell.type("", "files> ")
    shell.type("\x1b[A", ":knows")
    shell.type("\r", "false", "files> ")
    shell.type("CONSTRUCT WHERE { ?s ?p ?o };\r", ":a o:p _:", "files> ")
    shell.end()


def check_limited_user(cluster):
    cluster.add_users(root="admin", lena="none")
    run("grant", "lena", "read,insert", "--graph", "urn:lena")
    run("config", "set", "auth", "required")
    lena = {"QUADRAFT_USER": "lena", "QUADRAFT_PASSWORD_FILE": str(cluster.secret_file("password", PASSWORD))}
    says("some prefixes were not stored", "load", "--quiet", "j.jsonld", "--graph", "urn:lena", **lena)
    expect(len(run("export", **lena).stdout.splitlines()), 1)
    says("(1 row)", "shell", stdin="SELECT * { GRAPH ?g { ?s ?p ?o } }", **lena)
    says("QUADRAFT_TOKEN", "shell", code=1)


def main():
    for name in [name for name in os.environ if name.startswith("QUADRAFT_")]:
        del os.environ[name]
    with contextlib.ExitStack() as stack:
        cluster = Cluster(stack, PROGRAM, 1)
        folder = temporary_folder(stack)
        os.chdir(folder)
        for name, text in FILES.items():
            (folder / name).write_text(text)
        for variable, name in (("TMPDIR", "tmp"), ("XDG_STATE_HOME", "state")):
            (folder / name).mkdir()
            os.environ[variable] = str(folder / name)
        check_files()
        check_nothing_is_left()
        check_probes_during_load()
        check_corrected_file()
        check_start(cluster)
        check_export()
        check_prefixes_and_datasets(cluster)
        check_verbs()
        check_paused_node(cluster)
        check_script()
        check_terminal(stack, cluster)
        check_limited_user(cluster)
    say("first steps: ok")


run_checks(main)
