"""Rules for scripts that get the program as their first argument, and may use both harnesses."""

load("//node:testing/node_tests.bzl", "node_sh_test")

def _attributes(name, srcs = None, size = "medium", args = [], data = [], **kwargs):
    return dict(
        kwargs,
        name = name,
        srcs = srcs or [name + ".sh"],
        size = size,
        args = ["$(rootpath //tools:quadraft)"] + args,
        data = data + ["lib/real_nodes.sh", "//tools:quadraft", "//tools/bench:harness_files"],
    )

def e2e_test(name, **kwargs):
    """A script that chooses its own kinds of cluster. By default it is NAME.sh."""
    native.sh_test(**_attributes(name, **kwargs))

def e2e_variants_test(name, **kwargs):
    """A script that runs once for each kind of cluster, as `node_sh_test` describes."""
    node_sh_test(**_attributes(name, **kwargs))
