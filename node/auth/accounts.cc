#include "node/auth/accounts.h"

#include <algorithm>
#include <limits>
#include <nlohmann/json.hpp>
#include <utility>

#include "core/auth/secrets.h"
#include "core/rdf/chars.h"
#include "core/rdf/iri.h"
#include "net/http/percent.h"
#include "node/auth/browser_login.h"
#include "node/base/errors.h"
#include "node/base/service.h"
#include "node/base/small_json.h"

namespace quadraft::node {
namespace {

using nlohmann::json;

constexpr uint64_t kDaySeconds = uint64_t{24} * 60 * 60, kDaysMax = 36'500;

struct Kind {
  std::string_view path, records, what;
};
constexpr Kind kKinds[] = {{"/users", auth::kUserRecords, "user"},
                           {"/groups", auth::kGroupRecords, "group"},
                           {"/tokens", auth::kTokenRecords, "token"}};

http::Response AccountResponse(int status, const json& value) {
  return {.status = status,
          .headers = {{"content-type", "application/json"}},
          .body = value.dump(-1, ' ', false, json::error_handler_t::replace) + "\n"};
}

json TextsOf(const std::vector<auth::Grant>& grants) {
  json texts = json::array();
  for (const auth::Grant& grant : grants) texts.push_back(grant.Text());
  return texts;
}

// Without what is secret.
json Shown(std::string_view name, const auth::Account& account, std::string_view records) {
  json row = {{"name", name}, {"role", account.role}, {"grants", TextsOf(account.grants)}};
  if (records == auth::kUserRecords) {
    row["groups"] = account.groups;
    row["password"] = !account.password.empty();
    row["code"] = !account.code_secret.empty();
  }
  if (!account.user.empty()) row["user"] = account.user;
  if (account.ends != 0) row["ends"] = account.ends;
  return row;
}

Status CheckRole(const std::string& role) {
  if (auth::FindRole(role) != nullptr) return OkStatus();
  std::string names;
  for (const auth::Role& known : auth::Roles())
    StrAppend(&names, names.empty() ? "" : ", ", known.name);
  return InvalidArgument("there is no role ", role, "; the roles are ", names);
}

Status CheckPassword(const std::string& password) {
  if (password.size() < auth::kPasswordBytesMin || password.size() > auth::kPasswordBytesMax)
    return InvalidArgument("a password has ", auth::kPasswordBytesMin, " to ",
                           auth::kPasswordBytesMax, " bytes, and this one has ", password.size());
  if (auth::NameOfToken(password))
    return InvalidArgument("a password cannot look like a token (", auth::kTokenPrefix, "...)");
  return OkStatus();
}

// What a PUT may say of an account. Members that are not there leave what there is.
struct Wanted {
  std::optional<std::string> role, password, user, old;
  std::optional<std::vector<std::string>> groups;
  std::optional<uint64_t> days;
  bool without_code = false;
};

StatusOr<Wanted> DecodeWanted(std::string_view body, std::string_view records) {
  QR_ASSIGN_OR_RETURN(const json object, ReadSmallObject(body));
  Wanted wanted;
  for (const auto& [name, value] : object.items()) {
    const bool text = value.is_string();
    if (name == "role" && text) {
      wanted.role = value.get<std::string>();
      QR_RETURN_IF_ERROR(CheckRole(*wanted.role));
    } else if (name == "password" && text && records == auth::kUserRecords) {
      wanted.password = value.get<std::string>();
      QR_RETURN_IF_ERROR(CheckPassword(*wanted.password));
    } else if (name == "old" && text && records == auth::kUserRecords) {
      wanted.old = value.get<std::string>();
    } else if (name == "user" && text && records == auth::kTokenRecords) {
      wanted.user = value.get<std::string>();
    } else if (name == "days" && value.is_number_unsigned() && records == auth::kTokenRecords) {
      wanted.days = value.get<uint64_t>();
      if (*wanted.days > kDaysMax)
        return InvalidArgument("days: at most ", kDaysMax,
                               "; leave it out for a token that never ends");
    } else if (name == "code" && value == false && records == auth::kUserRecords) {
      wanted.without_code = true;  // Whoever has lost his phone asks an admin.
    } else if (name == "groups" && value.is_array() && records == auth::kUserRecords) {
      wanted.groups.emplace();
      for (const json& group : value) {
        if (!group.is_string()) return InvalidArgument("groups is a list of names");
        QR_RETURN_IF_ERROR(auth::CheckGroupName(group.get<std::string>()));
        wanted.groups->push_back(group.get<std::string>());
      }
    } else {
      return InvalidArgument("'", name, "' is not known here, or has a value of another type: ",
                             records == auth::kUserRecords    ? "role, password, groups, code"
                             : records == auth::kTokenRecords ? "role, user, days"
                                                              : "role");
    }
  }
  return wanted;
}

// Whether somebody who is no admin may give it, or take it back: on graphs that he manages.
// Only what he has there himself, and no denials, which somebody may have put there against him.
bool MayGive(const auth::Rights& rights, const auth::Grant& grant) {
  if (rights.May(auth::kAdmin)) return true;
  if (grant.deny) return false;
  const bool one_graph =
      grant.scope == auth::Grant::Scope::kGraph || grant.scope == auth::Grant::Scope::kDefaultGraph;
  for (const auth::Action action : {auth::kRead, auth::kInsert, auth::kDelete, auth::kManage}) {
    const bool asked = action == auth::kManage || (grant.actions & action) != 0;
    const auto& own = rights.graphs;
    const bool has = one_graph ? own.Judge(action, grant.iri).allowed : own.Everywhere(action);
    if (asked && !has) return false;
  }
  return true;
}

// A manager whose own grant has limits passes on only grants within those limits.
Status CheckMayChangeGrant(Access& access, auth::Principal by, const auth::Grant& grant,
                           bool takes) {
  by.purpose = grant.purpose;
  // No dataset has the name that stands for all, so only an admin may give such a grant.
  by.dataset = grant.dataset;
  const Access::RightsPtr now = access.RightsOf(by);
  if (!MayGive(*now, grant)) {
    return Annotate(Refusal(by, *now, auth::kAdmin),
                    "only admins and the managers of a graph may change its grants");
  }
  const uint64_t last = grant.until == 0 ? std::numeric_limits<uint64_t>::max() : grant.until - 1;
  if (takes || MayGive(access.RightsAt(by, last), grant)) return OkStatus();
  return absl::PermissionDeniedError(
      StrCat("nothing was done: the right of ", by.name,
             " to manage this data ends before this grant would; give it an earlier end"));
}

Status CheckNewGrant(const auth::Grant& grant, uint32_t formats, WallTime now) {
  // A denial of a name that no graph can have would protect nothing.
  const bool is_name =
      grant.iri.empty() || (rdf::IsAbsoluteIri(grant.iri) &&
                            std::all_of(grant.iri.begin(), grant.iri.end(), rdf::IsIriByte));
  if (!is_name) {
    return InvalidArgument(
        "'", grant.iri,
        "' is not an absolute IRI, which a graph name must be: http://example.org/x");
  }
  if (!grant.IsLimited()) return OkStatus();
  QR_RETURN_IF_ERROR(
      CheckApplicationFormats(formats, "grants with a purpose, an end or a dataset"));
  if (grant.until == 0 || static_cast<int64_t>(grant.until) > now.unix_us / 1'000'000)
    return OkStatus();
  return InvalidArgument("nothing was done: the end ", auth::UtcText(grant.until),
                         " has passed; `quadraft revoke` ends a grant at once");
}

}  // namespace

Task<http::Response> Accounts::Answer(http::Request request, std::string* reason) {
  const std::string accept(http::Find(request.headers, "accept"));
  StatusOr<http::Response> response = AccountResponse(200, json::object());
  if (request.path == "/whoami/code") {
    response = co_await codes_.Answer(request);
    if (response.ok() && response->status == 204)
      response = co_await browser_login_.DoneAnew(std::move(request));
  } else if (request.path == "/whoami") {
    if (request.method == "PUT") {
      response = co_await SetOwnPassword(std::move(request));
    } else {
      response->body = WhoAmI(request);
    }
  } else {
    for (const Kind& kind : kKinds) {
      if (!request.path.starts_with(kind.path)) continue;
      response = co_await Do(std::move(request), kind.records);
      break;
    }
  }
  if (!response.ok()) {
    *reason = Message(response.status());
    co_return ErrorResponse(response.status(), accept);
  }
  co_return *std::move(response);
}

// "/users", "/users/NAME" or "/users/NAME/grants".
Task<StatusOr<http::Response>> Accounts::Do(http::Request request, std::string_view records) {
  std::string_view rest = request.path;
  rest.remove_prefix(std::min(rest.find('/', 1), rest.size()));
  if (rest.empty()) {
    http::Response list = AccountResponse(200, json::array());
    list.body = List(records);
    co_return list;
  }
  rest.remove_prefix(1);
  const size_t end = std::min(rest.find('/'), rest.size());
  const bool grants = end < rest.size();
  QR_CO_ASSIGN_OR_RETURN(const std::string name, http::PercentDecode(rest.substr(0, end)));
  QR_CO_RETURN_IF_ERROR(records == auth::kGroupRecords ? auth::CheckGroupName(name)
                                                       : auth::CheckName(name));
  std::string record = StrCat(records, name);
  if (grants) co_return co_await ChangeGrants(std::move(request), std::move(record));
  if (request.method == "PUT") co_return co_await Put(std::move(request), std::move(record));
  const std::string what(records.substr(0, records.find('/')));
  AccountRecords::Edit remove = [name, what](std::optional<auth::Account>* account) {
    if (!account->has_value()) return Status(NotFound("there is no ", what, " ", name));
    account->reset();
    return OkStatus();
  };
  QR_CO_RETURN_IF_ERROR(co_await accounts_.Change(std::move(record), std::move(remove)));
  co_return http::Response{.status = 204};
}

Task<StatusOr<http::Response>> Accounts::Put(http::Request request, std::string record) {
  const size_t slash = record.find('/') + 1;
  const std::string records = record.substr(0, slash), name = record.substr(slash);
  QR_CO_ASSIGN_OR_RETURN(Wanted wanted, DecodeWanted(request.body, records));
  if (wanted.old) co_return InvalidArgument("'old' goes with one's own password, at /whoami");
  std::string password, token;
  if (wanted.password) {
    QR_CO_ASSIGN_OR_RETURN(password, co_await logins_.Hash(*std::move(wanted.password)));
  }
  const bool is_token = records == auth::kTokenRecords;
  if (is_token) token = auth::MakeToken(name, logins_.Secret(auth::kTokenSecretBytes));
  if (wanted.user == "") co_return NotFound("there is no user with an empty name");
  const bool needs_password =
      records == auth::kUserRecords && !access_.HasAdmin() && !logins_.AsksOthers();
  const auto made = std::make_shared<std::pair<bool, auth::Account>>();
  const uint64_t now = static_cast<uint64_t>(env_.clock().WallNow().unix_us) / 1'000'000;
  AccountRecords::Edit put = [=](std::optional<auth::Account>* account) {
    made->first = !account->has_value();
    if (is_token && !made->first)
      return Status(AlreadyExists("there is a token ", name,
                                  " already: remove it first, or choose another name"));
    if (made->first) account->emplace();
    auth::Account& to = **account;
    if (wanted.role) to.role = *wanted.role;
    if (!password.empty()) to.password = password;
    if (wanted.groups) to.groups = *wanted.groups;
    if (wanted.without_code) to.code_secret.clear();
    if (wanted.user) to.user = *wanted.user;
    if (wanted.days) to.ends = now + *wanted.days * kDaySeconds;
    if (is_token) to.hash = auth::Sha256Hex(token);
    if (needs_password && to.role == "admin" && to.password.empty())
      return Status(
          InvalidArgument("the first admin needs a password: otherwise no user could log in"));
    made->second = to;
    return OkStatus();
  };
  QR_CO_RETURN_IF_ERROR(co_await accounts_.Change(std::move(record), std::move(put)));
  json shown = Shown(name, made->second, records);
  if (is_token) shown["token"] = token;
  co_return AccountResponse(made->first ? 201 : 200, shown);
}

Task<StatusOr<http::Response>> Accounts::ChangeGrants(http::Request request, std::string record) {
  const bool take = request.method == "DELETE";
  std::string text = request.body;
  if (take) {
    QR_CO_ASSIGN_OR_RETURN(const http::FormFields fields, http::ParseForm(request.query));
    if (fields.size() != 1 || fields.front().first != "grant")
      co_return InvalidArgument("expected ?grant=TEXT, as GET shows it");
    text = fields.front().second;
  }
  while (text.ends_with('\n') || text.ends_with('\r')) text.pop_back();
  QR_CO_ASSIGN_OR_RETURN(const auth::Grant grant, auth::Grant::Parse(text));
  const Access::RightsPtr rights = request.by == nullptr ? nullptr : access_.RightsOf(*request.by);
  if (rights != nullptr)
    QR_CO_RETURN_IF_ERROR(CheckMayChangeGrant(access_, *request.by, grant, take));
  // This node may not have heard yet that the upgrade was finalized.
  if (grant.IsLimited() && accounts_.formats() < kFormatsWithApplications)
    QR_CO_RETURN_IF_ERROR(co_await accounts_.Freshen(AccountRecords::kTimeout));
  if (!take)
    QR_CO_RETURN_IF_ERROR(CheckNewGrant(grant, accounts_.formats(), env_.clock().WallNow()));
  std::string whose = record;  // "user alice"
  std::replace(whose.begin(), whose.begin() + static_cast<ptrdiff_t>(whose.find('/') + 1), '/',
               ' ');
  // Others are not shown what else there is.
  const bool all = rights == nullptr || rights->May(auth::kAdmin);
  const auto shown = std::make_shared<json>();
  AccountRecords::Edit change = [=](std::optional<auth::Account>* account) {
    if (!account->has_value())
      return Status(NotFound("there is no ", whose,
                             ". A user who logs in through a directory or with a ticket also needs "
                             "an account here to get individual grants"));
    if (!(*account)->user.empty())
      return Status(FailedPrecondition(whose, " speaks for user ", (*account)->user,
                                       ", whose grants count: change those"));
    std::vector<auth::Grant>& grants = (*account)->grants;
    const auto found = std::ranges::find_if(
        grants, [&grant](const auth::Grant& held) { return held.SameButForEnd(grant); });
    if (take && found == grants.end())
      return Status(NotFound(
          whose, " has no grant '", grant.Text(), "'",
          !all ? "" : StrCat("; there is: ", grants.empty() ? "none" : TextsOf(grants).dump())));
    if (take) {
      grants.erase(found);
    } else if (found == grants.end()) {
      grants.push_back(grant);
    } else {
      found->until = grant.until;
    }
    *shown = TextsOf(all ? grants : std::vector<auth::Grant>(take ? 0 : 1, grant));
    return OkStatus();
  };
  QR_CO_RETURN_IF_ERROR(co_await accounts_.Change(record, std::move(change)));
  co_return AccountResponse(200, *shown);
}

Task<StatusOr<http::Response>> Accounts::SetOwnPassword(http::Request request) {
  if (request.by == nullptr || request.by->proof != "password")
    co_return FailedPrecondition("changing the password this way needs a login with a password");
  QR_CO_ASSIGN_OR_RETURN(Wanted wanted, DecodeWanted(request.body, auth::kUserRecords));
  if (!wanted.password || wanted.role || wanted.groups || wanted.without_code)
    co_return InvalidArgument("expected {\"password\": \"...\"} and nothing else");
  // A browser may stand open when its user is away; programs show the password with each request.
  if (http::Find(request.headers, "authorization").empty()) {
    if (!wanted.old)
      co_return InvalidArgument(
          R"(expected the present password, too: {"old": "...", "password": "..."})");
    const auto good = co_await logins_.ByPassword(request.by->name, *std::move(wanted.old),
                                                  Logins::HostOf(request.client));
    if (absl::IsUnauthenticated(good.status()))
      co_return Status(absl::StatusCode::kPermissionDenied, "the present password is wrong");
    QR_CO_RETURN_IF_ERROR(good.status());
  }
  QR_CO_ASSIGN_OR_RETURN(const std::string kept,
                         co_await logins_.Hash(*std::move(wanted.password)));
  AccountRecords::Edit set = [kept](std::optional<auth::Account>* account) {
    if (!account->has_value()) return Status(NotFound("this user no longer exists"));
    (*account)->password = kept;
    return OkStatus();
  };
  QR_CO_RETURN_IF_ERROR(
      co_await accounts_.Change(StrCat(auth::kUserRecords, request.by->name), std::move(set)));
  co_return co_await browser_login_.DoneAnew(std::move(request));
}

std::string Accounts::List(std::string_view prefix) {
  const txn::RecordTable::Records& records = accounts_.all().records();
  json rows = json::array();
  for (auto record = records.lower_bound(prefix);
       record != records.end() && record->first.starts_with(prefix); ++record) {
    const std::string_view name = std::string_view(record->first).substr(prefix.size());
    const auto account = auth::Account::Decode(record->second);
    rows.push_back(account.ok() ? Shown(name, *account, prefix)
                                : json{{"name", name}, {"error", Message(account.status())}});
  }
  return rows.dump(-1, ' ', false, json::error_handler_t::replace) + "\n";
}

std::string Accounts::WhoAmI(const http::Request& request) {
  const PrincipalPtr& by = request.by;
  json row = {{"name", by == nullptr ? "" : by->name}};
  std::vector<std::string> may;
  const Access::RightsPtr rights = by == nullptr ? nullptr : access_.RightsOf(*by);
  for (const auth::Right right :
       {auth::kSee, auth::kReadData, auth::kWriteData, auth::kOperate, auth::kAdmin}) {
    if (rights == nullptr || rights->May(right)) may.emplace_back(auth::NameOf(right));
  }
  row["rights"] = may;
  if (by != nullptr && by->proof != auth::kOpenAccessProof) {
    row["proof"] = by->proof;
    row["groups"] = by->groups;
    row["roles"] = rights->roles;
    row["grants"] = TextsOf(rights->graphs.grants());
    if (!rights->purposes.empty()) row["purposes"] = rights->purposes;
    if (!by->session.empty()) row["session"] = by->session;
    const auth::Account* const account = access_.Find(StrCat(auth::kUserRecords, by->name));
    row["code"] = account != nullptr && !account->code_secret.empty();
  }
  const std::string csrf = browser_login_.CsrfToken(request);
  if (by != nullptr && !csrf.empty()) row["csrf"] = csrf;
  return row.dump(-1, ' ', false, json::error_handler_t::replace) + "\n";
}

}  // namespace quadraft::node
