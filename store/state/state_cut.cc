#include "store/state/state_cut.h"

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/mutant.h"
#include "core/base/sim_points.h"
#include "store/runs/shared_runs.h"
#include "store/state/graph_state.h"
#include "store/state/term_collector.h"

namespace quadraft::store {
namespace {

// What one target takes of one source.
struct SourcePart {
  GraphState* state = nullptr;
  // The target reads the source's runs under this range. Like the range of a RangeCounter, it
  // reaches to the first or the last bucket, so the rows always agree with `sum`.
  BucketRange buckets = kAllBuckets;
  RangeSum sum;
};

// What a part takes of one run.
struct RunPart {
  BucketRange buckets;
  uint64_t rows = 0;
};

RangeSum WholeSumOf(const GraphMeta& meta) {
  return {meta.quad_count, meta.digest, meta.literal_bytes, meta.internal};
}

// Estimates how many of a source's rows belong to the part.
uint64_t RowsIn(const SourcePart& part, uint64_t rows) {
  const uint64_t quads = part.state->whole_content().quads;
  if (quads == 0) return rows;
  return static_cast<uint64_t>(static_cast<unsigned __int128>(rows) * part.sum.quads / quads);
}

std::optional<RunPart> PartOfRun(const StoredRun& run, const SourcePart& part) {
  const BucketRange own = run.share == nullptr ? kAllBuckets : run.share->buckets;
  if (!own.Overlaps(part.buckets)) return std::nullopt;
  const BucketRange both{std::max(own.begin, part.buckets.begin),
                         std::min(own.end, part.buckets.end)};
  return RunPart{both, both == own ? run.rows : std::max<uint64_t>(RowsIn(part, run.rows), 1)};
}

std::string Named(BucketRange range) { return StrCat("[", range.begin, ",", range.end, ")"); }

Status CheckSplitRanges(const CutSource& source, uint32_t bucket,
                        std::span<const CutTarget> targets) {
  const BucketRange lower{source.buckets.begin, bucket}, upper{bucket, source.buckets.end};
  if (lower.begin >= lower.end || upper.begin >= upper.end) {
    return InvalidArgument("the shard with the buckets ", Named(source.buckets),
                           " is frozen for a split at bucket ", bucket,
                           ", which does not lie inside of it");
  }
  for (const CutTarget& target : targets) {
    if (target.buckets == lower || target.buckets == upper) continue;
    return InvalidArgument("group ", target.group, " is to get the buckets ", Named(target.buckets),
                           ", but the halves of the split are ", Named(lower), " and ",
                           Named(upper));
  }
  if (targets.size() == 2 &&
      (targets[0].buckets == targets[1].buckets || targets[0].group == targets[1].group)) {
    return InvalidArgument("the two halves of a split need different groups and ranges");
  }
  return OkStatus();
}

Status CheckMergeRanges(const CutSource& lower, const CutSource& upper, const CutTarget& target) {
  if (lower.buckets.begin >= lower.buckets.end || lower.buckets.end != upper.buckets.begin ||
      upper.buckets.begin >= upper.buckets.end) {
    return InvalidArgument("the buckets ", Named(lower.buckets), " and ", Named(upper.buckets),
                           " are not neighbours, so their shards cannot be merged");
  }
  if (target.buckets == BucketRange{lower.buckets.begin, upper.buckets.end}) return OkStatus();
  return InvalidArgument("group ", target.group, " is to get the buckets ", Named(target.buckets),
                         ", but the merged shards have ", Named(lower.buckets), " and ",
                         Named(upper.buckets));
}

}  // namespace

class StateCut {
 public:
  // `sources` are one or two, in the order of their ranges.
  StateCut(std::vector<CutSource> sources, LogIndex grown_at)
      : sources_(std::move(sources)),
        grown_at_(grown_at),
        first_(*sources_.front().state),
        kv_(first_.kv_),
        frozen_(first_.frozen().value_or(Frozen())) {}

  Status Run(std::span<const CutTarget> targets);
  Status Copy(GroupId target);

 private:
  struct Plan {
    GroupId group;
    std::vector<SourcePart> parts;
    SideTables tables;
    Bequest bequest;
  };

  bool splits() const { return sources_.size() == 1; }
  Status CheckSource(const GraphState& state) const;
  Status MakeWayFor(GroupId group);
  StatusOr<Plan> PlanHalf(const CutTarget& target) const;
  StatusOr<Plan> PlanUnion(const CutTarget& target) const;
  Status Write(std::vector<Plan> plans);
  Status PutTarget(Plan* plan);
  StatusOr<SpaceId> AllocateSpace();
  Status PutRetired(const GraphMeta& target, Plan* plan);
  Status PutShares(const StoredRuns& runs, const SourcePart& part, RunName* next);

  const std::vector<CutSource> sources_;
  const LogIndex grown_at_;
  GraphState& first_;
  KvStore& kv_;
  const Frozen frozen_;
  KvBatch batch_;
  ShareChanges shares_{kv_, &batch_};
};

Status StateCut::Run(std::span<const CutTarget> targets) {
  for (const CutSource& source : sources_) QR_RETURN_IF_ERROR(CheckSource(*source.state));
  QR_RETURN_IF_ERROR(splits() ? CheckSplitRanges(sources_[0], frozen_.bucket, targets)
                              : CheckMergeRanges(sources_[0], sources_[1], targets[0]));
  std::vector<Plan> plans;
  for (const CutTarget& target : targets) {
    QR_RETURN_IF_ERROR(MakeWayFor(target.group));
    QR_ASSIGN_OR_RETURN(Plan plan, splits() ? PlanHalf(target) : PlanUnion(target));
    plans.push_back(std::move(plan));
  }
  return Write(std::move(plans));
}

Status StateCut::Copy(GroupId target) {
  QR_RETURN_IF_ERROR(first_.failed());
  QR_RETURN_IF_ERROR(MakeWayFor(target));
  Plan plan{.group = target, .tables = first_.tables().OwnedBy(TableOwner::kBuckets)};
  plan.parts.push_back({&first_, kAllBuckets, WholeSumOf(first_.meta_)});
  plan.bequest.content = first_.history_;
  plan.bequest.internal_content = first_.internal_history_;
  std::vector<Plan> plans;
  plans.push_back(std::move(plan));
  return Write(std::move(plans));
}

Status StateCut::Write(std::vector<Plan> plans) {
  for (const CutSource& source : sources_) {
    // A source that is durable has no recent rows, and this writes at most its applied index.
    GraphState& state = *source.state;
    QR_RETURN_IF_ERROR(state.Store(state.applied_index()));
    PutNextRun(state.meta_.space, state.index_->stored().next_run(), &batch_);
  }
  for (Plan& plan : plans) QR_RETURN_IF_ERROR(PutTarget(&plan));
  QR_RETURN_IF_ERROR(kv_.Write(&batch_, /*sync=*/false));
  for (Plan& plan : plans) first_.hand_over_.Bequeath(plan.group, std::move(plan.bequest));
  return OkStatus();
}

Status StateCut::CheckSource(const GraphState& state) const {
  QR_RETURN_IF_ERROR(state.failed());
  QR_RETURN_IF_ERROR(state.index_->failed());
  const std::string refusal = StrCat("group ", state.group_, " cannot be cut, because ");
  if (state.terms_ != first_.terms_) return InvalidArgument(refusal, "it is in another store");
  if (!state.options_.stamped) return FailedPrecondition(refusal, "it has no timestamps");
  const std::optional<Frozen>& frozen = state.frozen();
  if (!frozen) return FailedPrecondition(refusal, "it is not frozen");
  if (frozen->attempt != frozen_.attempt) {
    return FailedPrecondition(refusal, "it is frozen for attempt ", frozen->attempt, ", and group ",
                              first_.group_, " for attempt ", frozen_.attempt);
  }
  if ((frozen->bucket != 0) != splits())
    return InvalidArgument(refusal, "it is frozen for a ", splits() ? "merge" : "split");
  return OkStatus();
}

Status StateCut::MakeWayFor(GroupId group) {
  if (group == kDictionaryGroup) return InvalidArgument("the target of a cut needs a group");
  QR_ASSIGN_OR_RETURN(const std::optional<GraphMeta> there, ReadGraphMeta(kv_, group));
  if (!there) return OkStatus();
  if (there->applied_index != LogIndex{}) {
    return AlreadyExists("group ", group, " cannot be the target of a cut, because it has a state ",
                         "at index ", there->applied_index);
  }
  if (first_.budget_.IsOpen(group)) {
    return FailedPrecondition("group ", group,
                              " cannot be the target of a cut, because its state is open");
  }
  DisplaceState(group, *there, &batch_);
  return OkStatus();
}

StatusOr<StateCut::Plan> StateCut::PlanHalf(const CutTarget& target) const {
  SourcePart part{&first_, {frozen_.bucket, kShardBucketCount}, frozen_.upper};
  if (target.buckets.begin != frozen_.bucket) {
    part.buckets = {0, frozen_.bucket};
    part.sum = WholeSumOf(first_.meta_);
    part.sum.Subtract(frozen_.upper);
  }
  Plan plan{.group = target.group, .parts = {part}, .tables = first_.tables().Emptied()};
  for (SideTable* const table : plan.tables.all())
    QR_RETURN_IF_ERROR(table->TakeHalf(first_.tables(), {target.buckets, part.buckets, grown_at_}));
  // The source's history does not say which half a write has changed.
  plan.bequest.content.Reset(first_.newest());
  plan.bequest.internal_content.Reset(first_.newest());
  return plan;
}

StatusOr<StateCut::Plan> StateCut::PlanUnion(const CutTarget& target) const {
  const GraphState &lower = first_, &upper = *sources_.back().state;
  Plan plan{.group = target.group, .tables = first_.tables().Emptied()};
  for (const CutSource& source : sources_)
    plan.parts.push_back({source.state, kAllBuckets, WholeSumOf(source.state->meta_)});
  for (SideTable* const table : plan.tables.all())
    QR_RETURN_IF_ERROR(table->TakeUnion(lower.tables(), upper.tables()));
  plan.bequest.content = lower.history_;
  plan.bequest.content.Unite(upper.history_);
  plan.bequest.internal_content = lower.internal_history_;
  plan.bequest.internal_content.Unite(upper.internal_history_);
  return plan;
}

// A number that stays unused does no harm, so it is taken in a write of its own.
StatusOr<SpaceId> StateCut::AllocateSpace() {
  KvBatch allocation;
  QR_ASSIGN_OR_RETURN(const SpaceId space, AllocateSpaceIn(kv_, &allocation));
  QR_RETURN_IF_ERROR(kv_.Write(&allocation, /*sync=*/false));
  return space;
}

// The target gets a retired space of its own for each one of its sources, made of shares too. Two
// sources share one for the same timestamps, or each split and merge would double their number.
Status StateCut::PutRetired(const GraphMeta& target, Plan* plan) {
  RetiredSpaces& all = plan->bequest.retired;
  all = {.present_from = Timestamp(UINT64_MAX), .present_horizon = target.horizon};
  for (const SourcePart& part : plan->parts) {
    all.oldest = std::max(all.oldest, part.state->OldestKept());
    all.present_from = std::min(all.present_from, part.state->retention_.present_from());
  }
  // The next run of each space that has only the lower source's shares so far.
  std::multimap<std::pair<Timestamp, Timestamp>, RunName> unpaired;
  for (const SourcePart& part : plan->parts) {
    const bool is_lower = &part == &plan->parts.front();
    for (const RetiredSpace& space : part.state->retention_.retired()) {
      if (space.until < all.oldest) continue;
      const std::pair served(space.from, space.until);
      RunName next{0, 1};
      if (!is_lower && unpaired.contains(served)) {
        next = unpaired.extract(served).mapped();
      } else {
        QR_ASSIGN_OR_RETURN(next.space, AllocateSpace());
        batch_.Put(OldSpaceKey(plan->group, next.space), {});
        all.spaces.push_back({.space = next.space, .from = space.from, .until = space.until});
      }
      QR_RETURN_IF_ERROR(PutShares(space.runs->stored, part, &next));
      if (is_lower) unpaired.emplace(served, next);
    }
  }
  std::ranges::stable_sort(all.spaces, {}, &RetiredSpace::until);
  if (first_.retention_.lasting()) PutRetiredSpaces(target.space, all, &batch_);
  return OkStatus();
}

Status StateCut::PutTarget(Plan* plan) {
  GraphMeta meta{.applied_index = LogIndex(1), .applied_term = RaftTerm(1)};
  QR_ASSIGN_OR_RETURN(meta.space, AllocateSpace());
  RangeSum sum;
  RunName next{meta.space, 1};
  for (const SourcePart& part : plan->parts) {
    sum.Add(part.sum);
    meta.horizon = std::max(meta.horizon, part.state->horizon());
    QR_RETURN_IF_ERROR(PutShares(part.state->index_->stored().runs(), part, &next));
  }
  if (QR_MUTANT("merge-keeps-lower-horizon")) {
    for (const SourcePart& part : plan->parts)
      meta.horizon = std::min(meta.horizon, part.state->horizon());
  }
  QR_RETURN_IF_ERROR(PutRetired(meta, plan));
  meta.quad_count = sum.quads;
  meta.digest = sum.digest;
  meta.internal = sum.internal;
  meta.literal_bytes = first_.layout() == Layout::kDense ? sum.literal_bytes : 0;
  plan->tables.Summarize(&meta);
  plan->tables.PutAll(meta.space, &batch_);
  PutGraphMeta(plan->group, meta, &batch_);
  plan->bequest.space = meta.space;
  plan->bequest.versions_kept = first_.retention_.history();
  return OkStatus();
}

// A run's description is copied as it is stored, because it may have a format that is only read.
Status StateCut::PutShares(const StoredRuns& runs, const SourcePart& part, RunName* next) {
  for (const auto& run : runs) {
    const std::optional<RunPart> taken = PartOfRun(*run, part);
    if (!taken || (IsInternal(*run) && QR_MUTANT("cut-drops-internal"))) continue;
    ShareMeta meta{.whole = {run->space, run->id}};
    QR_ASSIGN_OR_RETURN(const bool found, kv_.Get(RunKey(run->space, run->id), &meta.whole_meta));
    if (!found) return DataLoss("index: run ", run->id, " of space ", run->space, " is missing");
    SIM_SOMETIMES(run->share != nullptr, "shared-run-cut-again");
    if (run->share != nullptr) {
      const std::string stored = std::move(meta.whole_meta);
      QR_ASSIGN_OR_RETURN(meta, DecodeShareMeta(stored));
    }
    meta.buckets = taken->buckets;
    meta.rows = taken->rows;
    QR_RETURN_IF_ERROR(shares_.Add(*next, meta));
    ++next->run;
    first_.shared_runs_->Remember(*run);
  }
  return OkStatus();
}

Status CutStates(std::span<const CutSource> sources, std::span<const CutTarget> targets,
                 LogIndex grown_at) {
  const bool splits = sources.size() == 1 && (targets.size() == 1 || targets.size() == 2);
  const bool merges = sources.size() == 2 && targets.size() == 1;
  if (!splits && !merges) {
    return InvalidArgument("a cut of ", sources.size(), " shards into ", targets.size(),
                           " is neither a split nor a merge");
  }
  const GraphState *const first = sources.front().state, *const last = sources.back().state;
  if (first == nullptr || last == nullptr || (merges && first == last))
    return InvalidArgument("each source of a cut needs a state of its own");
  std::vector<CutSource> ordered(sources.begin(), sources.end());
  if (ordered.back().buckets < ordered.front().buckets) std::swap(ordered.front(), ordered.back());
  return StateCut(std::move(ordered), grown_at).Run(targets);
}

Status CopyState(GraphState& source, GroupId target) {
  return StateCut({{&source, kAllBuckets}}, LogIndex()).Copy(target);
}

Status GraphState::TakeBequest() {
  for (GraphState* const source : budget_.collector().states()) {
    std::optional<Bequest> bequest = source->hand_over_.TakeBequest(group_, meta_.space);
    if (!bequest) continue;
    history_ = std::move(bequest->content);
    internal_history_ = std::move(bequest->internal_content);
    if (retention_.retired().empty())
      QR_RETURN_IF_ERROR(retention_.Open(std::move(bequest->retired)));
    retention_.KeepFor(bequest->versions_kept);
  }
  return OkStatus();
}

}  // namespace quadraft::store
