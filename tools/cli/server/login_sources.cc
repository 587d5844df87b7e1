#include "tools/cli/server/login_sources.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "core/auth/jwt.h"
#include "net/env/subprocess.h"
#include "net/http/percent.h"
#include "net/login/kerberos.h"
#include "net/login/ldap.h"
#include "node/base/small_json.h"
#include "tools/cli/common/login.h"

namespace quadraft::cli {
namespace {

// While no directory server answers, only one login in this time waits for them.
constexpr std::chrono::seconds kDirectoryRest{5};
constexpr std::chrono::seconds kAuthCommandTimeout{5};

// Returns whether the clients' certificates come from another authority than the nodes' own. The
// nodes' authority can make a node, so it can do everything anyway.
bool HasExternalClientAuthority(const StartOptions& options) {
  if (options.tls_client_ca == options.peer_ca) return false;
  const auto clients = ReadSecrets(options.tls_client_ca), nodes = ReadSecrets(options.peer_ca);
  return !clients.ok() || !nodes.ok() || *clients != *nodes;
}

Status CheckScopes(const StartOptions& options) {
  if (options.oidc_client.empty() && !options.oidc_scope.empty())
    return InvalidArgument("--oidc-scope goes with --oidc-client");
  // RFC 6749, section 3.3.
  const auto allowed = [](char c) { return c > ' ' && c <= '~' && c != '"' && c != '\\'; };
  for (const std::string& scope : options.oidc_scope) {
    if (scope.empty() || !std::all_of(scope.begin(), scope.end(), allowed))
      return InvalidArgument("--oidc-scope: '", scope, "' is not one scope; name each by itself");
  }
  return OkStatus();
}

Status SetIssuer(const StartOptions& options, node::IssuerOptions* issuer) {
  QR_RETURN_IF_ERROR(CheckScopes(options));
  if (options.jwt_issuer.empty()) {
    if (options.jwt_audience.empty() && options.jwt_keys.empty() && options.oidc_client.empty())
      return OkStatus();
    return InvalidArgument("--jwt-audience, --jwt-keys and --oidc-client go with --jwt-issuer");
  }
  if (options.jwt_audience.empty() && options.oidc_client.empty())
    return InvalidArgument(
        "--jwt-issuer needs --jwt-audience or --oidc-client: tokens for other programs must not "
        "log in here");
  if (options.oidc_client.empty() && !options.oidc_client_secret_file.empty())
    return InvalidArgument("--oidc-client-secret-file goes with --oidc-client");
  for (const std::string* const url : {&options.jwt_issuer, &options.jwt_keys}) {
    if (!url->empty()) QR_RETURN_IF_ERROR(Annotate(http::ParseUrl(*url).status(), *url));
  }
  const std::vector<std::string> known = auth::SignatureAlgorithms();
  for (const std::string& name : options.jwt_algorithms) {
    if (std::find(known.begin(), known.end(), name) != known.end()) continue;
    std::string names;
    for (const std::string& one : known) StrAppend(&names, names.empty() ? "" : ", ", one);
    return InvalidArgument("--jwt-algorithms: ", name, " is none of ", names);
  }
  *issuer = {.issuer = options.jwt_issuer,
             .audiences = options.jwt_audience,
             .algorithms = options.jwt_algorithms,
             .keys = options.jwt_keys,
             .name_claim = options.jwt_name,
             .groups_claim = options.jwt_groups,
             .client = options.oidc_client,
             .scopes = options.oidc_scope};
  // `quadraft login` shows the ID token, whose audience is the client.
  if (!options.oidc_client.empty()) issuer->audiences.push_back(options.oidc_client);
  if (!options.oidc_client_secret_file.empty()) {
    QR_ASSIGN_OR_RETURN(issuer->client_secret, ReadSecret(options.oidc_client_secret_file));
  }
  return OkStatus();
}

Status SetDirectory(const StartOptions& options, node::LoginOptions* logins) {
  if (options.ldap_server.empty()) return OkStatus();
  net::LdapOptions ldap{.servers = options.ldap_server,
                        .plain = options.ldap_plain,
                        .authorities = options.ldap_ca,
                        .user_dn = options.ldap_user_dn,
                        .user_base = options.ldap_user_base,
                        .user_filter = options.ldap_user_filter,
                        .user_attribute = options.ldap_user_attribute,
                        .service_dn = options.ldap_service_dn,
                        .group_base = options.ldap_group_base,
                        .group_filter = options.ldap_group_filter,
                        .group_attribute = options.ldap_group_attribute,
                        .rest = kDirectoryRest};
  QR_ASSIGN_OR_RETURN(ldap.tls, TlsPolicyOf(options));
  if (!options.ldap_service_password_file.empty()) {
    QR_ASSIGN_OR_RETURN(ldap.service_password, ReadSecret(options.ldap_service_password_file));
  }
  QR_ASSIGN_OR_RETURN(std::shared_ptr<const net::LdapLogin> login,
                      net::LdapLogin::Make(std::move(ldap)));
  logins->directory = [login](const std::string& user, const std::string& password) {
    return login->Check(user, password);
  };
  return OkStatus();
}

Status SetTickets(const StartOptions& options, node::LoginOptions* logins) {
  if (options.kerberos_keytab.empty()) return OkStatus();
  QR_ASSIGN_OR_RETURN(std::shared_ptr<const net::KerberosLogin> login,
                      net::KerberosLogin::Make({.keytab = options.kerberos_keytab,
                                                .service = options.kerberos_service,
                                                .realms = options.kerberos_realm}));
  logins->ticket = [login](const std::string& token) -> StatusOr<node::LoginOptions::Ticket> {
    QR_ASSIGN_OR_RETURN(net::KerberosLogin::Accepted accepted, login->Accept(token));
    return node::LoginOptions::Ticket{std::move(accepted.by), absl::Base64Escape(accepted.reply)};
  };
  return OkStatus();
}

void SetCommand(const StartOptions& options, node::LoginOptions* logins) {
  if (options.auth_command.empty()) return;
  using Answer = node::LoginOptions::CommandAnswer;
  logins->command = [line = options.auth_command](const std::string& input) -> StatusOr<Answer> {
    QR_ASSIGN_OR_RETURN(net::CommandResult result,
                        net::RunCommand({.command = line,
                                         .input = input,
                                         .timeout = kAuthCommandTimeout,
                                         .output_bytes_max = node::kSmallJsonBytesMax}));
    return Answer{result.exit_code, std::move(result.output), std::move(result.errors)};
  };
}

// Returns the header's name in lower case, as requests have it.
StatusOr<std::string> ProxyHeaderOf(std::string_view flag, const std::string& name) {
  std::string lower = absl::AsciiStrToLower(name);
  if (lower.empty() ||
      lower.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-_") != std::string::npos) {
    return InvalidArgument(flag, ": \"", name,
                           "\" is no name of a header; write one like X-Forwarded-User");
  }
  if (lower == "authorization" || lower == "cookie")
    return InvalidArgument(flag, ": ", name, " carries credentials; choose another header");
  return lower;
}

Status SetProxy(const StartOptions& options, node::ProxyLoginOptions* proxy) {
  if (options.auth_proxy.empty()) {
    if (options.auth_proxy_groups_header.empty()) return OkStatus();
    return InvalidArgument("--auth-proxy-groups-header goes with --auth-proxy");
  }
  if (options.tls_client_ca.empty()) {
    return InvalidArgument(
        "--auth-proxy needs --tls-client-ca, because the node knows a proxy only by its client "
        "certificate");
  }
  // A certificate without a common name has an empty one.
  if (std::ranges::find(options.auth_proxy, "") != options.auth_proxy.end())
    return InvalidArgument("--auth-proxy: a name is empty; give a name of the proxy's certificate");
  proxy->names = options.auth_proxy;
  QR_ASSIGN_OR_RETURN(proxy->user_header,
                      ProxyHeaderOf("--auth-proxy-user-header", options.auth_proxy_user_header));
  if (options.auth_proxy_groups_header.empty()) return OkStatus();
  QR_ASSIGN_OR_RETURN(proxy->groups_header, ProxyHeaderOf("--auth-proxy-groups-header",
                                                          options.auth_proxy_groups_header));
  if (proxy->groups_header != proxy->user_header) return OkStatus();
  return InvalidArgument("--auth-proxy-groups-header must differ from --auth-proxy-user-header");
}

}  // namespace

Status SetLoginSources(const StartOptions& options, node::LoginOptions* logins) {
  logins->external_certificates =
      !options.tls_client_ca.empty() && HasExternalClientAuthority(options);
  QR_RETURN_IF_ERROR(SetIssuer(options, &logins->issuer));
  QR_RETURN_IF_ERROR(SetDirectory(options, logins));
  SetCommand(options, logins);
  QR_RETURN_IF_ERROR(SetProxy(options, &logins->proxy));
  return SetTickets(options, logins);
}

}  // namespace quadraft::cli
