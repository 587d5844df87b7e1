// The pieces that the product's paths name (api_parts.h).
#ifndef QUADRAFT_NODE_HTTP_OPENAPI_PIECES_H_
#define QUADRAFT_NODE_HTTP_OPENAPI_PIECES_H_

#include <span>

#include "node/api/pieces.h"

namespace quadraft::node::openapi {

std::span<const Parameter> Parameters();
std::span<const RequestBody> RequestBodies();
std::span<const Response> Responses();
std::span<const ResponseHeader> ResponseHeaders();
std::span<const Schema> Schemas();
std::span<const Group> Groups();
std::span<const Placeholder> Placeholders();

}  // namespace quadraft::node::openapi

#endif  // QUADRAFT_NODE_HTTP_OPENAPI_PIECES_H_
