// A row of the table of paths names the rights of a path, and describes and serves its operations.
// The answers 404 and 405, OPTIONS, CORS, authorization, the decoding of parameters, /openapi.json
// and docs/http.md all come from the rows.
//
//   Spec("/notes/NAME", auth::kSee, auth::kAdmin, "Shows or drops a note.",
//        {OnGet(ShowNote).Returns("Note 404"), OnDelete(DropNote).Returns("Done @commit")})
#ifndef QUADRAFT_NODE_API_PATH_H_
#define QUADRAFT_NODE_API_PATH_H_

#include <algorithm>
#include <initializer_list>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "core/auth/roles.h"
#include "core/http/message.h"
#include "net/http/server.h"
#include "node/api/pieces.h"
#include "node/base/service_set.h"

namespace quadraft::node {

using openapi::OnDelete, openapi::OnGet, openapi::OnPatch, openapi::OnPost, openapi::OnPut;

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
  // It copies or erases the quads of all datasets, and refuses the name of one.
  kAll,
  // It covers all datasets unless one is named. Its handler gets the parameter `dataset`.
  kAllOrOne,
};

struct Path {
 private:
  // Clang needs this template before its use in a constant.
  template <typename T>
  constexpr Path Set(T Path::* column, T value) const {
    Path copy = *this;
    copy.*column = value;
    return copy;
  }
  template <typename Owner, typename Function>
  static Owner& OwnerOf(Function Owner::*, ServiceSet& services) {
    return services.Get<Owner>();
  }

 public:
  using Operations = std::initializer_list<openapi::Operation>;
  using Handler = void (*)(ServiceSet& services, http::Request request,
                           http::ResponseWriter writer);

  // Each of these returns a copy of the row in which further columns are set.
  constexpr Path In(DatasetScope scope) const { return In(scope, scope); }
  constexpr Path In(DatasetScope of_get, DatasetScope of_others) const {
    return Set(&Path::reads_in, of_get).Set(&Path::writes_in, of_others).Set(&Path::scoped, true);
  }
  constexpr Path AlsoNeeds(FurtherRight right) const { return Set(&Path::further, right); }
  constexpr Path Conditional() const { return Set(&Path::has_conditions, true); }
  constexpr Path CreatesDatasets() const { return Set(&Path::creates_datasets, true); }
  constexpr Path StreamedBy(Handler handler) const { return Set(&Path::handle, handler); }
  // `kMethod` belongs to a member of the node's ServiceSet.
  template <auto kMethod>
  constexpr Path StreamedBy() const {
    return StreamedBy([](ServiceSet& services, http::Request request, http::ResponseWriter writer) {
      (OwnerOf(kMethod, services).*kMethod)(std::move(request), std::move(writer));
    });
  }

  // A segment in capitals stands for any text but '/'; "..." at the end for whatever follows, at
  // least a character.
  std::string_view pattern;
  // ApiTable lists the methods of the operations here, between commas.
  std::string_view methods;
  // What GET asks for, and what the other methods do (core/auth/roles.h).
  auth::Right reads, writes;
  // This serves the operations that have no function.
  Handler handle = nullptr;
  // One sentence about the path. It is also the summary of an operation that has none of its own.
  std::string_view says;
  // It judges If-Match and the like itself (sparql/protocol/preconditions.h). Elsewhere a write
  // that has one is refused.
  bool has_conditions = false;
  // The elements after the last operation have no method.
  openapi::Operation operations[5] = {};
  // PUT and DELETE create and drop a dataset here, which only an admin may do.
  bool creates_datasets = false;
  FurtherRight further = {};
  // The scope of GET, and that of the other methods.
  DatasetScope reads_in = DatasetScope::kIgnored, writes_in = DatasetScope::kCluster;
  bool scoped = false;
};

// These two begin a row. They are no constructors, because Path was released as an aggregate.
constexpr Path Spec(std::string_view pattern, auth::Right reads, auth::Right writes,
                    std::string_view says, Path::Operations operations) {
  Path row{pattern, {}, reads, writes, nullptr, says};
  std::copy(operations.begin(), operations.end(), row.operations);
  return row;
}
constexpr Path Spec(std::string_view pattern, auth::Right right, std::string_view says,
                    Path::Operations operations) {
  return Spec(pattern, right, right, says, operations);
}

// The rows of one feature, and the pieces that they name. A row may also name the pieces of any
// other part. Everything that a part refers to is constant.
struct ApiPart {
  std::span<const Path> paths;
  std::span<const openapi::Parameter> parameters;
  std::span<const openapi::RequestBody> bodies;
  std::span<const openapi::Response> responses;
  std::span<const openapi::ResponseHeader> headers;
  std::span<const openapi::Schema> schemas;
  std::span<const openapi::Group> groups;
  std::span<const openapi::Placeholder> placeholders;

  // These apply to the rows and operations that have none of their own. With kCluster, a GET
  // ignores the dataset.
  DatasetScope scope = DatasetScope::kCluster;
  std::string_view manual = {};
  const ParameterRules* rules = nullptr;
  // Every operation also has these AuditBits.
  uint8_t audit = 0;
  // This surrounds the functions of the operations that have none of their own.
  AroundFunction around = nullptr;
};

struct FoundPath {
  const Path* path = nullptr;  // Null: nothing is there.
  // The path with its fixed segments as the pattern has them: %73 and s are the same (RFC 3986,
  // section 6.2.2.2). What the client chose, the name of a graph for one, stays as it was written.
  std::string plain;
};

// Returns null if the path lacks the method. HEAD counts as GET.
const openapi::Operation* OperationOf(const Path& path, std::string_view method);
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

#endif  // QUADRAFT_NODE_API_PATH_H_
