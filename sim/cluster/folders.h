// Data folders that are prepared outside a run and then put on the disk of one of its servers:
// those of a cluster that has run for a long time, and those that `quadraft backup restore` and
// `quadraft recover` leave behind.
//
//   QR_ASSIGN_OR_RETURN(const SimDisk::Image folder, RestoredFolder(backup, node, 7, seed));
//   world.process(node).disk().Restore(folder);
//
// The product's own code writes each folder on a scratch disk. Only what it synced is returned, as
// if the machine had lost power as soon as the command ended.
#ifndef QUADRAFT_SIM_CLUSTER_FOLDERS_H_
#define QUADRAFT_SIM_CLUSTER_FOLDERS_H_

#include <cstdint>
#include <map>
#include <string_view>
#include <vector>

#include "core/base/ids.h"
#include "core/base/status.h"
#include "sim/world/disk.h"

namespace quadraft::sim {

// The folders of `founders` in an empty cluster whose shards have compacted their logs up to
// `index`.
StatusOr<std::map<NodeId, SimDisk::Image>> AgedFolders(const std::vector<NodeId>& founders,
                                                       uint32_t shards, LogIndex index,
                                                       uint64_t seed);

// The folder of `node`, the only member of a new cluster with `shards` shards. `backup` is the body
// of an answer to GET /backup.
StatusOr<SimDisk::Image> RestoredFolder(std::string_view backup, NodeId node, uint32_t shards,
                                        uint64_t seed);

struct Recovered {
  SimDisk::Image image;
  size_t torn_transactions = 0;  // As the recovery reports them.
};

// The folder of the stopped node `node` after it was made the only member of its cluster.
StatusOr<Recovered> RecoveredFolder(const SimDisk::Image& survivor, NodeId node, uint64_t seed);

}  // namespace quadraft::sim

#endif  // QUADRAFT_SIM_CLUSTER_FOLDERS_H_
