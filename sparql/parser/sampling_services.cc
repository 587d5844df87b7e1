// Turns Blazegraph's services bd:sample and bd:slice into subqueries with ORDER BY and LIMIT.
#include <set>
#include <utility>

#include "absl/strings/numbers.h"
#include "sparql/parser/parser_impl.h"

namespace quadraft::sparql {
namespace {

// These are Blazegraph's defaults.
constexpr uint64_t kSampleRows = 100, kSliceRows = 1000;

// A slice is sorted, because its neighbours must fit to it whichever node answers them.
PatternPtr InOrderOfService(PatternPtr rows, bool is_sample) {
  const std::set<Var> scope = ScopeOf(*rows);
  if (scope.empty()) return MakeProjection(std::move(rows), {});
  rows = MakePattern(PatternKind::kOrderBy, std::move(rows));
  if (is_sample) {
    rows->order.push_back({MakeExpression(ExpressionKind::kFunction)});
    rows->order.back().expression->function = "RAND";
  } else {
    for (const Var variable : scope) rows->order.push_back({MakeVariable(variable)});
  }
  return MakeProjection(std::move(rows), {scope.begin(), scope.end()});
}

}  // namespace

Status Parser::AddSamplingService(std::string_view name, std::vector<TriplePattern> triples,
                                  size_t at, Group* group) {
  const bool is_sample = name == "sample";
  uint64_t offset = 0, limit = is_sample ? kSampleRows : kSliceRows;
  const auto read = [&](std::string_view parameter, const std::string& value) {
    if (parameter == "limit") return absl::SimpleAtoi(value, &limit);
    if (is_sample) return parameter == "sampleType" && value == "RANDOM";
    return parameter == "offset" && absl::SimpleAtoi(value, &offset);
  };
  bool is_valid = true;
  std::erase_if(triples, [&](const TriplePattern& triple) {
    const std::string_view parameter =
        WikibaseParameterOf(triple, StrCat(kBlazegraphNamespace, name, "."));
    const auto* const value = std::get_if<rdf::Term>(&triple.object);
    is_valid &= parameter.empty() || (value != nullptr && read(parameter, value->value));
    return !parameter.empty();
  });
  if (!is_valid || triples.size() != 1) {
    return ErrorAt(at, StrCat("found SERVICE bd:", name, " with other contents, expected one ",
                              "triple, and bd:serviceParam with a number for bd:", name, ".limit",
                              is_sample ? "" : " or bd:slice.offset",
                              "; otherwise write a subquery with COUNT, LIMIT or ORDER BY RAND()"));
  }
  for (auto& [unused, subquery] : subqueries_)
    subquery.varies |= is_sample && subquery.is_being_read;
  PatternPtr rows = MakePattern(PatternKind::kBasic);
  rows->triples = std::move(triples);
  rows = MakePattern(PatternKind::kSlice, InOrderOfService(std::move(rows), is_sample));
  rows->offset = offset;
  rows->limit = limit;
  return JoinInto(group, std::move(rows));
}

}  // namespace quadraft::sparql
