// Keeps a program from opening a folder whose formats it does not know. It would take the data for
// damaged, and give it up (store/FORMAT.md, "The guard against older programs").
//
// The released programs have no check for this. But they first remove the leftovers in `state/`
// whose names have certain endings, and they exit if that fails. A guard is a directory with such a
// name that is not empty.
#ifndef QUADRAFT_NODE_SHARD_FORMAT_GUARD_H_
#define QUADRAFT_NODE_SHARD_FORMAT_GUARD_H_

#include <cstdint>
#include <string_view>

#include "core/base/status.h"
#include "core/env/disk.h"

namespace quadraft::node {

// A folder that is guarded for these formats may have run tables (store/kv/run_table.h).
inline constexpr uint32_t kFormatsWithRunTables = 17;

// Returns true if `name`, which was listed in `state/`, is a guard and not a file of the store.
bool IsFormatGuard(std::string_view name);

// These two guards are durable once the function returns OK, and a repeated call writes nothing.
// The first stops the programs that do not know the dense layout. The second stops those whose wire
// version is below `formats`, which must be at least 16.
Status GuardDenseLayout(Disk& disk);
Status GuardFormats(Disk& disk, uint32_t formats);

// Returns FailedPrecondition if the folder is guarded for formats above `known`.
Status CheckGuardedFormats(Disk& disk, uint32_t known);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_SHARD_FORMAT_GUARD_H_
