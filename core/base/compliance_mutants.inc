// The planted bugs of limited grants, logins and audit reports, in order of name.
// These are rows of the table in mutant_table.cc, which describes the columns.
