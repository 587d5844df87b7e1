#include "store/conversion/conversion.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "core/base/mutant.h"
#include "core/base/sim_points.h"
#include "core/env/disk_room.h"
#include "store/conversion/conversion_rows.h"
#include "store/conversion/conversion_terms.h"
#include "store/kv/layout.h"
#include "store/runs/reclaimer.h"
#include "store/runs/shared_runs.h"
#include "store/runs/sweeper.h"
#include "store/state/graph_meta.h"
#include "store/state/graph_state.h"
#include "store/state/retired_spaces.h"

namespace quadraft::store {
namespace {

// At its peak the copy takes this much for each row and each term, on top of the terms' text. That
// includes the runs that merges have replaced and that LevelDB has not dropped yet.
constexpr uint64_t kPeakBytesPerRow = 64;
constexpr uint64_t kPeakBytesPerTerm = 24;
// The relative times that it takes to write a term, to write a row, and to check a row.
constexpr uint64_t kTermWork = 2, kWrittenRowWork = 4, kCheckedRowWork = 1;
constexpr uint32_t kWholePermille = 1000;

struct OldGroup {
  GroupId id;
  GraphMeta meta;
  uint64_t rows = 0;
  // Their rows are copied too, and count in `rows`.
  RetiredSpaces retired = {};
};

StatusOr<uint64_t> StoredRowsIn(const KvStore& kv, SpaceId space) {
  uint64_t rows = 0;
  const std::string prefix = SpacePrefix(kRunKind, space);
  const auto it = kv.NewIterator();
  for (it->Seek(prefix); it->Valid() && it->key().starts_with(prefix); it->Next()) {
    if (IsShareMeta(it->value())) {
      QR_ASSIGN_OR_RETURN(const ShareMeta share, DecodeShareMeta(it->value()));
      rows += share.rows;
      continue;
    }
    StoredRun run;
    QR_RETURN_IF_ERROR(DecodeRunMeta(it->value(), kQuadShape, &run));
    rows += run.rows;
  }
  QR_RETURN_IF_ERROR(it->status());
  return rows;
}

StatusOr<std::vector<OldGroup>> ReadOldGroups(const KvStore& kv) {
  QR_ASSIGN_OR_RETURN(const std::vector<GroupId> ids, GraphState::GroupsIn(kv));
  std::vector<OldGroup> groups;
  for (const GroupId id : ids) {
    std::string value;
    QR_RETURN_IF_ERROR(kv.Get(GroupKey(id), &value).status());
    QR_ASSIGN_OR_RETURN(GraphMeta meta, DecodeGraphMeta(value));
    if (!meta.has_runs) return FailedPrecondition("group ", id, " must be opened once first");
    QR_ASSIGN_OR_RETURN(meta.open_pieces, ReadOpenPieces(kv, id));
    QR_ASSIGN_OR_RETURN(uint64_t rows, StoredRowsIn(kv, meta.space));
    QR_ASSIGN_OR_RETURN(RetiredSpaces retired, ReadRetiredSpaces(kv, meta.space));
    for (const RetiredSpace& space : retired.spaces) {
      QR_ASSIGN_OR_RETURN(const uint64_t more, StoredRowsIn(kv, space.space));
      // Each of its quads gets a row that ends it.
      rows += 2 * more;
    }
    groups.push_back({id, std::move(meta), rows, std::move(retired)});
  }
  return groups;
}

uint64_t BytesOfKind(const KvStore& kv, char kind) {
  return kv.ApproximateBytes(std::string(1, kind), std::string(1, static_cast<char>(kind + 1)));
}

StatusOr<uint64_t> PeakBytesOfCopy(const KvStore& kv) {
  QR_ASSIGN_OR_RETURN(const std::vector<OldGroup> groups, ReadOldGroups(kv));
  QR_ASSIGN_OR_RETURN(const uint64_t terms, TermConversion::NextSequenceIn(kv));
  uint64_t bytes = terms * kPeakBytesPerTerm;
  for (const OldGroup& group : groups) bytes += group.rows * kPeakBytesPerRow;
  for (const char kind : {kTermBlockKind, kTermKind, kSessionKind, kTransactionKind, kRecordKind})
    bytes += BytesOfKind(kv, kind);
  return bytes;
}

uint64_t WholeMegabytes(uint64_t bytes) { return (bytes + (1u << 20) - 1) >> 20; }

// The markers of what was staged stay, so that the sweeper removes it.
Status DropStagedSnapshot(KvStore& kv, const OldGroup& group) {
  KvBatch batch;
  batch.Delete(StagingKey(group.id));
  const std::string prefix = SpacePrefix(kStagedRunKind, group.meta.space);
  const auto it = kv.NewIterator();
  for (it->Seek(prefix); it->Valid() && it->key().starts_with(prefix); it->Next())
    batch.Delete(it->key());
  QR_RETURN_IF_ERROR(it->status());
  return kv.Write(&batch, /*sync=*/false);
}

}  // namespace

class Conversion::Work {
 public:
  Work(KvStore& kv, const Options& options) : kv_(kv), options_(options), reclaimer_(kv) {}

  Status Begin();
  StatusOr<bool> Step();
  Progress progress() const;

 private:
  enum class Stage : uint8_t { kSweep, kTerms, kGroups, kDone };

  Status StartSweeper(GroupId group);
  Status AwaitSweepers();
  Status ConvertTerms();
  Status ConvertGroup();
  Status Switch();

  KvStore& kv_;
  const Options options_;
  Stage stage_ = Stage::kSweep;
  std::vector<OldGroup> groups_;
  // The new states of the first groups, which are complete.
  std::vector<GraphMeta> converted_;
  uint64_t work_total_ = 0, work_of_converted_ = 0;
  // Each of the following members may depend on those before it.
  Reclaimer reclaimer_;
  std::map<GroupId, Sweeper> sweepers_;
  std::unique_ptr<TermConversion> terms_;
  std::unique_ptr<GroupConversion> group_;
};

Status Conversion::Work::Begin() {
  QR_ASSIGN_OR_RETURN(const Layout layout, ReadLayout(kv_));
  if (layout != Layout::kBucketed) return FailedPrecondition("the store is dense already");
  QR_ASSIGN_OR_RETURN(groups_, ReadOldGroups(kv_));
  QR_ASSIGN_OR_RETURN(const uint64_t terms, TermConversion::NextSequenceIn(kv_));
  work_total_ = terms * kTermWork;
  for (const OldGroup& group : groups_) {
    work_total_ += group.rows * (kWrittenRowWork + kCheckedRowWork);
    QR_RETURN_IF_ERROR(DropStagedSnapshot(kv_, group));
    QR_RETURN_IF_ERROR(StartSweeper(group.id));
    for (const RetiredSpace& space : group.retired.spaces) sweepers_.at(group.id).Keep(space.space);
  }
  return StartSweeper(kDictionaryGroup);
}

Status Conversion::Work::StartSweeper(GroupId group) {
  const auto reclaim = [this] { reclaimer_.Look(); };
  return sweepers_.try_emplace(group, kv_, group, reclaim).first->second.Resume({});
}

StatusOr<bool> Conversion::Work::Step() {
  if (stage_ == Stage::kDone) return true;
  if (kv_.waits_for_space() || RoomOn(kv_.env().disk()) != DiskRoom::kAmple) {
    return ResourceExhausted("the disk filled up when ", progress().permille / 10,
                             " % of the conversion was done; free some space and restart the node");
  }
  if (terms_ != nullptr) QR_RETURN_IF_ERROR(terms_->failed());
  if (kv_.lags()) return false;
  if (stage_ == Stage::kSweep) {
    QR_RETURN_IF_ERROR(AwaitSweepers());
  } else if (stage_ == Stage::kTerms) {
    QR_RETURN_IF_ERROR(ConvertTerms());
  } else {
    QR_RETURN_IF_ERROR(converted_.size() < groups_.size() ? ConvertGroup() : Switch());
  }
  return stage_ == Stage::kDone;
}

Status Conversion::Work::AwaitSweepers() {
  const auto idle = [](const auto& sweeper) { return sweeper.second.idle(); };
  if (!std::ranges::all_of(sweepers_, idle)) return OkStatus();
  // A sweeper gives up silently after an error of the store.
  std::string unused;
  QR_ASSIGN_OR_RETURN(const bool left,
                      kv_.Get(OldSpaceKey(kDictionaryGroup, kDenseDictionarySpace), &unused));
  if (left) {
    return Aborted(
        "an error of the disk has kept the node from removing an interrupted "
        "conversion; restart it");
  }
  QR_ASSIGN_OR_RETURN(
      terms_, TermConversion::Begin(kv_, options_.dictionary, sweepers_.at(kDictionaryGroup)));
  stage_ = Stage::kTerms;
  return OkStatus();
}

Status Conversion::Work::ConvertTerms() {
  QR_ASSIGN_OR_RETURN(const bool done, terms_->Step(options_.items_per_step));
  if (!done) return OkStatus();
  stage_ = Stage::kGroups;
  if (!QR_MUTANT("conversion-switches-early")) return OkStatus();
  KvBatch batch;
  terms_->PutSwitch(&batch);
  return kv_.Write(&batch, /*sync=*/true);
}

Status Conversion::Work::ConvertGroup() {
  const OldGroup& old = groups_[converted_.size()];
  if (group_ == nullptr) {
    QuadIndex::Options index = options_.index;
    index.shared_runs = std::make_shared<SharedRuns>(
        [&bucketed = terms_->bucketed(), partitioner = terms_->bucketed().PartitionerOf(old.id)](
            TermId subject, TermId predicate) {
          return bucketed.BucketOfQuad(partitioner, subject, predicate);
        });
    QR_ASSIGN_OR_RETURN(group_, GroupConversion::Begin(kv_, old.id, old.meta, std::move(index),
                                                       terms_->dense(), sweepers_.at(old.id)));
  }
  const StatusOr<bool> done = group_->Step(options_.items_per_step);
  if (!done.ok()) return Annotate(done.status(), StrCat("group ", old.id));
  if (!*done) return OkStatus();
  converted_.push_back(group_->meta());
  work_of_converted_ += old.rows * (kWrittenRowWork + kCheckedRowWork);
  // The group's state goes on with the merges that end here.
  group_.reset();
  return OkStatus();
}

// A crash loses only a suffix of the batches, so this one survives only together with the copy.
Status Conversion::Work::Switch() {
  KvBatch batch;
  terms_->PutSwitch(&batch);
  for (size_t i = 0; i < groups_.size(); ++i) {
    PutGraphMeta(groups_[i].id, converted_[i], &batch);
    batch.Delete(OldSpaceKey(groups_[i].id, converted_[i].space));
    batch.Put(OldSpaceKey(groups_[i].id, groups_[i].meta.space), {});
  }
  QR_RETURN_IF_ERROR(kv_.Write(&batch, /*sync=*/false));
  // On a full disk the batch waits for space, and the log has all that a crash would take.
  const Status synced = kv_.Sync();
  if (!absl::IsResourceExhausted(synced)) QR_RETURN_IF_ERROR(synced);
  SIM_SOMETIMES(true, "store-converted");
  stage_ = Stage::kDone;
  return OkStatus();
}

Conversion::Progress Conversion::Work::progress() const {
  if (stage_ == Stage::kSweep) return {.stage = "preparing", .permille = 0};
  if (stage_ == Stage::kDone) return {.stage = "done", .permille = kWholePermille};
  uint64_t work = terms_->sequences_written() * kTermWork + work_of_converted_;
  if (group_ != nullptr)
    work += group_->rows_written() * kWrittenRowWork + group_->rows_checked() * kCheckedRowWork;
  const uint64_t permille = work * kWholePermille / std::max<uint64_t>(work_total_, 1);
  return {.stage = stage_ == Stage::kTerms ? "rewriting the terms" : "rewriting the quads",
          .permille = static_cast<uint32_t>(std::min<uint64_t>(permille, kWholePermille - 1))};
}

Conversion::Conversion(std::unique_ptr<Work> work) : work_(std::move(work)) {}
Conversion::~Conversion() = default;

// The disk must stay ample, or merges would wait and the node would refuse inserts afterwards. If
// the store cannot be read, the conversion reports that.
Status Conversion::CheckRoom(const KvStore& kv) {
  const StatusOr<DiskSpace> space = SpaceOn(kv.env().disk());
  const StatusOr<uint64_t> copy = PeakBytesOfCopy(kv);
  if (!space.ok() || !copy.ok()) return OkStatus();
  const uint64_t needed = *copy + 2 * ReserveFor(space->total_bytes);
  const uint64_t left = space->free_bytes + space->reserve_bytes;
  if (left >= needed) return OkStatus();
  return ResourceExhausted("the conversion needs ", WholeMegabytes(needed - left),
                           " MB more on the disk, where ", space->free_bytes >> 20,
                           " MB are free; free that much and restart the node");
}

StatusOr<std::unique_ptr<Conversion>> Conversion::Begin(KvStore& kv, const Options& options) {
  if (options.items_per_step == 0) return InvalidArgument("a step must handle at least one item");
  auto work = std::make_unique<Work>(kv, options);
  QR_RETURN_IF_ERROR(work->Begin());
  return std::unique_ptr<Conversion>(new Conversion(std::move(work)));
}

StatusOr<bool> Conversion::Step() { return work_->Step(); }
Conversion::Progress Conversion::progress() const { return work_->progress(); }

}  // namespace quadraft::store
