// Collects the prefixes that the files of a load declare, and stores them in the dataset.
#ifndef QUADRAFT_TOOLS_CLI_DATA_LOAD_PREFIXES_H_
#define QUADRAFT_TOOLS_CLI_DATA_LOAD_PREFIXES_H_

#include <set>
#include <string>
#include <vector>

#include "tools/cli/common/prefixes.h"

namespace quadraft::cli {

class LoadPrefixes {
 public:
  // The first declaration of each prefix counts.
  void Note(const std::string& prefix, const std::string& space);
  // The quads are stored by now, so a failure is only worth a warning. Returns the warnings.
  Task<std::vector<std::string>> Store(Env& env, std::vector<std::string> endpoints,
                                       bool quiet) const;

 private:
  std::vector<std::string> Surprises() const;

  PrefixTable prefixes_;
  std::set<std::string> ambiguous_;
};

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_DATA_LOAD_PREFIXES_H_
