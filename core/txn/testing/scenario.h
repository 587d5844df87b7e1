// Runs the text scenarios of transactions in testdata/*.txt. A line that begins with "> " is a
// command, and the lines after it are its output. These are the commands:
//
//   > shards 2   > begin X parallel reads a1 writes a1 b1         > write W a1
//   > deliver all | LINK        > drop LINK     > double LINK     > late LINK
//   > resend X   > give-up X    > die X         > recover X B     > leader A     > forget 5
//   > read a1    > snapshot a1 b1               > settle          > state        > bag
//   > every X parallel reads a1 writes a1 b1
//
// LINK is X->A, A->X, or X@B->A for a recovery that shard B runs. "deliver late" delivers the late
// messages. "every" runs the whole commit once for each message and each fault that can happen to
// it.
#ifndef QUADRAFT_CORE_TXN_TESTING_SCENARIO_H_
#define QUADRAFT_CORE_TXN_TESTING_SCENARIO_H_

#include <string>
#include <string_view>

#include "core/base/status.h"

namespace quadraft::txn {

struct ScenarioResult {
  // The scenario with the output of this run.
  std::string text;
  // Reports a line that is not a valid command.
  Status error;
  // Describes the first disagreement between the logs.
  std::string violation;
};
ScenarioResult RunScenario(std::string_view text);

}  // namespace quadraft::txn

#endif  // QUADRAFT_CORE_TXN_TESTING_SCENARIO_H_
