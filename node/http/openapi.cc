#include "node/http/openapi.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "absl/strings/ascii.h"
#include "core/base/build_info.h"
#include "core/base/check.h"
#include "core/base/strings.h"

namespace quadraft::node::openapi {
namespace {

using Json = nlohmann::ordered_json;

// Returns the parts of `text` that are not empty.
std::vector<std::string_view> SplitAt(char separator, std::string_view text) {
  std::vector<std::string_view> parts;
  while (!text.empty()) {
    const size_t end = std::min(text.find(separator), text.size());
    if (end > 0) parts.push_back(text.substr(0, end));
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return parts;
}

std::vector<TypedName> TypedNames(std::string_view list, char separator, const ApiTable& api) {
  std::vector<TypedName> names;
  for (const std::string_view item : api.Expand({list})) {
    const size_t end = std::min(item.rfind(separator), item.size());
    TypedName typed{item.substr(0, end), item.substr(std::min(end + 1, item.size()))};
    typed.optional = typed.name.ends_with('?');
    if (typed.optional) typed.name.remove_suffix(1);
    names.push_back(typed);
  }
  return names;
}

Json Reference(std::string_view section, std::string_view name) {
  return {{"$ref", StrCat("#/components/", section, "/", name)}};
}

// Translates a type (openapi_pieces.h) into a JSON Schema.
Json TypeJson(std::string_view type) {
  const std::vector<std::string_view> choices = SplitAt('|', type);
  Json schema = Json::object();
  if (type.starts_with('\'')) {
    schema["type"] = "string";
    for (const auto word : choices) schema["enum"].push_back(word.substr(1, word.size() - 2));
  } else if (choices.size() > 1) {
    for (const auto choice : choices) schema["anyOf"].push_back(TypeJson(choice));
  } else if (type.ends_with("[]") || type.ends_with("{}")) {
    const bool array = type.ends_with("[]");
    schema["type"] = array ? "array" : "object";
    schema[array ? "items" : "additionalProperties"] = TypeJson(type.substr(0, type.size() - 2));
  } else if (absl::ascii_isupper(type.front())) {
    schema = Reference("schemas", type);
  } else if (type != "any") {
    schema["type"] = type;
  }
  return schema;
}

Json SchemaJson(const Schema& schema, const ApiTable& api) {
  Json out = {{"type", "object"}, {"description", schema.description}};
  for (const TypedName& member : MembersOf(schema, api))
    out["properties"][std::string(member.name)] = TypeJson(member.type);
  for (const TypedName& member : MembersOf(schema, api)) {
    if (!member.optional) out["required"].push_back(member.name);
  }
  return out;
}

Json ContentJson(std::string_view content, const ApiTable& api) {
  Json out = Json::object();
  for (const TypedName& media : MediaTypesOf(content, api)) {
    Json& entry = out[std::string(media.name)] = Json::object();
    if (!media.type.empty()) entry["schema"] = TypeJson(media.type);
  }
  return out;
}

Json ResponseJson(const Response& response, const ApiTable& api) {
  Json out = {{"description", response.description}};
  for (const std::string_view name : api.Expand({response.headers}))
    out["headers"][std::string(name)] = Reference("headers", name);
  if (!response.content.empty()) out["content"] = ContentJson(response.content, api);
  return out;
}

Json ComponentsJson(const ApiTable& api) {
  Json out;
  out["securitySchemes"]["basic"] = {{"type", "http"}, {"scheme", "basic"}};
  out["securitySchemes"]["bearer"] = {{"type", "http"}, {"scheme", "bearer"}};
  out["securitySchemes"]["kerberos"] = {{"type", "http"}, {"scheme", "negotiate"}};
  out["securitySchemes"]["certificate"] = {{"type", "mutualTLS"}};
  out["securitySchemes"]["cookie"] = {
      {"type", "apiKey"},
      {"in", "cookie"},
      {"name", "quadraft-session"},
      {"description", "`POST /login` sets it. Over HTTPS its name has the prefix `__Host-`."}};
  for (const Parameter& parameter : api.parameters) {
    out["parameters"][std::string(parameter.key)] = {{"name", parameter.name()},
                                                     {"in", parameter.in},
                                                     {"description", parameter.description},
                                                     {"required", parameter.required},
                                                     {"schema", TypeJson(parameter.type)}};
  }
  for (const RequestBody& body : api.bodies) {
    out["requestBodies"][std::string(body.name)] = {{"description", body.description},
                                                    {"required", true},
                                                    {"content", ContentJson(body.content, api)}};
  }
  for (const Response& response : api.responses)
    out["responses"][std::string(response.name)] = ResponseJson(response, api);
  for (const ResponseHeader& header : api.headers) {
    out["headers"][std::string(header.name)] = {{"description", header.description},
                                                {"schema", TypeJson(header.type)}};
  }
  for (const Schema& schema : api.schemas)
    out["schemas"][std::string(schema.name)] = SchemaJson(schema, api);
  return out;
}

// Returns "deleteSessionsId" for DELETE /sessions/{id}, and "getConsoleRoot" for GET /console/.
std::string OperationId(const Path& path, const Operation& operation) {
  std::string id = absl::AsciiStrToLower(std::string(operation.method));
  bool begins_word = true;
  for (const char c : TemplateOf(path)) {
    if (absl::ascii_isalnum(c)) id += begins_word ? absl::ascii_toupper(c) : c;
    begins_word = !absl::ascii_isalnum(c);
  }
  return path.pattern.ends_with('/') ? id + "Root" : id;
}

Json OperationJson(const Path& path, const Operation& operation, const ApiTable& api) {
  const auth::Right right = RightFor(path, operation.method);
  std::string description = right == auth::kOpen
                                ? std::string("It needs no login.")
                                : StrCat("It needs the right `", auth::NameOf(right), "`.");
  if (path.further.AppliesTo(operation.method))
    StrAppend(&description, " It also needs ", path.further.says, ".");
  if (!operation.manual.empty()) StrAppend(&description, " See docs/", operation.manual, ".");
  const std::vector<std::string_view> segments = SplitAt('/', path.pattern);
  Json out = {{"operationId", OperationId(path, operation)},
              {"summary", SummaryOf(path, operation)},
              {"description", description},
              {"x-right", auth::NameOf(right)}};
  out["tags"].push_back(segments.empty() ? "console" : segments.front());
  if (right == auth::kOpen) out["security"] = Json::array();
  for (const std::string_view key : ParametersOf(operation, api))
    out["parameters"].push_back(Reference("parameters", key));
  if (IsOnData(right)) out["parameters"].push_back(Reference("parameters", "Quadraft-Purpose"));
  if (DatasetScopeOf(path, operation.method) == DatasetScope::kOne)
    out["parameters"].push_back(Reference("parameters", "Quadraft-Dataset"));
  if (!operation.body.empty()) out["requestBody"] = Reference("requestBodies", operation.body);
  for (const Response* response : ResponsesOf(path, operation, api))
    out["responses"][StrCat(response->status)] = Reference("responses", response->name);
  out["responses"]["default"] = Reference("responses", "500");
  return out;
}

Json PathJson(const Path& path, const ApiTable& api) {
  Json out = {{"summary", path.says}};
  const std::string text = TemplateOf(path);
  std::string_view previous;
  for (const std::string_view segment : SplitAt('/', text)) {
    if (segment.starts_with('{')) {
      Json parameter = {{"name", segment.substr(1, segment.size() - 2)},
                        {"in", "path"},
                        {"required", true},
                        {"schema", TypeJson("string")}};
      if (const Placeholder* known = FindPiece(api.placeholders, previous))
        parameter["description"] = known->description;
      out["parameters"].push_back(std::move(parameter));
    }
    previous = segment;
  }
  for (const Operation& operation : OperationsOf(path))
    out[absl::AsciiStrToLower(std::string(operation.method))] = OperationJson(path, operation, api);
  return out;
}

}  // namespace

std::string DocumentJson(const ApiTable& api) {
  Json out = {{"openapi", "3.1.0"}};
  out["info"] = {{"title", "QuadRaft HTTP API"},
                 {"version", ThisBuild().version},
                 {"description", Introduction()}};
  for (const Path& path : api.paths) out["paths"][TemplateOf(path)] = PathJson(path, api);
  Json components = ComponentsJson(api);
  // The empty requirement stands for a cluster that requires no login.
  out["security"].push_back(Json::object());
  for (const auto& scheme : components["securitySchemes"].items())
    out["security"].emplace_back()[scheme.key()] = Json::array();
  out["components"] = std::move(components);
  return out.dump();
}

std::span<const Operation> OperationsOf(const Path& path) {
  size_t count = 0;
  while (count < std::size(path.operations) && !path.operations[count].method.empty()) ++count;
  return {path.operations, count};
}

std::string_view SummaryOf(const Path& path, const Operation& operation) {
  return operation.summary.empty() ? path.says : operation.summary;
}

std::string TemplateOf(const Path& path) {
  std::string text;
  for (const std::string_view segment : SplitAt('/', path.pattern)) {
    if (segment == "...") {
      text += "/{path}";
    } else if (absl::ascii_isupper(segment.front())) {
      StrAppend(&text, "/{", absl::AsciiStrToLower(std::string(segment)), "}");
    } else {
      StrAppend(&text, "/", segment);
    }
  }
  return path.pattern.ends_with('/') ? text + "/" : text;
}

std::vector<std::string_view> Expand(std::string_view list) { return ProductApi().Expand({list}); }

std::vector<std::string_view> ParametersOf(const Operation& operation, const ApiTable& api) {
  return api.Expand({operation.more_parameters, operation.parameters});
}

std::vector<const Response*> ResponsesOf(const Path& path, const Operation& operation,
                                         const ApiTable& api) {
  const std::string_view login = RightFor(path, operation.method) == auth::kOpen ? "" : "@login";
  std::vector<const Response*> responses;
  for (const std::string_view name : api.Expand({operation.responses, login})) {
    responses.push_back(FindPiece(api.responses, name));
    QR_CHECK(responses.back() != nullptr) << path.pattern << " names the unknown response " << name;
  }
  std::stable_sort(responses.begin(), responses.end(),
                   [](const Response* a, const Response* b) { return a->status < b->status; });
  return responses;
}

std::vector<TypedName> MembersOf(const Schema& schema, const ApiTable& api) {
  return TypedNames(schema.members, ':', api);
}

std::vector<TypedName> MediaTypesOf(std::string_view content, const ApiTable& api) {
  return TypedNames(content, '=', api);
}

}  // namespace quadraft::node::openapi
