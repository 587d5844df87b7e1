// Generates the HTTP reference from the table of paths, in two forms: the OpenAPI 3.1 document that
// a node serves at /openapi.json, and the page docs/http.md.
#ifndef QUADRAFT_NODE_HTTP_OPENAPI_H_
#define QUADRAFT_NODE_HTTP_OPENAPI_H_

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "node/http/openapi_pieces.h"
#include "node/http/paths.h"

namespace quadraft::node::openapi {

// Returns the OpenAPI document. It is the same on every node that runs this version.
std::string DocumentJson(const ApiTable& api = ProductApi());
// Returns the text of docs/http.md.
std::string ReferencePage();

// Rewrites docs/http.md when it is run in the root of the source tree.
inline constexpr std::string_view kRewriteCommand =
    "QUADRAFT_REWRITE=1 bazel-bin/node/tests_program --test_files=node/http/paths_test.cc";

// The rest is shared by the two generators and their tests.

// The rules that hold for all operations, in Markdown.
std::string_view Introduction();

std::span<const Operation> OperationsOf(const Path& path);
std::string_view SummaryOf(const Path& path, const Operation& operation);
// Returns the OpenAPI path template: "/sessions/{id}" for the pattern "/sessions/ID".
std::string TemplateOf(const Path& path);

// Splits a list and expands its groups. Each name appears once, where it first occurs.
std::vector<std::string_view> Expand(std::string_view list);
// Returns the keys of the operation's query and header parameters.
std::vector<std::string_view> ParametersOf(const Operation& operation,
                                           const ApiTable& api = ProductApi());
// Returns the responses in the order of their status codes, with the errors of authorization.
// A name that refers to no Response is a mistake in the table and fails a CHECK.
std::vector<const Response*> ResponsesOf(const Path& path, const Operation& operation,
                                         const ApiTable& api = ProductApi());

// An element of Schema::members or of a list of media types.
struct TypedName {
  std::string_view name;
  // Empty for a media type without a schema.
  std::string_view type;
  bool optional = false;
};
std::vector<TypedName> MembersOf(const Schema& schema, const ApiTable& api = ProductApi());
std::vector<TypedName> MediaTypesOf(std::string_view content, const ApiTable& api = ProductApi());

}  // namespace quadraft::node::openapi

#endif  // QUADRAFT_NODE_HTTP_OPENAPI_H_
