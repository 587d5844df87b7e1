// Reads the JSON bodies of the commands below /merges.
#ifndef QUADRAFT_NODE_MERGE_COMMANDS_H_
#define QUADRAFT_NODE_MERGE_COMMANDS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/ids.h"
#include "core/base/status.h"

namespace quadraft::node::merging {

// Timed rounds are at least this many milliseconds apart, and at most a year.
inline constexpr uint64_t kEveryMsMin = 100, kEveryMsMax = uint64_t{366} * 86'400'000;

// A command sets only the members that it takes.
struct Command {
  // Only sync may leave out the graph, and only join needs the peer.
  std::string graph, peer;
  std::vector<std::string> last, sum;
  // This is the name of a site, or zero.
  uint64_t visitor = 0;
  uint64_t every_ms = 0;
  bool pull_only = false, force = false;
  std::optional<Timestamp> unchanged_since;
};

// `name` is create, join, sync, leave, differences or rejoin. InvalidArgument names the member that
// is missing, unknown or of the wrong type.
StatusOr<Command> ParseCommand(std::string_view name, std::string_view body);

}  // namespace quadraft::node::merging

#endif  // QUADRAFT_NODE_MERGE_COMMANDS_H_
