#include "core/promql/scanner.h"

#include <algorithm>
#include <charconv>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "core/rdf/text.h"

namespace quadraft::promql {
namespace {

bool IsOfWord(char c) { return absl::ascii_isalnum(c) || c == '_'; }
bool WordGoesOn(std::string_view text, size_t at) { return at < text.size() && IsOfWord(text[at]); }

}  // namespace

bool Scanner::AtEnd() {
  while (at_ < text_.size() && (absl::ascii_isspace(text_[at_]) || text_[at_] == '#'))
    at_ = text_[at_] == '#' ? std::min(text_.find('\n', at_), text_.size()) : at_ + 1;
  return at_ == text_.size();
}

char Scanner::Peek() { return AtEnd() ? '\0' : text_[at_]; }

bool Scanner::Take(std::string_view token) {
  if (AtEnd() || !absl::StartsWithIgnoreCase(Absl(rest()), Absl(token))) return false;
  if (IsOfWord(token.back()) && WordGoesOn(rest(), token.size())) return false;
  at_ += token.size();
  return true;
}

Status Scanner::Expect(std::string_view token) {
  return Take(token) ? OkStatus() : Expected(StrCat("'", token, "'"));
}

std::string_view Scanner::TakeWord(std::string_view also) {
  if (AtEnd()) return {};
  const size_t begin = at_;
  while (at_ < text_.size() &&
         (IsOfWord(text_[at_]) || also.find(text_[at_]) != std::string_view::npos))
    ++at_;
  return text_.substr(begin, at_ - begin);
}

std::optional<double> Scanner::TakeNumber() {
  if (AtEnd()) return std::nullopt;
  double number = 0;
  const auto parsed = std::from_chars(text_.data() + at_, text_.data() + text_.size(), number);
  const auto end = static_cast<size_t>(parsed.ptr - text_.data());
  if (parsed.ec != std::errc() || WordGoesOn(text_, end)) return std::nullopt;
  at_ = end;
  return number;
}

bool Scanner::AtString() { return Peek() == '"' || Peek() == '\'' || Peek() == '`'; }

StatusOr<std::string> Scanner::TakeString() {
  if (!AtString()) return Expected("a string in quotes");
  const char quote = text_[at_];
  const bool raw = quote == '`';
  size_t end = at_ + 1;
  while (end < text_.size() && text_[end] != quote) end += text_[end] == '\\' && !raw ? 2 : 1;
  if (end >= text_.size()) return Error("the string has no end");
  const std::string_view written = text_.substr(at_ + 1, end - at_ - 1);
  std::string value(written);
  if (!raw && !absl::CUnescape(Absl(written), &value))
    return Error("the string has an unknown escape; write a backslash twice");
  at_ = end + 1;
  return value;
}

std::string_view Scanner::TakeUntil(std::string_view end) {
  const std::string_view taken = rest().substr(0, rest().find(end));
  at_ += taken.size();
  return taken;
}

Status Scanner::Error(std::string_view why) const {
  return InvalidArgument("at character ", at_ + 1, ": ", why);
}

Status Scanner::Expected(std::string_view what) {
  const std::string found = AtEnd() ? "the end" : rdf::DescribeText(rest());
  return Error(StrCat("expected ", what, ", found ", found));
}

}  // namespace quadraft::promql
