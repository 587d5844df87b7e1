// The planted bugs of internal graphs and of the stored history, in order of name.
// These are rows of the table in mutant_table.cc, which describes the columns.
