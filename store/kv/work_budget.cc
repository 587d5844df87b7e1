#include "store/kv/work_budget.h"

#include <algorithm>
#include <utility>

namespace quadraft::store {
namespace {

constexpr double kPercentOfWhole = 100;
// An account takes part in the division for so long after it was used.
constexpr Duration kAtWorkFor = 2 * WorkBudget::kCheckInterval;
// An account keeps the size of its portions for so long.
constexpr Duration kBalanceLasts = seconds(60);
constexpr double kPortionMin = 1.0 / 32;
// A slice may be long only because its thread was preempted, so a portion changes in steps.
constexpr double kPortionShrinkMax = 0.25, kPortionGrowthMax = 1.25;

Duration Times(Duration duration, double factor) {
  return Duration(static_cast<int64_t>(static_cast<double>(duration.count()) * factor));
}

}  // namespace

void WorkBudget::SetLimits(Limits limits) {
  const std::lock_guard lock(mutex_);
  limits_ = std::move(limits);
}

void WorkBudget::NoteCommit() {
  const std::lock_guard lock(mutex_);
  limited_until_ = clock_.Now() + kCommitsLast;
}

double WorkBudget::ShareOf(WorkAccount account, MonotonicTime now) const {
  if (now >= limited_until_) return 0;
  uint64_t at_work = 1, of_group = 1;
  for (const auto& [other, balance] : balances_) {
    if (other == account || now - balance.used_at > kAtWorkFor) continue;
    ++at_work;
    if (other.group == account.group) ++of_group;
  }
  double share = limits_.percent / kPercentOfWhole * std::min(limits_.threads, at_work) / at_work;
  const auto own = limits_.percent_of_group.find(account.group);
  if (own != limits_.percent_of_group.end() && own->second != 0) {
    const double share_in_group = own->second / kPercentOfWhole / of_group;
    share = share == 0 ? share_in_group : std::min(share, share_in_group);
  }
  return share;
}

void WorkBudget::PayOff(Balance& balance, double share, MonotonicTime until) {
  if (until <= balance.as_of) return;
  balance.owed -= std::min(balance.owed, Times(until - balance.as_of, share));
  balance.owed = std::min(balance.owed, Times(kPauseMax, share));
  balance.as_of = until;
}

Duration WorkBudget::Pause(WorkAccount account) {
  const std::lock_guard lock(mutex_);
  const auto found = balances_.find(account);
  if (found == balances_.end()) return Duration(0);
  Balance& balance = found->second;
  balance.used_at = clock_.Now();
  const double share = ShareOf(account, balance.used_at);
  if (share == 0) return balance.owed = Duration(0);
  PayOff(balance, share, balance.used_at);
  return std::min(Times(balance.owed, 1 / share), kCheckInterval);
}

bool WorkBudget::IsLimited(WorkAccount account) const {
  const std::lock_guard lock(mutex_);
  return ShareOf(account, clock_.Now()) != 0;
}

uint64_t WorkBudget::Portion(WorkAccount account, uint64_t wanted) {
  const std::lock_guard lock(mutex_);
  const auto found = balances_.find(account);
  if (found == balances_.end() || ShareOf(account, clock_.Now()) == 0) return wanted;
  const double portion = static_cast<double>(wanted) * found->second.portion;
  return std::max<uint64_t>(static_cast<uint64_t>(portion), 1);
}

void WorkBudget::Charge(WorkAccount account, Duration took) {
  if (took <= Duration(0)) return;
  const std::lock_guard lock(mutex_);
  spent_[static_cast<size_t>(account.kind)] += took;
  const MonotonicTime now = clock_.Now();
  const double share = ShareOf(account, now);
  if (share == 0) return;
  std::erase_if(balances_,
                [now](const auto& entry) { return now - entry.second.used_at > kBalanceLasts; });
  Balance& balance = balances_.try_emplace(account, Balance{.as_of = now - took}).first->second;
  balance.used_at = now;
  PayOff(balance, share, now - took);
  balance.owed += took;
  PayOff(balance, share, now);
  const double fit = static_cast<double>(kSliceTarget.count()) / static_cast<double>(took.count());
  balance.portion = std::clamp(
      balance.portion * std::clamp(fit, kPortionShrinkMax, kPortionGrowthMax), kPortionMin, 1.0);
}

Duration WorkBudget::spent(WorkKind kind) const {
  const std::lock_guard lock(mutex_);
  return spent_[static_cast<size_t>(kind)];
}

}  // namespace quadraft::store
