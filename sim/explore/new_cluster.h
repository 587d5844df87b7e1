// The operator who gives up a cluster and founds a new one from a backup or from the folder of one
// survivor, as docs/backups.md describes it.
//
//   NewCluster move(&world, &cluster);
//   QR_RETURN_IF_ERROR(move.BackUp(clock, client, node));
//   move.LoseAllServers();
//   QR_RETURN_IF_ERROR(move.Restore(clock, node, /*shards=*/3));
//
// Afterwards the founder runs alone and has applied all of its logs. Up to kJoiners spare servers
// count as members of `cluster`; the caller starts and adds them.
#ifndef QUADRAFT_SIM_EXPLORE_NEW_CLUSTER_H_
#define QUADRAFT_SIM_EXPLORE_NEW_CLUSTER_H_

#include <cstdint>
#include <string>

#include "sim/checkers/history.h"
#include "sim/cluster/cluster.h"
#include "sim/explore/operator_client.h"
#include "sim/explore/scenario.h"

namespace quadraft::sim {

// The values of the setting "new-cluster".
enum class NewClusterKind : uint8_t { kNone = 0, kRestore = 1, kRecovery = 2 };

class NewCluster {
 public:
  static constexpr int kJoiners = 2;

  // Both arguments outlive this object.
  NewCluster(World* world, Cluster* cluster) : world_(*world), cluster_(*cluster) {}

  // Reads GET /backup from `node`, and tries a few times.
  Status BackUp(RunClock& clock, OperatorClient& client, NodeId node);
  // Every server loses power, and none of the present members comes back as such.
  void LoseAllServers();
  // Founds the new cluster on the machine of `node`, from the backup or from that node's folder.
  Status Restore(RunClock& clock, NodeId node, uint32_t shards);
  Status Recover(RunClock& clock, NodeId node);
  // How many transactions the recovery has reported as torn.
  size_t torn_transactions() const { return torn_transactions_; }

 private:
  Status Found(RunClock& clock, NodeId node, const SimDisk::Image& folder, uint32_t shards);

  World& world_;
  Cluster& cluster_;
  std::string backup_;
  size_t torn_transactions_ = 0;
};

// OK if `data` is what `history` held at one of its versions from `oldest` on.
Status CheckIsVersionOf(const History& history, LogIndex oldest, const oracle::Dataset& data);

}  // namespace quadraft::sim

#endif  // QUADRAFT_SIM_EXPLORE_NEW_CLUSTER_H_
