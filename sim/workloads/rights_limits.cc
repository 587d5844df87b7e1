// The admin of the workload also gives grants that end, and begins and ends browser logins.
#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "sim/workloads/rights_workload.h"

namespace quadraft::sim {
namespace {

std::string TextInObject(const nlohmann::json& object, const char* name) {
  return object.is_object() ? object.value(name, std::string()) : std::string();
}

// `users` is the answer to GET /users.
bool HasGrantWithEnd(const nlohmann::json& users, const std::string& name) {
  return std::ranges::any_of(users, [&name](const nlohmann::json& user) {
    return TextInObject(user, "name") == name && user.dump().find(" until ") != std::string::npos;
  });
}

}  // namespace

void RightsWorkload::Account::Begin(HeldRights after, Duration now) {
  if (twin != nullptr) twin->rights.Begin({after.role, after.grants, twin->purpose}, now);
  rights.Begin(std::move(after), now);
}

void RightsWorkload::Account::End(bool done, Duration now) {
  if (twin != nullptr) twin->rights.End(done, now);
  rights.End(done, now);
}

void RightsWorkload::Account::KeepLast(size_t count, Duration now) {
  if (twin != nullptr) twin->rights.KeepLast(count, now);
  rights.KeepLast(count, now);
}

Task<void> RightsWorkload::ChangeLimits(Client& client) {
  const auto ends = [](const Account& account) { return account.ending; };
  const auto is_open = [](const Account& account) { return account.logged_in; };
  const auto login = std::ranges::find_if(accounts_, is_open);
  if (std::ranges::any_of(accounts_, ends) && !client.random().OneIn(3)) {
    co_await LookForEnds(client);
  } else if (login != accounts_.end()) {
    co_await LogOut(client, *login);
  } else {
    co_await LogInBrowser(client);
  }
}

// The nodes' clocks decide when the grant ends, and faults set them. So it may or may not count
// from the start, until the admin sees that the leader has logged its end.
Task<void> RightsWorkload::GiveEndingGrant(Client& client, Account& account) {
  auth::Grant grant = DrawGrant(client.random());
  grant.until = static_cast<uint64_t>(client.env().clock().WallNow().unix_us / 1'000'000) + 2;
  HeldRights without = account.rights.now();
  std::erase_if(without.grants,
                [&grant](const auth::Grant& held) { return held.SameButForEnd(grant); });
  HeldRights with = without;
  with.grants.push_back(grant);
  account.Begin(std::move(with), world()->now());
  account.Begin(std::move(without), world()->now());
  account.changeable = false;
  const jepsen::Value what = jepsen::Value::String(StrCat(account.name, " ", grant.Text()));
  http::Request request{
      .method = "POST", .path = StrCat("/users/", account.name, "/grants"), .body = grant.Text()};
  client.Invoke("change", what);
  const Answer answer = co_await client.Send(std::move(request));
  client.Complete(answer.outcome, what);
  if (answer.ok()) {
    account.KeepLast(2, world()->now());
    account.ending = true;
    client.Acknowledged();
  } else if (answer.outcome == Outcome::kFail) {
    account.End(/*done=*/false, world()->now());
    account.End(/*done=*/false, world()->now());
    account.changeable = true;
  }
}

Task<void> RightsWorkload::LookForEnds(Client& client) {
  http::Request request{.method = "GET", .path = "/users"};
  const Answer answer = co_await client.Send(std::move(request));
  if (!answer.ok()) co_return;
  const nlohmann::json users = nlohmann::json::parse(answer.body, nullptr, false);
  if (!users.is_array())
    co_return Fail(Internal("rights: this is no list of users: ", answer.body));
  for (Account& account : accounts_) {
    if (!account.ending || HasGrantWithEnd(users, account.name)) continue;
    account.KeepLast(1, world()->now());
    account.ending = false;
    account.changeable = true;
    ++limits_seen_.ends;
  }
}

// The login is the admin's, because a node hashes each password only once.
Task<void> RightsWorkload::LogInBrowser(Client& client) {
  client.LogIn("");
  http::Request login{.method = "POST", .path = "/login", .body = AdminLoginJson()};
  login.headers.emplace_back("content-type", "application/json");
  const Answer begun = co_await client.Send(std::move(login));
  if (!begun.ok()) co_return;
  const std::string_view cookie = http::Find(begun.headers, "set-cookie");
  http::Headers headers = {{"cookie", std::string(cookie.substr(0, cookie.find(';')))}};
  client.LogIn("", headers);
  http::Request who{.method = "GET", .path = "/whoami"};
  const Answer answer = co_await client.Send(std::move(who));
  const nlohmann::json me = nlohmann::json::parse(answer.body, nullptr, false);
  // A login that began without a quorum has no record.
  if (!answer.ok() || TextInObject(me, "session").empty()) co_return;
  headers.emplace_back("quadraft-csrf", TextInObject(me, "csrf"));
  accounts_.push_back({.name = accounts_[0].name,
                       .rights = RightsOverTime({.role = "admin"}, world()->now()),
                       .changeable = false,
                       .headers = std::move(headers),
                       .session = TextInObject(me, "session"),
                       .logged_in = true});
  // A node whose clock has jumped ahead may take the login for expired at any time.
  accounts_.back().Begin({.role = "gone"}, world()->now());
}

Task<void> RightsWorkload::LogOut(Client& client, Account& account) {
  const jepsen::Value what = jepsen::Value::String(account.session);
  http::Request request{.method = "DELETE", .path = StrCat("/logins/", account.session)};
  client.Invoke("logout", what);
  const Answer answer = co_await client.Send(std::move(request));
  client.Complete(answer.outcome, what);
  // With 404, an earlier try has ended it.
  if (!answer.ok() && answer.status != 404) co_return;
  account.KeepLast(1, world()->now());
  account.logged_in = false;
  ++limits_seen_.logouts;
  client.Acknowledged();
}

}  // namespace quadraft::sim
