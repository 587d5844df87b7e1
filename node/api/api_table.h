// All paths that a node serves, with the pieces that describe them. It never changes.
#ifndef QUADRAFT_NODE_API_API_TABLE_H_
#define QUADRAFT_NODE_API_API_TABLE_H_

#include <algorithm>
#include <deque>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "core/base/strings.h"
#include "node/api/path.h"

namespace quadraft::node {

class ApiTable {
 public:
  explicit ApiTable(const std::vector<ApiPart>& parts);
  ApiTable(const ApiTable&) = delete;
  ApiTable& operator=(const ApiTable&) = delete;

  // The first row that fits counts.
  FoundPath Find(std::string_view path) const;
  // Returns "try /sparql, /query, ...", for a client that has asked for another path. The list has
  // the paths of one segment, but no files such as /openapi.json.
  std::string InShort() const;
  // Returns true if some path begins with this segment.
  bool IsOwnSegment(std::string_view segment) const {
    return first_segments_.contains(Absl(segment));
  }
  // Returns the decoded and checked segments of `path` for which `row` has placeholders.
  StatusOr<std::vector<std::string>> PlaceholdersIn(const Path& row, std::string_view path) const;

  // Splits the lists and expands their groups. Each name appears once, where it first occurs.
  std::vector<std::string_view> Expand(std::initializer_list<std::string_view> lists) const;
  // Returns the parameters that the operation accepts in its query string.
  std::vector<openapi::Parameter> QueryParametersOf(const openapi::Operation& operation) const;

  // These have the elements of all parts, in their order.
  std::vector<Path> paths;
  std::vector<openapi::Parameter> parameters;
  std::vector<openapi::RequestBody> bodies;
  std::vector<openapi::Response> responses;
  std::vector<openapi::ResponseHeader> headers;
  std::vector<openapi::Schema> schemas;
  std::vector<openapi::Group> groups;
  std::vector<openapi::Placeholder> placeholders;

 private:
  void AddRow(const ApiPart& part, Path row);

  // The rows point into these.
  std::deque<std::string> methods_;
  absl::flat_hash_set<absl::string_view> first_segments_;
};

// Returns null if no piece has that name.
template <typename Piece>
const Piece* FindPiece(const std::vector<Piece>& pieces, std::string_view name) {
  const auto found = std::ranges::find(pieces, name, &Piece::name);
  return found == pieces.end() ? nullptr : &*found;
}

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_API_API_TABLE_H_
