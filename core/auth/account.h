// Users, groups and tokens as the cluster's records keep them (core/txn/records.h): one JSON object
// each.
//
//   user/alice   {"role":"reader","password":"$argon2id$...","groups":["staff"],
//                 "grants":["deny read graph urn:salaries"]}
//   group/staff  {"role":"writer"}
//   token/ci     {"role":"writer","hash":"9f86d0...","ends":1798675200}
//
// A member that a later program adds is kept when this one writes the account back.
//
// Grants with a purpose or an end are in the member "limited_grants", which older programs ignore.
// A denial with an end is also in "grants" without that end, so an older program never allows more
// than this one.
#ifndef QUADRAFT_CORE_AUTH_ACCOUNT_H_
#define QUADRAFT_CORE_AUTH_ACCOUNT_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/auth/grants.h"
#include "core/base/status.h"

namespace quadraft::auth {

inline constexpr size_t kNameBytesMax = 256;
inline constexpr std::string_view kUserRecords = "user/", kGroupRecords = "group/",
                                  kTokenRecords = "token/";

// The names of the records of browser logins begin with this.
inline constexpr std::string_view kLoginRecords = "login/";
// An account whose text lacks this word has no limited grant.
inline constexpr char kLimitedGrants[] = "limited_grants";

struct Account {
  std::string role = "none";
  std::vector<Grant> grants;
  std::vector<std::string> groups;  // Of a user.
  std::string password;             // Of a user: as Argon2 encodes it. Empty: none will do.
  // Of a user: what makes his one-time codes (totp.h), as base32. Empty: none are asked for.
  std::string code_secret;
  // Of the last code that he used: neither it nor an earlier one is good again.
  int64_t code_step = 0;
  std::string hash;    // Of a token: its SHA-256, hexadecimal.
  std::string user;    // Of a token: on whose behalf it is shown; empty: its own.
  uint64_t ends = 0;   // Of a token: seconds since 1970; zero: never.
  std::string others;  // A JSON object: what later programs have added.

  std::string Encode() const;
  static StatusOr<Account> Decode(std::string_view json);  // DataLoss.
  friend bool operator==(const Account&, const Account&) = default;
};

// InvalidArgument: empty, too long, or with characters that headers, addresses and logs cannot have
// in a name.
Status CheckName(std::string_view name);
// The same for a group. Providers and directories choose these names ("/staff", "Data Readers",
// "org:team"), so only control characters and spaces at either end are refused.
Status CheckGroupName(std::string_view name);

}  // namespace quadraft::auth

#endif  // QUADRAFT_CORE_AUTH_ACCOUNT_H_
