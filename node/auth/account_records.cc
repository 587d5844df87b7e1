#include "node/auth/account_records.h"

#include <algorithm>
#include <utility>

#include "core/base/mutant.h"
#include "node/base/service.h"
#include "node/cluster/dataset_records.h"

namespace quadraft::node {
namespace {

constexpr int kTriesMax = 20;  // Of a change that others keep overtaking.

}  // namespace

Task<Status> AccountRecords::Change(std::string record, Edit edit) {
  const MonotonicTime deadline = env_.clock().Now() + kTimeout;
  Status last;
  for (int tries = 0; tries < kTriesMax; ++tries) {
    QR_CO_RETURN_IF_ERROR(co_await system_.Freshen(deadline));
    const std::string* const text = system_.state().records().Find(record);
    std::optional<auth::Account> before;
    if (text != nullptr) {
      QR_CO_ASSIGN_OR_RETURN(before, auth::Account::Decode(*text));
    }
    std::optional<auth::Account> after = before;
    QR_CO_RETURN_IF_ERROR(edit(&after));
    if (after == before) co_return OkStatus();
    QR_CO_ASSIGN_OR_RETURN(std::vector<txn::RecordChange> changes,
                           WriteBack(record, before, after));
    last = co_await records_.Change(std::move(changes), deadline);
    if (!absl::IsAborted(last)) co_return last;
  }
  co_return last;
}

bool AccountRecords::GivesAdmin(const std::optional<auth::Account>& account) const {
  const auto is_of_admins = [this](const std::string& group) {
    const std::string* const text = all().Find(StrCat(auth::kGroupRecords, group));
    return text != nullptr &&
           auth::Account::Decode(*text).value_or(auth::Account()).role == "admin";
  };
  return account &&
         (account->role == "admin" || std::ranges::any_of(account->groups, is_of_admins));
}

StatusOr<std::vector<txn::RecordChange>> AccountRecords::WriteBack(
    const std::string& record, const std::optional<auth::Account>& before,
    const std::optional<auth::Account>& after) {
  const txn::RecordTable& all = this->all();
  std::vector<txn::RecordChange> changes = {
      {record, after ? std::optional(after->Encode()) : std::nullopt, all.FingerprintOf(record)}};
  // A token names its user, so it must not outlive the user. An earlier release, or a race with the
  // removal, may have left one behind, which therefore also goes when the name is used again.
  if (record.starts_with(auth::kUserRecords) && before.has_value() != after.has_value() &&
      !QR_MUTANT("token-outlives-user")) {
    const std::string_view user = std::string_view(record).substr(auth::kUserRecords.size());
    VisitRecords(all, auth::kTokenRecords, [&](std::string_view name, const std::string& text) {
      if (text.find(user) == text.npos ||
          auth::Account::Decode(text).value_or(auth::Account()).user != user)
        return;
      const std::string token = StrCat(auth::kTokenRecords, name);
      changes.push_back({token, std::nullopt, all.FingerprintOf(token)});
    });
  }
  if (!before && after && !after->user.empty()) {
    const std::string user = StrCat(auth::kUserRecords, after->user);
    if (all.Find(user) == nullptr) return NotFound("there is no user ", after->user);
    changes.push_back({user, *all.Find(user), all.FingerprintOf(user)});
  }
  if (GivesAdmin(after) && !GivesAdmin(before) && HasAdminUser(all) &&
      formats() >= kFormatsWithApplications) {
    changes.push_back(
        {std::string(kAdminAddedRecord), StrCat(env_.clock().WallNow().unix_us / 1'000'000)});
  }
  const auto is_admin = [&record](const std::optional<auth::Account>& account) {
    return record.starts_with(auth::kUserRecords) && account && account->role == "admin";
  };
  if (!is_admin(before) || is_admin(after)) return changes;
  // Another one has to stay, and must not be removed at the same time. One without a password may
  // never get in, unless others judge that.
  const bool needs_password = !before->password.empty() && !logins_.AsksOthers();
  const auto end = all.records().end();
  for (auto other = all.records().lower_bound(auth::kUserRecords);
       other != end && other->first.starts_with(auth::kUserRecords); ++other) {
    const auto account = auth::Account::Decode(other->second).value_or(auth::Account());
    if (other->first == record || !is_admin(account)) continue;
    if (needs_password && account.password.empty()) continue;
    changes.push_back({other->first, other->second, all.FingerprintOf(other->first)});
    return changes;
  }
  return FailedPrecondition("this is the last admin who can log in: make another one first");
}

}  // namespace quadraft::node
