// The settings of TLS policies, the strict profile and the peer secret.
// These are rows of the table in settings_table.cc.
{.name = "peer-secret",
 .says = "File with a secret that all nodes share, in place of peer-ca and their certificates. A "
         "second secret in it is accepted too. See hardening.md."},
{.name = "peer-groups",
 .says = "The key exchange groups between nodes, in order of preference and separated by commas "
         "(default: the library's post-quantum group, X25519, P-256, P-384)."},
{.name = "tls-min-version",
 .standard = "1.2",
 .choices = "1.2, 1.3",
 .says = "The oldest version of TLS with clients and other servers. Nodes always use 1.3 with each "
         "other."},
{.name = "tls-ciphers",
 .says = "The cipher suites of TLS 1.2, separated by commas (default: ECDHE with AES-GCM or "
         "ChaCha20-Poly1305). The suites of TLS 1.3 cannot be chosen."},
{.name = "tls-groups",
 .says = "The key exchange groups with clients and other servers, separated by commas (default: "
         "X25519, P-256, P-384)."},
{.name = "trust-forwarded-proto",
 .type = kSwitch,
 .standard = "false",
 .while_running = true,
 .says = "Take the scheme of URLs and cookies from the header X-Forwarded-Proto, for a proxy that "
         "ends TLS. See operations.md."},
{.name = "profile",
 .standard = "standard",
 .choices = "standard, strict",
 .says = "With strict, the node starts only with TLS 1.3, a post-quantum group between "
         "nodes, logins, an audit log and encryption. This is no certification. See "
         "hardening.md."},
