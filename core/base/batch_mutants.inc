// The planted bugs of batches of updates, in order of name.
// These are rows of the table in mutant_table.cc, which describes the columns.
{"batch-counts-guessed",
 "each member of a batch is told that all of its quads were changes",
 "batches"},
{"batch-members-share-a-quad",
 "two updates that name the same quad are joined, although their order matters",
 "batches"},
{"batch-mixes-users",
 "a batch is judged by the rights of its first member, whoever sent the others",
 "register", "", "//sim/applications:batch_mutant_test"},
{"batch-repeated-although-unknown",
 "the members of a batch whose outcome is unknown are sent again alone",
 "batches"},
