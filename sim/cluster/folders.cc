#include "sim/cluster/folders.h"

#include <optional>
#include <string>
#include <utility>

#include "core/base/task.h"
#include "core/replica/identity.h"
#include "node/backup/reshard.h"
#include "node/backup/restore.h"
#include "node/recovery/quorum_loss_recovery.h"
#include "node/shard/storage.h"
#include "sim/cluster/cluster_keys.h"
#include "sim/cluster/run_on_scratch.h"
#include "sim/cluster/server_set.h"
#include "store/backup/record.h"
#include "store/state/snapshot_chunk.h"

namespace quadraft::sim {
namespace {

constexpr RaftTerm kAgedTerm{1};

Task<Status> SyncLogOf(node::Storage* storage) {
  co_return co_await Callback<Status>([&](auto done) { storage->log().Sync(std::move(done)); });
}

Status InstallEmptyState(store::GraphState& state, const raft::AppliedConfiguration& members) {
  QR_ASSIGN_OR_RETURN(const auto writer, state.BeginSnapshot(members.index, kAgedTerm, members));
  const store::SnapshotEnd end{.index = members.index, .term = kAgedTerm};
  QR_RETURN_IF_ERROR(writer->AddChunk(store::EncodeSnapshotChunk({0, end})));
  return writer->Commit();
}

StatusOr<SimDisk::Image> AgedFolder(NodeId node, const raft::Configuration& members,
                                    uint32_t shards, LogIndex index, uint64_t seed) {
  ScratchEnv env(seed);
  QR_ASSIGN_OR_RETURN(const auto storage,
                      node::Storage::Open(env, {.id = node,
                                                .shards = shards,
                                                .voters = members.voters(),
                                                .kv = store::KvOptions::Small()}));
  const raft::AppliedConfiguration applied{index, raft::EncodeConfiguration(members)};
  for (const meta::ShardRow& shard : storage->shards()) {
    store::GraphState& state = storage->state(shard.group);
    QR_RETURN_IF_ERROR(InstallEmptyState(state, applied));
    QR_RETURN_IF_ERROR(node::BeginLogBehind(shard.group, &state, &storage->log()));
  }
  QR_RETURN_IF_ERROR(RunOnScratch(env, SyncLogOf(storage.get())));
  const replica::Identity identity{
      .disk = members.ContactOf(node).disk, .admitted = true, .founders = members.state().contacts};
  QR_RETURN_IF_ERROR(
      replica::WriteIdentity(env.disk(), "log", std::string(storage->identity_file()), identity));
  return env.sim_disk().TakeImage();
}

Status AddBackupRecords(std::string_view backup, node::Restore* restore) {
  store::BackupRecord record;
  while (!backup.empty()) {
    QR_ASSIGN_OR_RETURN(const bool whole, store::GetBackupRecord(&backup, &record));
    if (!whole) return DataLoss("the backup ends within a record");
    QR_RETURN_IF_ERROR(restore->Add(record));
  }
  return OkStatus();
}

}  // namespace

StatusOr<std::map<NodeId, SimDisk::Image>> AgedFolders(const std::vector<NodeId>& founders,
                                                       uint32_t shards, LogIndex index,
                                                       uint64_t seed) {
  Random random(seed, "sim/aged-folders");
  raft::ConfigurationState state = raft::Configuration(founders).state();
  for (const NodeId node : founders) {
    state.contacts[node] = {.address = ServerSet::PeerAddress(node), .disk = random.Next() | 1};
  }
  QR_ASSIGN_OR_RETURN(const auto members, raft::Configuration::Restore(std::move(state)));
  std::map<NodeId, SimDisk::Image> folders;
  for (const NodeId node : founders) {
    QR_ASSIGN_OR_RETURN(folders[node], AgedFolder(node, members, shards, index, random.Next()));
  }
  return folders;
}

StatusOr<SimDisk::Image> RestoredFolder(std::string_view backup, NodeId node, uint32_t shards,
                                        uint64_t seed) {
  const store::KvOptions kv = store::KvOptions::Small();
  ScratchEnv undivided(seed);
  QR_ASSIGN_OR_RETURN(const auto restore, node::Restore::Begin(undivided, {.id = node, .kv = kv}));
  QR_RETURN_IF_ERROR(AddBackupRecords(backup, restore.get()));
  if (shards == 1) {
    QR_RETURN_IF_ERROR(RunOnScratch(undivided, restore->Finish()).status());
    return undivided.sim_disk().TakeImage();
  }
  QR_ASSIGN_OR_RETURN(const node::Restored restored, restore->Result());
  ScratchEnv divided(seed + 1);
  const node::ReshardOptions options{
      .id = node, .shards = shards, .kv = kv, .cluster = restored.cluster};
  QR_RETURN_IF_ERROR(RunOnScratch(divided, node::Reshard(divided, options, restore->state())));
  return divided.sim_disk().TakeImage();
}

StatusOr<Recovered> RecoveredFolder(const SimDisk::Image& survivor, NodeId node, uint64_t seed) {
  ScratchEnv env(seed);
  env.sim_disk().Restore(survivor);
  node::SealedEnv sealed(env, SimMasterKeys());
  QR_RETURN_IF_ERROR(RunOnScratch(env, sealed.Unlock(node::SealedEnv::Start::kAsItIs, {})));
  Env& unlocked = sealed.folder().keyring() ? static_cast<Env&>(sealed) : env;
  QR_ASSIGN_OR_RETURN(const auto opened, node::QuorumLossRecovery::Open(unlocked, node));
  const size_t torn = opened->transaction_damage().torn.size();
  QR_RETURN_IF_ERROR(RunOnScratch(env, opened->FoundCluster()));
  return Recovered{.image = env.sim_disk().TakeImage(), .torn_transactions = torn};
}

}  // namespace quadraft::sim
