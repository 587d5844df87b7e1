// Collects lines until they make a statement of the shell.
//
// A statement ends with a semicolon that is the last token of its line, and stands outside of
// braces, parentheses, strings, IRIs and comments. Each line is scanned once.
#ifndef QUADRAFT_TOOLS_CLI_SHELL_STATEMENTS_H_
#define QUADRAFT_TOOLS_CLI_SHELL_STATEMENTS_H_

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace quadraft::cli {

class StatementBuffer {
 public:
  // A node takes no longer request.
  static constexpr size_t kBytesMax = 64u << 20;

  // `line` has no final line end. Returns the statement that it ends, without the semicolon.
  std::optional<std::string> AddLine(std::string_view line);
  // Returns what has been collected, and begins anew.
  std::string Take();

  // Lines with only blanks and comments do not begin a statement.
  bool empty() const { return text_.empty(); }
  const std::string& text() const { return text_; }

 private:
  // Returns the length of the token, or of the part of a long string, that `rest` begins with.
  size_t Scan(std::string_view rest);

  std::string text_;
  size_t open_braces_ = 0, open_parentheses_ = 0;
  // These are the three quotes that will end the long string which is open, if any.
  std::string long_quotes_;
};

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_SHELL_STATEMENTS_H_
