// The planted bugs of limited grants, logins and audit reports, in order of name.
// These are rows of the table in mutant_table.cc, which describes the columns.
{"ended-grant-returns",
 "the end of a grant is only compared with each node's clock and never logged, so a clock that is "
 "set back brings the grant back",
 "rights", "", "//sim/protection:rights_mutant_test"},
{"ended-login-accepted",
 "a node accepts the cookie of a browser login without looking for the login's record", "rights",
 "", "//sim/protection:rights_mutant_test"},
{"purpose-ignored",
 "a node caches a user's rights without the purpose, so a grant for one purpose counts for all",
 "rights", "", "//sim/protection:rights_mutant_test"},
{"report-hides-silent-node",
 "an audit report leaves out a node that does not answer, and still calls itself complete",
 "rights", "", "//sim/protection:rights_mutant_test"},
