// The place that an error speaks of, shown: the line, and a mark below the column.
//
//   line 2, column 14: found 'o', expected ...
//     <http://e/s> oops
//                  ^
#ifndef QUADRAFT_TOOLS_CLI_COMMON_QUOTE_H_
#define QUADRAFT_TOOLS_CLI_COMMON_QUOTE_H_

#include <istream>
#include <string>
#include <string_view>

namespace quadraft::cli {

// For a message with "line L, column C" at its start: "\n  the line\n  ^" out of `text`. Empty for
// every other message. A line too long for a terminal is cut around the column.
std::string QuoteOf(std::string_view message, std::istream& text);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_COMMON_QUOTE_H_
