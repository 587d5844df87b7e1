#include "sparql/fragment/summary.h"

#include <string_view>

#include "core/base/strings.h"
#include "core/rdf/syntax.h"
#include "sparql/algebra/print.h"

namespace quadraft::sparql {
namespace {

constexpr size_t kSummaryTermBytesMax = 200, kSummaryBytesMax = 800;

std::string_view OperatorName(PatternKind kind) {
  switch (kind) {
    case PatternKind::kJoin:
      return "join";
    case PatternKind::kLeftJoin:
      return "optional";
    case PatternKind::kUnion:
      return "union";
    case PatternKind::kMinus:
      return "minus";
    case PatternKind::kFilter:
      return "filter";
    case PatternKind::kExtend:
      return "bind";
    case PatternKind::kGraph:
      return "graph ";
    case PatternKind::kValues:
      return "values";
    case PatternKind::kGroup:
      return "group";
    case PatternKind::kOrderBy:
      return "order by";
    case PatternKind::kDistinct:
      return "distinct";
    case PatternKind::kSlice:
      return "limit ";
    case PatternKind::kSearch:
      return "search";
    default:
      return {};
  }
}

std::string PositionText(const VarOrTerm& position, const std::vector<std::string>& variables) {
  if (const Var* const variable = std::get_if<Var>(&position))
    return "?" + variables[variable->index];
  const auto& term = std::get<rdf::Term>(position);
  if (term.is_default_graph()) return "DEFAULT";
  if (term.value.size() > kSummaryTermBytesMax) return "...";
  std::string text;
  rdf::AppendNTerm(&text, term);
  return text;
}

void AppendSummary(const Pattern& pattern, const std::vector<std::string>& variables,
                   std::string* out) {
  if (pattern.kind == PatternKind::kBasic) {
    *out += "{ ";
    for (const TriplePattern& triple : pattern.triples) {
      if (out->size() > kSummaryBytesMax) return StrAppend(out, "... }");
      StrAppend(
          out, &triple == pattern.triples.data() ? "" : ". ",
          PositionText(triple.subject, variables), " ",
          triple.path != nullptr ? Print(*triple.path) : PositionText(triple.predicate, variables),
          " ", PositionText(triple.object, variables), " ");
    }
    return StrAppend(out, "}");
  }
  const std::string_view name = pattern.table != nullptr ? "rows" : OperatorName(pattern.kind);
  if (name.empty()) return AppendSummary(*pattern.children[0], variables, out);
  *out += name;
  if (pattern.kind == PatternKind::kGraph) *out += PositionText(pattern.graph, variables);
  if (pattern.limit) StrAppend(out, *pattern.limit);
  for (const auto& child : pattern.children) {
    *out += child == pattern.children.front() ? "(" : ", ";
    AppendSummary(*child, variables, out);
  }
  if (!pattern.children.empty()) *out += ")";
}

}  // namespace

std::string SummaryOf(const Pattern& pattern, const std::vector<std::string>& variables) {
  std::string text;
  AppendSummary(pattern, variables, &text);
  return text;
}

}  // namespace quadraft::sparql
