#include "node/query/queries_json.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "node/base/json.h"
#include "node/query/queries.h"

namespace quadraft::node {

std::optional<std::string> ShareDone(const sparql::QueryProgress& progress) {
  const auto expected = static_cast<double>(progress.scan_rows_expected.load());
  if (expected == 0) return std::nullopt;
  const auto done = static_cast<double>(progress.scan_rows_done.load());
  const auto percent = static_cast<int>(std::min(100 * done / expected, 99.0));
  return StrCat("0.", percent / 10, percent % 10);
}

Queries::Longest Queries::LongestRunning() const {
  Longest longest;
  const MonotonicTime now = env_.clock().Now();
  for (const auto& [id, running] : running_) {
    const Duration worked = running.waits_since.value_or(now) - running.started - running.waited;
    if (worked > longest.worked)
      longest = {id, worked, running.progress->memory_bytes.load(), running.user};
  }
  return longest;
}

std::string Queries::Json(bool with_counts) const { return JsonOfQueries(List(with_counts)); }

std::vector<ListedQuery> Queries::List(bool with_counts) const {
  std::vector<ListedQuery> listed;
  for (const auto& [id, running] : running_) {
    JsonObject item;
    const int64_t ms = (env_.clock().Now() - running.started) / milliseconds(1);
    item.Add("id", id);
    item.Add("ms", static_cast<uint64_t>(ms));
    if (with_counts) {
      item.Add("rows", running.progress->rows.load());
      item.Add("memory_bytes", running.progress->memory_bytes.load());
      item.Add("spilled_bytes", running.progress->spilled_bytes.load());
      if (const auto share = ShareDone(*running.progress)) item.AddRaw("progress", *share);
    }
    if (!running.user.empty()) item.Add("user", running.user);
    size_t shown = std::min(running.text.size(), kShownTextBytesMax);
    while (shown < running.text.size() && shown > 0 &&
           (static_cast<unsigned char>(running.text[shown]) & 0xC0) == 0x80)
      --shown;
    item.Add("query", std::string_view(running.text).substr(0, shown));
    listed.push_back({static_cast<uint64_t>(ms), std::move(item)});
  }
  return listed;
}

}  // namespace quadraft::node
