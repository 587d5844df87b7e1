#include "tools/cli/common/partitioner_file.h"

#include <fstream>

namespace quadraft::cli {

StatusOr<Partitioner> PartitionerNamed(const std::string& value, std::string_view advice) {
  // A file may be indented, which the limit of a plan does not count.
  constexpr size_t kFileBytesMax = 8 * PartitionPlan::kBytesMax;
  if (value == "hash" || value.starts_with("prefix:") || value.starts_with("predicate:") ||
      value.starts_with('{'))
    return Partitioner::Parse(value);
  std::string text(kFileBytesMax + 1, '\0');
  std::ifstream file(value, std::ios::binary);
  file.read(text.data(), std::ssize(text));
  text.resize(static_cast<size_t>(file.gcount()));
  if (text.size() > kFileBytesMax)
    return InvalidArgument(value, " has more than ", kFileBytesMax,
                           " bytes, so it cannot be a plan");
  if (!text.empty()) return Partitioner::Parse(text);
  return InvalidArgument("the file ", value,
                         " is missing, unreadable or empty; name a file from `quadraft partition "
                         "plan`, or hash, prefix:SEGMENTS or predicate:FAMILIES",
                         advice);
}

}  // namespace quadraft::cli
