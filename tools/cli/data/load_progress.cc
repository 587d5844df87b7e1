#include "tools/cli/data/load_progress.h"

#include <algorithm>

#include "core/base/strings.h"
#include "tools/cli/common/time_left.h"

namespace quadraft::cli {

std::string Thousands(uint64_t number) {
  const std::string digits = StrCat(number);
  std::string out;
  for (size_t i = 0; i < digits.size(); ++i) {
    if (i > 0 && (digits.size() - i) % 3 == 0) out.push_back(',');
    out.push_back(digits[i]);
  }
  return out;
}

std::string ProgressLine(const LoadProgress& progress) {
  const double rate = static_cast<double>(progress.quads_timed) / std::max(progress.seconds, 1e-3);
  std::string line = StrCat("load: ", Thousands(progress.quads_done), " quads  ",
                            Thousands(static_cast<uint64_t>(rate)), " quads/s");
  if (!progress.bytes_total || progress.bytes_read == 0 || progress.quads_done == 0) return line;
  // The rest of the input is taken to have as many quads in a byte as the part that was read.
  const auto done = static_cast<double>(progress.quads_done);
  const double total = std::max(done, static_cast<double>(progress.quads_read) *
                                          static_cast<double>(*progress.bytes_total) /
                                          static_cast<double>(progress.bytes_read));
  StrAppend(&line, "  ", static_cast<uint64_t>(100 * done / total), " %");
  if (progress.quads_timed > 0)
    StrAppend(&line, "  ", TimeLeftText(static_cast<uint64_t>((total - done) / rate)), " left");
  return line;
}

}  // namespace quadraft::cli
