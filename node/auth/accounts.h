// Serves /users, /groups, /tokens and /whoami, which show and change the accounts of
// core/auth/account.h. The client must have logged in.
//
//   http::Response response = co_await accounts.Answer(std::move(request), &reason);
#ifndef QUADRAFT_NODE_AUTH_ACCOUNTS_H_
#define QUADRAFT_NODE_AUTH_ACCOUNTS_H_

#include <string>
#include <string_view>

#include "core/base/task.h"
#include "core/env/env.h"
#include "core/http/message.h"
#include "node/auth/access.h"
#include "node/auth/account_records.h"
#include "node/auth/logins.h"
#include "node/auth/one_time_codes.h"

namespace quadraft::node {

class BrowserLogin;

class Accounts {
 public:
  Accounts(Env& env, AccountRecords& accounts, Access& access, Logins& logins, OneTimeCodes& codes,
           BrowserLogin& browser_login)
      : env_(env),
        accounts_(accounts),
        access_(access),
        logins_(logins),
        codes_(codes),
        browser_login_(browser_login) {}

  // If nothing was done, `*reason` says why.
  Task<http::Response> Answer(http::Request request, std::string* reason);

 private:
  Task<StatusOr<http::Response>> Do(http::Request request, std::string_view records);
  Task<StatusOr<http::Response>> Put(http::Request request, std::string record);
  Task<StatusOr<http::Response>> ChangeGrants(http::Request request, std::string record);
  Task<StatusOr<http::Response>> SetOwnPassword(http::Request request);
  std::string List(std::string_view records);
  std::string WhoAmI(const http::Request& request);

  Env& env_;
  AccountRecords& accounts_;
  Access& access_;
  Logins& logins_;
  OneTimeCodes& codes_;
  BrowserLogin& browser_login_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_AUTH_ACCOUNTS_H_
