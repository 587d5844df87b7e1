// The paths of the product. A node with further features has more, in its own ApiTable.
//
//   const FoundPath found = FindPath("/%73essions/17-1");
//   // found.path->pattern == "/sessions/ID", found.plain == "/sessions/17-1"
#ifndef QUADRAFT_NODE_HTTP_PATHS_H_
#define QUADRAFT_NODE_HTTP_PATHS_H_

#include <span>
#include <string>
#include <string_view>

#include "node/api/api_table.h"
#include "node/http/openapi_pieces.h"

namespace quadraft::node {

// Released code has this name in the type of Path::handle.
using Handlers = ServiceSet;

const ApiTable& ProductApi();

inline std::span<const Path> Paths() { return ProductApi().paths; }
inline std::string PathsInShort() { return ProductApi().InShort(); }
inline FoundPath FindPath(std::string_view path) { return ProductApi().Find(path); }

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_HTTP_PATHS_H_
