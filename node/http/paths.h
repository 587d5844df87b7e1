// The table of all paths that a node serves. A row names the methods, the rights and the handler of
// a path, and describes its operations. The answers 404 and 405, OPTIONS, CORS, authorization,
// /openapi.json and docs/http.md all come from this table.
//
//   const FoundPath found = FindPath("/%73essions/17-1");
//   // found.path->pattern == "/sessions/ID", found.plain == "/sessions/17-1"
#ifndef QUADRAFT_NODE_HTTP_PATHS_H_
#define QUADRAFT_NODE_HTTP_PATHS_H_

#include <span>
#include <string>
#include <string_view>

#include "core/auth/roles.h"
#include "core/http/message.h"
#include "net/http/server.h"
#include "node/http/openapi_pieces.h"

namespace quadraft::node {

class Handlers;

// What a handler demands beyond the right that admits a request to it.
struct FurtherRight {
  // The caller needs one of these bits of auth::Right. Zero demands nothing.
  uint8_t one_of = 0;
  // The manual prints this after the admitting right.
  std::string_view says = {};
  // If this is empty, the demand holds for all methods.
  std::string_view method = {};

  bool AppliesTo(std::string_view asked) const {
    return one_of != 0 && (method.empty() || method == asked);
  }
};

// What an operation does if its request names a dataset, by the path or by Quadraft-Dataset.
enum class DatasetScope : uint8_t {
  // It changes the whole cluster, and refuses any dataset but `ds`.
  kCluster,
  // No dataset makes a difference to it, or it names its object by other means.
  kIgnored,
  // It works in that dataset.
  kOne,
  // Only `ds` has this feature, so it refuses any other dataset.
  kFirst,
  // It copies or erases the quads of all datasets, and refuses the name of one.
  kAll,
  // It covers all datasets unless one is named. Its handler gets the parameter `dataset`.
  kAllOrOne,
};

struct Path {
  // A segment in capitals stands for any text but '/'; "..." at the end for whatever follows, at
  // least a character.
  std::string_view pattern;
  std::string_view methods;  // Between commas. HEAD goes where GET does, OPTIONS everywhere.
  // What GET asks for, and what the other methods do (core/auth/roles.h).
  auth::Right reads, writes;
  void (*handle)(Handlers& handlers, http::Request request, http::ResponseWriter writer);
  // One sentence about the path. It is also the summary of an operation that has none of its own.
  std::string_view says;
  // It judges If-Match and the like itself (sparql/protocol/preconditions.h). Elsewhere a write
  // that has one is refused.
  bool has_conditions = false;
  // The description of each of `methods`, in the same order. The other elements stay empty.
  openapi::Operation operations[5] = {};
  // PUT and DELETE create and drop a dataset here, which only an admin may do.
  bool creates_datasets = false;
  FurtherRight further = {};
  // The scope of GET, and that of the other methods. Rows set these with Scoped (path_rows.h).
  DatasetScope reads_in = DatasetScope::kIgnored, writes_in = DatasetScope::kCluster;
};
// The rows of all parts of the API (api_parts.h). The first row that fits a request counts.
std::span<const Path> Paths();
// Returns "try /sparql, /query, ...", for a client that has asked for another path. The list has
// the paths of one segment, but no files such as /openapi.json.
std::string PathsInShort();

struct FoundPath {
  const Path* path = nullptr;  // Null: nothing is there.
  // The path with its fixed segments as the pattern has them: %73 and s are the same (RFC 3986,
  // section 6.2.2.2). What the client chose, the name of a graph for one, stays as it was written.
  std::string plain;
};
FoundPath FindPath(std::string_view path);

bool Takes(const Path& path, std::string_view method);
inline bool IsCreationOrDrop(const Path& path, std::string_view method) {
  return path.creates_datasets && (method == "PUT" || method == "DELETE");
}
inline DatasetScope DatasetScopeOf(const Path& path, std::string_view method) {
  if (IsCreationOrDrop(path, method)) return DatasetScope::kIgnored;
  return method == "GET" || method == "HEAD" ? path.reads_in : path.writes_in;
}
auth::Right RightFor(const Path& path, std::string_view method);
inline bool IsOnData(auth::Right right) {
  return right == auth::kReadData || right == auth::kReadOrWrite || right == auth::kWriteData;
}
// "GET, HEAD, POST, OPTIONS".
std::string AllowOf(const Path& path);
// True of every method that RFC 9110 and 5789 know; others are 501, wherever they are sent.
bool IsKnownMethod(std::string_view method);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_HTTP_PATHS_H_
