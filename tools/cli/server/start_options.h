// What `quadraft start` was told: the settings of core/settings as fields.
#ifndef QUADRAFT_TOOLS_CLI_SERVER_START_OPTIONS_H_
#define QUADRAFT_TOOLS_CLI_SERVER_START_OPTIONS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "core/settings/setting.h"
#include "net/tls/policy.h"
#include "tools/cli/discovery/source.h"

namespace quadraft::cli {

// Each field has the setting of the same name, with its standard value unless somebody says
// another.
struct StartOptions {
  uint64_t node = 0;
  std::string peers, listen, advertise, bind, http, data, cluster_name;
  bool pin_peers = false;
  std::string tls_cert, tls_key, tls_client_ca, tls_client_cert, tls_ca, tls_crl;
  std::string peer_cert, peer_key, peer_ca, peer_crl;
  std::string tls_min_version, tls_ciphers, tls_groups, peer_groups, peer_secret, profile;
  bool peer_plain_too = false, peer_strict = false;
  uint64_t cache_mb = 0, query_memory_mb = 0, queries_memory_mb = 0, query_spill_mb = 0,
           spill_mb = 0;
  uint64_t background_workers = 0, query_threads = 0, io_threads = 0;
  std::string cpus, loop_cpus, numa_memory;
  uint64_t query_timeout = 0, slow_query = 0, scrub_days = 0, scrub_mb = 0, retention = 0;
  std::string founders;
  uint64_t shards = 0, priority = 0, clock_drift_ppm = 0, founding_witness = 0;
  uint64_t replicas = 0, weight = 0;
  std::string partitioner, zone, rack;
  bool convert_storage = false;
  bool lease_reads = false, join = false, witness = false;
  std::string auth;
  bool insecure = false;
  std::string auth_command, auth_proxy_user_header, auth_proxy_groups_header;
  std::vector<std::string> auth_proxy;
  std::string jwt_issuer, jwt_keys, jwt_name, jwt_groups, oidc_client, oidc_client_secret_file,
      ldap_ca, ldap_user_dn, ldap_user_base, ldap_user_filter, ldap_user_attribute, ldap_service_dn,
      ldap_service_password_file, ldap_group_base, ldap_group_filter, ldap_group_attribute,
      kerberos_keytab, kerberos_service, audit, audit_syslog, audit_webhook;
  std::vector<std::string> jwt_audience, jwt_algorithms, oidc_scope, ldap_server, kerberos_realm;
  bool ldap_plain = false, audit_text = false, audit_must = false;
  uint64_t audit_days = 0, audit_sign_every = 0, audit_syslog_bytes = 0;
  std::vector<std::string> service_allow, load_allow, discover;
  std::string remote_logins, load_folder, cors_origin;
  bool union_default_graph = false, union_in_updates = false;
  std::vector<std::string> alert_rules;
  std::string alert_receivers, trace_endpoint, trace_headers;
  uint64_t trace_ppm = 0;
  std::string log_level, log_format, log_file;
  uint64_t stop_delay = 0, stop_grace = 0;
  std::string region, health_checks;
  std::string consul_address, consul_token_file, ec2_endpoint;
  bool batch_updates = false;
};

// Every setting has to be in `settings`, with a value that passed CheckSetting.
StartOptions OptionsOf(const SettingsInForce& settings);

DiscoveryServers DiscoveryServersOf(const StartOptions& options);

// Returns InvalidArgument, with the name of the flag, for an unknown suite or group.
StatusOr<net::TlsPolicy> TlsPolicyOf(const StartOptions& options);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_SERVER_START_OPTIONS_H_
