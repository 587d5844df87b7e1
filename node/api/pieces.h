// The vocabulary in which a row of the path table describes its operations, and the shared pieces
// that such a description names. Everything here is constant data.
//
//   OnGet(ListShards, "Lists the shards.").With("subject").Returns("Shards 400").See("shards.md")
//
// A list is a text of names between spaces. "@name" stands for the members of a Group.
// A type is one of JSON Schema (`string`, `integer`, ...), `any`, or the name of a Schema.
// `T[]` is an array of T, and `T{}` is an object whose values are T. `A|B` is one of several types,
// and `'a'|'b'` is one of several strings. openapi_test fails if a name refers to nothing.
#ifndef QUADRAFT_NODE_API_PIECES_H_
#define QUADRAFT_NODE_API_PIECES_H_

#include <cstdint>
#include <cstdlib>
#include <string_view>

#include "core/base/status.h"
#include "core/base/task.h"
#include "core/http/message.h"

namespace quadraft::node {

class Call;
struct ParameterRules;

using HttpAnswer = Task<StatusOr<http::Response>>;
// Serves one method of one path. The call outlives the task.
using OperationFunction = HttpAnswer (*)(const Call& call);
// Runs the steps that several operations share, and calls `function`. Its refusals precede those of
// a wrong placeholder or parameter, so it must read neither.
using AroundFunction = HttpAnswer (*)(const Call& call, OperationFunction function);

// How the audit log treats an operation, beyond what follows from its right and its method.
enum AuditBits : uint8_t {
  // The log records it even if it records only changes.
  kAuditAsChange = 1,
  // The request may name data that is erased later, so the record omits what the client wrote.
  kAuditWithoutRequest = 2,
  // The record names the graphs that the user could read if the operation needs a right on data.
  // These two make the exceptions.
  kAuditShowsQuads = 4,
  kAuditShowsNoQuads = 8,
};

}  // namespace quadraft::node

namespace quadraft::node::openapi {

// One method of one path.
struct Operation {
 private:
  // Clang needs this template before its use in a constant.
  template <typename T>
  constexpr Operation Set(T Operation::* field, T value) const {
    Operation copy = *this;
    copy.*field = value;
    return copy;
  }

 public:
  std::string_view method;
  // A sentence that stands alone. If it is empty, Path::says is the summary.
  std::string_view summary = {};
  // Two lists of Parameter keys, so that a row can add to those of a shared operation.
  std::string_view parameters = {}, more_parameters = {};
  // The name of a RequestBody, or empty.
  std::string_view body = {};
  // A list of Response names. The errors of authorization follow from the right and are left out.
  std::string_view responses = {};
  // The page in docs/ that says more, or empty.
  std::string_view manual = {};
  // If this is null, Path::handle serves the operation, and reads the request by itself.
  OperationFunction function = nullptr;
  // If one of these is null, that of the ApiPart applies.
  const ParameterRules* rules = nullptr;
  AroundFunction around = nullptr;
  // A list of Parameter keys that released programs accept here, and that the description omits.
  std::string_view tolerated = {};
  uint8_t audit = 0;

  constexpr Operation With(std::string_view keys) const {
    // A third list would replace the second. In a constant table, this stops the compilation.
    if (!more_parameters.empty()) std::abort();
    return Set(parameters.empty() ? &Operation::parameters : &Operation::more_parameters, keys);
  }
  constexpr Operation Takes(std::string_view name) const { return Set(&Operation::body, name); }
  constexpr Operation Returns(std::string_view names) const {
    return Set(&Operation::responses, names);
  }
  constexpr Operation See(std::string_view page) const { return Set(&Operation::manual, page); }
  constexpr Operation By(OperationFunction serve) const { return Set(&Operation::function, serve); }
  constexpr Operation Under(const ParameterRules& own) const {
    return Set(&Operation::rules, &own);
  }
  constexpr Operation Within(AroundFunction steps) const { return Set(&Operation::around, steps); }
  constexpr Operation Tolerates(std::string_view keys) const {
    return Set(&Operation::tolerated, keys);
  }
  constexpr Operation Audited(uint8_t bits) const { return Set(&Operation::audit, bits); }
};

// Begins the description of an operation.
struct Method {
  std::string_view name;

  constexpr Operation operator()(std::string_view summary = {}) const { return {name, summary}; }
  constexpr Operation operator()(OperationFunction function, std::string_view summary = {}) const {
    return {.method = name, .summary = summary, .function = function};
  }
};
inline constexpr Method OnGet{"GET"}, OnPut{"PUT"}, OnPost{"POST"}, OnPatch{"PATCH"},
    OnDelete{"DELETE"};

struct Parameter {
  // The name in the request. Where two parameters have the same name, a suffix after a dot tells
  // them apart, as in "timeout.rdf4j".
  std::string_view key;
  // Either "query" or "header".
  std::string_view in;
  std::string_view type, description;
  bool required = false;
  // The bounds of an integer.
  uint64_t least = 0, most = UINT64_MAX;
  // If this is not empty, it replaces the texts of ParameterRules for a wrong or missing value.
  std::string_view refusal = {};

  constexpr std::string_view name() const { return key.substr(0, key.find('.')); }
};

struct RequestBody {
  std::string_view name, description;
  // A list of media types, each with an optional type: "text/csv application/json=Status".
  std::string_view content;
};

struct Response {
  std::string_view name;
  int status;
  std::string_view description;
  // The media types, as in RequestBody. The list is empty if the response has no body.
  std::string_view content = {};
  // A list of the names of ResponseHeaders that the response may have.
  std::string_view headers = {};
};

struct ResponseHeader {
  std::string_view name, type, description;
};

// A JSON object.
struct Schema {
  std::string_view name, description;
  // A list of members, each "name:type", or "name?:type" if the member may be absent.
  std::string_view members;
};

// A name for a list that several descriptions share.
struct Group {
  std::string_view name, members;
};

// The meaning of the placeholder that follows the path segment `name`.
struct Placeholder {
  std::string_view name, description;
  // If this is set, it judges the segment before an OperationFunction is called.
  Status (*check)(std::string_view text) = nullptr;
  bool decoded = true;
};
// Released programs leave the escapes in such a placeholder. Audit reports rely on that, since they
// find the changes of a setting by its path.
constexpr Placeholder Verbatim(std::string_view name, std::string_view description) {
  return {name, description, nullptr, false};
}

}  // namespace quadraft::node::openapi

#endif  // QUADRAFT_NODE_API_PIECES_H_
