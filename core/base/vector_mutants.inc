// The planted bugs of vector search, in order of name.
// These are rows of the table in mutant_table.cc, which describes the columns.
{"error-bound-ignored",
 "an exact search for vectors ranks by the rounded codes, and ignores their rounding error",
 "vector", "", "//core/vector:vector_mutant_test"},
{"probes-return-too-few",
 "a search stops after its probes although deleted or hidden vectors left the limit unfilled "
 "(pgvector issues 244 and 671)",
 "vector", "", "//core/vector:vector_mutant_test"},
