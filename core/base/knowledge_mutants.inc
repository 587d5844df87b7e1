// The planted bugs of validations and of graph services, in order of name.
// These are rows of the table in mutant_table.cc, which describes the columns.
{"label-tie-by-id",
 "the vertices of a graph are numbered by their ids, which differ between nodes",
 "elastic", "", "//sim/oracle/knowledge:algorithms_test"},
{"path-through-hidden-graph",
 "the shards send the edges of a graph service without the user's grants",
 "elastic", "", "//sim/oracle/knowledge:path_search_test"},
{"search-stops-mid-level",
 "a path search ends at the first edge that joins its two sides, and misses paths as short",
 "elastic", "", "//sim/oracle/knowledge:path_search_test"},
{"validation-sees-hidden-graph",
 "the shards look for the focus nodes of a validation without the user's grants",
 "elastic", "", "//sim/oracle/knowledge:validation_test"},
