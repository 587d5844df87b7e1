#include "store/companions/companion_upkeep.h"

#include <algorithm>

#include "core/env/disk_room.h"
#include "store/companions/part_reader.h"
#include "store/runs/reclaimer.h"

namespace quadraft::store {
namespace {

constexpr Duration kUpkeepPause = milliseconds(1);
constexpr Duration kLaggingPause = milliseconds(50);
constexpr Duration kObstaclePause = seconds(1);
// The pause after a failed build doubles so many times.
constexpr int kRetryDoublingsMax = 9;
// The runs of the second and of the third builder have at least so many rows.
constexpr uint64_t kMediumRunRows = 64u << 10, kLargeRunRows = 4u << 20;

size_t LaneOf(const StoredRun& run) {
  if (run.rows >= kLargeRunRows) return 2;
  return run.rows >= kMediumRunRows ? 1 : 0;
}

std::set<Hash128> FingerprintsOf(const Indexers& indexers) {
  std::set<Hash128> fingerprints;
  for (const auto& indexer : indexers) fingerprints.insert(indexer->fingerprint());
  return fingerprints;
}

}  // namespace

CompanionUpkeep::CompanionUpkeep(KvStore& kv) : kv_(kv.Share()), ledger_(*kv_) {}

std::shared_ptr<CompanionUpkeep> CompanionUpkeep::Start(KvStore& kv) {
  std::shared_ptr<CompanionUpkeep> upkeep(new CompanionUpkeep(kv));
  upkeep->self_ = upkeep;
  upkeep->ledger_.OnDamage([&env = kv.env(), self = upkeep->self_](const Status& damage) {
    env.executor().Post([self, damage] {
      if (const auto alive = self.lock()) alive->NoteDamage(damage);
    });
  });
  kv.Shared<RunWatcher>([&upkeep] { return std::shared_ptr<RunWatcher>(upkeep); }).IgnoreError();
  return upkeep;
}

void CompanionUpkeep::SetIndexers(Indexers indexers) {
  if (ledger_.knows_indexers() &&
      FingerprintsOf(indexers) == FingerprintsOf(ledger_.catalog().indexers)) {
    return;
  }
  // The last indexer may leave a builder behind.
  RunsChanged();
  ledger_.SetIndexers(std::move(indexers));
  RunsChanged();
}

Status CompanionUpkeep::Join(const void* state, CompanionKeeper::Member member) {
  if (members_.empty()) QR_RETURN_IF_ERROR(ledger_.Load());
  members_.emplace_back(state, std::move(member));
  RunsChanged();
  return changed_ ? Review() : OkStatus();
}

void CompanionUpkeep::Leave(const void* state) {
  if (std::erase_if(members_, [state](const auto& member) { return member.first == state; }) == 0)
    return;
  if (!members_.empty()) return RunsChanged();
  // The next Load finds what the builders leave.
  StopWork();
  builders_ = {};
  while (!verifications_.empty()) EndVerification(Unavailable("the store's states were closed"));
  wanted_.clear();
  ledger_.Unload();
}

void CompanionUpkeep::StopWork() {
  for (const auto& builder : builders_) {
    if (builder != nullptr) builder->Interrupt();
  }
  slice_.Cancel();
}

void CompanionUpkeep::RunsChanged() {
  if (members_.empty() || ledger_.empty()) return;
  changed_ = true;
  Wake(kUpkeepPause);
}

void CompanionUpkeep::RunsMerged(std::span<const std::shared_ptr<const StoredRun>> inputs,
                                 const StoredRun* output) {
  if (output != nullptr) ledger_.Bequeath(inputs, NameOfWhole(*output));
  RunsChanged();
}

void CompanionUpkeep::NoteDamage(const Status& damage) {
  kv_->env().Log(LogLevel::kWarning,
                 StrCat("state: a part of a search index is rebuilt: ", Message(damage)));
  RunsChanged();
}

void CompanionUpkeep::Wake(Duration delay) {
  const MonotonicTime at = kv_->env().clock().Now() + delay;
  if (at >= due_) return;
  due_ = at;
  if (timer_ != TimerId{}) kv_->env().executor().Cancel(timer_);
  timer_ = kv_->env().executor().RunAfter(delay, [self = self_] {
    const auto alive = self.lock();
    if (alive == nullptr) return;
    alive->timer_ = TimerId{};
    alive->due_ = MonotonicTime::max();
    alive->Turn();
  });
}

void CompanionUpkeep::Turn() {
  if (members_.empty()) return;
  if (!ledger_.failed().ok()) {
    while (!slice_.pending() && !verifications_.empty()) EndVerification(ledger_.failed());
    return;
  }
  if (changed_ && !Review().ok()) return Wake(kObstaclePause);
  if (ledger_.sweeps()) {
    if (!kv_->lags() && ledger_.Sweep().ok() && !ledger_.sweeps()) Reclaimer(*kv_).Look();
    Wake(kv_->lags() ? kLaggingPause : kUpkeepPause);
  }
  if (slice_.pending()) return;
  for (size_t tried = 0; tried <= kBuilders; ++tried) {
    lane_ = (lane_ + 1) % (kBuilders + 1);
    if (lane_ == kBuilders ? Check() : Build(lane_)) return;
  }
  if (!wanted_.empty()) Wake(kv_->lags() ? kLaggingPause : kObstaclePause);
}

// A share gets no companion, because its space is about to rewrite it.
Status CompanionUpkeep::Review() {
  std::vector<std::shared_ptr<const StoredRun>> ordinary;
  live_.clear();
  for (const auto& [state, member] : members_) {
    const std::shared_ptr<const RunSet> runs = member.runs();
    for (const auto& run : runs->stored) {
      live_.insert(NameOfWhole(*run));
      if (run->share == nullptr) ordinary.push_back(run);
    }
  }
  QR_RETURN_IF_ERROR(ledger_.Review(live_));
  const CompanionCatalog& catalog = ledger_.catalog();
  std::map<CoverKey, Wanted> before = std::exchange(wanted_, {});
  for (const auto& run : ordinary) {
    for (const auto& indexer : catalog.indexers) {
      const CoverKey key(NameOfWhole(*run), indexer->fingerprint());
      const CompanionCover* const cover = catalog.CoverOf(key);
      if (cover == nullptr || cover->inherited) (wanted_[key] = before[key]).run = run;
    }
  }
  for (size_t lane = 0; lane < kBuilders; ++lane) {
    CompanionBuilder* const builder = builders_[lane].get();
    if (builder == nullptr) continue;
    const CompanionCover* const cover = catalog.CoverOf(builder->key());
    const StoredCompanions donors = cover == nullptr ? StoredCompanions() : cover->companions;
    if (wanted_.contains(builder->key()) && builder->donors() == donors) continue;
    slice_.pending() && lane == lane_ ? builder->Interrupt() : Abandon(lane);
  }
  changed_ = false;
  return OkStatus();
}

// The snapshot and the dictionary are released as soon as the step ends, so a long build holds up
// neither LevelDB's merges nor the collection of terms.
void CompanionUpkeep::Offload(Step step, absl::AnyInvocable<void(const Status&)> done) {
  auto work = [this, step = std::move(step), snapshot = kv_->Snapshot(),
               dictionary = members_.front().second.dictionary()]() mutable {
    worked_ = step(*snapshot, *dictionary);
  };
  slice_ = BackgroundWork::Of(*kv_)->Run(std::move(work),
                                         [this, done = std::move(done)]() mutable {
                                           slice_.Cancel();
                                           done(worked_);
                                           Turn();
                                         },
                                         {.kind = WorkKind::kIndex});
}

// Inserts are refused once the disk is no longer ample, so building stops well before that.
bool CompanionUpkeep::HasRoom() const {
  const StatusOr<DiskSpace> space = SpaceOn(kv_->env().disk());
  if (!space.ok()) return true;
  const uint64_t reserve = ReserveFor(space->total_bytes);
  return HasRoomFor(*space, reserve + reserve / 2);
}

bool CompanionUpkeep::Build(size_t lane) {
  if (wanted_.empty()) return false;
  if (!HasRoom()) {
    // Others have filled the disk, and what is written so far only takes space.
    if (builders_[lane] != nullptr && RoomOn(kv_->env().disk()) != DiskRoom::kAmple) Abandon(lane);
    return false;
  }
  if (builders_[lane] == nullptr) BeginBuilder(lane);
  CompanionBuilder* const builder = builders_[lane].get();
  if (builder == nullptr || kv_->lags()) return false;
  batch_.Clear();
  Offload(
      [this, builder](const KvSnapshot& snapshot, const Dictionary& dictionary) {
        return builder->Step(snapshot, dictionary, &batch_);
      },
      [this, lane](const Status& status) { EndSlice(lane, status); });
  return true;
}

void CompanionUpkeep::BeginBuilder(size_t lane) {
  const MonotonicTime now = kv_->env().clock().Now();
  const std::pair<const CoverKey, Wanted>* smallest = nullptr;
  for (const auto& entry : wanted_) {
    const Wanted& wanted = entry.second;
    if (LaneOf(*wanted.run) != lane || wanted.not_before > now) continue;
    if (smallest == nullptr || wanted.run->rows < smallest->second.run->rows) smallest = &entry;
  }
  if (smallest == nullptr) return;
  const auto& [key, wanted] = *smallest;
  const CompanionCover* const donors = ledger_.catalog().CoverOf(key);
  builders_[lane] = std::make_unique<CompanionBuilder>(
      ledger_.NewName(key.first), wanted.run, ledger_.catalog().IndexerOf(key.second),
      donors == nullptr ? CompanionCover() : *donors, limits_);
}

// If the run has gone meanwhile, the next review condemns what is written here.
void CompanionUpkeep::EndSlice(size_t lane, const Status& status) {
  const CompanionBuilder& builder = *builders_[lane];
  if (builder.interrupted()) return Abandon(lane);
  if (!status.ok()) {
    kv_->env().Log(LogLevel::kWarning, StrCat("state: ", DescribeCompanion(builder.name()),
                                              " could not be built yet: ", Message(status)));
    Wanted& wanted = wanted_.at(builder.key());
    const int doublings = std::min(wanted.failures++, kRetryDoublingsMax);
    wanted.not_before = kv_->env().clock().Now() + kObstaclePause * (1 << doublings);
    wanted.error = status;
    changed_ = true;
    return Abandon(lane);
  }
  if (!ledger_.Write(&batch_).ok() || !builder.head().finished) return;
  ledger_.Add(builder.name(), builder.head());
  builders_[lane].reset();
  changed_ = true;
}

void CompanionUpkeep::Abandon(size_t lane) {
  const std::unique_ptr<CompanionBuilder> builder = std::move(builders_[lane]);
  if (builder->head().values == 0) return;
  ledger_.Condemn(builder->name(), builder->head().values);
  Wake(kUpkeepPause);
}

StatusOr<bool> CompanionUpkeep::Purge(uint64_t mark) {
  if (members_.empty()) return Unavailable("the store's states were closed");
  // The erasure does not wait for a merge of companions that cannot go on.
  const bool stuck = !ledger_.knows_indexers() || !HasRoom();
  ledger_.Disinherit([&](const CoverKey& key) {
    const auto wanted = wanted_.find(key);
    return stuck || (wanted != wanted_.end() && wanted->second.failures > 0);
  });
  QR_RETURN_IF_ERROR(Review());
  const auto is_left = [mark](const auto& builder) {
    return builder != nullptr && builder->interrupted() && builder->name().serial < mark;
  };
  const bool left = ledger_.HasLeftovers(mark) || std::ranges::any_of(builders_, is_left);
  if (left) Wake(kUpkeepPause);
  return !left;
}

CompanionProgress CompanionUpkeep::ProgressOf(const Hash128& fingerprint) const {
  CompanionProgress progress{.stored_bytes = ledger_.StoredBytes(fingerprint)};
  const bool known = ledger_.catalog().IndexerOf(fingerprint) != nullptr;
  for (const auto& [state, member] : members_) {
    const std::shared_ptr<const RunSet> runs = member.runs();
    for (const auto& run : runs->recent) {
      progress.rows += run->size();
      progress.rows_covered += run->size();
    }
    for (const auto& run : runs->stored) {
      const CoverKey key(NameOfWhole(*run), fingerprint);
      const CompanionCover* const cover = ledger_.catalog().CoverOf(key);
      progress.rows += run->rows;
      if (cover != nullptr && cover->complete) progress.rows_covered += run->rows;
      progress.building |= known && (cover == nullptr || cover->inherited);
      if (const auto wanted = wanted_.find(key);
          wanted != wanted_.end() && !wanted->second.error.ok())
        progress.obstacle = Message(wanted->second.error);
    }
  }
  if (progress.building && !HasRoom()) progress.obstacle = "the disk is nearly full";
  return progress;
}

}  // namespace quadraft::store
