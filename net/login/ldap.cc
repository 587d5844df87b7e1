#include "net/login/ldap.h"

#include <algorithm>
#include <utility>

namespace quadraft::net {
namespace {

constexpr std::string_view kUser = "{user}";
constexpr std::string_view kDn = "{dn}";
constexpr size_t kTypedNameBytesMax = 1024;

Status Wrong() { return Status(absl::StatusCode::kUnauthenticated, "wrong name or password"); }

// The text with each value in place of its name, in one pass: a user may be called {dn}.
std::string Fill(std::string_view pattern, std::string_view user, std::string_view dn) {
  std::string out;
  while (!pattern.empty()) {
    const bool is_user = pattern.substr(0, kUser.size()) == kUser;
    const bool is_dn = !is_user && pattern.substr(0, kDn.size()) == kDn;
    out += is_user ? user : is_dn ? dn : pattern.substr(0, 1);
    pattern.remove_prefix(is_user ? kUser.size() : is_dn ? kDn.size() : 1);
  }
  return out;
}

std::string EscapeForFilter(std::string_view value) {
  std::string out;
  for (const char c : value) {
    const bool special = c == '*' || c == '(' || c == ')' || c == '\\' || c == '\0';
    StrAppend(&out, special ? "\\" + HexEncode({&c, 1}) : std::string(1, c));
  }
  return out;
}

bool Has(std::string_view text, std::string_view part) { return text.find(part) != text.npos; }

Status CheckOptions(const LdapOptions& options) {
  if (options.servers.empty()) return InvalidArgument("ldap-servers names no server");
  for (const std::string& server : options.servers) {
    QR_RETURN_IF_ERROR(Annotate(CheckLdapServer(server), "ldap-servers"));
  }
  if (options.user_dn.empty() == options.user_base.empty()) {
    return InvalidArgument("set either ldap-user-dn or ldap-user-base, but not both");
  }
  if (!options.user_dn.empty()) {
    if (!Has(options.user_dn, kUser)) return InvalidArgument("ldap-user-dn lacks {user}");
    QR_RETURN_IF_ERROR(Annotate(CheckLdapDn(FillDn(options.user_dn, "x")), "ldap-user-dn"));
  }
  if (!Has(options.user_filter, kUser)) return InvalidArgument("ldap-user-filter lacks {user}");
  if (!Has(options.group_filter, kUser) && !Has(options.group_filter, kDn)) {
    return InvalidArgument("ldap-group-filter lacks {dn} or {user}");
  }
  QR_RETURN_IF_ERROR(
      Annotate(CheckLdapFilter(FillFilter(options.user_filter, "x")), "ldap-user-filter"));
  QR_RETURN_IF_ERROR(
      Annotate(CheckLdapFilter(FillFilter(options.group_filter, "x", "x")), "ldap-group-filter"));
  if (options.service_dn.empty() != options.service_password.empty()) {
    return InvalidArgument("ldap-service-dn and its password must be set together");
  }
  return OkStatus();
}

}  // namespace

std::string FillDn(std::string_view pattern, std::string_view user) {
  std::string escaped;
  for (size_t i = 0; i < user.size(); ++i) {
    const char c = user[i];
    const bool at_end = i == 0 || i + 1 == user.size();
    const bool special =
        Has("\"+,;<=>\\", {&c, 1}) || (c == ' ' && at_end) || (c == '#' && i == 0) || c == '\0';
    StrAppend(&escaped, special ? "\\" + HexEncode({&c, 1}) : std::string(1, c));
  }
  return Fill(pattern, escaped, kDn);
}

std::string FillFilter(std::string_view pattern, std::string_view user, std::string_view dn) {
  return Fill(pattern, EscapeForFilter(user), EscapeForFilter(dn));
}

StatusOr<std::unique_ptr<LdapLogin>> LdapLogin::Make(LdapOptions options) {
  PrepareLdap();
  QR_RETURN_IF_ERROR(CheckOptions(options));
  StatusOr<std::unique_ptr<TlsContext>> tls =
      TlsContext::Load(TlsUse::kClient, {.authorities = options.authorities}, options.tls);
  if (!tls.ok()) return Annotate(tls.status(), "ldap-ca");
  return std::unique_ptr<LdapLogin>(new LdapLogin(std::move(options), *std::move(tls)));
}

StatusOr<auth::Principal> LdapLogin::Check(const std::string& user,
                                           const std::string& password) const {
  // Servers accept an empty password (RFC 4513, section 5.1.2), and some end it at a zero byte.
  if (user.empty() || password.empty() || Has(password, {"\0", 1})) return Wrong();
  // Servers hang up at a request that is too long, which would count as an outage.
  if (user.size() > kTypedNameBytesMax) return Wrong();
  const Deadline start = std::chrono::steady_clock::now(), deadline = start + options_.timeout;
  if (start < rests_until_.load()) return Unavailable("the directory did not answer a moment ago");
  const size_t count = options_.servers.size();
  const size_t first = first_;
  std::string failures;
  bool answered = false;
  for (size_t i = 0; i < count; ++i) {
    const size_t which = (first + i) % count;
    const std::string& server = options_.servers[which];
    const Deadline now = std::chrono::steady_clock::now();
    const auto connection =
        LdapConnection::Open(server, *tls_, options_.plain, now + (deadline - now) / (count - i));
    StatusOr<auth::Principal> by =
        connection.ok() ? Ask(connection->get(), user, password) : connection.status();
    if (by.ok() || absl::IsUnauthenticated(by.status())) {
      first_ = which;
      return by;
    }
    // The other servers are replicas, and would find the same entries.
    if (connection.ok() &&
        (absl::IsResourceExhausted(by.status()) || absl::IsFailedPrecondition(by.status())))
      return Status(absl::StatusCode::kPermissionDenied,
                    StrCat(server, ": ", by.status().message()));
    answered |= connection.ok() && !(*connection)->broken();
    StrAppend(&failures, "; ", server, ": ", by.status().message());
  }
  if (!answered) rests_until_ = std::chrono::steady_clock::now() + options_.rest;
  return Unavailable("the directory could not look up the user ", user, failures);
}

Status LdapLogin::BindService(LdapConnection* connection) const {
  if (options_.service_dn.empty()) return OkStatus();
  const Status bound = connection->Bind(options_.service_dn, options_.service_password);
  return bound.ok() ? bound
                    : Unavailable(options_.service_dn,
                                  " (ldap-service-dn) cannot log in: ", bound.message());
}

StatusOr<auth::Principal> LdapLogin::Ask(LdapConnection* connection, const std::string& user,
                                         const std::string& password) const {
  using Scope = LdapConnection::Scope;
  using Entries = std::vector<LdapConnection::Entry>;
  std::string dn = FillDn(options_.user_dn, user);
  if (dn.empty()) {
    QR_RETURN_IF_ERROR(BindService(connection));
    QR_ASSIGN_OR_RETURN(
        const Entries users,
        connection->Search(options_.user_base, Scope::kSubtree,
                           FillFilter(options_.user_filter, user), options_.user_attribute, 1));
    if (users.empty()) return Wrong();
    dn = users[0].dn;
  }
  const Status bound = connection->Bind(dn, password);
  if (absl::IsUnauthenticated(bound)) return Wrong();
  QR_RETURN_IF_ERROR(bound);

  // The password is right. The rest finds the one name that this user has, however it was typed,
  // and the groups.
  QR_RETURN_IF_ERROR(BindService(connection));
  QR_ASSIGN_OR_RETURN(const Entries entries, connection->Search(dn, Scope::kBase, "(objectClass=*)",
                                                                options_.user_attribute, 1));
  if (entries.size() != 1 || entries[0].values.size() != 1) {
    return FailedPrecondition(dn, " has no or several values of ", options_.user_attribute,
                              " (ldap-user-attribute) that can be read");
  }
  auth::Principal by = {.name = entries[0].values[0], .proof = "ldap"};
  if (options_.group_base.empty()) return by;
  QR_ASSIGN_OR_RETURN(const Entries groups,
                      connection->Search(options_.group_base, Scope::kSubtree,
                                         FillFilter(options_.group_filter, by.name, entries[0].dn),
                                         options_.group_attribute, kGroupsMax));
  for (const LdapConnection::Entry& group : groups) {
    by.groups.insert(by.groups.end(), group.values.begin(), group.values.end());
  }
  std::sort(by.groups.begin(), by.groups.end());
  by.groups.erase(std::unique(by.groups.begin(), by.groups.end()), by.groups.end());
  return by;
}

}  // namespace quadraft::net
