// Counts in messages: "1 file", "2 files", "1 entry", "2 entries".
#ifndef QUADRAFT_TOOLS_CLI_COMMON_QUANTITY_H_
#define QUADRAFT_TOOLS_CLI_COMMON_QUANTITY_H_

#include <cstdint>
#include <string>
#include <string_view>

#include "core/base/strings.h"

namespace quadraft::cli {

// An empty `plural` stands for `singular` followed by "s".
inline std::string Quantity(uint64_t count, std::string_view singular,
                            std::string_view plural = {}) {
  if (count == 1) return StrCat("1 ", singular);
  return plural.empty() ? StrCat(count, " ", singular, "s") : StrCat(count, " ", plural);
}

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_COMMON_QUANTITY_H_
