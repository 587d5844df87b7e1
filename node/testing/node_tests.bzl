"""Rules for tests that start nodes. Each declares the test in three variants.

| name | cluster | tier |
| --- | --- | --- |
| NAME | It has one shard. | first |
| NAME_elastic | It is elastic, and one of its nodes holds no shard. | first |
| NAME_sharded | It is classic, with three shards. | long |
"""

load("//third_party/units:units.bzl", "cc_test", "shared_test")

_VARIANTS = {
    "_elastic": {"QUADRAFT_TEST_SHARDS": "3", "QUADRAFT_TEST_PLACEMENT": "elastic"},
    "_sharded": {"QUADRAFT_TEST_SHARDS": "3"},
}

def _tags(suffix, tags, long):
    return tags + (["long"] if "long" not in tags and (suffix == "_sharded" or suffix in long) else [])

def node_test(name, srcs, deps, tags = [], long = [], **kwargs):
    """A GoogleTest whose SimCluster or live node takes its kind from node/testing/test_shards.h.

    `long` lists the suffixes of further variants that run only in the long tier.
    """
    cc_test(name = name, srcs = srcs, deps = deps, tags = _tags("", tags, long), **kwargs)
    for suffix, env in _VARIANTS.items():
        shared_test(name = name + suffix, srcs = srcs, env = env, tags = _tags(suffix, tags, long), **kwargs)

def node_sh_test(name, tags = [], long = [], without = [], **kwargs):
    """A shell test that starts its nodes with tools/e2e/lib/real_nodes.sh.

    `long` is as for `node_test`. `without` lists the suffixes of variants that mean nothing for this test.
    """
    native.sh_test(name = name, tags = _tags("", tags, long), **kwargs)
    for suffix, env in _VARIANTS.items():
        if suffix not in without:
            native.sh_test(name = name + suffix, env = env, tags = _tags(suffix, tags, long), **kwargs)
