"""Who may know whom: the table of docs/ARCHITECTURE.md, by #include and by the deps of BUILD files."""

import ast
import re

ROOMS = ("core", "store", "sparql", "node", "net", "sim", "jepsen", "tools", "third_party")

# Folder to the folders that its files may include and its targets may depend on. The longest prefix that fits a folder rules it.
# Every folder may use itself (its room, or itself alone when it has a row of its own) and third_party.
LAYERS = {
    "core": ["core"],
    "store": ["core", "store"],
    "sparql": ["core", "sparql", "store/read"],
    # The W3C's tests: those of the protocols ask a real node, and all data is also put into a real store, so this one folder of
    # tests may know what stands beside and above sparql.
    "sparql/w3c": ["core", "store", "sparql", "node", "net"],
    "net": ["core", "net"],
    "node": ["core", "store", "sparql", "node", "net/http"],
    # The world owns time, network and disk; it knows of no node.
    "sim": ["core", "store", "sparql", "node", "net/http", "sim", "jepsen/history", "jepsen/linear",
            "jepsen/raft_trace", "jepsen/report", "jepsen/txn"],
    "sim/world": ["core", "sim/world"],
    # Black box: no node, no store, no sparql.
    "jepsen": ["core/base", "core/env", "core/rdf", "core/http", "net", "jepsen"],
    "tools": ["core", "store", "sparql", "node", "net", "sim", "jepsen", "tools"],
}

# The rooms of node/, with the other rooms that each may use. The kernel comes first.
NODE_ROOMS = {
    "base": [],
    "shard": ["base"],
    "audit": ["base"],
    "cluster": ["base", "shard"],
    "txn": ["base", "shard"],
    "placement": ["base", "shard", "cluster", "txn"],
    "auth": ["base", "shard", "cluster"],
    "alerts": ["base", "shard", "cluster"],
    "backup": ["base", "shard", "cluster", "txn", "placement"],
    "recovery": ["base", "shard", "cluster", "txn", "placement", "backup"],
    "query": ["base", "shard", "cluster", "txn", "auth"],
    "update": ["base", "shard", "cluster", "txn", "auth", "query"],
}
NODE_ROOMS["api"] = list(NODE_ROOMS)
NODE_ROOMS["feature"] = list(NODE_ROOMS)
KERNEL = list(NODE_ROOMS)
# A feature may use the kernel, and no other feature. The one exception is that mergeable graphs start erasures.
FEATURES = ["history", "interactive", "feed", "saga", "ledger", "keys", "privacy", "compliance", "indexes", "datasets", "merge", "batched"]
NODE_ROOMS |= dict.fromkeys(FEATURES, KERNEL) | {"merge": [*KERNEL, "privacy"]}
# A restore puts the stored state of all features together, where no node runs.
NODE_ROOMS["restore"] = [*KERNEL, *FEATURES]
# The front shows the node to its clients and operators.
NODE_ROOMS["monitor"] = [*KERNEL, "keys"]
NODE_ROOMS["operations"] = [*KERNEL, "keys", "monitor"]
NODE_ROOMS["http"] = list(NODE_ROOMS)
for room, below in NODE_ROOMS.items():
    LAYERS[f"node/{room}"] = ["core", "store", "sparql", "net/http"] + [f"node/{one}" for one in [room, *below]]

# The same for the commands of the program.
CLI_ROOMS = {
    "common": [],
    "keys": ["common"],
    "data": ["common"],
    "backup": ["common", "keys", "data"],
    "discovery": ["common", "backup"],
    "server": ["common", "keys", "discovery", "data"],
    "shell": ["common", "data"],
    "local": ["common", "data", "server", "shell"],
    "applications": ["common"],
    "gen": ["common"],
    "admin": ["common", "backup", "keys"],
    "partition": ["common", "admin"],
    "security": ["common", "server", "keys"],
    "operations": ["common", "admin", "applications", "backup"],
    "protection": ["common", "admin", "applications", "backup", "keys", "data"],
}
for room, below in CLI_ROOMS.items():
    LAYERS[f"tools/cli/{room}"] = ["core", "store", "sparql", "node", "net", "tools/console"] + [f"tools/cli/{one}" for one in [room, *below]]

# Each folder of store/ may use core and the listed folders of store/.
STORE_ROOMS = {
    "read": [],
    "log": [],
    "seal": [],
    "kv": ["log"],
    "runs": ["read", "kv"],
    "dictionary": ["read", "kv", "runs"],
    "companions": ["read", "kv", "runs", "dictionary"],
    "index": ["read", "kv", "runs", "dictionary", "companions"],
    "state": ["read", "kv", "runs", "dictionary", "companions", "index"],
    "backup": ["read", "state"],
    "conversion": ["read", "kv", "runs", "dictionary", "state"],
}
for room, below in STORE_ROOMS.items():
    LAYERS[f"store/{room}"] = ["core"] + [f"store/{one}" for one in [room, *below]]

# Each folder of sparql/ may use core, store/read and the listed folders of sparql/.
SPARQL_ROOMS = {
    "algebra": [],
    "parser": ["algebra"],
    "dialect": ["algebra"],
    "results": ["algebra"],
    "protocol": ["algebra", "dialect", "results"],
    "workload": ["algebra", "parser"],
    "functions": ["algebra"],
    "planner": ["algebra", "functions"],
    "search": ["algebra", "functions", "planner"],
    "graph": ["algebra", "functions", "planner"],
    "exec": ["algebra", "results", "functions", "planner", "search", "graph"],
    "update": ["algebra", "exec"],
    "entailment": ["algebra", "functions", "exec", "update"],
    "federation": ["algebra", "results", "protocol", "planner", "exec", "update"],
    "fragment": ["algebra", "functions", "planner", "exec"],
    "shacl": ["algebra", "parser", "functions", "planner", "exec", "update", "federation", "fragment"],
    "gather": ["algebra", "results", "search", "exec", "fragment"],
    "distributed": ["algebra", "results", "search", "exec", "fragment", "gather"],
}
for room, below in SPARQL_ROOMS.items():
    LAYERS[f"sparql/{room}"] = ["core", "store/read"] + [f"sparql/{one}" for one in [room, *below]]

# These rows may also use single headers of a folder above them, and the targets that have those headers.
ENGINE_INTERFACE = ["sparql/engine.h", "sparql/own_limit.h", "//sparql:engine_interface"]
EXEC_CONTEXT = ["sparql/exec/context.h", "//sparql/exec:context"]
BUILDERS = ["sparql/fragment/algebra_builders.h", "//sparql/fragment:algebra_builders",
            "sparql/fragment/pattern_builders.h", "//sparql/fragment:pattern_builders"]
UPWARD_USES = {
    "sparql/parser": ["sparql/entailment/regimes.h", "//sparql/entailment:regimes"],
    "sparql/functions": [*ENGINE_INTERFACE, *EXEC_CONTEXT, "sparql/exec/batch.h", "sparql/exec/id_cache.h"],
    "sparql/planner": [*EXEC_CONTEXT, "sparql/exec/solution_table.h"],
    "sparql/search": [*ENGINE_INTERFACE, *EXEC_CONTEXT, "sparql/exec/solution_table.h", *BUILDERS],
    "sparql/graph": [*ENGINE_INTERFACE, *EXEC_CONTEXT, "sparql/exec/procedure.h", *BUILDERS],
}
for room in ("results", "protocol", "exec", "update", "entailment", "federation", "fragment", "shacl", "gather",
             "distributed"):
    UPWARD_USES[f"sparql/{room}"] = ENGINE_INTERFACE

REGIMES = UPWARD_USES["sparql/parser"]
INFERENCE = ["sparql/entailment/inferred_view.h", "//sparql/entailment:inference"]
for room, uses in (("dialect", REGIMES), ("protocol", REGIMES), ("update", INFERENCE), ("federation", INFERENCE),
                   ("entailment", BUILDERS), ("distributed", [*INFERENCE, "sparql/entailment/ontology_cache.h"])):
    UPWARD_USES[f"sparql/{room}"] = UPWARD_USES.get(f"sparql/{room}", []) + uses

# The tests of a room in these folders run a whole node, store or engine, so they may use all of its rooms.
TESTED_AS_A_WHOLE = ("node", "store", "sparql")

# Tests (and targets that are testonly) may moreover use these, and testonly targets of other rooms.
TESTS_MAY_USE = ["sim/world"]

INCLUDE = re.compile(r'^\s*#\s*include\s+"([^"]+)"')


def fits(folder, prefix):
    return folder == prefix or folder.startswith(prefix + "/")


def row_of(folder):
    rows = [row for row in LAYERS if fits(folder, row)]
    return max(rows, key=len) if rows else None


def may_use(folder: str, used: str, is_test: bool, item: str) -> bool:
    """Returns whether files in `folder` may use `item`, which is a header or a label in the folder `used`."""
    row = row_of(folder)
    if row is None or fits(used, "third_party") or item in UPWARD_USES.get(row, ()):
        return True
    allowed = LAYERS[row] + (TESTS_MAY_USE if is_test else [])
    if is_test:
        allowed += [whole for whole in TESTED_AS_A_WHOLE if fits(folder, whole)]
    return any(fits(used, prefix) for prefix in allowed)


def refusal(folder, used):
    row = row_of(folder)
    return f"{folder} may not use {used}: {row}/ may depend on {', '.join(LAYERS[row] + UPWARD_USES.get(row, []))} only"


class Target:
    def __init__(self, package, kind, name, line):
        self.package, self.kind, self.name, self.line = package, kind, name, line
        self.deps = []  # (label as package and name, line)
        self.hdrs = []
        self.testonly = kind.endswith("_test") or kind == "fuzz_target"


def strings_in(node):
    return [(n.value, n.lineno) for n in ast.walk(node)
            if isinstance(n, ast.Constant) and isinstance(n.value, str)]


def parse_label(label, package):
    """'//a/b:c' to ('a/b', 'c'); None for other workspaces."""
    if label.startswith("@"):
        return None
    if label.startswith("//"):
        path, _, name = label[2:].partition(":")
        return path, name or path.rsplit("/", 1)[-1]
    return package, label.lstrip(":")


def parse_build(source):
    """The targets of a BUILD file; raises SyntaxError."""
    package = source.path.rpartition("/")[0]
    targets = []
    for call in ast.walk(ast.parse(source.text)):
        if not isinstance(call, ast.Call) or not isinstance(call.func, ast.Name):
            continue
        arguments = {k.arg: k.value for k in call.keywords if k.arg}
        name = arguments.get("name")
        if not isinstance(name, ast.Constant):
            continue
        target = Target(package, call.func.id, name.value, call.lineno)
        for key in ("deps", "implementation_deps"):
            for label, line in strings_in(arguments[key]) if key in arguments else []:
                parsed = parse_label(label, package)
                if parsed:
                    target.deps.append((parsed, line))
        if "hdrs" in arguments:
            target.hdrs = [f"{package}/{h}" if package else h for h, _ in strings_in(arguments["hdrs"])]
        testonly = arguments.get("testonly")
        if testonly is not None and getattr(testonly, "value", None) in (1, True):
            target.testonly = True
        targets.append(target)
    return targets


class Workspace:
    """All targets, by label."""

    def __init__(self):
        self.targets = {}
        self.testonly_headers = set()

    def add(self, targets):
        for target in targets:
            self.targets[(target.package, target.name)] = target
            if target.testonly:
                self.testonly_headers.update(target.hdrs)

    def is_testonly(self, label):
        target = self.targets.get(label)
        return target is not None and target.testonly


def check_build(source, workspace, report):
    try:
        targets = parse_build(source)
    except SyntaxError as error:
        report("layers", error.lineno or 1, f"cannot read this BUILD file: {error.msg}")
        return
    for target in targets:
        for label, line in target.deps:
            if may_use(target.package, label[0], target.testonly, f"//{label[0]}:{label[1]}"):
                continue
            if target.testonly and workspace.is_testonly(label):
                continue
            report("layers", line, f"{target.name}: " + refusal(target.package, label[0]))


def check_includes(source, workspace, report):
    if not source.is_cpp:
        return
    folder = source.path.rpartition("/")[0]
    header = source.path[:-3] + ".h" if source.is_cc else source.path
    is_test = source.is_test or header.endswith("_testing.h") or header in workspace.testonly_headers
    for number, line in enumerate(source.lines, 1):
        match = INCLUDE.match(line)
        if not match or match.group(1).split("/")[0] not in ROOMS:
            continue
        used = match.group(1)
        used_folder = used.rpartition("/")[0]
        if may_use(folder, used_folder, is_test, used):
            continue
        if is_test and used in workspace.testonly_headers:
            continue
        report("layers", number, refusal(folder, used_folder))
