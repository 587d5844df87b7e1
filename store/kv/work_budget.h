// The one budget for the background work of a node (docs/adr/0048). Its unit is time, which covers
// both the processor and the wait for the disk.
//
// Work is done in slices, and each slice is charged to an account. While the node commits, the
// accounts that are at work divide the budget evenly, and each pauses until its share has paid for
// its last slice. So a long slice delays only its own account. A node that commits nothing has no
// limit. Work that the writes depend on is charged too, but its owner does not pause once it is
// behind.
//
//   if (const Duration pause = budget.Pause(account); pause > Duration(0)) return RetryIn(pause);
//   const WorkBudget::Slice slice(budget, account);
//   CopyRows(budget.Portion(account, kRowsPerSlice));
//
// A slice takes no time in the simulator, where the budget therefore changes nothing.
// The class is thread-safe.
#ifndef QUADRAFT_STORE_KV_WORK_BUDGET_H_
#define QUADRAFT_STORE_KV_WORK_BUDGET_H_

#include <array>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <map>
#include <mutex>  // lint: allow determinism: Offload workers charge their slices, too
#include <string_view>

#include "core/base/ids.h"
#include "core/env/time.h"

namespace quadraft::store {

enum class WorkKind : uint8_t { kFold, kMerge, kCompaction, kSnapshot, kBackup, kIndex, kUpkeep };
inline constexpr std::array<std::string_view, 7> kWorkKindNames = {
    "fold", "merge", "compaction", "snapshot", "backup", "index", "upkeep"};

struct WorkAccount {
  WorkKind kind = WorkKind::kUpkeep;
  // This is zero for work that serves all shards.
  GroupId group;
  auto operator<=>(const WorkAccount&) const = default;
};

class WorkBudget {
 public:
  // The limits hold for so long after a commit.
  static constexpr Duration kCommitsLast = milliseconds(250);
  // Portion aims at slices of this length, which is about that of a commit.
  static constexpr Duration kSliceTarget = microseconds(500);
  // An account never owes a longer pause, so that no stream times out.
  static constexpr Duration kPauseMax = seconds(5);
  // A paused account asks again this often, and so notices new limits and the end of the commits.
  static constexpr Duration kCheckInterval = milliseconds(20);

  // All numbers are percent of one thread's time, and zero means no limit.
  struct Limits {
    // No account gets more than `percent`, and all together get `threads` times as much.
    uint64_t percent = 0;
    uint64_t threads = 1;
    // These bound the accounts of one group together.
    std::map<GroupId, uint64_t> percent_of_group;
  };

  // Charges its own lifetime.
  class Slice {
   public:
    Slice(WorkBudget& budget, WorkAccount account)
        : budget_(budget), account_(account), begun_(budget.clock_.Now()) {}
    Slice(const Slice&) = delete;
    Slice& operator=(const Slice&) = delete;
    ~Slice() { budget_.Charge(account_, budget_.clock_.Now() - begun_); }

   private:
    WorkBudget& budget_;
    const WorkAccount account_;
    const MonotonicTime begun_;
  };

  // `clock` must outlive the budget. There is no limit at first.
  explicit WorkBudget(const Clock& clock) : clock_(clock) {}

  // The new limits also apply to what the accounts owe already.
  void SetLimits(Limits limits);
  // The node's log has synced something.
  void NoteCommit();

  // Returns true while a limit holds for the account, so that commits are waiting for its slices.
  bool IsLimited(WorkAccount account) const;
  // Returns zero if the account may begin a slice, and otherwise when to ask again.
  Duration Pause(WorkAccount account);
  // Returns how much of the `wanted` rows or bytes the account's next slice should take. The result
  // is `wanted` while no limit holds, and at least 1.
  uint64_t Portion(WorkAccount account, uint64_t wanted);
  // Charges a slice that has just ended.
  void Charge(WorkAccount account, Duration took);

  // Returns the time of all slices of this kind.
  Duration spent(WorkKind kind) const;

 private:
  struct Balance {
    // The account owed this much work at `as_of`.
    Duration owed{0};
    MonotonicTime as_of;
    // This is when it last worked or asked to.
    MonotonicTime used_at;
    // Portion returns this part of what is wanted.
    double portion = 1;
  };

  // The caller of these holds the mutex. ShareOf returns a part of one thread, or 0 for no limit.
  double ShareOf(WorkAccount account, MonotonicTime now) const;
  static void PayOff(Balance& balance, double share, MonotonicTime until);

  const Clock& clock_;
  mutable std::mutex mutex_;  // It guards the members below.
  Limits limits_;
  MonotonicTime limited_until_ = MonotonicTime::min();
  // Only accounts that have worked under a limit lately are here.
  std::map<WorkAccount, Balance> balances_;
  std::array<Duration, kWorkKindNames.size()> spent_{};
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_KV_WORK_BUDGET_H_
