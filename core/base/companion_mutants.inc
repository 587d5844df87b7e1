// The planted bugs of companions and their upkeep, in order of name.
// These are rows of the table in mutant_table.cc, which describes the columns.
