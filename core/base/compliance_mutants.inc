// The planted bugs of limited grants, logins and audit reports, in order of name.
// These are rows of the table in mutant_table.cc, which describes the columns.
{"ended-login-accepted",
 "a node accepts the cookie of a browser login without looking for the login's record", "rights"},
{"purpose-ignored",
 "a node caches a user's rights without the purpose, so a grant for one purpose counts for all",
 "rights"},
