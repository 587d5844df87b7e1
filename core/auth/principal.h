// Who sends a request, and how that was proven. A request carries its principal from the connection
// to the last operator, on other nodes as well (core/proto/rpc.proto).
//
//   if (request.by == nullptr) ...        // Nobody has to log in here: everything is allowed.
#ifndef QUADRAFT_CORE_AUTH_PRINCIPAL_H_
#define QUADRAFT_CORE_AUTH_PRINCIPAL_H_

#include <string>
#include <string_view>
#include <vector>

namespace quadraft::auth {

// The `login` of a client certificate that another authority than the cluster's own has signed.
inline constexpr std::string_view kExternalCertificate = "external";

// The proof of a principal without a name, which only carries a dataset where no login is required.
inline constexpr std::string_view kOpenAccessProof = "open";

struct Principal {
  std::string name;  // "alice". Empty: whoever it is has shown nothing.
  // As the directory or the issuer of a login says, besides the user's own.
  std::vector<std::string> groups;
  // "password", "token", "certificate", "jwt", "ldap", "kerberos", "command" (a password),
  // "command-token", "proxy"; "" with no name.
  std::string proof;
  // Name of a role that bounds what this login may do (tokens have one); empty: none.
  std::string limit;
  std::string login;  // Which of several logins of that name: a token's id. For the audit log.
  // The purpose that the request states (grants.h), or empty if it states none.
  std::string purpose = {};
  // The id of the browser login that the request belongs to, or empty. The principal has no rights
  // once that login has been ended.
  std::string session = {};
  // The name of the dataset that the request concerns. It is empty for the dataset `ds`.
  std::string dataset = {};

  friend bool operator==(const Principal&, const Principal&) = default;
};

}  // namespace quadraft::auth

#endif  // QUADRAFT_CORE_AUTH_PRINCIPAL_H_
