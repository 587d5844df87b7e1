#include "node/query/read_set.h"

#include <algorithm>
#include <utility>

#include "sparql/algebra/lookup.h"
#include "sparql/algebra/walk.h"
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

std::vector<txn::ReadPattern> SelectivePatternsOf(const sparql::Query& query,
                                                  std::vector<txn::ReadPattern> patterns) {
  if (patterns.size() > kReadSetSubjectsMax) return {};
  const auto has_subject = [](const txn::ReadPattern& one) { return one.subject.has_value(); };
  // A LIMIT suggests many rows, and a stream finds the first of them in a single shard.
  const auto limits = [](const sparql::Pattern& part) { return part.limit.has_value(); };
  if (!std::ranges::all_of(patterns, has_subject) &&
      (patterns.size() > 1 || !sparql::IsLookup(query) ||
       sparql::AnyPattern(*query.pattern, limits)))
    return {};
  // A dataset stores its graphs under other names than the query has.
  for (txn::ReadPattern& pattern : patterns) pattern.graph.reset();
  return patterns;
}

std::vector<txn::ReadPattern> ReadSetOf(const sparql::Query& query, size_t shards) {
  return SubjectsOf(PatternsReadBy(query), shards);
}

}  // namespace quadraft::node
