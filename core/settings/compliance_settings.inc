// The settings of limited grants, logins and audit reports.
// These are rows of the table in settings_table.cc.
