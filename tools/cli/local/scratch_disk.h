// A Disk whose files have no names in the file system. The kernel frees them when the process
// ends in whatever way, so nothing has to be cleaned up, and syncs have nothing to do.
#ifndef QUADRAFT_TOOLS_CLI_LOCAL_SCRATCH_DISK_H_
#define QUADRAFT_TOOLS_CLI_LOCAL_SCRATCH_DISK_H_

#include <memory>

#include "core/env/disk.h"
#include "core/env/executor.h"

namespace quadraft::cli {

// The files take space in the system's temporary folder, or in memory if that folder cannot hold
// files without names. Any thread may use the disk. `executor` outlives it.
StatusOr<std::unique_ptr<Disk>> NewScratchDisk(Executor& executor);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_LOCAL_SCRATCH_DISK_H_
