// The settings of encryption at rest.
// These are rows of the table in settings_table.cc.
{.name = "master-key",
 .says = "The key that protects this node's keyring: file:PATH, command:PROGRAM, pkcs11:URI or "
         "transit:URL; see encryption.md."},
{.name = "old-master-key",
 .says = "The previous master-key, for one start. The node wraps its keyring with the new key, and "
         "rotates its data keys."},
{.name = "master-key-check",
 .type = kNumber,
 .standard = "300",
 .unit = "s",
 .max = 86'400,
 .says = "How often an encrypted node checks that master-key would let it start again; 0 means never."},
{.name = "wrong-pin-exit-code",
 .type = kNumber,
 .standard = "1",
 .min = 1,
 .max = 125,
 .says = "The exit code of a node whose PKCS#11 token refuses the PIN. A supervisor must not restart "
         "such a node, or the token locks itself."},
{.name = "encryption",
 .standard = "off",
 .choices = "on, off",
 .of_cluster = true,
 .while_running = true,
 .says = "Whether the nodes encrypt their folders, for which each needs master-key. Only an explicit "
         "off decrypts a folder."},
