// The faults that real processes suffer, one row each. All of them are undone by Cluster::Heal.
#ifndef QUADRAFT_JEPSEN_REAL_NEMESIS_H_
#define QUADRAFT_JEPSEN_REAL_NEMESIS_H_

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/status.h"
#include "core/env/random.h"
#include "jepsen/real/cluster.h"

namespace quadraft::jepsen {

struct NemesisRow {
  std::string_view name;
  std::string_view what;
  void (*inject)(Cluster& cluster, Random& random);
};

// In order of name.
const std::vector<NemesisRow>& NemesisTable();

// Deals faults in a random order, each once before any comes again.
class NemesisDeck {
 public:
  explicit NemesisDeck(std::vector<const NemesisRow*> faults) : faults_(std::move(faults)) {}
  // There must be at least one fault.
  const NemesisRow& Draw(Random& random);

 private:
  const std::vector<const NemesisRow*> faults_;
  std::vector<const NemesisRow*> left_;
};

// "kill-leader,pause-one" or "all"; InvalidArgument lists the names.
StatusOr<std::vector<const NemesisRow*>> ParseNemeses(std::string_view names);

}  // namespace quadraft::jepsen

#endif  // QUADRAFT_JEPSEN_REAL_NEMESIS_H_
