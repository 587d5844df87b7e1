#include "store/state/snapshot_intake.h"

#include <algorithm>
#include <iterator>
#include <list>
#include <string>
#include <utility>
#include <vector>

#include "core/base/check.h"
#include "core/base/mutant.h"
#include "core/base/sim_points.h"
#include "store/state/quad_writer.h"
#include "store/state/write_set_applier.h"

namespace quadraft::store {
namespace {

// A batch of long literals ends at this size, which is that of a load's batch.
constexpr size_t kBatchBytesTarget = 4u << 20;
constexpr size_t kTermsPerSearchJob = 4096;
// The loop writes a batch of this many quads in about a millisecond.
constexpr size_t kShortBatchQuads = 512;

}  // namespace

struct SnapshotIntake::Chunk {
  explicit Chunk(const QuadChunk& chunk)
      : number(chunk.number),
        through(chunk.through),
        since(chunk.since),
        writes(chunk.writes),
        toggles(chunk.toggles),
        applier(writes) {}

  const uint64_t number;
  const std::optional<Place> through;
  const std::optional<Timestamp> since;
  const std::string writes, toggles;
  WriteSetApplier applier;
};

struct SnapshotIntake::Batch {
  std::list<Chunk> chunks;
  size_t quads = 0, bytes = 0;
  // These will be the sums of the staging place. A fold may record the present ones meanwhile.
  GraphMeta meta;
  std::unique_ptr<QuadWriter> writer;
  bool decided = false;
};

SnapshotIntake::SnapshotIntake(Parts parts)
    : parts_(std::move(parts)),
      search_jobs_(parts_.kv.env().executor(), [this] { OnJobsEnded(); }),
      decision_job_(parts_.kv.env().executor(), [this] { OnJobsEnded(); }) {}

SnapshotIntake::~SnapshotIntake() { advancing_ = true; }

Status SnapshotIntake::Add(const QuadChunk& chunk, bool alone) {
  QR_RETURN_IF_ERROR(failed_);
  if (gathering_ == nullptr) gathering_ = std::make_unique<Batch>();
  const WriteSetApplier& applier = gathering_->chunks.emplace_back(chunk).applier;
  const txn::WriteSetParts& writes = applier.writes();
  if (applier.clear() || (!chunk.through && !writes.deletes.empty()))
    return failed_ = DataLoss("snapshot chunk: deletes");
  QR_RETURN_IF_ERROR(failed_ = applier.malformed());
  const bool small_batch = SIM_MAYBE("small-snapshot-batch");
  gathers_ |= quads_ >= kBulkRunRows || small_batch;
  const size_t quads = writes.deletes.size() + writes.inserts.size();
  quads_ += quads;
  gathering_->quads += quads;
  gathering_->bytes += chunk.writes.size() + chunk.toggles.size();
  if (alone ? gathering_->quads <= kShortBatchQuads && !busy() && !small_batch : !gathers_)
    return Drain();
  // A sender that finds no quads may take long to fill the batch.
  const bool full = gathering_->quads >= kBulkRunRows || gathering_->bytes >= kBatchBytesTarget ||
                    quads == 0 || small_batch || alone;
  if (!full) return OkStatus();
  return Advance(searching_ == nullptr ? Mode::kIfReady : Mode::kWaiting, std::move(gathering_));
}

Status SnapshotIntake::Drain() {
  while (failed_.ok() && (gathering_ != nullptr || searching_ != nullptr || deciding_ != nullptr))
    QR_RETURN_IF_ERROR(Advance(Mode::kWithoutWorkers, std::move(gathering_)));
  return failed_;
}

void SnapshotIntake::OnJobsEnded() {
  if (advancing_ || !failed_.ok()) return;
  const WorkBudget::Slice slice(*parts_.kv.budget(), parts_.account);
  // The next call of Add or Drain returns the error.
  Advance(Mode::kIfReady, nullptr).IgnoreError();
}

Status SnapshotIntake::Advance(Mode mode, std::unique_ptr<Batch> gathered) {
  advancing_ = true;
  failed_ = TakeSteps(mode, std::move(gathered));
  if (!failed_.ok()) {
    search_jobs_.Join().IgnoreError();
    decision_job_.Join().IgnoreError();
    searching_.reset();
    deciding_.reset();
  }
  advancing_ = false;
  return failed_;
}

// A batch gets its ids only when the one before is written. Its writer then knows which terms are
// new to the index, and finds any quad that a resumed stream repeats.
Status SnapshotIntake::TakeSteps(Mode mode, std::unique_ptr<Batch> gathered) {
  QR_RETURN_IF_ERROR(parts_.check());
  const bool waits = mode != Mode::kIfReady, offloads = mode != Mode::kWithoutWorkers;
  const bool writes = deciding_ != nullptr && (waits || !decision_job_.busy());
  if (writes) {
    QR_RETURN_IF_ERROR(decision_job_.Join());
    QR_RETURN_IF_ERROR(Write(std::exchange(deciding_, nullptr).get()));
  }
  if (deciding_ == nullptr && searching_ != nullptr && (waits || !search_jobs_.busy())) {
    QR_RETURN_IF_ERROR(search_jobs_.Join());
    deciding_ = std::move(searching_);
    QR_RETURN_IF_ERROR(GiveIds(deciding_.get()));
    if (offloads) {
      deciding_->writer->Detach();
      decision_job_.Start({[this, batch = deciding_.get()] { return Decide(batch); }});
    }
  }
  if (gathered != nullptr) {
    QR_CHECK(searching_ == nullptr);
    searching_ = std::move(gathered);
    std::vector<OffloadedSteps::Job> jobs;
    for (Chunk& chunk : searching_->chunks) {
      if (offloads)
        std::ranges::move(chunk.applier.SearchJobs(parts_.terms, kTermsPerSearchJob),
                          std::back_inserter(jobs));
    }
    // Without a job, nothing else would move the batch on.
    if (offloads && jobs.empty()) jobs.emplace_back(OkStatus);
    search_jobs_.Start(std::move(jobs));
  }
  return writes ? parts_.fold() : OkStatus();
}

Status SnapshotIntake::GiveIds(Batch* batch) {
  batch->meta = parts_.staging->meta;
  batch->writer =
      std::make_unique<QuadWriter>(parts_.kv, parts_.terms, *parts_.staging->index, &batch->meta);
  for (Chunk& chunk : batch->chunks) {
    QR_RETURN_IF_ERROR(chunk.applier.LookUpTerms(
        batch->writer.get(), chunk.since.value_or(parts_.at), chunk.since.has_value()));
    QR_RETURN_IF_ERROR(chunk.applier.malformed());
  }
  return OkStatus();
}

Status SnapshotIntake::Decide(Batch* batch) const {
  batch->decided = true;
  batch->writer->Reserve(batch->quads);
  for (Chunk& chunk : batch->chunks) {
    WriteSetApplier& applier = chunk.applier;
    QR_RETURN_IF_ERROR(chunk.since ? SetVersions(*chunk.since, &chunk, batch)
                                   : applier.Step(batch->writer.get(), parts_.at, SIZE_MAX));
    if (!chunk.through &&
        applier.inserted() + applier.internal_inserted() != applier.writes().inserts.size())
      return DataLoss("snapshot: chunk ", chunk.number, " holds a quad twice");
  }
  batch->writer->Sort();
  return OkStatus();
}

Status SnapshotIntake::SetVersions(Timestamp since, Chunk* chunk, Batch* batch) const {
  // A state that was restored has its rows at timestamp 1 before anything is written.
  const uint64_t last = std::max<uint64_t>(parts_.times.last.value(), 1);
  std::string_view encoded = chunk->toggles;
  Toggles toggles;
  const auto next = [&]() -> StatusOr<std::span<const uint64_t>> {
    if (!GetToggles(&encoded, since, &toggles))
      return DataLoss("snapshot chunk: malformed timestamps");
    if (!toggles.empty() && toggles.back() > last)
      return DataLoss("snapshot: a row at ", toggles.back(), ", above the last timestamp ", last);
    if (!parts_.stamped && !toggles.empty() && QR_MUTANT("snapshot-seen-too-late"))
      toggles.back() = last + 1;
    return std::span<const uint64_t>(toggles);
  };
  QR_RETURN_IF_ERROR(chunk->applier.SetVersions(batch->writer.get(), since, next));
  return encoded.empty() ? OkStatus() : DataLoss("snapshot chunk: malformed timestamps");
}

Status SnapshotIntake::Write(Batch* batch) {
  SIM_SOMETIMES(batch->decided, "snapshot-batch-from-worker");
  if (!batch->decided) QR_RETURN_IF_ERROR(Decide(batch));
  batch->writer->Write();
  SnapshotStaging& staging = *parts_.staging;
  staging.meta = batch->meta;
  for (const Chunk& chunk : batch->chunks) {
    if (chunk.through)
      AdvanceBase(&staging.base, *chunk.through, parts_.index,
                  parts_.stamped ? parts_.times : BaseTimes());
  }
  return OkStatus();
}

}  // namespace quadraft::store
