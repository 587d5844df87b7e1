#include "tools/cli/shell/statements.h"

#include <algorithm>
#include <utility>

namespace quadraft::cli {
namespace {

// Returns the position behind the first `quotes` that no backslash escapes, or npos.
size_t EndOfString(std::string_view text, size_t from, std::string_view quotes) {
  for (size_t at = from; at < text.size(); at += text[at] == '\\' ? 2 : 1) {
    if (text.substr(at).starts_with(quotes)) return at + quotes.size();
  }
  return std::string_view::npos;
}

}  // namespace

size_t StatementBuffer::Scan(std::string_view rest) {
  const char first = rest.front();
  if (!long_quotes_.empty()) {
    const size_t end = EndOfString(rest, 0, long_quotes_);
    if (end != rest.npos) long_quotes_.clear();
    return std::min(end, rest.size());
  }
  if (first == '"' || first == '\'') {
    if (!rest.starts_with(std::string(3, first)))
      return std::min(EndOfString(rest, 1, rest.substr(0, 1)), rest.size());
    long_quotes_.assign(3, first);
    return long_quotes_.size();
  }
  if (first == '<') {
    // Anything that is no IRI is an operator.
    const size_t end = rest.find_first_of("<>\"{}|^` \t\n", 1);
    return end != rest.npos && rest[end] == '>' ? end + 1 : 1;
  }
  if (first == '{') ++open_braces_;
  if (first == '}' && open_braces_ > 0) --open_braces_;
  // GROUP_CONCAT has a semicolon. Parentheses inside braces do not count, so that the node can
  // report a missing one.
  if (first == '(' && open_braces_ == 0) ++open_parentheses_;
  if (first == ')' && open_parentheses_ > 0) --open_parentheses_;
  if (first == '{') open_parentheses_ = 0;
  return first == '\\' ? std::min<size_t>(2, rest.size()) : 1;
}

std::optional<std::string> StatementBuffer::AddLine(std::string_view line) {
  std::optional<size_t> last_token;
  bool ends = false;
  for (size_t at = 0; at < line.size();) {
    const bool in_string = !long_quotes_.empty();
    if (!in_string && line[at] == '#') {
      // A line from the history may have line ends inside.
      at = line.find('\n', at);
    } else if (!in_string && std::string_view(" \t\r\n").find(line[at]) != line.npos) {
      ++at;
    } else {
      last_token = at;
      ends = !in_string && line[at] == ';' && open_braces_ + open_parentheses_ == 0;
      at += Scan(line.substr(at));
    }
  }
  if (!last_token && text_.empty()) return std::nullopt;
  if (!text_.empty()) text_ += '\n';
  text_ += ends ? line.substr(0, *last_token) : line;
  return ends ? std::optional(Take()) : std::nullopt;
}

std::string StatementBuffer::Take() {
  open_braces_ = open_parentheses_ = 0;
  long_quotes_.clear();
  return std::exchange(text_, {});
}

}  // namespace quadraft::cli
