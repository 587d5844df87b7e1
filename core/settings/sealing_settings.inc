// The settings of encryption at rest.
// These are rows of the table in settings_table.cc.
