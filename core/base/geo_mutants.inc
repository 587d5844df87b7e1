// The planted bugs of spatial search, in order of name.
// These are rows of the table in mutant_table.cc, which describes the columns.
