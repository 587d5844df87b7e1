// The planted bugs of sealed backups, in order of name.
// These are rows of the table in mutant_table.cc, which describes the columns.
{"archive-in-plain",
 "a sealed place seals its backups, but stores the archived log and increments as they are",
 "backups", "", "//sim/protection:backup_mutant_test"},
{"piece-swapped",
 "a sealed piece is not bound to its name, so it opens in the place of another one",
 "backups", "", "//sim/protection:backup_mutant_test"},
