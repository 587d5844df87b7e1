#include "sparql/protocol/multipart.h"

#include <algorithm>

#include "sparql/protocol/negotiate.h"

namespace quadraft::sparql {
namespace {

constexpr std::string_view kLineEnd = "\r\n";

// Reads the part's header lines; what is left of *text is its body.
Status TakeHeaders(std::string_view* text, BodyPart* part) {
  while (true) {
    const size_t end = text->find(kLineEnd);
    if (end == std::string_view::npos) {
      return InvalidArgument("a part of the body has no blank line after its headers");
    }
    const std::string_view line = text->substr(0, end);
    text->remove_prefix(end + kLineEnd.size());
    if (line.empty()) return OkStatus();
    const size_t colon = std::min(line.find(':'), line.size());
    const std::string name = MediaTypeOf(line.substr(0, colon));  // Trimmed, in lower case.
    const std::string_view value = line.substr(std::min(colon + 1, line.size()));
    if (name == "content-type") part->content_type = value;
    if (name == "content-disposition") part->file_name = MediaTypeParameter(value, "filename").value_or("");
  }
}

}  // namespace

StatusOr<std::vector<BodyPart>> SplitMultipart(std::string_view body, std::string_view boundary) {
  if (boundary.empty() || boundary.size() > kBoundaryBytesMax) {
    return InvalidArgument("multipart/form-data needs a boundary of 1 to ", kBoundaryBytesMax, " characters");
  }
  const std::string first = StrCat("--", boundary), later = StrCat(kLineEnd, first);
  // What stands before the first boundary means nothing.
  const bool at_once = body.starts_with(first);
  const size_t begin = at_once ? 0 : body.find(later);
  if (begin == std::string_view::npos) return InvalidArgument("the body does not hold its boundary '", boundary, "'");
  body.remove_prefix(begin + (at_once ? first.size() : later.size()));
  std::vector<BodyPart> parts;
  while (!body.starts_with("--")) {
    const size_t line = body.find(kLineEnd);
    if (line == std::string_view::npos || body.substr(0, line).find_first_not_of(" \t") != std::string_view::npos) {
      return InvalidArgument("a boundary of the body is followed by more text on its line");
    }
    // The line end stays: a body that is empty ends with it and the next boundary.
    body.remove_prefix(line);
    const size_t end = body.find(later, kLineEnd.size());
    if (end == std::string_view::npos) return InvalidArgument("the last part of the body has no end");
    if (parts.size() == kBodyPartsMax) return InvalidArgument("the body has more than ", kBodyPartsMax, " parts");
    BodyPart& part = parts.emplace_back();
    std::string_view text = body.substr(kLineEnd.size(), end - kLineEnd.size() + kLineEnd.size());
    QR_RETURN_IF_ERROR(TakeHeaders(&text, &part));
    part.body = text.substr(0, text.size() < kLineEnd.size() ? 0 : text.size() - kLineEnd.size());
    body.remove_prefix(end + later.size());
  }
  if (parts.empty()) return InvalidArgument("the body has no part");
  return parts;
}

}  // namespace quadraft::sparql
