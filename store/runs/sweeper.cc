#include "store/runs/sweeper.h"

#include <algorithm>

#include "core/base/sim_points.h"

namespace quadraft::store {
namespace {

constexpr Duration kPause = milliseconds(1);  // So that requests come in between.

}  // namespace

Status Sweeper::Resume(const Kept& kept) {
  const std::string spaces = OldSpacePrefix(group_), runs = OldRunPrefix(group_);
  const auto it = kv_.NewIterator();
  for (it->Seek(spaces); it->Valid() && it->key().starts_with(spaces); it->Next()) {
    if (it->key().size() != spaces.size() + sizeof(SpaceId))
      return DataLoss("old space: malformed key");
    const SpaceId space = LoadBigEndian32(it->key().data() + spaces.size());
    if (space != kept.space || space == kDictionarySpace) Add(space);
  }
  QR_RETURN_IF_ERROR(it->status());
  for (it->Seek(runs); it->Valid() && it->key().starts_with(runs); it->Next()) {
    const auto run = OldRunOf(it->key(), runs);
    if (!run) return DataLoss("old run: malformed key");
    if (!kept.runs.contains(*run)) AddRun(run->first, run->second);
  }
  return it->status();
}

void Sweeper::Add(SpaceId space) {
  Job job{.marker = OldSpaceKey(group_, space), .space = space};
  for (const char kind : {kBlockKind, kFilterKind, kHistoryKind, kFencesKind, kQuadKind, kRecordKind, kSessionKind, kTransactionKind, kRunKind})
    job.prefixes.push_back(SpacePrefix(kind, space));
  // A conversion marks a dictionary by the space of its index.
  if (space == kDenseDictionarySpace) job.prefixes.emplace_back(1, kPackedTermsKind);
  if (space == kDictionarySpace) {
    for (const char kind : {kFingerprintKind, kTermBlockKind, kTermKind}) job.prefixes.emplace_back(1, kind);
  }
  std::string markers = OldRunPrefix(group_);  // Of runs in it that were under way.
  PutBigEndian32(&markers, space);
  job.prefixes.push_back(std::move(markers));
  jobs_.push_back(std::move(job));
  Schedule();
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
  return OkStatus();
}

void Sweeper::ForgetProgress() {
  deleted_ = 0;
  prefix_ = 0;
  from_.clear();
}

void Sweeper::Schedule() {
  if (scheduled_ || jobs_.empty()) return;
  scheduled_ = true;
  kv_.env().executor().RunAfter(kPause, [this, alive = std::weak_ptr<bool>(alive_)] {
    if (!alive.expired()) RunSlice();
  });
}

void Sweeper::RunSlice() {
  scheduled_ = false;
  // An error: the store has failed, and the next write tells its caller. The marker brings us back after a restart.
  if (!kv_.lags() && !SweepSome().ok()) jobs_.clear();
  if (jobs_.empty()) on_swept_();
  Schedule();
}

Status Sweeper::SweepSome() {
  keys_max_ = SIM_MAYBE("short-sweep") ? 1 : kSweptPerSlice;
  bytes_read_ = 0;
  KvBatch batch;
  while (!jobs_.empty()) {
    const Job& job = jobs_.front();
    QR_ASSIGN_OR_RETURN(const bool done, Sweep(job, &batch));
    if (!done) break;
    SIM_SOMETIMES(job.run == 0, "space-swept");
    SIM_SOMETIMES(job.run != 0, "run-swept");
    batch.Delete(job.marker);
    jobs_.pop_front();
    ForgetProgress();
  }
  return kv_.Write(&batch, false);
}

StatusOr<bool> Sweeper::Sweep(const Job& job, KvBatch* batch) {
  if (job.run == 0) return SweepPrefixes(job, batch);
  std::string marker;
  QR_RETURN_IF_ERROR(kv_.Get(job.marker, &marker).status());
  const std::optional<RunExtent> extent = DecodeRunExtent(marker);
  return extent ? SweepCounted(job, *extent, batch) : SweepPrefixes(job, batch);
}

bool Sweeper::SweepCounted(const Job& job, const RunExtent& extent, KvBatch* batch) {
  const uint64_t blocks = uint64_t{extent.permutations} * extent.blocks;
  // A run that is not packed has only the first piece. Deleting the others does no harm.
  const uint64_t fence_pieces = extent.blocks / kFencesPerPiece + 1;
  const uint64_t fences_end = blocks + extent.permutations * fence_pieces, all = fences_end + std::max(extent.filter_pieces, 1u);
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

StatusOr<bool> Sweeper::SweepPrefixes(const Job& job, KvBatch* batch) {
  for (; prefix_ < job.prefixes.size(); ++prefix_, from_.clear()) {
    const std::string& prefix = job.prefixes[prefix_];
    const auto it = kv_.NewIterator(false);
    for (it->Seek(std::max(prefix, from_)); it->Valid() && it->key().starts_with(prefix); it->Next()) {
      if (batch->count() >= keys_max_ || bytes_read_ >= kSweptBytesPerSlice) {
        from_ = it->key();
        return false;
      }
      batch->Delete(it->key());
      bytes_read_ += it->value().size();
    }
    QR_RETURN_IF_ERROR(it->status());
  }
  return true;
}

}  // namespace quadraft::store
