#include "node/query/read_set.h"

#include <algorithm>
#include <utility>

#include "sparql/update/read_patterns.h"

namespace quadraft::node {

std::vector<txn::ReadPattern> PatternsReadBy(const sparql::Query& query) {
  const bool wider =
      query.form == sparql::QueryForm::kDescribe || query.entailment != sparql::Entailment::kSimple;
  if (query.pattern == nullptr || wider) return {{}};
  sparql::ReadPatterns where;
  where.AddWhere(*query.pattern, query.dataset);
  return where.Take();
}

std::vector<txn::ReadPattern> SubjectsOf(std::vector<txn::ReadPattern> patterns, size_t shards) {
  std::vector<txn::ReadPattern> reads;
  for (txn::ReadPattern& pattern : patterns) {
    if (!pattern.subject || reads.size() == std::max(kReadSetSubjectsMax, shards)) return {{}};
    // The pattern names no graph, because the default graph may be the union of all.
    reads.push_back({.subject = std::move(pattern.subject)});
  }
  return reads;
}

std::vector<txn::ReadPattern> ReadSetOf(const sparql::Query& query, size_t shards) {
  return SubjectsOf(PatternsReadBy(query), shards);
}

}  // namespace quadraft::node
