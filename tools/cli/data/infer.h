// `quadraft infer`, which looks for contradictions or stores consequences (docs/inference.md).
#ifndef QUADRAFT_TOOLS_CLI_DATA_INFER_H_
#define QUADRAFT_TOOLS_CLI_DATA_INFER_H_

#include <string>

#include "tools/cli/common/commands.h"

namespace quadraft::cli {

struct InferOptions {
  ClientCommon common;
  // This is "rdfs" or "owl2-rl".
  std::string entailment = "owl2-rl";
  // Exactly one of these two must be set. The second is the IRI of a graph.
  bool check = false;
  std::string into;
};

// Returns 1 if the data contradicts itself or the node refuses, and 2 for wrong options.
int RunInfer(const InferOptions& options);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_DATA_INFER_H_
