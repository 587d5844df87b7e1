#include "store/runs/reclaimer.h"

#include <algorithm>
#include <array>
#include <utility>

#include "core/base/sim_points.h"
#include "core/env/disk_room.h"
#include "store/kv/background_work.h"
#include "store/kv/keys.h"
#include "store/kv/table_merger.h"

namespace quadraft::store {
namespace {

// The reclaimer looks at the store this often while there is something to look at.
constexpr Duration kLookInterval = seconds(1);
// The store is idle after this many looks without a write.
constexpr int kQuietLooks = 3;
// A busy store makes new dead data all the time, and LevelDB's own merges drop much of it.
constexpr uint64_t kLivePerDeadWhileBusy = 2;
constexpr uint64_t kDeadWriteBuffersWhileBusy = 2;
// These sizes are fractions of a table: a smaller range goes with what lies around it, less dead
// data is not worth a round, a shorter log is not worth a flush, and a worker reads this much.
constexpr uint64_t kRangesPerTable = 32;
constexpr uint64_t kRoundsPerTable = 8;
constexpr uint64_t kFlushesPerTable = 16;
constexpr uint64_t kScanSlicesPerTable = 4;
// Two scans lie so far apart that they read at most this much on average.
constexpr uint64_t kScannedBytesPerSecond = 4u << 20;
// A table stores a sequence number and three lengths with each key.
constexpr uint64_t kStoredBytesPerKey = 11;

// The keys of these kinds begin with a space and a run. They are in ascending order.
constexpr std::array<char, 4> kKindsOfRuns = {kBlockKind, kCompanionValueKind, kFilterKind,
                                              kFencesKind};
constexpr char kKindsEnd = '\xff';

struct DeadData {
  uint64_t bytes = 0;
  uint64_t bytes_in_ranges = 0;
  std::vector<KeyRange> ranges;  // They are in ascending order.

  void Add(KeyRange range, uint64_t dead, uint64_t range_bytes_min) {
    bytes += dead;
    if (dead < range_bytes_min) return;
    bytes_in_ranges += dead;
    if (!ranges.empty() && (ranges.back().end == range.begin || ranges.size() == kPiecesPerRound)) {
      ranges.back().end = std::move(range.end);
    } else {
      ranges.push_back(std::move(range));
    }
  }
};

// Returns the space and run, as the last eight bytes of their keys have them, of all runs that
// exist, are shared, are being written, or are being swept.
StatusOr<std::vector<uint64_t>> RunsOf(const KvStore& kv) {
  std::vector<uint64_t> runs;
  const auto it = kv.NewIterator();
  for (const char kind : {kRunKind, kHoldersKind, kStagedRunKind, kOldRunKind}) {
    const std::string prefix(1, kind);
    for (it->Seek(prefix); it->Valid() && it->key().starts_with(prefix); it->Next()) {
      if (it->key().size() < 1 + sizeof(uint64_t)) return DataLoss("index: malformed key of a run");
      runs.push_back(LoadBigEndian64(it->key().data() + it->key().size() - sizeof(uint64_t)));
    }
    QR_RETURN_IF_ERROR(it->status());
  }
  std::sort(runs.begin(), runs.end());
  runs.erase(std::unique(runs.begin(), runs.end()), runs.end());
  return runs;
}

std::string KindStart(int kind) { return std::string(1, static_cast<char>(kind)); }

std::string RunStart(char kind, uint64_t run) {
  std::string key(1, kind);
  PutBigEndian64(&key, run);
  return key;
}

// Returns the ranges of the values of all companions that have a head, in ascending order.
StatusOr<std::vector<KeyRange>> CompanionRangesOf(const KvStore& kv) {
  std::vector<KeyRange> ranges;
  const std::string prefix = KindStart(kCompanionHeadKind);
  const auto it = kv.NewIterator();
  for (it->Seek(prefix); it->Valid() && it->key().starts_with(prefix); it->Next()) {
    const std::string begin = KindStart(kCompanionValueKind).append(it->key().substr(1));
    ranges.push_back({begin, begin + kKindsEnd});
  }
  QR_RETURN_IF_ERROR(it->status());
  return ranges;
}

// After an error nothing counts as dead. The readers of those keys will report it.
DeadData FindDeadRuns(const KvStore& kv, uint64_t range_bytes_min) {
  DeadData dead;
  const StatusOr<std::vector<uint64_t>> runs = RunsOf(kv);
  if (!runs.ok()) return dead;
  const auto add = [&](std::string begin, std::string end) {
    if (begin >= end) return;
    const uint64_t bytes = kv.ApproximateBytes(begin, end);
    dead.Add({std::move(begin), std::move(end)}, bytes, range_bytes_min);
  };
  for (const char kind : kKindsOfRuns) {
    std::string from = KindStart(kind);
    if (kind == kCompanionValueKind) {
      if (kv.ApproximateBytes(from, KindStart(kind + 1)) == 0) continue;
      const StatusOr<std::vector<KeyRange>> companions = CompanionRangesOf(kv);
      if (!companions.ok()) continue;
      for (const KeyRange& live : *companions) add(std::exchange(from, live.end), live.begin);
    } else {
      for (const uint64_t run : *runs)
        add(std::exchange(from, RunStart(kind, run + 1)), RunStart(kind, run));
    }
    add(std::move(from), KindStart(kind + 1));
  }
  return dead;
}

uint64_t BytesOutsideRuns(const KvStore& kv) {
  uint64_t bytes = kv.ApproximateBytes({}, KindStart(kKindsEnd));
  for (const char kind : kKindsOfRuns)
    bytes -= std::min(bytes, kv.ApproximateBytes(KindStart(kind), KindStart(kind + 1)));
  return bytes;
}

// Reads one slice of the keys outside runs from `from` on, and adds what they take beyond their own
// size to `dead`. Returns the start of the next slice, or an empty key at the end or after an
// error.
std::string ScanSlice(const KvStore& kv, const std::string& from, uint64_t range_bytes_min,
                      DeadData* dead) {
  std::string end = KindStart(kKindsEnd), next;
  for (const char kind : kKindsOfRuns) {
    if (KindStart(kind) < from) continue;
    end = KindStart(kind);
    // The companions follow the blocks at once.
    next = KindStart((kind == kBlockKind ? kCompanionValueKind : kind) + 1);
    break;
  }
  uint64_t live = 0;
  const auto it = kv.NewIterator(/*fill_cache=*/false);
  for (it->Seek(from); it->Valid() && it->key() < end; it->Next()) {
    if (live >= kv.options().table_bytes / kScanSlicesPerTable) {
      next = end = std::string(it->key());
      break;
    }
    live += it->key().size() + it->value().size() + kStoredBytesPerKey;
  }
  if (!it->status().ok()) return {};
  const uint64_t stored = kv.ApproximateBytes(from, end);
  if (stored > live + live / kLivePerDead) dead->Add({from, end}, stored - live, range_bytes_min);
  return next;
}

// A last range that was extended may reach into those of the other list.
std::vector<KeyRange> UnionOf(std::vector<KeyRange> ranges, const std::vector<KeyRange>& more) {
  ranges.insert(ranges.end(), more.begin(), more.end());
  std::sort(ranges.begin(), ranges.end(),
            [](const KeyRange& a, const KeyRange& b) { return a.begin < b.begin; });
  std::vector<KeyRange> disjoint;
  for (KeyRange& range : ranges) {
    if (disjoint.empty() || disjoint.back().end < range.begin) {
      disjoint.push_back(std::move(range));
    } else if (disjoint.back().end < range.end) {
      disjoint.back().end = std::move(range.end);
    }
  }
  return disjoint;
}

}  // namespace

// A round measures the dead data, has it merged if that is worth the work, and measures again. Only
// the writes of others lead to another round, so an estimate that is too high cannot cause a loop.
class Reclaimer::Rounds : public std::enable_shared_from_this<Rounds> {
 public:
  explicit Rounds(KvStore& kv)
      : kv_(kv.Share()),
        work_(BackgroundWork::Of(kv)),
        scanned_at_(kv.env().clock().Now()),
        merger_(*kv_) {}

  void Look() {
    swept_ = true;
    Wake();
  }
  uint64_t dead_bytes() const { return dead_bytes_; }

 private:
  void Wake() {
    untidy_ = unscanned_ = true;
    quiet_looks_ = 0;
    if (!in_round_) LookIn(kLookInterval);
  }

  // A later call replaces a look that is further away.
  void LookIn(Duration delay) {
    const MonotonicTime at = kv_->env().clock().Now() + delay;
    if (at >= look_at_) return;
    look_at_ = at;
    if (timer_ != TimerId{}) kv_->env().executor().Cancel(timer_);
    timer_ = kv_->env().executor().RunAfter(delay, [weak = weak_from_this()] {
      if (const auto rounds = weak.lock()) rounds->OnTimer();
    });
  }

  void OnTimer() {
    timer_ = TimerId{};
    look_at_ = MonotonicTime::max();
    kv_->OnNextWrite([weak = weak_from_this()] {
      if (const auto rounds = weak.lock()) rounds->Wake();
    });
    const uint64_t writes = kv_->writes();
    quiet_looks_ = std::exchange(seen_writes_, writes) == writes ? quiet_looks_ + 1 : 0;
    const bool idle = quiet_looks_ >= kQuietLooks && !kv_->works();
    if (swept_ || (idle && untidy_)) return BeginRound(idle);
    if (!idle) return LookIn(kLookInterval);
    if (!unscanned_) return;
    const Duration wait = UntilScan();
    return wait > Duration(0) ? LookIn(wait) : BeginRound(idle);
  }

  Duration UntilScan() const {
    const auto pause = static_cast<int64_t>(BytesOutsideRuns(*kv_) / kScannedBytesPerSecond);
    return scanned_at_ + seconds(pause) - kv_->env().clock().Now();
  }

  void BeginRound(bool idle) {
    in_round_ = true;
    eager_ = SIM_MAYBE("eager-reclaim");
    thorough_ = idle || eager_ || RoomOn(kv_->env().disk()) != DiskRoom::kAmple;
    swept_ = false;
    if (idle) untidy_ = false;
    if (idle && FlushIfLong()) untidy_ = true;  // The new table may hold dead data, too.
    if (!thorough_ || !unscanned_ || UntilScan() > Duration(0)) return Measure(&Rounds::Decide);
    unscanned_ = false;
    others_ = {};
    scan_from_.clear();
    Scan();
  }

  // A flush also makes LevelDB remove the tables that a reader kept alive after their merge.
  bool FlushIfLong() {
    const bool is_long = kv_->unflushed_bytes() >= kv_->options().table_bytes / kFlushesPerTable;
    if (kv_->waits_for_space() || (!is_long && kv_->UnlistedTables().empty())) return false;
    const StatusOr<bool> begun = kv_->BeginFlush();
    SIM_SOMETIMES(is_long, "idle-kv-log-flushed");
    return is_long && begun.ok() && *begun;
  }

  uint64_t RangeBytesMin() const {
    return eager_ ? 1 : kv_->options().table_bytes / kRangesPerTable;
  }

  void Scan() {
    job_ =
        work_->Run([this] { scan_from_ = ScanSlice(*kv_, scan_from_, RangeBytesMin(), &others_); },
                   [this] {
                     if (!scan_from_.empty()) return Scan();
                     scanned_at_ = kv_->env().clock().Now();
                     Measure(&Rounds::Decide);
                   });
  }

  void Measure(void (Rounds::*next)()) {
    job_ = work_->Run(
        [this] {
          runs_ = FindDeadRuns(*kv_, RangeBytesMin());
          stored_bytes_ = kv_->ApproximateBytes({}, KindStart(kKindsEnd));
        },
        [this, next] {
          dead_bytes_ = runs_.bytes + others_.bytes;
          (this->*next)();
        });
  }

  bool IsWorthMerging() const {
    const KvOptions& options = kv_->options();
    const uint64_t dead = runs_.bytes_in_ranges + others_.bytes_in_ranges;
    const uint64_t live = stored_bytes_ - std::min(stored_bytes_, dead_bytes_);
    if (eager_) return dead > 0;
    if (!thorough_) {
      return dead >= kDeadWriteBuffersWhileBusy * options.write_buffer_bytes &&
             dead >= live / kLivePerDeadWhileBusy;
    }
    return dead >= options.table_bytes / kRoundsPerTable &&
           (dead >= live / kLivePerDead || RoomOn(kv_->env().disk()) != DiskRoom::kAmple);
  }

  void Decide() {
    if (!IsWorthMerging()) return EndRound();
    SIM_SOMETIMES(true, "space-reclaimed");
    // After an error the next write leads to another round. If the store has failed, that write
    // tells its caller.
    merger_.Merge(UnionOf(runs_.ranges, others_.ranges), [this](const Status&) {
      others_ = {};
      if (!kv_->works()) FlushIfLong();
      Measure(&Rounds::EndRound);
    });
  }

  void EndRound() {
    in_round_ = false;
    if (swept_ || untidy_ || unscanned_) LookIn(kLookInterval);
  }

  const std::unique_ptr<KvStore> kv_;
  const std::shared_ptr<BackgroundWork> work_;
  bool swept_ = false;      // Look was called since the last round began.
  bool untidy_ = false;     // The store was written to since the last idle round began.
  bool unscanned_ = false;  // The store was written to since the last scan began.
  bool in_round_ = false;
  bool thorough_ = false, eager_ = false;  // These describe the present round.
  int quiet_looks_ = 0;
  uint64_t seen_writes_ = 0;
  uint64_t dead_bytes_ = 0;
  TimerId timer_;
  MonotonicTime look_at_ = MonotonicTime::max();
  MonotonicTime scanned_at_;
  // The worker owns these while job_ is pending.
  DeadData runs_, others_;
  uint64_t stored_bytes_ = 0;
  std::string scan_from_;
  TableMerger merger_;
  BackgroundJob job_;  // It comes last, because its destructor waits for the worker.
};

Reclaimer::Reclaimer(KvStore& kv)
    : rounds_(*kv.Shared<Rounds>([&kv] { return std::make_shared<Rounds>(kv); })) {}

void Reclaimer::Look() { rounds_->Look(); }
uint64_t Reclaimer::dead_bytes() const { return rounds_->dead_bytes(); }

}  // namespace quadraft::store
