"""The most-read pages of the manual, whose examples run in the first tier."""

FIRST_TIER_PAGES = [
    "README.md",
    "docs/develop/applications.md",
    "docs/develop/datasets.md",
    "docs/develop/formats.md",
    "docs/develop/graph-algorithms.md",
    "docs/develop/loading.md",
    "docs/develop/merging-tutorial.md",
    "docs/develop/query-plans.md",
    "docs/develop/query-shapes.md",
    "docs/develop/querying.md",
    "docs/develop/rdf4j.md",
    "docs/develop/sessions.md",
    "docs/develop/shacl.md",
    "docs/develop/shacl-constraints.md",
    "docs/develop/updating.md",
    "docs/secure/access-control.md",
    "docs/secure/authentication.md",
    "docs/secure/certificates.md",
    "docs/start/files.md",
    "docs/start/scaling-tutorial.md",
]
