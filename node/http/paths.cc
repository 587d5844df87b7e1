#include "node/http/paths.h"

#include <algorithm>
#include <optional>
#include <vector>

#include "core/base/strings.h"
#include "core/rdf/chars.h"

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

std::string PathsInShort() {
  std::string names;
  for (const Path& path : Paths()) {
    const bool nested_or_file = path.pattern.find_first_of("/.", 1) != std::string_view::npos;
    if (!nested_or_file && path.pattern != "/")
      StrAppend(&names, names.empty() ? "try " : ", ", path.pattern);
  }
  return names;
}

FoundPath FindPath(std::string_view path) {
  for (const Path& row : Paths()) {
    if (row.pattern == path) return {&row, std::string(path)};
    if (auto plain = Fit(row.pattern, path)) return {&row, *std::move(plain)};
  }
  return {};
}

bool Takes(const Path& path, std::string_view method) {
  if (method == "HEAD") method = "GET";
  std::string_view methods = path.methods;
  while (!methods.empty()) {
    const size_t end = std::min(methods.find(", "), methods.size());
    if (methods.substr(0, end) == method) return true;
    methods.remove_prefix(std::min(end + 2, methods.size()));
  }
  return method == "OPTIONS";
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
