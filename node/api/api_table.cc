#include "node/api/api_table.h"

#include <algorithm>
#include <optional>
#include <set>
#include <vector>

#include "absl/strings/str_split.h"
#include "core/base/check.h"
#include "core/base/strings.h"
#include "core/rdf/chars.h"
#include "net/http/percent.h"

namespace quadraft::node {
namespace {

constexpr std::string_view kRest = "...";
constexpr std::string_view kMethods[] = {"GET",     "HEAD",  "POST",  "PUT",    "DELETE",
                                         "OPTIONS", "PATCH", "TRACE", "CONNECT"};

// With the escapes undone that nobody needs: of letters, digits and "-._~".
std::string WithoutNeedlessEscapes(std::string_view text) {
  std::string out;
  for (size_t i = 0; i < text.size(); ++i) {
    out += text[i];
    if (text[i] != '%' || i + 2 >= text.size() || !rdf::IsHexDigit(text[i + 1]) ||
        !rdf::IsHexDigit(text[i + 2]))
      continue;
    const auto digit = [](char c) { return (c & 0x0f) + (c > '9' ? 9 : 0); };
    const char c = static_cast<char>(digit(text[i + 1]) << 4 | digit(text[i + 2]));
    const bool plain = (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') ||
                       std::string_view("-._~").find(c) != std::string_view::npos;
    if (!plain || c == '\0') continue;
    out.back() = c;
    i += 2;
  }
  return out;
}

bool IsPlaceholder(std::string_view segment) {
  return !segment.empty() &&
         std::all_of(segment.begin(), segment.end(), [](char c) { return c >= 'A' && c <= 'Z'; });
}

std::vector<std::string_view> Segments(std::string_view path) {
  std::vector<std::string_view> segments;
  while (true) {
    const size_t end = path.find('/');
    segments.push_back(path.substr(0, end));
    if (end == std::string_view::npos) return segments;
    path.remove_prefix(end + 1);
  }
}

// The plain path when the pattern fits.
std::optional<std::string> Fit(std::string_view pattern, std::string_view path) {
  const auto expected = Segments(pattern), found = Segments(path);
  const bool open = expected.back() == kRest;
  if (open ? found.size() < expected.size() : found.size() != expected.size()) return std::nullopt;
  std::string plain;
  for (size_t i = 0; i < expected.size(); ++i) {
    if (i > 0) plain += '/';
    if (open && i + 1 == expected.size()) {
      const std::string_view rest = path.substr(found[i].data() - path.data());
      return rest.empty() ? std::nullopt : std::optional(plain.append(rest));
    }
    const bool any = IsPlaceholder(expected[i]);
    if (any ? found[i].empty() : WithoutNeedlessEscapes(found[i]) != expected[i])
      return std::nullopt;
    plain += any ? found[i] : expected[i];
  }
  return plain;
}

}  // namespace

ApiTable::ApiTable(const std::vector<ApiPart>& parts) {
  const auto append = [](auto& all, auto more) { all.insert(all.end(), more.begin(), more.end()); };
  for (const ApiPart& part : parts) {
    for (const Path& row : part.paths) AddRow(part, row);
    append(parameters, part.parameters);
    append(bodies, part.bodies);
    append(responses, part.responses);
    append(headers, part.headers);
    append(schemas, part.schemas);
    append(groups, part.groups);
    append(placeholders, part.placeholders);
  }
  std::set<std::string_view> keys;
  for (const openapi::Parameter& parameter : parameters) {
    const bool is_new = keys.insert(parameter.key).second;
    QR_CHECK(is_new) << "two parameters have the key " << parameter.key;
  }
}

void ApiTable::AddRow(const ApiPart& part, Path row) {
  QR_CHECK(std::ranges::count(paths, row.pattern, &Path::pattern) == 0)
      << row.pattern << " has two rows";
  if (!row.scoped && part.scope != DatasetScope::kCluster) row = row.In(part.scope);
  std::string& methods = methods_.emplace_back();
  for (openapi::Operation& operation : row.operations) {
    if (operation.method.empty()) break;
    QR_CHECK(operation.function != nullptr || row.handle != nullptr)
        << "nothing serves " << operation.method << " " << row.pattern;
    StrAppend(&methods, methods.empty() ? "" : ", ", operation.method);
    if (operation.manual.empty()) operation.manual = part.manual;
    if (operation.rules == nullptr) operation.rules = part.rules;
    if (operation.around == nullptr) operation.around = part.around;
    operation.audit |= part.audit;
  }
  row.methods = methods;
  first_segments_.insert(Absl(Segments(row.pattern)[1]));
  paths.push_back(row);
}

std::string ApiTable::InShort() const {
  std::string names;
  for (const Path& path : paths) {
    const bool nested_or_file = path.pattern.find_first_of("/.", 1) != std::string_view::npos;
    if (!nested_or_file && path.pattern != "/")
      StrAppend(&names, names.empty() ? "try " : ", ", path.pattern);
  }
  return names;
}

FoundPath ApiTable::Find(std::string_view path) const {
  for (const Path& row : paths) {
    if (row.pattern == path) return {&row, std::string(path)};
    // Fit allocates, and most rows differ in their first segment, which is never a placeholder.
    const std::string_view first = row.pattern.substr(0, row.pattern.find('/', 1));
    if (!path.starts_with(first) && path.find('%') == std::string_view::npos) continue;
    if (auto plain = Fit(row.pattern, path)) return {&row, *std::move(plain)};
  }
  return {};
}

StatusOr<std::vector<std::string>> ApiTable::PlaceholdersIn(const Path& row,
                                                            std::string_view path) const {
  const auto expected = Segments(row.pattern), found = Segments(path);
  QR_CHECK(found.size() >= expected.size()) << "the path does not fit " << row.pattern;
  std::vector<std::string> texts;
  for (size_t i = 1; i < expected.size(); ++i) {
    if (!IsPlaceholder(expected[i])) continue;
    const openapi::Placeholder* const known = FindPiece(placeholders, expected[i - 1]);
    texts.emplace_back(found[i]);
    if (known == nullptr || known->decoded) {
      QR_ASSIGN_OR_RETURN(texts.back(), http::PercentDecode(found[i]));
    }
    if (known != nullptr && known->check != nullptr) QR_RETURN_IF_ERROR(known->check(texts.back()));
  }
  return texts;
}

std::vector<std::string_view> ApiTable::Expand(
    std::initializer_list<std::string_view> lists) const {
  std::vector<std::string_view> names;
  for (const std::string_view list : lists) {
    for (const absl::string_view word : absl::StrSplit(Absl(list), ' ', absl::SkipEmpty())) {
      const openapi::Group* const group = FindPiece(groups, Std(word));
      for (const auto name : group == nullptr ? std::vector{Std(word)} : Expand({group->members})) {
        if (std::ranges::count(names, name) == 0) names.push_back(name);
      }
    }
  }
  return names;
}

std::vector<openapi::Parameter> ApiTable::QueryParametersOf(
    const openapi::Operation& operation) const {
  std::vector<openapi::Parameter> accepted;
  for (const std::string_view key :
       Expand({operation.more_parameters, operation.parameters, operation.tolerated})) {
    const auto found = std::ranges::find(parameters, key, &openapi::Parameter::key);
    QR_CHECK(found != parameters.end()) << "a row names the unknown parameter " << key;
    if (found->in == "query") accepted.push_back(*found);
  }
  return accepted;
}

const openapi::Operation* OperationOf(const Path& path, std::string_view method) {
  if (method == "HEAD") method = "GET";
  const auto found = std::ranges::find(path.operations, method, &openapi::Operation::method);
  return method.empty() || found == std::end(path.operations) ? nullptr : found;
}

bool Takes(const Path& path, std::string_view method) {
  if (OperationOf(path, method) != nullptr || method == "OPTIONS") return true;
  // A row outside a table may list methods that it does not describe.
  return IsKnownMethod(method) &&
         path.methods.find(method == "HEAD" ? "GET" : method) != std::string_view::npos;
}

auth::Right RightFor(const Path& path, std::string_view method) {
  if (IsCreationOrDrop(path, method)) return auth::kAdmin;
  return method == "GET" || method == "HEAD" ? path.reads : path.writes;
}

std::string AllowOf(const Path& path) {
  std::string allow;
  for (const std::string_view method :
       {"GET", "HEAD", "PUT", "POST", "PATCH", "DELETE", "OPTIONS"}) {
    if (Takes(path, method)) StrAppend(&allow, allow.empty() ? "" : ", ", method);
  }
  return allow;
}

bool IsKnownMethod(std::string_view method) {
  return std::find(std::begin(kMethods), std::end(kMethods), method) != std::end(kMethods);
}

}  // namespace quadraft::node
