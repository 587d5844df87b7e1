// The HTTP API is described in parts. Each has rows of the path table (paths.h) and the pieces that
// those rows name (openapi_pieces.h), and a row may also name the pieces of any other part.
#ifndef QUADRAFT_NODE_HTTP_API_PARTS_H_
#define QUADRAFT_NODE_HTTP_API_PARTS_H_

#include <span>
#include <vector>

#include "node/http/openapi_pieces.h"
#include "node/http/paths.h"

namespace quadraft::node {

struct Feature;

// Returns the parts of the product, and then those of the further features.
std::vector<ApiPart> ApiPartsWith(std::span<const Feature* const> further);

// These three are in path_table.cc, openapi_pieces.cc and openapi_schemas.cc.
ApiPart CorePaths();
ApiPart CorePieces();
ApiPart CoreSchemas();
// Each of these is in the room of its feature.
ApiPart HistoryApi();
ApiPart TransactionApi();
ApiPart FeedApi();
ApiPart SagaApi();
ApiPart LedgerApi();
ApiPart KeysApi();
ApiPart PrivacyApi();
ApiPart ComplianceApi();
ApiPart OperationsApi();
ApiPart IndexApi();
ApiPart MergeApi();
ApiPart ValidationApi();
ApiPart DatasetApi();
// These three are in blazegraph.cc, graphdb_handler.cc and void_summaries.cc.
ApiPart BlazegraphApi();
ApiPart GraphDbApi();
ApiPart VoidApi();

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_HTTP_API_PARTS_H_
