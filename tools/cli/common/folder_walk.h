// Finds the RDF files below the folders that a command was given.
//
// The walk follows links. It reads each folder once, under a name without links if it has one,
// because a file's path decides its blank nodes and its base IRI.
#ifndef QUADRAFT_TOOLS_CLI_COMMON_FOLDER_WALK_H_
#define QUADRAFT_TOOLS_CLI_COMMON_FOLDER_WALK_H_

#include <string>
#include <vector>

#include "core/base/status.h"
#include "tools/cli/common/inputs.h"

namespace quadraft::cli {

// Appends `paths` to `inputs->files`, with each folder replaced by the files below it, and notes in
// `inputs` what it leaves out. Returns InvalidArgument for a folder that cannot be read or has no
// RDF file, and for a broken link with the ending of one.
Status WalkFolders(const std::vector<std::string>& paths, Inputs* inputs);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_COMMON_FOLDER_WALK_H_
