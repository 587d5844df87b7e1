// Writes docs/http.md (openapi.h).
#include <string>
#include <string_view>

#include "absl/strings/ascii.h"
#include "core/base/strings.h"
#include "node/http/openapi.h"

namespace quadraft::node::openapi {
namespace {

// Returns a link to the heading "KIND NAME", which shows `label`.
std::string LinkTo(std::string_view kind, std::string_view name, std::string_view label) {
  return StrCat("[", label, "](#", kind, "-", absl::AsciiStrToLower(std::string(name)), ")");
}

void AppendItem(std::string* list, std::string_view item) {
  StrAppend(list, list->empty() ? "" : ", ", item);
}

// Returns "array of [Member](#object-member)" for "Member[]".
std::string TypeInWords(std::string_view type) {
  if (const size_t bar = type.find('|'); bar != std::string_view::npos)
    return StrCat(TypeInWords(type.substr(0, bar)), " or ", TypeInWords(type.substr(bar + 1)));
  if (type.starts_with('\'')) return StrCat("`", type.substr(1, type.size() - 2), "`");
  if (type.ends_with("[]") || type.ends_with("{}")) {
    return StrCat(type.ends_with("[]") ? "array of " : "map of ",
                  TypeInWords(type.substr(0, type.size() - 2)));
  }
  return absl::ascii_isupper(type.front()) ? LinkTo("object", type, type) : std::string(type);
}

std::string ContentInWords(std::string_view content) {
  std::string text;
  for (const TypedName& media : MediaTypesOf(content)) {
    AppendItem(&text, StrCat("`", media.name, "`"));
    if (!media.type.empty()) StrAppend(&text, " (", TypeInWords(media.type), ")");
  }
  return text;
}

std::string QuotedList(std::string_view list) {
  std::string text;
  for (const std::string_view name : Expand(list)) AppendItem(&text, StrCat("`", name, "`"));
  return text;
}

void AppendOverview(std::string* page) {
  *page += "\n## Paths\n\n| Path | Methods | Right | Purpose |\n| --- | --- | --- | --- |\n";
  for (const Path& path : Paths()) {
    const auto operations = OperationsOf(path);
    if (operations.empty()) continue;
    const auth::Right first = RightFor(path, operations.front().method);
    const auth::Right last = RightFor(path, operations.back().method);
    std::string right(auth::NameOf(first));
    if (last != first) {
      right += " for GET, ";
      for (const auto& operation : operations) {
        const auth::Right own = RightFor(path, operation.method);
        if (own != first && own != last)
          StrAppend(&right, auth::NameOf(own), " for ", operation.method, ", ");
      }
      StrAppend(&right, "otherwise ", auth::NameOf(last));
    }
    StrAppend(page, "| `", TemplateOf(path), "` | ", path.methods, " | ", right, " | ", path.says,
              " |\n");
  }
  *page += "\nA placeholder depends on the segment before it.\n\n";
  *page += "| After | Meaning |\n| --- | --- |\n";
  for (const Placeholder& placeholder : Placeholders())
    StrAppend(page, "| `", placeholder.name, "/` | ", placeholder.description, " |\n");
}

void AppendOperation(const Path& path, const Operation& operation, std::string* page) {
  StrAppend(page, "\n### `", operation.method, " ", TemplateOf(path), "`\n\n",
            SummaryOf(path, operation));
  if (!operation.manual.empty())
    StrAppend(page, " See [", operation.manual, "](", operation.manual, ").");
  StrAppend(page, "\n\n- Right: ", auth::NameOf(RightFor(path, operation.method)));
  if (path.further.AppliesTo(operation.method)) StrAppend(page, ", and also ", path.further.says);
  page->push_back('\n');
  std::string parameters, responses, errors;
  for (const std::string_view key : ParametersOf(operation)) {
    const size_t dot = key.find('.');
    AppendItem(&parameters, StrCat("`", key.substr(0, dot), "`"));
    if (dot != std::string_view::npos) StrAppend(&parameters, " (", key.substr(dot + 1), ")");
  }
  for (const Response* response : ResponsesOf(path, operation)) {
    if (absl::ascii_isdigit(response->name.front())) {
      AppendItem(&errors, response->name);
    } else {
      AppendItem(&responses,
                 StrCat(response->status, " ", LinkTo("response", response->name, response->name)));
    }
  }
  if (!parameters.empty()) StrAppend(page, "- [Parameters](#parameters): ", parameters, "\n");
  if (!operation.body.empty())
    StrAppend(page, "- Body: ", LinkTo("body", operation.body, operation.body), "\n");
  if (!responses.empty()) StrAppend(page, "- Responses: ", responses, "\n");
  if (!errors.empty()) StrAppend(page, "- [Errors](#errors): ", errors, "\n");
}

void AppendRequestPieces(std::string* page) {
  *page += "\n## Parameters\n\n| Name | In | Type | Meaning |\n| --- | --- | --- | --- |\n";
  for (const Parameter& parameter : Parameters()) {
    StrAppend(page, "| `", parameter.name(), "`");
    if (parameter.key != parameter.name())
      StrAppend(page, " (", parameter.key.substr(parameter.name().size() + 1), ")");
    StrAppend(page, " | ", parameter.in, " | ", TypeInWords(parameter.type),
              parameter.required ? ", required" : "", " | ", parameter.description, " |\n");
  }
  *page += "\n## Request bodies\n";
  for (const RequestBody& body : RequestBodies()) {
    StrAppend(page, "\n### Body ", body.name, "\n\n", body.description,
              "\n\n- Media types: ", ContentInWords(body.content), "\n");
  }
}

void AppendResponsePieces(std::string* page) {
  std::string errors;
  *page += "\n## Responses\n";
  for (const Response& response : Responses()) {
    if (absl::ascii_isdigit(response.name.front())) {
      StrAppend(&errors, "| ", response.status, " | ", response.description, " |\n");
      continue;
    }
    StrAppend(page, "\n### Response ", response.name, "\n\n", response.description,
              "\n\n- Status: ", response.status, "\n");
    if (!response.content.empty())
      StrAppend(page, "- Media types: ", ContentInWords(response.content), "\n");
    if (!response.headers.empty())
      StrAppend(page, "- [Headers](#response-headers): ", QuotedList(response.headers), "\n");
  }
  StrAppend(page, "\n## Errors\n\nThe body of an error is ", ContentInWords("@error"),
            ".\n\n| Status | Meaning |\n| --- | --- |\n", errors);
  *page += "\n## Response headers\n\n| Name | Type | Meaning |\n| --- | --- | --- |\n";
  for (const ResponseHeader& header : ResponseHeaders()) {
    StrAppend(page, "| `", header.name, "` | ", TypeInWords(header.type), " | ", header.description,
              " |\n");
  }
}

void AppendSchemas(std::string* page) {
  *page += "\n## JSON objects\n";
  for (const Schema& schema : Schemas()) {
    StrAppend(page, "\n### Object ", schema.name, "\n\n", schema.description,
              "\n\n| Member | Type | Present |\n| --- | --- | --- |\n");
    for (const TypedName& member : MembersOf(schema)) {
      StrAppend(page, "| `", member.name, "` | ", TypeInWords(member.type), " | ",
                member.optional ? "optional" : "always", " |\n");
    }
  }
}

}  // namespace

std::string_view Introduction() {
  return "Every node serves the same API. A path that takes GET also takes HEAD, and every path "
         "answers OPTIONS with its methods. An unknown path gets 404, and a method that the path "
         "does not take gets 405.\n\n"
         "Rights apply when the cluster requires a login. The right `open` needs no login, `see` "
         "needs any login, `read` and `write` need that access to at least one graph, and "
         "`operate` and `admin` come from roles. `read or write` means `read` for a query and "
         "`write` for an update. With a session cookie, every method except GET and HEAD also "
         "needs the header `Quadraft-Csrf`, whose value `GET /whoami` returns.\n\n"
         "The `Accept` header selects the format of a result. An error is plain text, or "
         "`application/problem+json` if `Accept` contains `json`. A write to a path that does not "
         "list `If-Match` gets 412 if it has a conditional header. Later versions may add members "
         "to JSON objects.";
}

std::string ReferencePage() {
  std::string page = StrCat(
      "# HTTP reference\n\n"
      "<!-- This page is generated from node/http/path_table.cc. To rewrite it, build "
      "//node:tests_program and run\n",
      kRewriteCommand,
      " -->\n\n"
      "This page describes every HTTP operation of a node. `GET /openapi.json` returns the same "
      "description as an OpenAPI 3.1 document, for client generators and API browsers. "
      "[usage.md](usage.md) has examples, and [security.md](security.md) explains logins and "
      "roles.\n\n",
      Introduction(), "\n");
  AppendOverview(&page);
  page += "\n## Operations\n";
  for (const Path& path : Paths()) {
    for (const Operation& operation : OperationsOf(path)) AppendOperation(path, operation, &page);
  }
  AppendRequestPieces(&page);
  AppendResponsePieces(&page);
  AppendSchemas(&page);
  return page;
}

}  // namespace quadraft::node::openapi
