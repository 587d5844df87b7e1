// Blazegraph's paths, and the answer to an update that Wikibase's updater expects there.
//
// A namespace is the dataset of the same name, and a path without a namespace means `ds`
// (dataset_routing.h). Requests have the parameters of RDF4J, on which Blazegraph is built, but the
// default graph of /sparql, because Wikibase keeps triples without graphs.
#ifndef QUADRAFT_NODE_HTTP_BLAZEGRAPH_H_
#define QUADRAFT_NODE_HTTP_BLAZEGRAPH_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "core/env/time.h"
#include "core/http/message.h"

namespace quadraft::node {

// The page has a line for at most this many operations. Wikibase's updater sends up to seven.
inline constexpr size_t kReportedOperationsMax = 64;

// Returns true for a path or a pattern below /bigdata/ or /blazegraph/.
bool IsBlazegraphPath(std::string_view path);

// Counts the operations of a well-formed update, up to kReportedOperationsMax.
size_t CountOperations(std::string_view update);

struct CommitReport {
  size_t operations = 0;
  Duration elapsed{0};
  WallTime time;
  // The number of inserted and deleted quads, or nullopt if the client may not learn it.
  std::optional<uint64_t> changed;
};
// Returns the HTML page with a line for each operation, and the line that begins with COMMIT.
http::Response CommitPage(const CommitReport& report);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_HTTP_BLAZEGRAPH_H_
