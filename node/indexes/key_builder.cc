#include "node/indexes/key_builder.h"

#include <algorithm>
#include <utility>

#include "core/base/strings.h"
#include "node/cluster/cluster_metadata.h"
#include "node/indexes/index_records.h"
#include "node/shard/restore_mark.h"

namespace quadraft::node {
namespace {

constexpr size_t kBuildIdBytes = 8, kBuildSecretBytes = 16;
// An update without a login may see records that are one lease old. The rest allows for clocks that
// run at different rates.
constexpr Duration kAnnouncementTime = Shard::kOpenAccessLease * 3 / 2;
// A commit of the builder has at most so many entries, and a verification reads so many at once.
constexpr size_t kEntriesPerPartMax = 4096;

std::vector<txn::ReadPattern> PatternsOfKeys(const proto::KeyBuildRecord& build) {
  std::vector<txn::ReadPattern> patterns;
  for (const std::string& predicate : build.predicates())
    patterns.push_back({.predicate = rdf::Term::Iri(predicate)});
  return patterns;
}

}  // namespace

KeyBuilder::KeyBuilder(const FeatureContext& context)
    : context_(context),
      quads_(context),
      builds_(context, kKeyBuildRecords, DecodeKeyBuild,
              [](const Record& record) { return record.SerializeAsString(); }),
      indexes_(context.shards) {
  context.jobs.Add({.name = "key-indexes",
                    .what = "builds key indexes",
                    .wanted = [this] { return HasWork(); },
                    .step = [this](JobRun& run) { return Step(run); }});
}

Status KeyBuilder::CheckCanBuild() const {
  for (const Shards::Part& part : context_.shards.all()) {
    QR_RETURN_IF_ERROR(Annotate(context_.shards.CheckMajority(part.id),
                                "nothing was done: a key index needs all shards"));
  }
  return OkStatus();
}

void KeyBuilder::AddRetirement(uint64_t index_number, RecordChanges* changes) const {
  for (const auto& [id, build] : builds_.all()) {
    if (build.ok() && build->index_number() == index_number) changes->push_back(Retiring(id));
  }
}

txn::RecordChange KeyBuilder::Retiring(const std::string& id) const {
  Record build = builds_.all().at(id).value();
  build.set_state(Record::RETIRED);
  return builds_.Replacing(id, build);
}

std::optional<double> KeyBuilder::ProgressOf(uint64_t index_number) const {
  if (!indexes_.are_kept()) return std::nullopt;
  double progress = 0;
  for (const auto& [id, build] : builds_.all()) {
    if (!build.ok() || build->index_number() != index_number || !indexes_.IsLive(*build)) continue;
    progress = std::max(progress, static_cast<double>(build->next_bucket()) / kShardBucketCount);
  }
  return progress;
}

// An index has one build, and a second one while that replaces a build with stale entries.
KeyBuilder::Differences KeyBuilder::FindDifferences() const {
  Differences differences;
  const IndexRecords stored(context_.records());
  std::set<std::string>& kept = differences.kept;
  for (const StoredIndex& index : stored.in_all_datasets()) {
    if (index.definition.kind != search::IndexKind::kKey || !indexes_.are_kept()) continue;
    Record wanted;
    wanted.set_index_number(index.number);
    wanted.set_dataset(index.dataset);
    wanted.mutable_predicates()->Add(index.definition.predicates.begin(),
                                     index.definition.predicates.end());
    wanted.set_layout(indexes_.layout());
    const Catalog<Record>::Entries::value_type* newest_ready = nullptr;
    bool is_building = false;
    for (const auto& one : builds_.all()) {
      const StatusOr<Record>& build = one.second;
      if (!build.ok() || build->index_number() != index.number || !indexes_.IsLive(*build))
        continue;
      if (build->state() != Record::READY) {
        is_building = true;
        kept.insert(one.first);
      } else if (newest_ready == nullptr || newest_ready->second->ready_at() < build->ready_at()) {
        newest_ready = &one;
      }
    }
    if (newest_ready != nullptr) kept.insert(newest_ready->first);
    if (!is_building && (newest_ready == nullptr || newest_ready->second->has_stale_entries()))
      differences.missing.push_back(std::move(wanted));
  }
  for (const auto& [id, build] : builds_.all()) {
    if (build.ok() && build->state() != Record::RETIRED && !kept.contains(id))
      differences.obsolete.push_back(id);
  }
  return differences;
}

// Queries wait for a new build, whereas a retired one only takes space. A record that cannot be
// read may come from a later release, and stays as it is.
std::string KeyBuilder::NextBuild() const {
  std::string retired;
  for (const auto& [id, build] : builds_.all()) {
    if (!build.ok()) continue;
    if (build->state() == Record::RETIRED) {
      retired = id;
    } else if (build->state() != Record::READY) {
      return id;
    }
  }
  return retired;
}

bool KeyBuilder::HasWork() const {
  if (context_.records().SummaryOf(kIndexRecords) == txn::RecordSummary() ||
      context_.system.formats() < kFormatsWithKeyIndexes || context_.shards.awaits_directory() ||
      !CheckNotRestoring(context_.records()).ok())
    return false;
  const Differences differences = FindDifferences();
  return !differences.missing.empty() || !differences.obsolete.empty() || !NextBuild().empty();
}

Task<StatusOr<Duration>> KeyBuilder::Step(JobRun& run) {
  QR_CO_RETURN_IF_ERROR(co_await Reconcile());
  const std::string id = NextBuild();
  if (id.empty() || !run.goes_on()) co_return Duration(0);
  const StatusOr<Record> record = builds_.all().at(id);
  if (record->state() == Record::RETIRED) {
    QR_CO_RETURN_IF_ERROR(co_await Remove(id, run));
  } else if (record->state() == Record::ANNOUNCED) {
    QR_CO_RETURN_IF_ERROR(co_await Fence(PatternsOfKeys(*record)));
    QR_CO_RETURN_IF_ERROR(co_await Edit(id, [](Record* build) {
      if (build->state() == Record::ANNOUNCED) build->set_state(Record::FILLING);
    }));
  } else if (indexes_.IsLive(*record)) {
    QR_CO_RETURN_IF_ERROR(
        co_await FillNextShard(KeyBuild(id, *record, context_.shards.partitioner()), run));
  }
  co_return Duration(0);
}

Task<Status> KeyBuilder::Reconcile() {
  // Without an id, a restored copy of the cluster would have the same layout.
  QR_CO_RETURN_IF_ERROR(co_await EnsureClusterId(context_));
  RecordPlan plan = [this]() -> StatusOr<RecordChanges> {
    Differences differences = FindDifferences();
    RecordChanges changes;
    for (Record& build : differences.missing) {
      build.set_secret(context_.env.Secret(kBuildSecretBytes));
      const std::string id = HexEncode(context_.env.Secret(kBuildIdBytes));
      changes.push_back(builds_.Replacing(id, build));
    }
    for (const std::string& id : differences.obsolete) changes.push_back(Retiring(id));
    return changes;
  };
  co_return co_await ChangeRecords(context_, std::move(plan));
}

// Afterwards every update either follows the present records, or has committed what it writes of
// `awaited` below the next timestamp.
Task<Status> KeyBuilder::Fence(std::vector<txn::ReadPattern> awaited) {
  if (!indexes_.are_kept()) co_return OkStatus();
  co_await Sleep(context_.env.executor(), kAnnouncementTime);
  OptimisticCommit commit;
  commit.set_origin(Origin::kCluster);
  QR_CO_ASSIGN_OR_RETURN(commit.snapshot, co_await quads_.Now());
  // A read without a subject makes the commit a transaction, also in a cluster with one shard.
  const std::vector<txn::ReadPattern> fence = {{.graph = KeyFence().graph}};
  commit.reads = fence;
  commit.internal_writes.deletes.push_back(KeyFence());
  QR_CO_RETURN_IF_ERROR((co_await quads_.Commit(commit)).status());
  // A read waits for the prepared transactions that it concerns. The first waits until every leader
  // has the fence, and the second for the writes that passed before.
  const InternalQuads::Visitor ignore = [](const rdf::Quad&) { return OkStatus(); };
  for (const auto* const patterns : {&fence, &std::as_const(awaited)}) {
    QR_CO_ASSIGN_OR_RETURN(const Timestamp now, co_await quads_.Now());
    ChangesRequest request{.since = now.Previous(), .until = now, .patterns = *patterns};
    QR_CO_RETURN_IF_ERROR(co_await quads_.Visit(std::move(request), ignore));
  }
  co_return OkStatus();
}

Task<Status> KeyBuilder::VisitEntriesOf(const KeyBuild& build, ChangesRequest request,
                                        EntryVisitor visit) {
  std::vector<rdf::Quad> entries;
  const InternalQuads::BatchVisitor add = [&](std::vector<Toggle> batch) -> Task<StatusOr<bool>> {
    for (const Toggle& toggle : batch) {
      if (build.Covers(toggle.quad)) entries.push_back(build.EntryOf(toggle.quad));
      if (entries.size() < kEntriesPerPartMax) continue;
      Task<Status> visited = visit(std::exchange(entries, {}));
      QR_CO_RETURN_IF_ERROR(co_await std::move(visited));
    }
    co_return true;
  };
  // Only a read of a single pattern uses an index.
  for (const txn::ReadPattern& pattern : PatternsOfKeys(build.record())) {
    request.patterns.assign(1, pattern);
    QR_CO_RETURN_IF_ERROR((co_await quads_.VisitBatches(request, add)).status());
  }
  if (entries.empty()) co_return OkStatus();
  co_return co_await visit(std::move(entries));
}

// The commits validate no read, so they never hold updates up. A quad that is deleted between the
// read and the commit keeps its entry, which only makes a look-up ask that shard.
Task<Status> KeyBuilder::FillNextShard(KeyBuild build, JobRun& run) {
  const uint32_t first = build.record().next_bucket();
  const uint32_t end = context_.shards.OfBucket(first).buckets.end;
  ChangesRequest request{.from_nothing = true, .first_bucket = first, .end_bucket = end};
  QR_CO_ASSIGN_OR_RETURN(request.until, co_await quads_.Now());
  txn::RecordSummary checked;
  EntryVisitor insert = [&](std::vector<rdf::Quad> entries) -> Task<Status> {
    // The drop of a dataset leaves the retirement to this job, so the definitions count too.
    const txn::RecordSummary present = context_.records().SummaryOf(kIndexRecords);
    const bool has_changed = std::exchange(checked, present) != present;
    if (!run.goes_on() || !indexes_.IsLive(build.record()) ||
        (has_changed && !FindDifferences().kept.contains(build.id())))
      co_return Aborted("the build is no longer wanted here");
    OptimisticCommit commit;
    commit.internal_writes.inserts = std::move(entries);
    co_return (co_await quads_.Commit(commit)).status();
  };
  QR_CO_RETURN_IF_ERROR(co_await VisitEntriesOf(build, std::move(request), std::move(insert)));
  QR_CO_ASSIGN_OR_RETURN(const Timestamp filled, co_await quads_.Now());
  co_return co_await Edit(build.id(), [&](Record* record) {
    if (record->next_bucket() != first) return;
    record->set_next_bucket(end);
    if (end < kShardBucketCount) return;
    record->set_state(Record::READY);
    record->set_ready_at(filled.value());
  });
}

Task<Status> KeyBuilder::Remove(std::string id, JobRun& run) {
  const txn::ReadPattern entries{.graph = GraphOfKeyBuild(id)};
  QR_CO_RETURN_IF_ERROR(co_await Fence(std::vector<txn::ReadPattern>(1, entries)));
  QR_CO_ASSIGN_OR_RETURN(const Timestamp now, co_await quads_.Now());
  InternalQuads::Deletion deletion{.part_quads = kEntriesPerPartMax};
  deletion.commit.set_origin(Origin::kCluster);
  deletion.before_part = [&run] {
    return run.goes_on() ? OkStatus() : Aborted("another node goes on with the build");
  };
  QR_CO_RETURN_IF_ERROR(co_await quads_.DeleteInParts(QuadsAt(entries, now), std::move(deletion)));
  co_return co_await SetRecord(context_, builds_.NameOf(id), std::nullopt);
}

Task<Status> KeyBuilder::Edit(std::string id, std::function<void(Record*)> edit) {
  return builds_.Change(std::move(id), [edit = std::move(edit)](std::optional<Record>* record) {
    if (*record && (*record)->state() != Record::RETIRED) edit(&**record);
    return OkStatus();
  });
}

Task<StatusOr<proto::IndexVerification>> KeyBuilder::Verify(uint64_t index_number,
                                                            std::function<bool()> wanted) {
  if (!indexes_.are_kept()) {
    co_return FailedPrecondition(
        "nothing was compared: a classic cluster keeps only the definition of a key index; it is "
        "built once the cluster is elastic");
  }
  const std::shared_ptr<const KeyBuilds> builds = indexes_.InUse();
  const KeyBuild* build = nullptr;
  for (size_t i = 0; builds != nullptr && i < builds->size(); ++i) {
    const Record& record = (*builds)[i].record();
    if (record.index_number() == index_number && record.state() == Record::READY)
      build = &(*builds)[i];
  }
  if (build == nullptr) {
    co_return FailedPrecondition(
        "nothing was compared: the index is still being built, and no query uses it yet; "
        "`quadraft index list` shows how far it is, and `quadraft tasks` what it waits for");
  }
  proto::IndexVerification found;
  QR_CO_ASSIGN_OR_RETURN(const Timestamp now, co_await quads_.Now());
  uint64_t present = 0, all = 0;
  const auto counter = [&wanted](uint64_t* count) -> InternalQuads::Visitor {
    return [&wanted, count](const rdf::Quad&) {
      ++*count;
      return wanted() ? OkStatus() : absl::CancelledError("the client has left");
    };
  };
  EntryVisitor look_up = [&](std::vector<rdf::Quad> entries) -> Task<Status> {
    found.set_companions(found.companions() + entries.size());
    std::vector<txn::ReadPattern> patterns;
    patterns.reserve(entries.size());
    for (const rdf::Quad& entry : entries)
      patterns.push_back({entry.subject, entry.predicate, entry.object, entry.graph});
    co_return co_await quads_.Visit(QuadsAt(std::move(patterns), now), counter(&present));
  };
  ChangesRequest quads{.until = now, .from_nothing = true};
  QR_CO_RETURN_IF_ERROR(co_await VisitEntriesOf(*build, std::move(quads), std::move(look_up)));
  const txn::ReadPattern entries{.graph = GraphOfKeyBuild(build->id())};
  QR_CO_RETURN_IF_ERROR(co_await quads_.Visit(QuadsAt(entries, now), counter(&all)));
  // Updates may not have written the entries of a build that was retired before `now`.
  QR_CO_RETURN_IF_ERROR(co_await context_.Freshen("indexes"));
  const std::shared_ptr<const KeyBuilds> later = indexes_.InUse();
  if (later == nullptr || std::ranges::count(*later, build->id(), &KeyBuild::id) == 0)
    co_return Unavailable("the index was dropped or built again meanwhile; retry");
  found.set_damaged(found.companions() - present);
  found.set_stale_entries(all - present);
  if (found.damaged() == 0 && found.stale_entries() == 0) co_return found;
  QR_CO_RETURN_IF_ERROR(co_await Edit(build->id(), [&found](Record* record) {
    record->set_has_stale_entries(true);
    if (found.damaged() > 0) record->set_state(Record::RETIRED);
  }));
  co_return found;
}

}  // namespace quadraft::node
