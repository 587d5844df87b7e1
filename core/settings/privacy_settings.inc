// The settings of erasures and expiring graphs.
// These are rows of the table in settings_table.cc.
