#include "store/runs/sweeper.h"

#include <algorithm>

#include "core/base/mutant.h"
#include "core/base/sim_points.h"
#include "store/kv/background_work.h"
#include "store/runs/run_watcher.h"
#include "store/runs/shared_runs.h"

namespace quadraft::store {
namespace {

constexpr Duration kPause = milliseconds(1);  // So that requests come in between.
// A read may fail once although the disk is sound.
constexpr Duration kSweepRetryDelay = seconds(1);
constexpr int kSweepRetriesMax = 5;

// Returns the run of a key of a block, a filter or fences, and 0 for any other key.
RunId RunOfData(std::string_view key) {
  constexpr size_t kRunOffset = 1 + sizeof(SpaceId);
  const bool is_data = key.front() == kBlockKind || key.front() == kFilterKind || key.front() == kFencesKind;
  return is_data && key.size() >= kRunOffset + sizeof(RunId) ? LoadBigEndian32(key.data() + kRunOffset) : 0;
}

}  // namespace

// Finds the next keys to delete. It runs on a worker, because LevelDB reads every deleted value on
// its way to the next live key, even beyond the prefix.
struct Sweeper::KeySearch {
  // The search ends with the first prefix that has keys. Markers are thus deleted before the holders
  // of their runs are read.
  Status Run() {
    while (prefix < prefixes.size() && deletions.count() == 0) {
      QR_ASSIGN_OR_RETURN(const bool ended, SearchPrefix(prefixes[prefix]));
      if (!ended) break;
      ++prefix;
      from.clear();
    }
    return OkStatus();
  }

  // Returns false if the slice is full.
  StatusOr<bool> SearchPrefix(const std::string& wanted) {
    const auto it = kv.NewIterator(/*fill_cache=*/false);
    RunId unshared = run;  // The last run that is known to have no holders.
    size_t bytes_read = 0;
    for (it->Seek(std::max(wanted, from)); it->Valid() && it->key().starts_with(wanted);) {
      if (deletions.count() >= keys_max || bytes_read >= kSweptBytesPerSlice) {
        from = it->key();
        return false;
      }
      if (const RunId owner = RunOfData(it->key()); owner != 0 && owner != unshared) {
        QR_ASSIGN_OR_RETURN(const std::vector<RunName> holders, ReadHolders(kv, {space, owner}));
        if (!holders.empty() && owner != UINT32_MAX && !QR_MUTANT("shared-run-swept")) {
          it->Seek(RunPrefix(wanted.front(), space, owner + 1));
          continue;
        }
        unshared = owner;
      }
      deletions.Delete(it->key());
      bytes_read += it->value().size();
      it->Next();
    }
    QR_RETURN_IF_ERROR(it->status());
    return true;
  }

  const KvStore& kv;
  std::vector<std::string> prefixes;
  SpaceId space = 0;
  RunId run = 0;
  size_t keys_max = 0;
  // Where the search begins, and afterwards where the next one does.
  size_t prefix = 0;
  std::string from;
  KvBatch deletions;
  Status status;
  // This is the last member, so that its worker has stopped before the others are destroyed.
  BackgroundJob job;
};

Status Sweeper::VisitMarkers(MarkerVisitor visit) const {
  const std::string spaces = OldSpacePrefix(group_), runs = OldRunPrefix(group_);
  const auto it = kv_.NewIterator();
  for (it->Seek(spaces); it->Valid() && it->key().starts_with(spaces); it->Next()) {
    if (it->key().size() != spaces.size() + sizeof(SpaceId))
      return DataLoss("old space: malformed key");
    visit(LoadBigEndian32(it->key().data() + spaces.size()), 0, it->key(), it->value());
  }
  QR_RETURN_IF_ERROR(it->status());
  for (it->Seek(runs); it->Valid() && it->key().starts_with(runs); it->Next()) {
    const auto run = OldRunOf(it->key(), runs);
    if (!run || run->second == 0) return DataLoss("old run: malformed key");
    visit(run->first, run->second, it->key(), it->value());
  }
  return it->status();
}

Status Sweeper::Resume(const Kept& kept) {
  return VisitMarkers([&](SpaceId space, RunId run, std::string_view, std::string_view) {
    if (run == 0 && (space != kept.space || space == kDictionarySpace)) Add(space);
    if (run != 0 && !kept.runs.contains({space, run})) AddRun(space, run);
  });
}

Status Sweeper::HandAllTo(Sweeper& heir, KvBatch* batch) {
  jobs_.clear();
  ForgetProgress();
  return VisitMarkers([&](SpaceId space, RunId run, std::string_view key, std::string_view value) {
    run == 0 ? heir.Add(space) : heir.AddRun(space, run);
    batch->Delete(key);
    batch->Put(heir.jobs_.back().marker, value);
  });
}

void Sweeper::Add(SpaceId space) {
  Job job{.marker = OldSpaceKey(group_, space), .space = space};
  // The markers of runs that were under way go first. One that is written later is that of a shared
  // run, which this job may have passed over.
  PutBigEndian32(&job.prefixes.emplace_back(OldRunPrefix(group_)), space);
  for (const char kind : {kBlockKind, kFilterKind, kHistoryKind, kFencesKind, kNextRunKind, kQuadKind, kRecordKind, kSessionKind, kTransactionKind, kRunKind})
    job.prefixes.push_back(SpacePrefix(kind, space));
  // A conversion marks a dictionary by the space of its index.
  if (space == kDenseDictionarySpace) job.prefixes.emplace_back(1, kPackedTermsKind);
  if (space == kDictionarySpace) {
    for (const char kind : {kFingerprintKind, kTermBlockKind, kTermKind}) job.prefixes.emplace_back(1, kind);
  }
  jobs_.push_back(std::move(job));
  Schedule();
}

void Sweeper::Keep(SpaceId space) {
  std::erase_if(jobs_, [space](const Job& job) { return job.space == space && job.run == 0; });
}

void Sweeper::AddRun(SpaceId space, RunId run) {
  Job job{.marker = OldRunKey(group_, space, run), .space = space, .run = run};
  for (const char kind : {kBlockKind, kFilterKind, kFencesKind})
    job.prefixes.push_back(RunPrefix(kind, space, run));
  jobs_.push_back(std::move(job));
  Schedule();
}

Status Sweeper::HandOver(SpaceId space, GroupId heir, KvBatch* batch) {
  const std::string prefix = OldRunPrefix(group_), first = OldRunKey(group_, space, 0);
  const auto it = kv_.NewIterator();
  for (it->Seek(first); it->Valid() && it->key().starts_with(prefix); it->Next()) {
    const auto run = OldRunOf(it->key(), prefix);
    if (!run) return DataLoss("old run: malformed key");
    if (run->first != space) break;
    batch->Delete(it->key());
    batch->Put(OldRunKey(heir, space, run->second), it->value());
  }
  QR_RETURN_IF_ERROR(it->status());
  if (!jobs_.empty() && jobs_.front().space == space) ForgetProgress();
  std::erase_if(jobs_, [space](const Job& job) { return job.space == space; });
  Schedule();
  return OkStatus();
}

void Sweeper::ForgetProgress() {
  deleted_ = 0;
  prefix_ = 0;
  released_ = false;
  from_.clear();
  search_.reset();
}

void Sweeper::Schedule() {
  if (scheduled_ || search_ != nullptr || jobs_.empty()) return;
  scheduled_ = true;
  kv_.env().executor().RunAfter(std::exchange(retrying_, false) ? kSweepRetryDelay : kPause, [this, alive = std::weak_ptr<bool>(alive_)] {
    if (!alive.expired()) RunSlice();
  });
}

void Sweeper::RunSlice() {
  scheduled_ = false;
  std::vector<Job> finished;
  if (const Status swept = kv_.lags() ? OkStatus() : SweepSome(&finished); !swept.ok()) {
    jobs_.insert(jobs_.begin(), finished.begin(), finished.end());
    NoteFailure(swept);
  } else if (!finished.empty()) {
    failures_ = 0;
    RunWatcher::NoteChange(kv_);
  }
  if (jobs_.empty()) on_swept_();
  Schedule();
}

// If the errors last, the store has failed, and the next write tells its caller. The markers bring the jobs back after a restart.
void Sweeper::NoteFailure(const Status& error) {
  ForgetProgress();
  retrying_ = true;
  if (++failures_ <= kSweepRetriesMax) return;
  kv_.env().Log(LogLevel::kWarning, StrCat("the space of deleted data of group ", group_, " comes back only after a restart: ", Message(error)));
  jobs_.clear();
  failures_ = 0;
}

Status Sweeper::SweepSome(std::vector<Job>* finished) {
  keys_max_ = SIM_MAYBE("short-sweep") ? 1 : kSweptPerSlice;
  KvBatch batch;
  while (!jobs_.empty()) {
    const Job& job = jobs_.front();
    QR_ASSIGN_OR_RETURN(const bool done, Sweep(job, &batch));
    if (!done) break;
    SIM_SOMETIMES(job.run == 0, "space-swept");
    SIM_SOMETIMES(job.run != 0, "run-swept");
    batch.Delete(job.marker);
    finished->push_back(std::move(jobs_.front()));
    jobs_.pop_front();
    ForgetProgress();
  }
  return kv_.Write(&batch, false);
}

StatusOr<bool> Sweeper::Sweep(const Job& job, KvBatch* batch) {
  if (job.run == 0) {
    if (!std::exchange(released_, true)) QR_RETURN_IF_ERROR(ReleaseShares(job.space, batch));
    return SweepPrefixes(job, *batch);
  }
  QR_ASSIGN_OR_RETURN(const bool named, IsNamed(kv_, {job.space, job.run}));
  SIM_SOMETIMES(named, "shared-run-not-swept");
  if (named && !QR_MUTANT("shared-run-swept")) return true;
  std::string marker;
  QR_RETURN_IF_ERROR(kv_.Get(job.marker, &marker).status());
  const std::optional<RunExtent> extent = DecodeRunExtent(marker);
  return extent ? SweepCounted(job, *extent, batch) : SweepPrefixes(job, *batch);
}

// Takes from a space its shares, and its names of the runs that other spaces share. From then on the
// last holder of such a run has it swept.
Status Sweeper::ReleaseShares(SpaceId space, KvBatch* batch) {
  ShareChanges shares(kv_, batch);
  const std::string prefix = SpacePrefix(kRunKind, space);
  const auto it = kv_.NewIterator(false);
  for (it->Seek(prefix); it->Valid() && it->key().starts_with(prefix); it->Next()) {
    if (it->key().size() != prefix.size() + sizeof(RunId)) continue;
    const RunName name{space, LoadBigEndian32(it->key().data() + prefix.size())};
    if (IsShareMeta(it->value())) {
      QR_ASSIGN_OR_RETURN(const ShareMeta meta, DecodeShareMeta(it->value()));
      QR_RETURN_IF_ERROR(shares.Remove(name, meta.whole));
      AddRun(meta.whole.space, meta.whole.run);
      batch->Put(jobs_.back().marker, {});
      continue;
    }
    QR_ASSIGN_OR_RETURN(const std::vector<RunName> holders, ReadHolders(kv_, name));
    if (!holders.empty()) batch->Delete(it->key());
  }
  return it->status();
}

bool Sweeper::SweepCounted(const Job& job, const RunExtent& extent, KvBatch* batch) {
  const uint64_t blocks = uint64_t{extent.permutations} * extent.blocks;
  // A run that is not packed has only the first piece. Deleting the others does no harm.
  const uint64_t fence_pieces = extent.blocks / kFencesPerPiece + 1;
  const uint64_t fences_end = blocks + extent.permutations * fence_pieces, all = fences_end + std::max(extent.filter_pieces, 1u);
  if (deleted_ == 0 && kv_.HasRunTable(job.space, job.run)) {
    batch->Delete(RunTableKey(job.space, job.run));
    deleted_ = blocks;
  }
  for (; deleted_ < all; ++deleted_) {
    if (batch->count() >= keys_max_) return false;
    if (deleted_ < blocks) {
      batch->Delete(BlockKey(job.space, job.run, static_cast<int>(deleted_ / extent.blocks),
                             static_cast<uint32_t>(deleted_ % extent.blocks)));
    } else if (deleted_ < fences_end) {
      batch->Delete(FencePieceKey(job.space, job.run, static_cast<int>((deleted_ - blocks) / fence_pieces),
                                  static_cast<uint32_t>((deleted_ - blocks) % fence_pieces)));
    } else if (extent.filter_pieces == 0) {
      batch->Delete(FilterKey(job.space, job.run));
    } else {
      batch->Delete(FilterPieceKey(job.space, job.run, static_cast<uint32_t>(deleted_ - fences_end)));
    }
  }
  return true;
}

bool Sweeper::SweepPrefixes(const Job& job, const KvBatch& batch) {
  if (prefix_ == job.prefixes.size()) return true;
  // The search reads from the store, so the changes of this slice are written first.
  if (batch.count() > 0) return false;
  search_ = std::make_shared<KeySearch>(
      KeySearch{kv_, job.prefixes, job.space, job.run, keys_max_, prefix_, from_});
  auto run = [search = search_.get()] { search->status = search->Run(); };
  search_->job = BackgroundWork::Of(kv_)->Run(run, [this] { FinishSearch(); });
  return false;
}

void Sweeper::FinishSearch() {
  const std::shared_ptr<KeySearch> search = std::move(search_);
  prefix_ = search->prefix;
  from_ = search->from;
  if (const Status swept = search->status.ok() ? kv_.Write(&search->deletions, false) : search->status; !swept.ok()) {
    NoteFailure(swept);
    if (jobs_.empty()) on_swept_();
  }
  Schedule();
}

}  // namespace quadraft::store
