#include "node/compliance/grant_ends.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "core/base/mutant.h"

namespace quadraft::node {
namespace {

// Returns an account without grants if `text` has no limited grant, which is cheap to see.
auth::Account AccountWithLimits(const std::string& text) {
  if (text.find(auth::kLimitedGrants) == std::string::npos) return {};
  return auth::Account::Decode(text).value_or(auth::Account());
}

// The record looks like that of a revocation: "user/alice" becomes "/users/alice/grants".
audit::Record RecordOfEnd(const std::string& account, const auth::Grant& grant) {
  const size_t slash = account.find('/');
  audit::Record record;
  record.method = "END";
  record.path = StrCat("/", account.substr(0, slash), "s", account.substr(slash), "/grants");
  record.right = auth::NameOf(auth::kAdmin);
  record.SetText(grant.Text(), audit::kTextBytesMax);
  return record;
}

}  // namespace

GrantEnds::GrantEnds(const ComplianceContext& context)
    : context_(context),
      job_(context.jobs.Add(
          {.name = "grant-ends",
           .what = "revokes the grants that have ended",
           .wanted = [this] { return next_end_ && !QR_MUTANT("ended-grant-returns"); },
           .step = [this](JobRun&) { return Step(); },
           .retry_min = kRetryInterval,
           .retry_max = kRetryInterval})) {}

void GrantEnds::Review() {
  next_end_.reset();
  VisitAccounts(context_.records(), [this](const std::string&, const std::string& text) {
    for (const auth::Grant& grant : AccountWithLimits(text).grants) {
      if (grant.until != 0) next_end_ = std::min(grant.until, next_end_.value_or(grant.until));
    }
  });
  job_.Wake();
}

Task<StatusOr<Duration>> GrantEnds::Step() {
  const int64_t left_us = static_cast<int64_t>(*next_end_) * 1'000'000 - context_.WallNow().unix_us;
  if (left_us > 0)
    co_return microseconds(std::min<int64_t>(left_us, kClockInterval / microseconds(1)));
  QR_CO_RETURN_IF_ERROR(co_await RemoveEnded());
  co_return Duration(0);
}

Task<Status> GrantEnds::RemoveEnded() {
  const WallTime now = context_.env.clock().WallNow();
  const auto has_ended = [now](const auth::Grant& grant) {
    return grant.until != 0 && static_cast<int64_t>(grant.until) * 1'000'000 <= now.unix_us;
  };
  std::vector<txn::RecordChange> changes;
  std::vector<audit::Record> ends;
  VisitAccounts(context_.records(), [&](const std::string& name, const std::string& text) {
    if (changes.size() == kAccountsAtOnceMax) return;
    auth::Account account = AccountWithLimits(text);
    for (const auth::Grant& grant : account.grants) {
      if (has_ended(grant)) ends.push_back(RecordOfEnd(name, grant));
    }
    // The fingerprint keeps a grant that an admin has extended meanwhile.
    if (std::erase_if(account.grants, has_ended) > 0)
      changes.push_back({name, account.Encode(), context_.records().FingerprintOf(name)});
  });
  if (changes.empty()) co_return Aborted("no grant has ended");
  const MonotonicTime deadline = context_.Now() + AccountRecords::kTimeout;
  const Status removed = co_await context_.metadata.ChangeAsLeader(changes, deadline);
  if (!removed.ok() && !absl::IsDeadlineExceeded(removed)) co_return removed;
  for (audit::Record& record : ends) {
    record.status = removed.ok() ? 200 : 504;
    context_.Audit(std::move(record));
  }
  co_return removed;
}

}  // namespace quadraft::node
