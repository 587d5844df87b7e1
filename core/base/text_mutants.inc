// The planted bugs of text search, in order of name.
// These are rows of the table in mutant_table.cc, which describes the columns.
{"cut-key-trusted",
 "a text search takes the key of an overlong word for the whole word, and does not read the literal",
 "register", "", "//core/text:text_mutant_test"},
{"deleted-quad-fills-limit",
 "a text search counts literals without a visible quad toward its limit, and returns too few rows",
 "register", "", "//core/text:text_mutant_test"},
{"hidden-quad-in-score",
 "the weight of a word counts literals that are deleted or that the user may not read",
 "register", "", "//core/text:text_mutant_test"},
{"phrase-not-checked",
 "a phrase matches each literal that has all of its words, in any order",
 "register", "", "//core/text:text_mutant_test"},
