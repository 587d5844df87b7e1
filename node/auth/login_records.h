// The records of browser logins in the cluster metadata. A session's cookie has the id of its
// record, and is valid only while that record exists (Access::IsLoggedOut).
//
//   LoginRecords logins(env, accounts, access);
//   QR_CO_RETURN_IF_ERROR(co_await logins.Add(login, /*replaces=*/"", deadline));
//   QR_CO_RETURN_IF_ERROR(co_await logins.Remove(login.id, deadline));
//
// The object has no state of its own. The record of an expired login is removed together with a
// later login, so no timer runs for them. Backups leave these records out.
#ifndef QUADRAFT_NODE_AUTH_LOGIN_RECORDS_H_
#define QUADRAFT_NODE_AUTH_LOGIN_RECORDS_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/task.h"
#include "core/env/env.h"
#include "node/auth/access.h"
#include "node/auth/account_records.h"

namespace quadraft::node {

struct LoginRecord {
  std::string id;
  std::string user, proof;
  // The client's address and its User-Agent at the time of the login.
  std::string from, agent;
  // Both are in seconds since 1970.
  uint64_t begun = 0, ends = 0;
  // For a login with a password, this is CredentialsMarkOf the user at that time.
  std::string mark;
};

// Returns a digest of the user's credentials, which changes whenever they do.
std::string CredentialsMarkOf(Access& access, std::string_view user);

class LoginRecords {
 public:
  static constexpr size_t kIdBytes = 8;
  // A further login of a user ends the oldest one of that user.
  static constexpr size_t kPerUserMax = 100;
  // Beyond this many logins in the cluster, new ones are refused.
  static constexpr size_t kTotalMax = 20'000;
  // One login removes at most this many expired records.
  static constexpr size_t kRemovalsMax = 256;
  static constexpr size_t kAgentBytesMax = 200;

  LoginRecords(Env& env, AccountRecords& accounts, Access& access)
      : env_(env), accounts_(accounts), access_(access) {}

  // Returns the logins that are still valid as far as this node knows, oldest first.
  std::vector<LoginRecord> List() const;
  std::optional<LoginRecord> Find(std::string_view id) const;

  // Stores `login`, and ends the login `replaces` unless that is empty. The errors are
  // ResourceExhausted for too many logins, and those of ClusterMetadata::Change.
  Task<Status> Add(LoginRecord login, std::string replaces, MonotonicTime deadline);
  // Ends a login. It returns OK once this node has applied that, also if there was no such login.
  Task<Status> Remove(std::string id, MonotonicTime deadline);

 private:
  // Returns all records, oldest first. One that cannot be decoded has only its id.
  std::vector<LoginRecord> All() const;
  bool IsValid(const LoginRecord& login) const;

  Env& env_;
  AccountRecords& accounts_;
  Access& access_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_AUTH_LOGIN_RECORDS_H_
