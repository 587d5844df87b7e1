#include "node/recovery/elastic_folder.h"

#include "node/shard/piece_joiner.h"
#include "node/shard/shards.h"

namespace quadraft::node {
namespace {

void ApplyRecordChanges(const std::vector<raft::Entry>& log, LogIndex applied,
                        txn::RecordTable* records) {
  PieceJoiner joiner;
  for (const raft::Entry& logged : log) {
    const raft::Entry entry = joiner.Join(logged);
    if (entry.index <= applied || entry.kind == raft::EntryKind::kConfiguration ||
        entry.payload == nullptr || !txn::IsRecordChanges(*entry.payload))
      continue;
    // The state refuses the same changes.
    const auto changes = txn::DecodeRecordChanges(*entry.payload);
    if (changes.ok()) records->Apply(*changes).IgnoreError();
  }
}

}  // namespace

StatusOr<FolderShards> ReadFolderShards(const Storage& storage,
                                        const std::map<GroupId, replica::RecoveredGroup>& logs) {
  const store::GraphState& system = storage.state(kSystemGroup);
  FolderShards shards{.records = system.records()};
  if (const auto log = logs.find(kSystemGroup); log != logs.end() && !storage.is_witness())
    ApplyRecordChanges(log->second.entries, system.applied_index(), &shards.records);
  QR_ASSIGN_OR_RETURN(shards.directory, placement::ReadDirectory(shards.records));
  if (!storage.elastic()) {
    shards.held = storage.shards();
    return shards;
  }
  for (const placement::ShardRow& row : shards.directory.shards) {
    if (storage.Holds(row.group))
      shards.held.push_back({row.id, row.group, row.buckets, row.epoch});
  }
  return shards;
}

}  // namespace quadraft::node
