// The table in docs/mutants.md: for each planted bug, one run that fails with it and passes
// without, or the directed test that kills it.
//
//   quadraft-sim mutants --file docs/mutants.md             # Replays each row; a stale one fails.
//   quadraft-sim mutants --file docs/mutants.md --hunt      # Hunts anew where a row is stale.
//   quadraft-sim mutants --file docs/mutants.md --rewrite   # Also writes the table.
//
// The table is the only record of these runs. It stands between two marker lines, and the rest of
// the file is left as it is.
#ifndef QUADRAFT_TOOLS_SIM_SCOREBOARD_H_
#define QUADRAFT_TOOLS_SIM_SCOREBOARD_H_

#include <cstdint>
#include <ostream>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/status.h"

namespace quadraft::sim {

inline constexpr std::string_view kScoreboardBegin = "<!-- The table is generated: begin -->\n";
inline constexpr std::string_view kScoreboardEnd = "<!-- The table is generated: end -->\n";

struct ScoreboardOptions {
  // The bugs whose rows are replayed; the other rows are kept as they are. Empty means all.
  std::vector<std::string> mutants;
  // The CPU time for hunting one bug that its recorded run does not kill. Zero means no hunt.
  int64_t hunt_cpu_us = 0;
  int jobs = 1;
  // Whether a rewrite may mark a bug as not killed that the table did not mark so before.
  bool accepts_survivors = false;
};

struct Scoreboard {
  std::string page;                // With the table as the runs gave it.
  std::vector<std::string> stale;  // The bugs whose rows were missing, wrong or of no bug at all.
  // The bugs that no run killed, although the table did not mark them as not killed.
  std::vector<std::string> new_survivors;
  // This is `page`, except that each new survivor keeps its old row, or stays without one.
  std::string page_without_new_survivors;
  // Commands that replay runs which fail without any planted bug.
  std::vector<std::string> violations;
};

// Writes a line to `progress` for each hunt. InvalidArgument if `page` lacks the marker lines.
StatusOr<Scoreboard> MakeScoreboard(std::string_view page, const ScoreboardOptions& options,
                                    std::ostream& progress);

// Checks the file at `path`, or rewrites it. Returns the exit code, which is 2 if the file is
// unusable. It is 1 if a run fails without a planted bug, if a new survivor was not accepted, or if
// a row is stale and the options allow no hunt.
int ScoreboardCommand(const std::string& path, bool rewrite, const ScoreboardOptions& options);

}  // namespace quadraft::sim

#endif  // QUADRAFT_TOOLS_SIM_SCOREBOARD_H_
