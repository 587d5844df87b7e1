// One-time codes (core/auth/totp.h) for users who want a second factor. /whoami/code manages them:
//
// - POST {} returns a new secret for the user's app, as {"secret": "...", "uri": "otpauth://..."}.
//   Nothing is stored yet.
// - POST {"secret": "...", "code": "123456"} proves that the app has the secret. From then on, a
//   login needs a code.
// - DELETE ?code=123456 turns codes off.
//
// A code is valid for one login on any node, because the cluster metadata records which code was
// used last. Programs cannot type codes, so they log in with tokens.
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

  // Returns Unauthenticated if the code is wrong or was used before, and ResourceExhausted after
  // too many wrong codes.
  Task<Status> Use(std::string user, std::string code);
  // Answers a request for /whoami/code from a user who has logged in.
  Task<StatusOr<http::Response>> Answer(http::Request request);

 private:
  Task<StatusOr<http::Response>> Begin(std::string user, std::string body);

  Env& env_;
  AccountRecords& accounts_;
  Logins& logins_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_AUTH_ONE_TIME_CODES_H_
