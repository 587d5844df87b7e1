// Turns a predicate on the command line into an IRI.
#ifndef QUADRAFT_TOOLS_CLI_OPERATIONS_PREDICATE_ARGUMENT_H_
#define QUADRAFT_TOOLS_CLI_OPERATIONS_PREDICATE_ARGUMENT_H_

#include <string>

#include "tools/cli/common/cluster_client.h"

namespace quadraft::cli {

// `word` is an IRI, or a name whose prefix the cluster has stored or is well known. Returns
// InvalidArgument, which names `flag`, for any other prefix: a word such as ex:name is a valid IRI
// too, but it would silently match no quad.
Task<StatusOr<std::string>> ExpandPredicate(ClusterClient& client, std::string flag,
                                            std::string word, Duration timeout);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_OPERATIONS_PREDICATE_ARGUMENT_H_
