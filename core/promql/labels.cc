#include "core/promql/labels.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/str_replace.h"
#include "re2/re2.h"

namespace quadraft::promql {

std::string_view ValueOf(const Labels& labels, std::string_view name) {
  const auto found = labels.find(name);
  return found == labels.end() ? std::string_view() : found->second;
}

void SetLabel(std::string_view name, std::string_view value, Labels* labels) {
  if (value.empty()) {
    labels->erase(std::string(name));
  } else {
    (*labels)[std::string(name)] = value;
  }
}

bool IsLabelName(std::string_view name) {
  return !name.empty() && !absl::ascii_isdigit(name[0]) &&
         std::all_of(name.begin(), name.end(),
                     [](char c) { return absl::ascii_isalnum(c) || c == '_'; });
}

std::string Quoted(std::string_view text) {
  return StrCat(
      '"', absl::StrReplaceAll(Absl(text), {{"\\", "\\\\"}, {"\"", "\\\""}, {"\n", "\\n"}}), '"');
}

std::string LabelsText(const Labels& labels) {
  std::string text = "{";
  for (const auto& [name, value] : labels)
    StrAppend(&text, text.size() > 1 ? ", " : "", name, "=", Quoted(value));
  return text + "}";
}

StatusOr<std::shared_ptr<const re2::RE2>> CompilePattern(const std::string& pattern) {
  auto compiled = std::make_shared<const RE2>(pattern, RE2::Quiet);
  if (!compiled->ok())
    return InvalidArgument("the regular expression is wrong: ", compiled->error());
  return compiled;
}

bool Matches(const std::vector<Matcher>& all, const Labels& labels) {
  return std::all_of(all.begin(), all.end(), [&](const Matcher& matcher) {
    const std::string_view value = ValueOf(labels, matcher.name);
    const bool fits = matcher.pattern ? RE2::FullMatch(re2::StringPiece(value.data(), value.size()),
                                                       *matcher.pattern)
                                      : value == matcher.value;
    return fits != matcher.negated;
  });
}

}  // namespace quadraft::promql
