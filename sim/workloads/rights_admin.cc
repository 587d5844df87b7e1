// The first client of the workload is an admin, who makes accounts and changes what they may do.
#include <algorithm>
#include <utility>

#include "absl/strings/escaping.h"
#include "core/auth/secrets.h"
#include "sim/workloads/rights_workload.h"

namespace quadraft::sim {
namespace {

constexpr Duration kRetryDelay = milliseconds(200);
constexpr std::string_view kAdmin = "root", kPassword = "correct horse";
// Requests state only the first of these purposes.
constexpr std::string_view kPurposes[] = {"billing", "billing", "research"};

http::Request Put(std::string_view path, std::string_view name, std::string_view body) {
  return {.method = "PUT", .path = StrCat(path, name), .body = std::string(body)};
}

// Of the answer to a PUT of one; empty: there is none.
std::string TokenIn(std::string_view body) {
  const size_t from = body.find(auth::kTokenPrefix);
  return from == body.npos ? std::string()
                           : std::string(body.substr(from, body.find('"', from) - from));
}

std::string Escaped(std::string text) {
  for (size_t at = text.find(' '); at != text.npos; at = text.find(' ', at))
    text.replace(at, 1, "%20");
  return text;
}

}  // namespace

std::string AdminAuthorization() {
  return StrCat("Basic ", absl::Base64Escape(StrCat(kAdmin, ":", kPassword)));
}

std::string AdminLoginJson() {
  return StrCat(R"({"user":")", kAdmin, R"(","password":")", kPassword, "\"}");
}

Task<void> RightsWorkload::Prepare(Client& client) {
  client.LogIn(StrCat("Bearer ", kFirstAdminToken));
  const std::string user = StrCat(R"({"role":"admin","password":")", kPassword, "\"}");
  while (true) {
    const Answer made = co_await client.Send(Put("/users/", kAdmin, user));
    // That token is good until there is an admin: an earlier try was done.
    if (made.ok() || made.status == 401) break;
    co_await Sleep(client.env().executor(), kRetryDelay);
  }
  client.LogIn(AdminAuthorization());
  while (true) {
    const std::string login = StrCat(kAdmin, "-", next_name_++);
    const Answer made =
        co_await client.Send(Put("/tokens/", login, R"({"user":"root","role":"admin"})"));
    if (made.ok()) {
      accounts_.push_back({.name = std::string(kAdmin),
                           .login = login,
                           .authorization = StrCat("Bearer ", TokenIn(made.body)),
                           .rights = RightsOverTime({.role = "admin"}, world()->now()),
                           .changeable = false});
      co_return;
    }
    co_await Sleep(client.env().executor(), kRetryDelay);
  }
}

Task<void> RightsWorkload::ChangeSomething(Client& client) {
  client.LogIn(accounts_[0].authorization);
  if (limits_ && client.random().OneIn(6)) co_return co_await ChangeLimits(client);
  std::vector<size_t> changeable;
  for (size_t i = 0; i < accounts_.size(); ++i) {
    if (accounts_[i].changeable) changeable.push_back(i);
  }
  if (changeable.size() < static_cast<size_t>(options_.accounts)) {
    co_await MakeAccount(client);
  } else {
    co_await ChangeAccount(client, accounts_[changeable[client.random().Below(changeable.size())]]);
  }
}

// With an unknown outcome its name is left alone.
Task<void> RightsWorkload::MakeAccount(Client& client) {
  constexpr std::string_view kRoles[] = {"none", "none", "reader", "writer"};
  const std::string name = StrCat("u", next_name_++);
  const std::string role(kRoles[client.random().Below(4)]);
  client.Invoke("make", jepsen::Value::String(StrCat(name, " ", role)));
  Answer made = co_await client.Send(Put("/users/", name, StrCat(R"({"role":")", role, "\"}")));
  if (made.ok()) {
    const std::string token = StrCat(R"({"user":")", name, R"(","role":"writer"})");
    made = co_await client.Send(Put("/tokens/", name, token));
  }
  client.Complete(made.outcome, jepsen::Value::String(name));
  if (!made.ok()) co_return;
  client.Acknowledged();
  accounts_.push_back({.name = name,
                       .login = name,
                       .authorization = StrCat("Bearer ", TokenIn(made.body)),
                       .rights = RightsOverTime({.role = role}, world()->now())});
  if (!limits_) co_return;
  Account& account = accounts_.back();
  const std::string purpose(kPurposes[0]);
  Account& twin = accounts_.emplace_back(account);
  twin.rights = RightsOverTime({.role = role, .purpose = purpose}, world()->now());
  twin.changeable = false;
  twin.headers.emplace_back(auth::kPurposeHeader, purpose);
  twin.purpose = purpose;
  account.twin = &twin;
}

auth::Grant RightsWorkload::DrawGrant(Random& random) const {
  constexpr uint8_t kActions[] = {auth::kRead, auth::kInsert, auth::kRead | auth::kInsert,
                                  auth::kRead | auth::kInsert | auth::kDelete};
  auth::Grant grant;
  grant.deny = random.OneIn(3);
  grant.actions = kActions[random.Below(4)];
  switch (random.Below(8)) {
    case 0:
      break;  // The whole dataset.
    case 1:
      grant.scope = auth::Grant::Scope::kPrefix;
      grant.iri = "urn:rights:g";
      break;
    default:
      grant.scope = auth::Grant::Scope::kGraph;
      grant.iri = Graph(random.Below(static_cast<uint64_t>(options_.graphs)));
  }
  if (limits_ && !grant.deny && random.OneIn(2)) grant.purpose = kPurposes[random.Below(3)];
  return grant;
}

Task<void> RightsWorkload::ChangeAccount(Client& client, Account& account) {
  Random& random = client.random();
  if (limits_ && random.OneIn(8)) co_return co_await GiveEndingGrant(client, account);
  HeldRights after = account.rights.now();
  const std::string path = StrCat("/users/", account.name);
  http::Request request;
  const uint64_t kind = random.Below(10);
  if (kind == 0) {
    after = {.role = "gone"};
    request = {.method = "DELETE",
               .path = random.OneIn(2) ? path : StrCat("/tokens/", account.login)};
  } else if (kind <= 3) {
    constexpr std::string_view kRoles[] = {"none", "reader", "writer"};
    after.role = kRoles[random.Below(3)];
    request = Put(path, "", StrCat(R"({"role":")", after.role, "\"}"));
  } else if (kind <= 6 && !after.grants.empty()) {
    const auto taken =
        after.grants.begin() + static_cast<ptrdiff_t>(random.Below(after.grants.size()));
    request = {.method = "DELETE",
               .path = path + "/grants",
               .query = StrCat("grant=", Escaped(taken->Text()))};
    after.grants.erase(taken);
  } else {
    const auth::Grant grant = DrawGrant(random);
    request = {.method = "POST", .path = path + "/grants", .body = grant.Text()};
    if (std::find(after.grants.begin(), after.grants.end(), grant) == after.grants.end())
      after.grants.push_back(grant);
  }
  const std::string what =
      StrCat(request.method, " ", request.path, " ", request.query, request.body);
  client.Invoke("change", jepsen::Value::String(what));
  const bool removed = after.role == "gone";
  account.Begin(std::move(after), world()->now());
  const Answer answer = co_await client.Send(std::move(request));
  client.Complete(answer.outcome, jepsen::Value::String(what));
  if (answer.status == 404 || answer.status == 401 || answer.status == 403)
    Fail(Internal("rights: an admin was refused ", what, ": ", answer.body));
  if (removed || answer.outcome == Outcome::kUnknown) account.changeable = false;
  if (answer.outcome == Outcome::kUnknown) co_return;
  account.End(answer.ok(), world()->now());
  if (answer.ok()) client.Acknowledged();
}

}  // namespace quadraft::sim
