// The table in docs/mutants.md: for each planted bug, one run that fails with it and passes
// without.
//
//   quadraft-sim mutants --file docs/mutants.md             # Replays each row; a stale one fails.
//   quadraft-sim mutants --file docs/mutants.md --rewrite   # Hunts anew where a row is stale.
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
};

struct Scoreboard {
  std::string page;                // With the table as the runs gave it.
  std::vector<std::string> stale;  // The bugs whose rows were missing, wrong or of no bug at all.
  // Commands that replay runs which fail without any planted bug.
  std::vector<std::string> violations;
};

// Writes a line to `progress` for each hunt. InvalidArgument if `page` lacks the marker lines.
StatusOr<Scoreboard> MakeScoreboard(std::string_view page, const ScoreboardOptions& options,
                                    std::ostream& progress);

// Checks the file at `path`, or rewrites it. Returns the exit code: 0 if all is well, 1 if a row is
// stale and was not rewritten or a run fails without a planted bug, 2 if the file is unusable.
int ScoreboardCommand(const std::string& path, bool rewrite, const ScoreboardOptions& options);

}  // namespace quadraft::sim

#endif  // QUADRAFT_TOOLS_SIM_SCOREBOARD_H_
