// The flags --data and --named, with which a command works on files in place of a cluster.
#ifndef QUADRAFT_TOOLS_CLI_LOCAL_COMMANDS_H_
#define QUADRAFT_TOOLS_CLI_LOCAL_COMMANDS_H_

#include <string>
#include <vector>

#include "tools/cli/common/commands.h"
#include "tools/cli/data/validate.h"
#include "tools/cli/shell/shell.h"

namespace quadraft::cli {

struct DataFiles {
  // Their triples go into the default graph, and their quads into their own graphs.
  InputOptions input;
  // The triples of each of these files go into a graph that has the file's IRI.
  std::vector<std::string> named;

  bool empty() const { return input.paths.empty() && named.empty(); }
};

// These add the flags to a command whose other flags exist. The flags take any number of words, so
// the last of those becomes the query or the shapes if the command line has none elsewhere.
void AddDataFlags(CLI::App* command, DataFiles* files, QueryOptions* options);
void AddDataFlags(CLI::App* command, DataFiles* files, ValidateOptions* options);
void AddDataFlags(CLI::App* command, DataFiles* files);

// These return the exit code. They check the command's own input before they load the files.
int RunQueryOnFiles(QueryOptions options, const DataFiles& files);
int RunValidateOnFiles(ValidateOptions options, const DataFiles& files);
int RunShellOnFiles(ShellOptions options, const DataFiles& files);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_LOCAL_COMMANDS_H_
