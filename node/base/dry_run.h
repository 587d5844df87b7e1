// The answer to a request with dry-run=true that would have been accepted. A request that would
// have been refused gets the same error as the real one.
#ifndef QUADRAFT_NODE_BASE_DRY_RUN_H_
#define QUADRAFT_NODE_BASE_DRY_RUN_H_

#include <string>
#include <vector>

#include "node/base/json_text.h"

namespace quadraft::node {

struct DryRunReport {
  // These are whole sentences about what would happen, and about what the operator may not intend.
  std::vector<std::string> effects, warnings;

  std::string Json() const {
    return JsonText({{"dry_run", true}, {"effects", effects}, {"warnings", warnings}});
  }
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_BASE_DRY_RUN_H_
