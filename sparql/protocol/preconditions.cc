#include "sparql/protocol/preconditions.h"

#include <algorithm>

namespace quadraft::sparql {
namespace {

constexpr std::string_view kWeak = "W/";
constexpr std::string_view kMatch = "if-match", kNoneMatch = "if-none-match",
                           kUnmodified = "if-unmodified-since", kRange = "content-range";
constexpr std::string_view kHeaders[] = {kMatch, kNoneMatch, kUnmodified, kRange};

bool IsRead(const http::Request& request) {
  return request.method == "GET" || request.method == "HEAD";
}

void SkipBlanks(std::string_view* text) {
  text->remove_prefix(std::min(text->find_first_not_of(" \t"), text->size()));
}

// A list of "tag" and W/"tag", or '*' (section 8.8.3). Tags may have commas in them.
StatusOr<std::vector<std::string>> ParseTags(std::string_view header, std::string_view text) {
  std::vector<std::string> tags;
  for (SkipBlanks(&text); !text.empty(); SkipBlanks(&text)) {
    if (text.front() == ',') {
      text.remove_prefix(1);
      continue;
    }
    std::string tag;
    if (text.starts_with(kWeak)) {
      tag = kWeak;
      text.remove_prefix(kWeak.size());
    }
    const size_t end = text.starts_with('"') ? text.find('"', 1) : std::string_view::npos;
    if (end != std::string_view::npos) {
      tag += text.substr(1, end - 1);
      text.remove_prefix(end + 1);
    } else if (tag.empty() && text.starts_with('*')) {
      tag = kAnyTag;
      text.remove_prefix(1);
    } else {
      return InvalidArgument("nothing was done: ", header, " holds no entity tag at '",
                             text.substr(0, 40),
                             "': expected \"...\" with its quotes, as ETag had it, or *");
    }
    if (tags.size() == kEntityTagsMax) {
      return InvalidArgument("nothing was done: ", header, " has more than ", kEntityTagsMax,
                             " tags");
    }
    tags.push_back(std::move(tag));
  }
  if (tags.empty()) return InvalidArgument("nothing was done: ", header, " is empty");
  return tags;
}

}  // namespace

std::string_view FirstPrecondition(const http::Request& request) {
  if (IsRead(request)) return {};
  for (const auto& [name, value] : request.headers) {
    const auto* found = std::find(std::begin(kHeaders), std::end(kHeaders), name);
    if (found != std::end(kHeaders)) return *found;
  }
  return {};
}

StatusOr<Preconditions> DecodePreconditions(const http::Request& request) {
  Preconditions conditions;
  bool unmodified = false;
  for (const auto& [name, value] : request.headers) {
    if (name == kMatch) {
      QR_ASSIGN_OR_RETURN(const auto tags, ParseTags("If-Match", value));
      conditions.match.insert(conditions.match.end(), tags.begin(), tags.end());
    } else if (name == kNoneMatch) {
      QR_ASSIGN_OR_RETURN(auto tags, ParseTags("If-None-Match", value));
      for (std::string& tag : tags) {
        if (tag.starts_with(kWeak)) tag.erase(0, kWeak.size());
        conditions.none_match.push_back(std::move(tag));
      }
    } else if (name == kRange && !IsRead(request)) {
      return InvalidArgument(
          "nothing was done: Content-Range ", value,
          " asks for a partial write, which is not supported; send the whole document");
    }
    unmodified |= name == kUnmodified;
  }
  // If-Match goes before it (section 13.2.2).
  if (unmodified && conditions.match.empty() && !IsRead(request)) {
    return FailedPrecondition(
        "nothing was done: no modification times are kept that If-Unmodified-Since could be "
        "compared "
        "with; "
        "send the ETag of a GET as If-Match");
  }
  return conditions;
}

bool AnyMatches(const std::vector<std::string>& tags, std::string_view content, bool exists) {
  return std::any_of(tags.begin(), tags.end(), [&](std::string_view tag) {
    return tag == kAnyTag ? exists : tag.substr(0, tag.find('.')) == content;
  });
}

}  // namespace quadraft::sparql
