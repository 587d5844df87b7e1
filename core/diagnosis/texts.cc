#include "core/diagnosis/texts.h"

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <string_view>

#include "core/base/strings.h"

namespace quadraft::diagnosis {

std::string NodesText(const std::vector<NodeId>& nodes) {
  constexpr size_t kNamedNodesMax = 8;
  std::string text = nodes.size() == 1 ? "node " : "nodes ";
  const size_t named = std::min(nodes.size(), kNamedNodesMax);
  for (size_t i = 0; i < named; ++i) {
    if (i > 0) text += i + 1 == nodes.size() ? " and " : ", ";
    StrAppend(&text, nodes[i]);
  }
  if (named < nodes.size()) StrAppend(&text, " and ", nodes.size() - named, " more");
  return text;
}

std::string NumberText(double number) {
  if (number >= 10) return StrCat(static_cast<int64_t>(std::llround(number)));
  const int64_t tenths = std::llround(number * 10);
  return tenths % 10 == 0 ? StrCat(tenths / 10) : StrCat(tenths / 10, ".", tenths % 10);
}

std::string BytesText(double bytes) {
  for (const std::string_view unit : {"bytes", "kB", "MB", "GB"}) {
    if (bytes < 1000) return StrCat(NumberText(bytes), " ", unit);
    bytes /= 1000;
  }
  return StrCat(NumberText(bytes), " TB");
}

std::string TimeText(double seconds) {
  if (seconds > 0 && seconds < 1) return StrCat(NumberText(seconds * 1000), " ms");
  if (seconds < 120) return StrCat(NumberText(seconds), " s");
  if (seconds < 7200) return StrCat(NumberText(seconds / 60), " min");
  if (seconds < 172'800) return StrCat(NumberText(seconds / 3600), " h");
  return StrCat(NumberText(seconds / 86'400), " days");
}

}  // namespace quadraft::diagnosis
