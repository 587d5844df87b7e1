#include "sparql/workload/predicate_costs.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "core/base/strings.h"

namespace quadraft::sparql {
namespace {

// A shape has this in the place of a constant.
constexpr std::string_view kConstant = "_";
// An indexed look-up asks the node of the key and then that of the subject.
constexpr size_t kIndexedLookupNodes = 2;
// An index slows the updates of its predicate, so it should serve a steady part of the workload.
constexpr uint64_t kLookupsMin = 100, kLookupTimePercentMin = 5;
// An object with more subjects is no key, and its look-up would still ask many nodes.
constexpr uint64_t kLookupRowsMax = 4;

// Returns the IRIs of a predicate or a path. No IRI has an angle bracket inside.
std::vector<std::string> IrisIn(std::string_view text) {
  std::vector<std::string> iris;
  for (size_t begin = text.find('<'); begin != text.npos; begin = text.find('<', begin + 1))
    iris.emplace_back(text.substr(begin + 1, text.find('>', begin) - begin - 1));
  return iris;
}

// The rows of ASK, LIMIT, DISTINCT and aggregates, which are subqueries in a shape, do not tell how
// many quads have matched. No IRI has a space.
bool ReturnsAllMatches(std::string_view text) {
  const auto has = [text](std::string_view word) { return text.find(word) != text.npos; };
  return !text.starts_with("ASK") && !has(" ASK ") && !has(" LIMIT ") && !has(" DISTINCT ") &&
         text.find("SELECT ", text.find("{ ")) == text.npos;
}

// A shape has "VALUES ( ?v1 ?v2 ) { _ }" for a table of constants.
bool IsConstantIn(std::string_view text, std::string_view term) {
  constexpr std::string_view kValues = " VALUES (";
  for (size_t at = text.find(kValues); at != text.npos; at = text.find(kValues, at + 1)) {
    if (text.substr(at, text.find(')', at) - at).contains(StrCat(" ", term, " "))) return true;
  }
  return term == kConstant;
}

// With further constants, the counts do not tell which of them has selected the rows.
std::string LookedUpPredicateOf(const QueryShape& shape) {
  std::set<std::string> predicates;
  for (const auto& [subject, predicate, object] : shape.patterns) {
    if (IsConstantIn(shape.text, subject)) return "";
    if (IsConstantIn(shape.text, object)) predicates.insert(predicate);
  }
  if (predicates.size() != 1 || shape.truncated || !ReturnsAllMatches(shape.text)) return "";
  const std::vector<std::string> iris = IrisIn(*predicates.begin());
  const bool is_plain = iris.size() == 1 && iris.front().size() + 2 == predicates.begin()->size();
  return is_plain ? iris.front() : "";
}

}  // namespace

std::vector<PredicateCost> CostsByPredicate(const ShapeReport& report) {
  std::map<std::string, PredicateCost> by_iri;
  for (const ShapeReport::Row& row : report.rows) {
    if (!row.shape) continue;
    std::set<std::string> iris;
    for (const auto& [subject, predicate, object] : row.shape->patterns) {
      for (std::string& iri : IrisIn(predicate)) iris.insert(std::move(iri));
    }
    const std::string looked_up = LookedUpPredicateOf(*row.shape);
    for (const std::string& iri : iris) {
      PredicateCost& cost = by_iri.try_emplace(iri, PredicateCost{iri}).first->second;
      cost.counts.Add(row.counts);
      if (iri == looked_up) cost.lookups.Add(row.counts);
    }
  }
  std::vector<PredicateCost> costs;
  costs.reserve(by_iri.size());
  for (auto& [iri, cost] : by_iri) costs.push_back(std::move(cost));
  std::ranges::stable_sort(costs, std::greater(),
                           [](const PredicateCost& cost) { return cost.counts.time_us; });
  return costs;
}

bool KeyIndexWouldPay(const PredicateCost& cost, const ShapeCounts& total, size_t cover_nodes) {
  const ShapeCounts& lookups = cost.lookups;
  // A shape hides the query string and the login of an IRI, and no quad has what remains.
  const bool is_redacted = cost.iri.ends_with("?_") || cost.iri.contains("://_@");
  return !is_redacted && cover_nodes > kIndexedLookupNodes && lookups.calls >= kLookupsMin &&
         lookups.time_us * 100 >= total.time_us * kLookupTimePercentMin &&
         std::max(lookups.rows, lookups.moved_rows) <= lookups.calls * kLookupRowsMax;
}

}  // namespace quadraft::sparql
