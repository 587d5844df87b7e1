#include "sim/scale/cost_table.h"

#include <algorithm>
#include <numeric>
#include <string>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"

namespace quadraft::sim {

StatusOr<CostTable> CostTable::Parse(std::string_view text) {
  CostTable table;
  for (const absl::string_view line : absl::StrSplit(Absl(text), '\n')) {
    const std::vector<std::string> words = absl::StrSplit(line, ' ', absl::SkipEmpty());
    if (words.empty() || words.front().starts_with('#')) continue;
    const auto kind =
        static_cast<size_t>(std::ranges::find(kWorkNames, words.front()) - kWorkNames.begin());
    if (kind == kWorkNames.size() || words.size() != 2 ||
        !absl::SimpleAtoi(words.back(), &table.costs_ns_[kind])) {
      return InvalidArgument(
          "'", line, "': expected a kind of work and its nanoseconds, such as 'sync 40000'");
    }
  }
  return table;
}

Duration CostTable::Of(const WorkCounts& work) const {
  return Duration(static_cast<int64_t>(
      std::inner_product(work.begin(), work.end(), costs_ns_.begin(), uint64_t{0})));
}

}  // namespace quadraft::sim
