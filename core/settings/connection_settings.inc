// The settings of TLS policies, the strict profile and the peer secret.
// These are rows of the table in settings_table.cc.
