// The vocabulary in which a row of the path table describes its operations, and the shared pieces
// that such a description names. Everything here is constant data.
//
//   OnGet("Lists the shards.").With("subject").Returns("Shards 400").See("shards.md")
//
// A list is a text of names between spaces. "@name" stands for the members of a Group.
// A type is one of JSON Schema (`string`, `integer`, ...), `any`, or the name of a Schema.
// `T[]` is an array of T, and `T{}` is an object whose values are T. `A|B` is one of several types,
// and `'a'|'b'` is one of several strings. openapi_test fails if a name refers to nothing.
#ifndef QUADRAFT_NODE_HTTP_OPENAPI_PIECES_H_
#define QUADRAFT_NODE_HTTP_OPENAPI_PIECES_H_

#include <span>
#include <string_view>

namespace quadraft::node::openapi {

// One method of one path.
struct Operation {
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

  constexpr Operation With(std::string_view keys) const {
    return Set(parameters.empty() ? &Operation::parameters : &Operation::more_parameters, keys);
  }
  constexpr Operation Takes(std::string_view name) const { return Set(&Operation::body, name); }
  constexpr Operation Returns(std::string_view names) const {
    return Set(&Operation::responses, names);
  }
  constexpr Operation See(std::string_view page) const { return Set(&Operation::manual, page); }

 private:
  constexpr Operation Set(std::string_view Operation::* field, std::string_view value) const {
    Operation copy = *this;
    copy.*field = value;
    return copy;
  }
};
constexpr Operation OnGet(std::string_view summary = {}) { return {"GET", summary}; }
constexpr Operation OnPut(std::string_view summary = {}) { return {"PUT", summary}; }
constexpr Operation OnPost(std::string_view summary = {}) { return {"POST", summary}; }
constexpr Operation OnPatch(std::string_view summary = {}) { return {"PATCH", summary}; }
constexpr Operation OnDelete(std::string_view summary = {}) { return {"DELETE", summary}; }

struct Parameter {
  // The name in the request. Where two parameters have the same name, a suffix after a dot tells
  // them apart, as in "timeout.rdf4j".
  std::string_view key;
  // Either "query" or "header".
  std::string_view in;
  std::string_view type, description;
  bool required = false;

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
};

std::span<const Parameter> Parameters();
std::span<const RequestBody> RequestBodies();
std::span<const Response> Responses();
std::span<const ResponseHeader> ResponseHeaders();
std::span<const Schema> Schemas();
std::span<const Group> Groups();
std::span<const Placeholder> Placeholders();

}  // namespace quadraft::node::openapi

#endif  // QUADRAFT_NODE_HTTP_OPENAPI_PIECES_H_
