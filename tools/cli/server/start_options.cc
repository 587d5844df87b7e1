#include "tools/cli/server/start_options.h"

#include <charconv>
#include <utility>
#include <variant>

#include "core/base/check.h"

namespace quadraft::cli {
namespace {

using Field = std::variant<std::string StartOptions::*, uint64_t StartOptions::*,
                           bool StartOptions::*, std::vector<std::string> StartOptions::*>;

struct Row {
  std::string_view name;
  Field field;
};
constexpr Row kFields[] = {
    {"node", &StartOptions::node},
    {"peers", &StartOptions::peers},
    {"listen", &StartOptions::listen},
    {"advertise", &StartOptions::advertise},
    {"bind", &StartOptions::bind},
    {"pin-peers", &StartOptions::pin_peers},
    {"http", &StartOptions::http},
    {"data", &StartOptions::data},
    {"discover", &StartOptions::discover},
    {"consul-address", &StartOptions::consul_address},
    {"consul-token-file", &StartOptions::consul_token_file},
    {"ec2-endpoint", &StartOptions::ec2_endpoint},
    {"cluster-name", &StartOptions::cluster_name},
    {"tls-cert", &StartOptions::tls_cert},
    {"tls-key", &StartOptions::tls_key},
    {"tls-client-ca", &StartOptions::tls_client_ca},
    {"tls-client-cert", &StartOptions::tls_client_cert},
    {"tls-crl", &StartOptions::tls_crl},
    {"peer-ca", &StartOptions::peer_ca},
    {"peer-cert", &StartOptions::peer_cert},
    {"peer-key", &StartOptions::peer_key},
    {"peer-crl", &StartOptions::peer_crl},
    {"peer-strict", &StartOptions::peer_strict},
    {"peer-plain-too", &StartOptions::peer_plain_too},
    {"tls-ca", &StartOptions::tls_ca},
    {"tls-min-version", &StartOptions::tls_min_version},
    {"tls-ciphers", &StartOptions::tls_ciphers},
    {"tls-groups", &StartOptions::tls_groups},
    {"peer-groups", &StartOptions::peer_groups},
    {"peer-secret", &StartOptions::peer_secret},
    {"profile", &StartOptions::profile},
    {"auth", &StartOptions::auth},
    {"auth-command", &StartOptions::auth_command},
    {"auth-proxy", &StartOptions::auth_proxy},
    {"auth-proxy-user-header", &StartOptions::auth_proxy_user_header},
    {"auth-proxy-groups-header", &StartOptions::auth_proxy_groups_header},
    {"insecure", &StartOptions::insecure},
    {"jwt-issuer", &StartOptions::jwt_issuer},
    {"jwt-audience", &StartOptions::jwt_audience},
    {"jwt-keys", &StartOptions::jwt_keys},
    {"jwt-algorithms", &StartOptions::jwt_algorithms},
    {"jwt-name", &StartOptions::jwt_name},
    {"jwt-groups", &StartOptions::jwt_groups},
    {"oidc-client", &StartOptions::oidc_client},
    {"oidc-client-secret-file", &StartOptions::oidc_client_secret_file},
    {"oidc-scope", &StartOptions::oidc_scope},
    {"ldap-server", &StartOptions::ldap_server},
    {"ldap-ca", &StartOptions::ldap_ca},
    {"ldap-plain", &StartOptions::ldap_plain},
    {"ldap-user-dn", &StartOptions::ldap_user_dn},
    {"ldap-user-base", &StartOptions::ldap_user_base},
    {"ldap-user-filter", &StartOptions::ldap_user_filter},
    {"ldap-user-attribute", &StartOptions::ldap_user_attribute},
    {"ldap-service-dn", &StartOptions::ldap_service_dn},
    {"ldap-service-password-file", &StartOptions::ldap_service_password_file},
    {"ldap-group-base", &StartOptions::ldap_group_base},
    {"ldap-group-filter", &StartOptions::ldap_group_filter},
    {"ldap-group-attribute", &StartOptions::ldap_group_attribute},
    {"kerberos-keytab", &StartOptions::kerberos_keytab},
    {"kerberos-service", &StartOptions::kerberos_service},
    {"kerberos-realm", &StartOptions::kerberos_realm},
    {"audit", &StartOptions::audit},
    {"audit-text", &StartOptions::audit_text},
    {"audit-days", &StartOptions::audit_days},
    {"audit-must", &StartOptions::audit_must},
    {"audit-sign-every", &StartOptions::audit_sign_every},
    {"audit-syslog", &StartOptions::audit_syslog},
    {"audit-syslog-bytes", &StartOptions::audit_syslog_bytes},
    {"audit-webhook", &StartOptions::audit_webhook},
    {"cache-mb", &StartOptions::cache_mb},
    {"background-workers", &StartOptions::background_workers},
    {"query-threads", &StartOptions::query_threads},
    {"io-threads", &StartOptions::io_threads},
    {"cpus", &StartOptions::cpus},
    {"loop-cpus", &StartOptions::loop_cpus},
    {"numa-memory", &StartOptions::numa_memory},
    {"query-memory-mb", &StartOptions::query_memory_mb},
    {"queries-memory-mb", &StartOptions::queries_memory_mb},
    {"query-spill-mb", &StartOptions::query_spill_mb},
    {"spill-mb", &StartOptions::spill_mb},
    {"query-timeout", &StartOptions::query_timeout},
    {"slow-query", &StartOptions::slow_query},
    {"batch-updates", &StartOptions::batch_updates},
    {"retention", &StartOptions::retention},
    {"scrub-days", &StartOptions::scrub_days},
    {"scrub-mb", &StartOptions::scrub_mb},
    {"founders", &StartOptions::founders},
    {"shards", &StartOptions::shards},
    {"priority", &StartOptions::priority},
    {"lease-reads", &StartOptions::lease_reads},
    {"convert-storage", &StartOptions::convert_storage},
    {"clock-drift-ppm", &StartOptions::clock_drift_ppm},
    {"join", &StartOptions::join},
    {"witness", &StartOptions::witness},
    {"founding-witness", &StartOptions::founding_witness},
    {"replicas", &StartOptions::replicas},
    {"partitioner", &StartOptions::partitioner},
    {"region", &StartOptions::region},
    {"zone", &StartOptions::zone},
    {"rack", &StartOptions::rack},
    {"weight", &StartOptions::weight},
    {"service-allow", &StartOptions::service_allow},
    {"load-allow", &StartOptions::load_allow},
    {"remote-logins", &StartOptions::remote_logins},
    {"load-folder", &StartOptions::load_folder},
    {"cors-origin", &StartOptions::cors_origin},
    {"union-default-graph", &StartOptions::union_default_graph},
    {"union-in-updates", &StartOptions::union_in_updates},
    {"alert-rules", &StartOptions::alert_rules},
    {"alert-receivers", &StartOptions::alert_receivers},
    {"health-checks", &StartOptions::health_checks},
    {"trace-endpoint", &StartOptions::trace_endpoint},
    {"trace-headers", &StartOptions::trace_headers},
    {"trace-ppm", &StartOptions::trace_ppm},
    {"log-level", &StartOptions::log_level},
    {"log-format", &StartOptions::log_format},
    {"log-file", &StartOptions::log_file},
    {"stop-delay", &StartOptions::stop_delay},
    {"stop-grace", &StartOptions::stop_grace},
};

struct Setter {
  const SettingValue& value;
  StartOptions& options;

  void operator()(std::string StartOptions::* field) const { options.*field = value.front(); }
  void operator()(bool StartOptions::* field) const { options.*field = value.front() == "true"; }
  void operator()(std::vector<std::string> StartOptions::* field) const { options.*field = value; }
  void operator()(uint64_t StartOptions::* field) const {
    const std::string& text = value.front();
    std::from_chars(text.data(), text.data() + text.size(), options.*field);
  }
};

}  // namespace

StartOptions OptionsOf(const SettingsInForce& settings) {
  StartOptions options;
  for (const Row& row : kFields) {
    const auto found = settings.find(row.name);
    QR_CHECK(found != settings.end()) << row.name << " is no setting";
    std::visit(Setter{found->second.value, options}, row.field);
  }
  return options;
}

DiscoveryServers DiscoveryServersOf(const StartOptions& options) {
  return {options.consul_address, options.consul_token_file, options.ec2_endpoint};
}

StatusOr<net::TlsPolicy> TlsPolicyOf(const StartOptions& options) {
  auto ciphers = net::ParseTlsCiphers(options.tls_ciphers);
  if (!ciphers.ok()) return Annotate(ciphers.status(), "--tls-ciphers");
  auto groups = net::ParseTlsGroups(options.tls_groups, net::TlsParty::kOthers);
  if (!groups.ok()) return Annotate(groups.status(), "--tls-groups");
  auto peer_groups = net::ParseTlsGroups(options.peer_groups, net::TlsParty::kNodes);
  if (!peer_groups.ok()) return Annotate(peer_groups.status(), "--peer-groups");
  return net::TlsPolicy{.tls13_only = options.tls_min_version == "1.3",
                        .ciphers = *std::move(ciphers),
                        .groups = *std::move(groups),
                        .peer_groups = *std::move(peer_groups),
                        .strong_keys = options.profile == "strict"};
}

}  // namespace quadraft::cli
