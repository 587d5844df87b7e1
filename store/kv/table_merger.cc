#include "store/kv/table_merger.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "core/base/check.h"
#include "core/base/sim_points.h"

namespace quadraft::store {
namespace {

// A job that waits looks again after a quarter of the time since LevelDB's last edit.
constexpr Duration kMergePollMin = milliseconds(5);
constexpr Duration kMergePollMax = seconds(1);
constexpr Duration kMergeStallMax = seconds(600);
// A merge fails to begin if its key is in the memtable, so each such attempt is followed by a
// flush.
constexpr int kFailedAttemptsMax = 16;
constexpr size_t kTablesTouchedAtOnce = 64;

}  // namespace

class TableMerger::Job : public std::enable_shared_from_this<Job> {
 public:
  // No ranges stand for the whole store.
  Job(TableMerger& owner, std::optional<std::vector<KeyRange>> ranges, Done done)
      : owner_(owner),
        kv_(owner.kv_),
        ranges_(std::move(ranges)),
        done_(std::move(done)),
        progress_at_(kv_.env().clock().Now()) {}

  void Start() { Schedule(Duration(0)); }

 private:
  enum class Stage { kFlush, kAwaitFlush, kAwaitSnapshots, kMerge, kRemove, kScrub, kEnded };
  struct Overlap {
    const KvTable* upper = nullptr;
    std::string key;  // Both ranges hold it.
  };

  void Schedule(Duration delay) {
    kv_.env().executor().RunAfter(delay, [weak = weak_from_this()] {
      if (const auto job = weak.lock()) job->Poll();
    });
  }

  void Poll() {
    const MonotonicTime now = kv_.env().clock().Now();
    const uint64_t edits = kv_.tables()->edits;
    // The flushes of kRemove are no progress, or an iterator that never ends would go unnoticed.
    if (std::exchange(seen_edits_, edits) != edits && stage_ != Stage::kRemove) progress_at_ = now;
    Status status = Step();
    if (status.ok() && stage_ != Stage::kEnded && now - progress_at_ > kMergeStallMax) {
      status = kv_.waits_for_space()
                   ? ResourceExhausted("state: the disk is too full to rewrite the tables")
                   : Unavailable("state: the rewriting of the tables has stalled; try again");
    }
    if (!status.ok() || stage_ == Stage::kEnded) {
      owner_.job_ = nullptr;
      return done_(status);
    }
    if (stage_ == Stage::kAwaitSnapshots) return;
    Schedule(std::clamp<Duration>((now - progress_at_) / 4, kMergePollMin, kMergePollMax));
  }

  Status Step() {
    if (kv_.waits_for_space()) return OkStatus();
    if (wants_flush_) {
      QR_ASSIGN_OR_RETURN(const bool begun, kv_.BeginFlush());
      wants_flush_ = !begun;
      if (begun && stage_ == Stage::kFlush) stage_ = Stage::kAwaitFlush;
      return OkStatus();
    }
    if (stage_ == Stage::kAwaitFlush) {
      if (!kv_.flushes()) AwaitSnapshots();
      return OkStatus();
    }
    if (kv_.works()) return OkStatus();
    if (stage_ == Stage::kMerge) return MergeNext();
    if (stage_ == Stage::kRemove) return AwaitRemoval();
    QR_ASSIGN_OR_RETURN(const bool scrubbed, kv_.ScrubManifest());
    if (scrubbed && !kv_.waits_for_space()) stage_ = Stage::kEnded;
    return OkStatus();
  }

  void AwaitSnapshots() {
    stage_ = Stage::kAwaitSnapshots;
    last_old_edit_ = kv_.tables()->edits;
    kv_.WhenOldSnapshotsEnd([weak = weak_from_this()] {
      if (const auto job = weak.lock()) job->BeginMerging();
    });
  }

  void BeginMerging() {
    // A merge that is under way may have begun while one of the snapshots existed.
    const uint64_t under_way = kv_.works() ? 1 : 0;
    last_stale_merge_ = kv_.tables()->merges + under_way;
    stage_ = Stage::kMerge;
    progress_at_ = kv_.env().clock().Now();
    Poll();
  }

  bool Wanted(const std::string& first, const std::string& last) const {
    if (!ranges_) return true;
    const auto range = std::partition_point(ranges_->begin(), ranges_->end(),
                                            [&](const KeyRange& one) { return one.end <= first; });
    return range != ranges_->end() && range->begin <= last;
  }
  bool IsOld(const KvTable& table) const { return table.oldest_edit <= last_old_edit_; }
  bool IsStale(const KvTable& table) const {
    return IsOld(table) && table.merge <= last_stale_merge_ &&
           Wanted(table.smallest, table.largest);
  }

  // Returns the highest overlap that must be merged. Its `upper` is null if there is none.
  Overlap FindOverlap(const TableList& list) const {
    Overlap best;
    // These are the tables that reach the present one's first key. Only level 0 can have several.
    std::vector<const KvTable*> open;
    for (const auto& table : list.tables) {
      std::erase_if(open, [&](const KvTable* one) { return one->largest < table->smallest; });
      for (const KvTable* other : open) {
        if (other->level == table->level && table->level > 0) continue;
        const bool is_above = other->level == table->level ? other->number > table->number
                                                           : other->level < table->level;
        const KvTable& upper = is_above ? *other : *table;
        const KvTable& lower = is_above ? *table : *other;
        const std::string& last = std::min(upper.largest, lower.largest);
        const bool must_meet = IsOld(upper) && IsOld(lower) && Wanted(table->smallest, last);
        if (!must_meet && !IsStale(lower)) continue;
        if (best.upper != nullptr && best.upper->level <= upper.level) continue;
        // A key that was never written cannot be in the memtable.
        best = {&upper, table->smallest < last ? table->smallest + '\0' : last};
      }
      open.push_back(table.get());
    }
    return best;
  }

  Status MergeNext() {
    const std::shared_ptr<const TableList> list = kv_.tables();
    if (const Overlap overlap = FindOverlap(*list); overlap.upper != nullptr)
      return Provoke(*list, overlap.key);
    size_t touched = 0;
    for (const auto& table : list->tables) {
      if (touched == kTablesTouchedAtOnce) break;
      if (!IsStale(*table)) continue;
      QR_RETURN_IF_ERROR(kv_.Rewrite(table->smallest));
      ++touched;
    }
    SIM_SOMETIMES(touched > 0, "lowest-table-rewritten");
    wants_flush_ = touched > 0;
    if (touched > 0) return OkStatus();
    stage_ = ranges_ ? Stage::kEnded : Stage::kRemove;
    replaced_ = kv_.UnlistedTables();
    return OkStatus();
  }

  // LevelDB merges the highest table at `key`, which may lie above the overlap.
  Status Provoke(const TableList& list, const std::string& key) {
    uint64_t bytes = 0;
    for (const auto& table : list.tables) {
      if (table->smallest <= key && key <= table->largest) bytes = std::max(bytes, table->bytes);
    }
    wants_flush_ = !kv_.ProvokeMerge(key, bytes);
    failed_attempts_ = wants_flush_ ? failed_attempts_ + 1 : 0;
    if (failed_attempts_ <= kFailedAttemptsMax) return OkStatus();
    std::string value;
    QR_RETURN_IF_ERROR(kv_.Get(key, &value).status());
    return Unavailable("state: LevelDB does not merge its tables; try again");
  }

  Status AwaitRemoval() {
    const std::vector<uint64_t> left = kv_.UnlistedTables();
    wants_flush_ = std::find_first_of(left.begin(), left.end(), replaced_.begin(),
                                      replaced_.end()) != left.end();
    if (!wants_flush_) stage_ = Stage::kScrub;
    return OkStatus();
  }

  TableMerger& owner_;
  KvStore& kv_;
  const std::optional<std::vector<KeyRange>> ranges_;
  Done done_;
  Stage stage_ = Stage::kFlush;
  bool wants_flush_ = true;
  uint64_t last_old_edit_ = 0;
  uint64_t last_stale_merge_ = 0;
  uint64_t seen_edits_ = 0;
  MonotonicTime progress_at_;
  int failed_attempts_ = 0;
  std::vector<uint64_t> replaced_;  // These table files were left over when the last merge ended.
};

void TableMerger::RewriteAll(Done done) {
  QR_CHECK(!busy());
  job_ = std::make_shared<Job>(*this, std::nullopt, std::move(done));
  job_->Start();
}

void TableMerger::Merge(std::vector<KeyRange> ranges, Done done) {
  QR_CHECK(!busy());
  job_ = std::make_shared<Job>(*this, std::move(ranges), std::move(done));
  job_->Start();
}

}  // namespace quadraft::store
