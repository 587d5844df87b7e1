// Keeps foreign text (files, answers of nodes, comments of other users) from controlling the
// reader's terminal. Printable() is the one place that decides what is escaped. A TerminalGuard
// sends std::cout and std::cerr through it, so a command only has to print with those streams.
// printf() bypasses the guard and is for the program's own progress lines.
//
//   Printable("a\x1b[2Jb")   // a\u001B[2Jb
//   TerminalGuard guard;     // At the start of main().
#ifndef QUADRAFT_TOOLS_CLI_COMMON_TERMINAL_H_
#define QUADRAFT_TOOLS_CLI_COMMON_TERMINAL_H_

#include <cstdint>
#include <mutex>
#include <optional>
#include <ostream>
#include <streambuf>
#include <string>
#include <string_view>

#include "core/base/status.h"

namespace quadraft::cli {

enum class TextLayout : uint8_t {
  kOneLine,  // Tabs and line ends are escaped too, as a cell of a table needs it.
  kLines,    // Tabs, LF and CR LF pass. A lone CR, which would overwrite the line, does not.
};

// Returns `text` with C0 and C1 controls, DEL, bidirectional controls and Unicode's line separators
// written as \u001B, and bytes that are not UTF-8 as \x96. The first form means the same character
// inside a string of JSON, Turtle or SPARQL. Applying the function twice changes nothing more.
std::string Printable(std::string_view text, TextLayout layout = TextLayout::kOneLine);

// Returns true if the reader of standard output has gone, as `head` does. That is no failure.
bool ReaderHasGone();
// Returns the error for a write to standard output that has just failed.
Status OutputFailure();

// While it lives, everything that is written to `stream` passes Printable() with kLines. A
// character may be split across writes. The stream must outlive the filter.
class PrintableFilter final : private std::streambuf {
 public:
  explicit PrintableFilter(std::ostream& stream);
  ~PrintableFilter() override;
  PrintableFilter(const PrintableFilter&) = delete;
  PrintableFilter& operator=(const PrintableFilter&) = delete;

 private:
  std::streamsize xsputn(const char* bytes, std::streamsize count) override;
  int_type overflow(int_type c) override;
  int sync() override;
  bool Forward(std::string_view text);

  std::ostream& stream_;
  std::streambuf* const target_;
  std::mutex mutex_;  // The standard streams may be written from several threads.
  std::string held_;  // A final CR or the start of a character: at most three bytes.
};

// Filters std::cout and std::cerr, also when they are redirected, since logs are read in terminals.
class TerminalGuard {
 public:
  TerminalGuard();

  // Commands whose output is data call this: a file or a pipe then gets the exact bytes, while a
  // terminal stays protected.
  void KeepRedirectedOutputExact();

 private:
  std::optional<PrintableFilter> out_;
  PrintableFilter err_;
};

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_COMMON_TERMINAL_H_
