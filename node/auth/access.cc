#include "node/auth/access.h"

#include <algorithm>
#include <utility>

#include "core/base/mutant.h"
#include "node/auth/role_limits.h"
#include "store/read/restricted_view.h"

namespace quadraft::node {
namespace {

// What rights depend on.
std::string KeyOf(const auth::Principal& by) {
  if (QR_MUTANT("rights-of-another-login")) return StrCat(by.proof, "\n", by.limit);
  std::string key = StrCat(by.proof, "\n", by.name, "\n", by.limit, "\n", by.login);
  for (const std::string& group : by.groups) StrAppend(&key, "\n", group);
  if (!by.purpose.empty() && !QR_MUTANT("purpose-ignored")) key.insert(0, StrCat(by.purpose, " "));
  return key;
}

template <typename... Pieces>
Status Denied(const Pieces&... pieces) {
  return Status(absl::StatusCode::kPermissionDenied, Absl(StrCat(pieces...)));
}

}  // namespace

void Access::Refresh() {
  if (const txn::RecordSummary& now = state_.records().summary(); now != seen_) {
    seen_ = now;
    if (QR_MUTANT("rights-kept-after-a-change")) return;
    accounts_.clear();
    rights_.clear();
    has_admin_.reset();
  }
}

const auth::Account* Access::Find(std::string_view record) {
  Refresh();
  if (const auto known = accounts_.find(record); known != accounts_.end())
    return known->second.get();
  const std::string* const text = state_.records().Find(record);
  if (text == nullptr) return nullptr;
  if (accounts_.size() >= kKnownMax) accounts_.clear();
  auto account = auth::Account::Decode(*text);
  // Whoever cannot be read may do nothing: a denial might be among it.
  auto& kept = accounts_[std::string(record)];
  if (account.ok()) kept = std::make_unique<auth::Account>(*std::move(account));
  return kept.get();
}

bool HasAdminUser(const txn::RecordTable& table) {
  const auto& records = table.records();
  for (auto record = records.lower_bound(auth::kUserRecords);
       record != records.end() && record->first.starts_with(auth::kUserRecords); ++record) {
    // Much cheaper than to decode it.
    if (record->second.find("admin") == std::string::npos) continue;
    const auto account = auth::Account::Decode(record->second);
    if (account.ok() && account->role == "admin") return true;
  }
  return false;
}

bool Access::HasAdmin() {
  Refresh();
  if (!has_admin_) has_admin_ = HasAdminUser(state_.records());
  return *has_admin_;
}

uint64_t Access::NowSeconds() const {
  if (clock_ == nullptr) return 0;
  return static_cast<uint64_t>(std::max<int64_t>(clock_->WallNow().unix_us, 0)) / 1'000'000;
}

bool Access::IsLoggedOut(const auth::Principal& by) const {
  if (by.session.empty() || QR_MUTANT("ended-login-accepted")) return false;
  return state_.records().Find(StrCat(auth::kLoginRecords, by.session)) == nullptr;
}

Access::RightsPtr Access::RightsOf(const auth::Principal& by) {
  if (IsLoggedOut(by)) return std::make_shared<const auth::Rights>(RightsAt(by, 0));
  Refresh();
  std::string key = KeyOf(by);
  if (const auto known = rights_.find(key); known != rights_.end()) {
    const uint64_t until = known->second->until;
    if (until == 0 || NowSeconds() < until) return known->second;
  }
  if (rights_.size() >= kKnownMax) rights_.clear();
  auto rights = std::make_shared<const auth::Rights>(RightsAt(by, NowSeconds()));
  return rights_[std::move(key)] = std::move(rights);
}

auth::Rights Access::RightsAt(const auth::Principal& by, uint64_t unix_s) {
  if (IsLoggedOut(by)) return {.roles = "no role, because this login has been ended"};
  if (by.proof == kFirstAdminProof) {
    if (HasAdmin()) return {};
    return {.rights = auth::kSee | auth::kOperate | auth::kAdmin,
            .roles = "the first admin's token"};
  }
  // The node that accepted the token may not have heard yet that it was revoked.
  if (by.proof == "token" && Find(StrCat(auth::kTokenRecords, by.login)) == nullptr &&
      !QR_MUTANT("removed-token-lets-in"))
    return {};
  return auth::RightsOf(
      by, [this](std::string_view record) { return Find(record); },
      [this](std::string_view role) { return LimitsIn(state_.records(), role); }, unix_s);
}

Status Access::Check(const PrincipalPtr& by, auth::Right right) {
  if (by == nullptr) return OkStatus();
  const RightsPtr rights = RightsOf(*by);
  return rights->May(right) ? OkStatus() : Refusal(*by, *rights, right);
}

auth::Limits Access::LimitsOf(const PrincipalPtr& by) {
  return by == nullptr ? auth::Limits() : RightsOf(*by)->limits;
}

Status Access::CheckReadsAll(const PrincipalPtr& by) {
  if (by == nullptr || RightsOf(*by)->graphs.Everywhere(auth::kRead)) return OkStatus();
  return Denied(by->name, " may not read every graph, and this holds them all");
}

StatusOr<Access::RightsPtr> Access::RightsFor(const proto::MutationRequest& request) {
  if (!request.has_by()) {
    if (!required() || QR_MUTANT("update-without-its-principal")) return RightsPtr();
    return Denied(
        "nothing was done: the node that forwarded this update did not identify its user; its "
        "setting `auth` differs from this node's");
  }
  const auth::Principal by = DecodeBy(request.by());
  RightsPtr rights = RightsOf(by);
  if (!rights->May(auth::kWriteData)) return Refusal(by, *rights, auth::kWriteData);
  return rights;
}

StatusOr<DatasetView> Access::Restrict(DatasetView content, const PrincipalPtr& by) {
  if (by == nullptr) return content;
  RightsPtr rights = RightsOf(*by);
  if (!rights->May(auth::kReadData)) return Refusal(*by, *rights, auth::kReadData);
  return RestrictTo(std::move(content), std::move(rights));
}

DatasetView RestrictTo(DatasetView content, Access::RightsPtr rights) {
  if (!rights->graphs.Everywhere(auth::kRead)) {
    // A reader that gathers applies the rights to each of its views.
    if (content.view != nullptr)
      content.view = store::Restrict(std::move(content.view), rights->graphs);
    const Timestamp at =
        content.view != nullptr ? content.view->timestamp() : content.shards->timestamp();
    content.exact = false;
    // A tag of the whole dataset must not let anybody check a guess at what is hidden: it changes
    // with every commit instead.
    content.digest = {.high = 1, .low = at.value()};
  }
  content.rights = std::move(rights);
  return content;
}

void EncodeBy(const auth::Principal& by, std::string_view client, proto::Principal* to) {
  to->set_name(by.name);
  for (const std::string& group : by.groups) to->add_groups(group);
  to->set_proof(by.proof);
  to->set_limit(by.limit);
  to->set_login(by.login);
  to->set_client(std::string(client));
  if (!by.purpose.empty()) to->set_purpose(by.purpose);
  if (!by.session.empty()) to->set_session(by.session);
}

auth::Principal DecodeBy(const proto::Principal& by) {
  return {.name = by.name(),
          .groups = {by.groups().begin(), by.groups().end()},
          .proof = by.proof(),
          .limit = by.limit(),
          .login = by.login(),
          .purpose = by.purpose(),
          .session = by.session()};
}

Status Refusal(const auth::Principal& by, const auth::Rights& rights, auth::Right missing) {
  std::string purposes;
  if ((missing & auth::kReadOrWrite) != 0 && !rights.purposes.empty()) {
    purposes = "; some of its grants count only if Quadraft-Purpose states their purpose:";
    for (const std::string& purpose : rights.purposes) StrAppend(&purposes, " ", purpose);
  }
  return Denied(by.name, " lacks the right '", auth::NameOf(missing), "'; has ",
                rights.roles.empty() ? "no role" : rights.roles, purposes);
}

Status GraphRefusal(const auth::GraphRights& rights, auth::Action action, std::string_view graph) {
  const auto verdict = rights.Judge(action, graph);
  const std::string where =
      graph == auth::GraphRights::kDefaultGraph ? "the default graph" : StrCat("<", graph, ">");
  return Denied(
      "nothing was done: the right to ", auth::NameOf(action), " in ", where, " is missing; ",
      verdict.because == nullptr
          ? std::string("no grant gives it")
          : StrCat("'", verdict.because->Text(), "' of ", verdict.because->origin, " forbids it"));
}

}  // namespace quadraft::node
