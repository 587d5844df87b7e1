// The planted bugs of sealed files and the keyring, in order of name.
// These are rows of the table in mutant_table.cc, which describes the columns.
