// The planted bugs of searches in the query engine, in order of name.
// These are rows of the table in mutant_table.cc, which describes the columns.
