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
  if (!by.dataset.empty()) key.insert(0, StrCat(by.dataset, "\t"));
  return key;
}

auth::Rights OpenRights() {
  return {.rights = auth::kSee | auth::kOperate | auth::kAdmin,
          .graphs = auth::GraphRights({auth::Grant{.actions = auth::kAllActions}}),
          .reads_all_datasets = true};
}

template <typename... Pieces>
Status Denied(const Pieces&... pieces) {
  return Status(absl::StatusCode::kPermissionDenied, Absl(StrCat(pieces...)));
}

}  // namespace

void Access::Refresh() {
  if (const txn::RecordSummary& now = state_.records().summary(); now != seen_) {
    seen_ = now;
    has_datasets_.reset();
    dataset_names_.clear();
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
  if (IsLoggedOut(by) || (by.proof == auth::kOpenAccessProof && required()))
    return std::make_shared<const auth::Rights>(RightsAt(by, 0));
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

Access::RightsPtr Access::RightsOfCaller(const PrincipalPtr& by) {
  if (by != nullptr) return RightsOf(*by);
  if (!has_datasets() || QR_MUTANT("union-crosses-datasets")) return nullptr;
  // No login has the empty key.
  RightsPtr& all = rights_[std::string()];
  if (all == nullptr) all = AllRightsIn("");
  return all;
}

bool Access::has_datasets() {
  Refresh();
  if (!has_datasets_) has_datasets_ = HasDatasets(state_.records());
  return *has_datasets_;
}

std::optional<DatasetRecord> Access::DatasetOf(const PrincipalPtr& by) const {
  if (by == nullptr || by->dataset.empty()) return std::nullopt;
  return FindDataset(state_.records(), by->dataset);
}

StatusOr<std::string> Access::DatasetIdOf(const PrincipalPtr& by) {
  if (by == nullptr || by->dataset.empty()) return std::string();
  const RightsPtr rights = RightsOf(*by);
  if (rights->lacks_dataset) return NoSuchDataset(by->dataset);
  return rights->graphs.dataset().value_or("");
}

StatusOr<std::string> Access::DatasetNameOf(std::string_view id) {
  if (id.empty()) return std::string(rdf::kFirstDataset);
  Refresh();
  if (dataset_names_.empty()) dataset_names_ = DatasetNamesIn(state_.records());
  const auto found = dataset_names_.find(std::string(id));
  if (found == dataset_names_.end()) return DatasetWasDropped();
  return found->second;
}

auth::Rights Access::RightsAt(const auth::Principal& by, uint64_t unix_s) {
  if (by.dataset.empty()) {
    auth::Rights rights = GrantedAt(by, unix_s);
    if (has_datasets() && !QR_MUTANT("union-crosses-datasets")) rights.graphs.ConfineTo("");
    return rights;
  }
  auth::Principal asking = by;
  if (QR_MUTANT("grant-crosses-datasets")) asking.dataset.clear();
  auth::Rights rights = GrantedAt(asking, unix_s);
  const std::optional<DatasetRecord> record = FindDataset(state_.records(), by.dataset);
  if (!assumes_datasets_) {
    rights.lacks_dataset = !record || !(rights.May(auth::kReadOrWrite) ||
                                        rights.May(auth::kOperate) || !rights.purposes.empty());
    if (!record) rights.graphs = auth::GraphRights();
  }
  // No graph is stored under the id of a missing dataset.
  rights.graphs.ConfineTo(record ? record->id : "missing");
  return rights;
}

auth::Rights Access::GrantedAt(const auth::Principal& by, uint64_t unix_s) {
  if (by.proof == auth::kOpenAccessProof)
    return required() ? auth::Rights{.roles = "no login"} : OpenRights();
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
  if (by == nullptr) return OkStatus();
  const RightsPtr rights = RightsOf(*by);
  if (rights->reads_all_datasets || rights->graphs.SeesStoreAsItIs()) return OkStatus();
  return Denied(by->name, " may not read every graph, and this holds them all");
}

StatusOr<Access::RightsPtr> Access::RightsFor(const proto::MutationRequest& request) {
  if (!request.has_by()) {
    if (!required() || QR_MUTANT("update-without-its-principal")) return RightsOfCaller(nullptr);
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
  RightsPtr rights = RightsOfCaller(by);
  if (rights == nullptr) return content;
  if (by != nullptr && !rights->May(auth::kReadData)) return Refusal(*by, *rights, auth::kReadData);
  return RestrictTo(std::move(content), std::move(rights));
}

DatasetView RestrictTo(DatasetView content, Access::RightsPtr rights) {
  if (!rights->graphs.SeesStoreAsItIs()) {
    // A reader that gathers applies the rights to each of its views.
    if (content.view != nullptr)
      content.view = store::Restrict(std::move(content.view), rights->graphs);
    const Timestamp at =
        content.view != nullptr ? content.view->timestamp() : content.shards->timestamp();
    content.exact = false;
    // A tag of the whole dataset must not let anybody check a guess at what is hidden: it changes
    // with every commit instead.
    if (!rights->reads_all_datasets) content.digest = {.high = 1, .low = at.value()};
  }
  content.rights = std::move(rights);
  return content;
}

PrincipalPtr InDataset(const PrincipalPtr& by, std::string_view dataset) {
  const bool is_open = by == nullptr || by->proof == auth::kOpenAccessProof;
  if (dataset == rdf::kFirstDataset) dataset = {};
  if (is_open && dataset.empty()) return nullptr;
  auto moved = std::make_shared<auth::Principal>(by == nullptr ? auth::Principal() : *by);
  if (is_open) moved->proof = auth::kOpenAccessProof;
  moved->dataset = dataset;
  return moved;
}

Access::RightsPtr AllRightsIn(std::string dataset_id) {
  auto rights = std::make_shared<auth::Rights>(OpenRights());
  rights->graphs.ConfineTo(std::move(dataset_id));
  return rights;
}

Status NoSuchDataset(std::string_view name) {
  return NotFound("there is no dataset '", name, "'; `quadraft dataset list` shows the datasets");
}

Status DatasetWasDropped() { return NotFound("nothing was done: the dataset was dropped"); }

void EncodeBy(const auth::Principal& by, std::string_view client, proto::Principal* to) {
  to->set_name(by.name);
  for (const std::string& group : by.groups) to->add_groups(group);
  to->set_proof(by.proof);
  to->set_limit(by.limit);
  to->set_login(by.login);
  to->set_client(std::string(client));
  if (!by.purpose.empty()) to->set_purpose(by.purpose);
  if (!by.session.empty()) to->set_session(by.session);
  if (!by.dataset.empty()) to->set_dataset(by.dataset);
}

auth::Principal DecodeBy(const proto::Principal& by) {
  return {.name = by.name(),
          .groups = {by.groups().begin(), by.groups().end()},
          .proof = by.proof(),
          .limit = by.limit(),
          .login = by.login(),
          .purpose = by.purpose(),
          .session = by.session(),
          .dataset = by.dataset()};
}

Status Refusal(const auth::Principal& by, const auth::Rights& rights, auth::Right missing) {
  if (rights.lacks_dataset && (missing & auth::kReadOrWrite) != 0) return NoSuchDataset(by.dataset);
  std::string purposes;
  if ((missing & auth::kReadOrWrite) != 0 && !rights.purposes.empty()) {
    purposes = "; some of its grants count only if Quadraft-Purpose states their purpose:";
    for (const std::string& purpose : rights.purposes) StrAppend(&purposes, " ", purpose);
  }
  return Denied(by.name, " lacks the right '", auth::NameOf(missing), "'",
                by.dataset.empty() ? "" : " in the dataset ", by.dataset, "; has ",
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
