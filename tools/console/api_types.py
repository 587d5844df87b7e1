#!/usr/bin/env python3
"""Generates the console's types from the /openapi.json of a real node, and fails if they are stale.

    bazel run //tools/console:api_types_test -- --rewrite
"""

import difflib
import json
import os
import pathlib
import sys

sys.path.append(str(pathlib.Path(__file__).parents[1] / "bench"))
from harness import Arguments, Json, require, run_checks, running  # noqa: E402

TYPES = "tools/console/src/api/types.ts"
REWRITE = "bazel run //tools/console:api_types_test -- --rewrite"
SCALARS = {"integer": "number", "number": "number", "string": "string", "boolean": "boolean", "null": "null"}


def type_of(schema: Json) -> str:
    if "$ref" in schema:
        return schema["$ref"].rpartition("/")[2]
    if "enum" in schema:
        return " | ".join(map(json.dumps, schema["enum"]))
    if choices := schema.get("oneOf") or schema.get("anyOf"):
        return " | ".join(map(type_of, choices))
    if "properties" in schema:
        return f"{{ {'; '.join(member_of(schema, name) for name in schema['properties'])} }}"
    if schema.get("type") == "array":
        item = type_of(schema["items"])
        return f"({item})[]" if " | " in item else f"{item}[]"
    if schema.get("type") == "object":
        return f"Record<string, {type_of(schema.get('additionalProperties', {}))}>"
    return SCALARS[schema["type"]] if "type" in schema else "unknown"


def member_of(schema: Json, name: str) -> str:
    key = name if name.isidentifier() else json.dumps(name)
    return f"{key}{'' if name in schema.get('required', []) else '?'}: {type_of(schema['properties'][name])}"


def main() -> None:
    parser = Arguments(__doc__, "quadraft")
    parser.add("--rewrite", action="store_true", help=f"writes {TYPES}")
    options = parser.parse()
    with running(options.quadraft, 1) as cluster:
        schemas = cluster.get(1, "/openapi.json")["components"]["schemas"]
    lines = [f"// Generated from /openapi.json, whose members docs/http.md explains: {REWRITE}\n"]
    lines += [f"export type {name} = {type_of(schemas[name])};\n" for name in sorted(schemas)]
    path = pathlib.Path(os.environ.get("BUILD_WORKSPACE_DIRECTORY", "."), TYPES)
    if options.rewrite:
        path.write_text("".join(lines))
    changes = "".join(difflib.unified_diff(path.read_text().splitlines(keepends=True), lines, TYPES, "/openapi.json", n=0))
    require(not changes, f"the console's types are stale; run: {REWRITE}\n{changes}")


if __name__ == "__main__":
    run_checks(main)
