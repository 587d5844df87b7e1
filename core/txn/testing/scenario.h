// Text scenarios of transactions: lines that begin with "> " are commands, the lines behind each are what it gave. testdata/*.txt.
//
//   > shards 2                          > begin X parallel reads a1 writes a1 b1        > write W a1
//   > deliver all | LINK                > drop LINK    > double LINK    > late LINK     LINK is X->A, A->X, or X@B->A for a recovery of B's
//   > resend X   > give-up X   > die X  > recover X B  > leader A       > forget 5
//   > read a1    > snapshot a1 b1       > settle       > state          > bag
//   > every X parallel reads a1 writes a1 b1     the whole commit once for each message and each thing that can happen to it
//
// What is late is delivered by "deliver late".
#ifndef QUADRAFT_CORE_TXN_TESTING_SCENARIO_H_
#define QUADRAFT_CORE_TXN_TESTING_SCENARIO_H_

#include <string>
#include <string_view>

#include "core/base/status.h"

namespace quadraft::txn {

struct ScenarioResult {
  std::string text;       // The scenario with the output of this run.
  Status error;           // A line that is no command.
  std::string violation;  // Logs that disagree, the first time.
};
ScenarioResult RunScenario(std::string_view text);

}  // namespace quadraft::txn

#endif  // QUADRAFT_CORE_TXN_TESTING_SCENARIO_H_
