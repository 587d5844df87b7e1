// `quadraft validate`, which checks a graph of the cluster against SHACL shapes (docs/shacl.md).
#ifndef QUADRAFT_TOOLS_CLI_DATA_VALIDATE_H_
#define QUADRAFT_TOOLS_CLI_DATA_VALIDATE_H_

#include <string>

#include "core/http/message.h"
#include "tools/cli/common/commands.h"

namespace quadraft::cli {

struct ValidateOptions {
  ClientCommon common;
  // These files together are the shapes graph.
  InputOptions input;
  // This is an IRI, "default" or "union". If it is empty, the node chooses as for a query.
  std::string graph;
  // If this is not empty, only this node is validated.
  std::string target;
  std::string at;
  std::string transaction;
  std::string output = "table";
  bool skip_rules = false, strict = false, require_targets = false;
};

// Returns 0 if the graph conforms, and 1 if the report has a result or the node refuses.
int RunValidate(const ValidateOptions& options);

// These are its two steps. The first reads the shapes, and its error is one of usage.
StatusOr<http::Request> ValidationRequest(const ValidateOptions& options);
int SendValidation(const ValidateOptions& options, const http::Request& request);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_DATA_VALIDATE_H_
