#include "store/runs/reclaimer.h"

#include <algorithm>
#include <utility>

#include "absl/numeric/int128.h"
#include "core/base/sim_points.h"
#include "core/env/disk_room.h"
#include "store/kv/keys.h"

namespace quadraft::store {
namespace {

// What is swept soon after is looked at together with it.
constexpr Duration kLookDelay = seconds(1);
// Between two questions; LevelDB may have begun to work.
constexpr Duration kPause = milliseconds(10);
constexpr uint64_t kSmallPieceBytes = 4096;  // In the simulator.
// More than LevelDB has levels: others keep it busy. The next round comes here again.
constexpr int kMergesPerPiece = 16;

// A round may gain nothing because of what happens beside it, such as the round of another group.
// It is then tried again this many times, after delays that double.
constexpr int kRetriesMax = 4;
constexpr Duration kFirstRetryDelay = seconds(5);

// Keys of blocks as numbers: all that follows the kind.
using Place = absl::uint128;
constexpr size_t kPlaceBytes = 13;  // Space (4), run (4), permutation (1), block (4).
constexpr int kBitsBehindRun = 40;
constexpr Place kPlacesEnd = Place{1} << (8 * kPlaceBytes);

std::string KeyAt(Place place) {
  if (place >= kPlacesEnd) return std::string(1, kBlockKind + 1);
  std::string key(1, kBlockKind);
  for (size_t i = 0; i < kPlaceBytes; ++i) {
    key += static_cast<char>(absl::Uint128Low64(place >> (8 * (kPlaceBytes - 1 - i))) & 0xff);
  }
  return key;
}

Place FirstOf(uint64_t run) { return Place{run} << kBitsBehindRun; }

// Space and run, as the last eight bytes of their keys have them, of all runs that are there, come,
// or are being swept.
StatusOr<std::vector<uint64_t>> RunsOf(const KvStore& kv) {
  std::vector<uint64_t> runs;
  const auto it = kv.NewIterator();
  for (const char kind : {kRunKind, kStagedRunKind, kOldRunKind}) {
    const std::string prefix(1, kind);
    for (it->Seek(prefix); it->Valid() && it->key().starts_with(prefix); it->Next()) {
      if (it->key().size() < 1 + sizeof(uint64_t)) return DataLoss("index: malformed key of a run");
      runs.push_back(__builtin_bswap64(
          LoadFixed<uint64_t>(it->key().data() + it->key().size() - sizeof(uint64_t))));
    }
    QR_RETURN_IF_ERROR(it->status());
  }
  std::sort(runs.begin(), runs.end());
  runs.erase(std::unique(runs.begin(), runs.end()), runs.end());
  return runs;
}

uint64_t BytesBetween(const KvStore& kv, Place from, Place to) {
  return kv.ApproximateBytes(KeyAt(from), KeyAt(to));
}

// The end of about `bytes` from `from` on. `step`: what it was the last time; blocks lie evenly for
// long stretches.
Place EndOf(const KvStore& kv, Place from, Place end, uint64_t bytes, Place* step) {
  Place low = from, high = end;  // Up to `low` it is too little.
  while (high - low > 1) {
    Place at = low == from || high == end ? std::min(from + *step, end) : low + (high - low) / 2;
    if (at <= low || at >= high) at = low + (high - low) / 2;
    const uint64_t found = BytesBetween(kv, from, at);
    if (found >= bytes / 2 && found <= bytes) return *step = at - from, at;
    if (found < bytes) {
      low = at;
      *step = std::min<Place>((at - from) * 4, kPlacesEnd);
    } else {
      high = at;
      *step = std::max<Place>((at - from) / 2, 1);
    }
  }
  return high;
}

// Each group has a reclaimer, and the store calls only the last one that waits for its snapshots.
// So that call serves all that wait.
struct SnapshotWaiters {
  std::vector<Closure> all;
};

void AfterOldSnapshots(KvStore& kv, Closure done) {
  const std::shared_ptr<SnapshotWaiters> waiters =
      *kv.Shared<SnapshotWaiters>([] { return std::make_shared<SnapshotWaiters>(); });
  waiters->all.push_back(std::move(done));
  kv.WhenOldSnapshotsEnd([waiters] {
    for (Closure& waiter : std::exchange(waiters->all, {})) waiter();
  });
}

}  // namespace

void Reclaimer::Look() {
  look_again_ = true;
  if (active_) return;
  active_ = true;
  worth_below_ = UINT64_MAX;
  After(kLookDelay, &Reclaimer::BeginRound);
}

void Reclaimer::After(Duration delay, void (Reclaimer::*step)()) {
  kv_.env().executor().RunAfter(delay, [this, step, alive = std::weak_ptr<bool>(alive_)] {
    if (!alive.expired()) (this->*step)();
  });
}

Reclaimer::Plan Reclaimer::MakePlan(const KvStore& kv, bool all) {
  Plan plan;
  StatusOr<std::vector<uint64_t>> runs = RunsOf(kv);
  plan.status = runs.status();
  if (!plan.status.ok()) return plan;
  std::vector<std::pair<Place, Place>> gaps;
  Place from = 0;
  for (const uint64_t run : *runs) {
    if (FirstOf(run) > from) gaps.emplace_back(from, FirstOf(run));
    from = FirstOf(run) + FirstOf(1);
  }
  gaps.emplace_back(from, kPlacesEnd);
  std::vector<uint64_t> sizes;
  for (const auto& [begin, end] : gaps) {
    sizes.push_back(BytesBetween(kv, begin, end));
    plan.dead_bytes += sizes.back();
  }
  plan.live_bytes = BytesBetween(kv, 0, kPlacesEnd);
  plan.live_bytes -= std::min(plan.live_bytes, plan.dead_bytes);
  const bool needed = RoomOn(kv.env().disk()) != DiskRoom::kAmple;
  const bool worth = plan.dead_bytes >= kv.options().write_buffer_bytes &&
                     (needed || plan.dead_bytes >= plan.live_bytes / kLivePerDead);
  if (plan.dead_bytes == 0 || (!worth && !all)) return plan;
  plan.piece_bytes = all ? kSmallPieceBytes : kv.options().table_bytes / 2;
  for (size_t i = 0; i < gaps.size(); ++i) {
    if (sizes[i] < (all ? 1 : plan.piece_bytes)) continue;  // It goes with what lies around it.
    Place step = FirstOf(1);
    for (Place at = gaps[i].first; at < gaps[i].second && plan.pieces.size() < kPiecesPerRound;) {
      const Place end = EndOf(kv, at, gaps[i].second, plan.piece_bytes, &step);
      if (BytesBetween(kv, at, end) > 0)
        plan.pieces.push_back({KeyAt(at), KeyAt(at + (end - at) / 2), KeyAt(end)});
      at = end;
    }
  }
  return plan;
}

void Reclaimer::BeginRound() {
  look_again_ = false;
  auto plan = std::make_shared<Plan>();
  const bool all = SIM_MAYBE("eager-reclaim");
  // Reading what LevelDB has where takes the longer the more there is.
  kv_.env().executor().Offload(
      [plan, all, kv = std::shared_ptr<KvStore>(kv_.Share())] { *plan = MakePlan(*kv, all); },
      [this, plan, alive = std::weak_ptr<bool>(alive_)] {
        if (alive.expired()) return;
        plan_ = plan;
        Planned();
      });
}

void Reclaimer::Planned() {
  if (plan_->pieces.empty()) retries_ = 0;
  // A round that gained next to nothing is not done again at once.
  if (!plan_->status.ok() || plan_->pieces.empty() || plan_->dead_bytes >= worth_below_) {
    active_ = false;
    if (look_again_) return Look();
    if (!plan_->pieces.empty() && retries_ < kRetriesMax)
      After(kFirstRetryDelay * (1 << retries_++), &Reclaimer::Look);
    return;
  }
  const uint64_t gain = plan_->pieces.size() * plan_->piece_bytes / 8;
  worth_below_ = plan_->dead_bytes - std::min(plan_->dead_bytes, gain);
  AfterOldSnapshots(kv_, [this, alive = std::weak_ptr<bool>(alive_)] {
    if (!alive.expired()) Mark();
  });
}

void Reclaimer::Mark() {
  KvBatch batch;
  for (const Piece& piece : plan_->pieces) KvStore::MarkForMerge(piece.middle, &batch);
  // An error: the store has failed, and the next write tells its caller.
  if (!kv_.Write(&batch, false).ok()) return;
  SIM_SOMETIMES(true, "space-reclaimed");
  at_ = 0;
  asked_ = merged_ = 0;
  FlushMarks();
}

void Reclaimer::FlushMarks() {
  const StatusOr<bool> begun = kv_.BeginFlush();
  if (begun.ok()) After(kPause, *begun ? &Reclaimer::AskForNext : &Reclaimer::FlushMarks);
}

void Reclaimer::AskForNext() {
  if (kv_.works() || kv_.lags()) return After(kPause, &Reclaimer::AskForNext);
  const Piece& piece = plan_->pieces[at_];
  const bool gone = kv_.ApproximateBytes(piece.begin, piece.end) <= plan_->piece_bytes / 16;
  if (!gone && asked_ <= kv_.merge_askings_max() && merged_ < kMergesPerPiece) {
    const bool merges = kv_.AskForMerge(piece.middle);
    asked_ = merges ? 0 : asked_ + 1;
    merged_ += merges;
    return After(kPause, &Reclaimer::AskForNext);
  }
  asked_ = merged_ = 0;
  After(kPause, ++at_ < plan_->pieces.size() ? &Reclaimer::AskForNext : &Reclaimer::BeginRound);
}

}  // namespace quadraft::store
