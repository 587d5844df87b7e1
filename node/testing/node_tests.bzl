"""Rules for tests that start nodes. Each declares two tests: NAME has one shard, NAME_sharded several."""

load("//third_party/units:units.bzl", "cc_test", "shared_test")

_SHARDED = {"QUADRAFT_TEST_SHARDS": "3"}

def node_test(name, srcs, deps, **kwargs):
    """A GoogleTest whose SimCluster or live node takes its number of shards from TestShards()."""
    cc_test(name = name, srcs = srcs, deps = deps, **kwargs)
    shared_test(name = name + "_sharded", srcs = srcs, env = _SHARDED, **kwargs)

def node_sh_test(name, **kwargs):
    """A shell test whose founders take their number of shards from `$shards` (tools/e2e/lib/real_nodes.sh)."""
    native.sh_test(name = name, **kwargs)
    native.sh_test(name = name + "_sharded", env = _SHARDED, **kwargs)
