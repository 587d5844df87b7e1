// The HTTP API is described in parts. Each has rows of the path table (paths.h) and the pieces that
// those rows name (openapi_pieces.h), and a row may also name the pieces of any other part.
#ifndef QUADRAFT_NODE_HTTP_API_PARTS_H_
#define QUADRAFT_NODE_HTTP_API_PARTS_H_

#include <span>

#include "node/http/openapi_pieces.h"
#include "node/http/paths.h"

namespace quadraft::node {

// Every span refers to constant data.
struct ApiPart {
  std::span<const Path> paths;
  std::span<const openapi::Parameter> parameters;
  std::span<const openapi::RequestBody> bodies;
  std::span<const openapi::Response> responses;
  std::span<const openapi::ResponseHeader> headers;
  std::span<const openapi::Schema> schemas;
  std::span<const openapi::Group> groups;
  std::span<const openapi::Placeholder> placeholders;
};

// These three are in path_table.cc, openapi_pieces.cc and openapi_schemas.cc.
ApiPart CorePaths();
ApiPart CorePieces();
ApiPart CoreSchemas();
// Each of these is in a file of its own, such as feed_paths.cc.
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

// Serves PATCH /store, whose row is in path_table.cc.
void PatchStore(Handlers& handlers, http::Request request, http::ResponseWriter writer);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_HTTP_API_PARTS_H_
