// Runs a text search over shards in memory, as the engine does.
#ifndef QUADRAFT_CORE_TEXT_TESTING_RUN_SEARCH_H_
#define QUADRAFT_CORE_TEXT_TESTING_RUN_SEARCH_H_

#include <algorithm>
#include <optional>
#include <ostream>
#include <span>
#include <string>
#include <tuple>
#include <vector>

#include "core/search/testing/memory_corpus.h"
#include "core/text/text_search.h"

namespace quadraft::text {

struct Row {
  std::string text;
  std::string tag;
  double score = 0;

  friend bool operator==(const Row&, const Row&) = default;
  friend std::ostream& operator<<(std::ostream& out, const Row& row) {
    return out << '"' << row.text << "\"@" << row.tag << ' ' << row.score;
  }
};

// Returns one row for each matching quad, with the best first and ties in the order of their bytes.
// With several shards, each call goes to a new Search, as it does on a remote shard.
inline StatusOr<std::vector<Row>> RunSearch(const search::Indexer& indexer,
                                            std::span<search::MemoryCorpus> shards,
                                            const TextRequest& request,
                                            std::optional<uint64_t> limit = std::nullopt) {
  QR_ASSIGN_OR_RETURN(auto search, NewTextSearch(indexer, request));
  std::vector<uint64_t> sums(search->statistic_count());
  for (search::MemoryCorpus& shard : shards) {
    QR_RETURN_IF_ERROR(search->AddStatistics(shard, sums));
    if (shards.size() > 1) search = *NewTextSearch(indexer, request);
  }
  std::vector<Row> rows;
  for (search::MemoryCorpus& shard : shards) {
    QR_ASSIGN_OR_RETURN(const auto hits, search->Find(shard, sums, limit));
    for (const search::Hit& hit : hits) {
      const rdf::Term& term = shard.TermOf(hit.literal);
      rows.insert(rows.end(), shard.QuadsOf(hit.literal),
                  {search->Highlight(rdf::TermView::Of(term)), term.language, hit.score});
    }
  }
  std::ranges::sort(rows, [](const Row& a, const Row& b) {
    return std::tie(b.score, a.text, a.tag) < std::tie(a.score, b.text, b.tag);
  });
  if (limit && rows.size() > *limit) rows.resize(*limit);
  return rows;
}

}  // namespace quadraft::text

#endif  // QUADRAFT_CORE_TEXT_TESTING_RUN_SEARCH_H_
