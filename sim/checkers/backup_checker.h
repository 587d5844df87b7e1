// At the end of a run a node is backed up, and what is restored of that must be what the node has:
// quads, sessions and records.
#ifndef QUADRAFT_SIM_CHECKERS_BACKUP_CHECKER_H_
#define QUADRAFT_SIM_CHECKERS_BACKUP_CHECKER_H_

#include <string_view>

#include "sim/checkers/checker.h"
#include "sim/cluster/cluster.h"

namespace quadraft::sim {

// Of a cluster with one shard.
class BackupChecker : public Checker {
 public:
  explicit BackupChecker(const Cluster* cluster) : cluster_(cluster) {}
  std::string_view name() const override { return "backups"; }
  Status AtEnd() override;

 private:
  const Cluster* const cluster_;
};

}  // namespace quadraft::sim

#endif  // QUADRAFT_SIM_CHECKERS_BACKUP_CHECKER_H_
