#include "sim/explore/new_cluster.h"

#include "sim/cluster/folders.h"

namespace quadraft::sim {
namespace {

constexpr int kBackupTriesMax = 5;
constexpr Duration kBackupTimeout = seconds(5);
constexpr Duration kBackupRetryDelay = milliseconds(200);

}  // namespace

Status NewCluster::BackUp(RunClock& clock, OperatorClient& client, NodeId node) {
  for (int tries = 0; tries < kBackupTriesMax; ++tries) {
    QR_RETURN_IF_ERROR(client.Send(clock, cluster_.address(node),
                                   {.method = "GET", .path = "/backup"}, kBackupTimeout));
    if (client.succeeded()) {
      backup_ = client.answer();
      return OkStatus();
    }
    QR_RETURN_IF_ERROR(clock.RunFor(kBackupRetryDelay));
  }
  return Internal("backups: a healthy cluster gives none: ", client.answer());
}

void NewCluster::LoseAllServers() {
  for (const NodeId id : cluster_.servers().all()) world_.process(id).Crash(CrashKind::kPower);
}

Status NewCluster::Restore(RunClock& clock, NodeId node, uint32_t shards) {
  const auto folder = RestoredFolder(backup_, node, shards, world_.seed());
  if (!folder.ok()) return Internal("backups: the restore fails: ", Message(folder.status()));
  cluster_.UsePlainFingerprints();
  return Found(clock, node, *folder, shards);
}

Status NewCluster::Recover(RunClock& clock, NodeId node) {
  const auto folder = RecoveredFolder(world_.process(node).disk().TakeImage(), node, world_.seed());
  if (!folder.ok()) return Internal("new cluster: the recovery fails: ", Message(folder.status()));
  torn_transactions_ = folder->torn_transactions;
  return Found(clock, node, folder->image, cluster_.shards());
}

Status NewCluster::Found(RunClock& clock, NodeId node, const SimDisk::Image& folder,
                         uint32_t shards) {
  for (const NodeId id : cluster_.ids()) {
    if (id != node) world_.process(id).Retire();
  }
  cluster_.Refound(node, kJoiners, shards);
  world_.process(node).disk().Restore(folder);
  world_.process(node).Start();
  return clock.Await(kProgressBound, "the first node of the new cluster does not come to rest",
                     [&] { return cluster_.LeadsAll(node) && cluster_.Settled({node}); });
}

Status CheckIsVersionOf(const History& history, LogIndex oldest, const oracle::Dataset& data) {
  oracle::Dataset version = history.data();
  for (LogIndex index = history.commit(); version != data; index = history.Before(index)) {
    if (index <= oldest) {
      return Internal("new cluster: it begins with ", data.size(),
                      " quads, which is no version of the old one from ", oldest, " to ",
                      history.commit(), "; the last has ", history.data().size());
    }
    history.Undo(index, &version);
  }
  return OkStatus();
}

}  // namespace quadraft::sim
