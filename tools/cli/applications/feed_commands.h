// What `quadraft watch` and `quadraft feed` share.
#ifndef QUADRAFT_TOOLS_CLI_APPLICATIONS_FEED_COMMANDS_H_
#define QUADRAFT_TOOLS_CLI_APPLICATIONS_FEED_COMMANDS_H_

#include <string>
#include <string_view>
#include <vector>

#include "tools/cli/applications/commands.h"

namespace quadraft::cli {

struct FeedFilterOptions {
  std::vector<std::string> subjects, predicates, objects, graphs;
  bool default_graph = false;

  void AddTo(CLI::App* command);
  // Returns the parameters of a URL.
  std::string Query() const;
};

// Appends `name=value` to the parameters of a URL, unless the value is empty.
void AddFeedParameter(std::string* query, std::string_view name, std::string_view value);

void AddWatchCommand(CLI::App* app, const AddCommonOptions& common, CommandRunners* runners);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_APPLICATIONS_FEED_COMMANDS_H_
