// The planted bugs of erasures, anonymized exports and expiring graphs, in order of name.
// These are rows of the table in mutant_table.cc, which describes the columns.
