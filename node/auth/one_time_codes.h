// One-time codes (core/auth/totp.h) of users who want more than a password asked for. /whoami/code:
//
//   POST {}                                     a new secret for the user's app: {"secret": "...", "uri": "otpauth://..."}; nothing is kept yet
//   POST {"secret": "...", "code": "123456"}    the app has it, as the code shows: from now on a login needs one
//   DELETE ?code=123456                         no more
//
// A code is good for one login on any node: the cluster's records keep which one was used last. Programs cannot type codes; they log in with
// tokens.
#ifndef QUADRAFT_NODE_AUTH_ONE_TIME_CODES_H_
#define QUADRAFT_NODE_AUTH_ONE_TIME_CODES_H_

#include <string>

#include "core/base/task.h"
#include "core/env/env.h"
#include "core/http/message.h"
#include "node/auth/account_records.h"
#include "node/auth/logins.h"

namespace quadraft::node {

class OneTimeCodes {
 public:
  OneTimeCodes(Env& env, AccountRecords& accounts, Logins& logins)
      : env_(env), accounts_(accounts), logins_(logins) {}

  // Unauthenticated: it is wrong, or was used before. ResourceExhausted: too many were wrong.
  Task<Status> Use(std::string user, std::string code);
  // Of /whoami/code, by somebody who has logged in.
  Task<StatusOr<http::Response>> Answer(http::Request request);

 private:
  Task<StatusOr<http::Response>> Begin(std::string user, std::string body);

  Env& env_;
  AccountRecords& accounts_;
  Logins& logins_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_AUTH_ONE_TIME_CODES_H_
