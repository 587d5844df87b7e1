#include "node/recovery/misplaced_quads.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "core/env/overlay_env.h"
#include "core/placement/partitioner_records.h"
#include "node/cluster/shard_agreement.h"
#include "node/recovery/elastic_folder.h"
#include "node/shard/piece_joiner.h"
#include "node/shard/shards.h"
#include "node/shard/storage.h"

namespace quadraft::node {
namespace {

// Applies the entries that the state lacks. The commit index on disk lags, so all entries count.
Status ApplyLogTail(const std::vector<raft::Entry>& entries, store::GraphState* state) {
  PieceJoiner joiner;
  for (const raft::Entry& logged : entries) {
    const raft::Entry entry = joiner.Join(logged);
    if (entry.index != state->applied_index().Next()) continue;
    QR_RETURN_IF_ERROR(state->Apply({&entry, 1}).status());
  }
  return OkStatus();
}

// `rows` are all shards of the cluster, as `map` has them.
Status FindMisplacedIn(const Storage& storage, const std::vector<meta::ShardRow>& rows,
                       const ShardMap& map, size_t shard, Placement* placement) {
  const auto view = storage.state(rows[shard].group).WholeView();
  const auto scan = view->Scan({.permutation = store::Permutation::kSpog});
  store::ColumnBatch batch;
  const auto find = [&](TermId subject, TermId predicate) -> StatusOr<store::QuadBucket> {
    rdf::Quad quad;
    QR_ASSIGN_OR_RETURN(quad.subject, view->Lookup(subject));
    QR_ASSIGN_OR_RETURN(quad.predicate, view->Lookup(predicate));
    const uint32_t bucket = map.BucketOf(quad);
    const size_t owner = map.OfBucket(bucket);
    if (owner != shard && placement->examples.size() < Placement::kExamplesMax)
      placement->examples.push_back({std::move(quad.subject), rows[shard].id, rows[owner].id});
    return store::QuadBucket{bucket, map.partitioner().has_families()};
  };
  store::BucketMemo memo;
  while (true) {
    QR_ASSIGN_OR_RETURN(const size_t count, scan->Next(&batch));
    if (count == 0) return OkStatus();
    for (size_t row = 0; row < count; ++row) {
      QR_ASSIGN_OR_RETURN(const uint32_t bucket,
                          memo.Of(batch.columns[0][row], batch.columns[1][row], find));
      if (!rows[shard].buckets.Contains(bucket)) ++placement->misplaced;
    }
  }
}

}  // namespace

StatusOr<Placement> CheckPlacement(Env& env, NodeId id) {
  OverlayEnv overlay(env);
  // The log's tail stays in memory, because only this thread may use the overlay.
  constexpr size_t kNever = size_t{1} << 48;
  Storage::Options options{.id = id, .voters = {id}, .alone = true};
  options.state.index.recent_rows_max = options.state.recent_term_bytes_max = kNever;
  options.state.moved_from = kNever;
  QR_ASSIGN_OR_RETURN(const auto storage, Storage::Open(overlay, std::move(options)));
  auto recovered = storage->log().TakeRecovered();
  std::vector<meta::ShardRow> rows = storage->shards();
  Partitioner partitioner;
  if (storage->elastic()) {
    QR_ASSIGN_OR_RETURN(const FolderShards shards, ReadFolderShards(*storage, recovered));
    QR_ASSIGN_OR_RETURN(partitioner, placement::ReadPartitioner(shards.records));
    rows.clear();
    for (const placement::ShardRow& row : shards.directory.shards)
      rows.push_back({row.id, row.group, row.buckets, row.epoch});
  }
  Placement placement{.shards = static_cast<uint32_t>(rows.size())};
  if (!storage->elastic() && !storage->has_several()) {
    constexpr GroupId kGroup = meta::MetaData::kFirstGroup;
    const std::vector<raft::Entry>& entries = recovered[kGroup].entries;
    const bool several = IsOfSeveralShards(storage->state(kGroup)) ||
                         std::any_of(entries.begin(), entries.end(), [](const raft::Entry& entry) {
                           return IsOfSeveralShards(entry);
                         });
    if (several) return FolderLacksShards(id);
    return placement;
  }
  if (storage->is_witness() || rows.size() < 2) return placement;
  std::vector<uint32_t> begins;
  begins.reserve(rows.size());
  for (const meta::ShardRow& row : rows) begins.push_back(row.buckets.begin);
  const ShardMap map(std::move(begins), partitioner);
  for (size_t shard = 0; shard < map.size(); ++shard) {
    const GroupId group = rows[shard].group;
    if (!storage->Holds(group)) continue;
    QR_RETURN_IF_ERROR(ApplyLogTail(recovered[group].entries, &storage->state(group)));
    QR_RETURN_IF_ERROR(FindMisplacedIn(*storage, rows, map, shard, &placement));
  }
  return placement;
}

}  // namespace quadraft::node
