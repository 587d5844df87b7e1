#include "sparql/federation/virtual_graph.h"

#include <algorithm>
#include <utility>

#include "sparql/algebra/walk.h"
#include "sparql/exec/solutions.h"
#include "sparql/planner/variables.h"
#include "sparql/update/view_of_quads.h"

namespace quadraft::sparql {
namespace {

bool IsGraphNamed(const Pattern& pattern, std::string_view iri) {
  const auto* const name = std::get_if<rdf::Term>(&pattern.graph);
  return pattern.kind == PatternKind::kGraph && name != nullptr && name->is_iri() &&
         name->value == iri;
}

class VirtualGraphReader {
 public:
  VirtualGraphReader(std::string_view iri, std::shared_ptr<const store::ReadView> view,
                     const QueryLimits& limits, const Query& query)
      : iri_(iri), view_(std::move(view)), variables_(query.variables), budget_(nullptr, limits) {}

  bool reads_store() const { return reads_store_; }

  // `inside` says that the virtual graph is the active one.
  Status Answer(Pattern* pattern, bool inside) {
    if (pattern->kind == PatternKind::kService) return OkStatus();
    if (IsGraphNamed(*pattern, iri_)) {
      const std::unique_ptr<Pattern> child = std::move(pattern->children[0]);
      *pattern = std::move(*child);
      return Answer(pattern, /*inside=*/true);
    }
    if (inside && !pattern->triples.empty()) return ReplaceBySolutions(pattern);
    const bool is_graph = pattern->kind == PatternKind::kGraph;
    reads_store_ = reads_store_ || is_graph || !pattern->triples.empty();
    for (const auto& child : pattern->children)
      QR_RETURN_IF_ERROR(Answer(child.get(), inside && !is_graph));
    for (const Expression* const expression : ExpressionsOf(*pattern))
      QR_RETURN_IF_ERROR(AnswerExists(*expression, inside));
    return OkStatus();
  }

 private:
  Status AnswerExists(const Expression& expression, bool inside) {
    for (const auto& argument : expression.args)
      QR_RETURN_IF_ERROR(AnswerExists(*argument, inside));
    return expression.pattern == nullptr ? OkStatus() : Answer(expression.pattern.get(), inside);
  }

  Status ReplaceBySolutions(Pattern* basic) {
    Pattern values{.kind = PatternKind::kValues, .value_variables = InScope(*basic)};
    QR_ASSIGN_OR_RETURN(auto solutions, Solutions::Open(*basic, variables_, {}, view_,
                                                        budget_.limits(), values.value_variables));
    Batch batch;
    do {
      QR_RETURN_IF_ERROR(solutions->Next(&batch).status());
      for (size_t row = 0; row < batch.rows; ++row) {
        auto& terms = values.value_rows.emplace_back();
        for (const std::vector<TermId>& column : batch.columns) {
          QR_ASSIGN_OR_RETURN(terms.emplace_back(), solutions->Lookup(column[row]));
          QR_RETURN_IF_ERROR(budget_.Charge(2 * sizeof(rdf::Term) + terms.back()->value.size()));
        }
      }
    } while (batch.rows > 0);
    solutions = nullptr;
    *basic = std::move(values);
    return OkStatus();
  }

  const std::string_view iri_;
  const std::shared_ptr<const store::ReadView> view_;
  const std::vector<std::string>& variables_;
  ExecContext budget_;
  bool reads_store_ = false;
};

}  // namespace

bool NamesGraph(const Pattern* pattern, const Dataset& dataset, std::string_view iri) {
  return std::ranges::count(dataset.default_graphs, iri, &rdf::Term::value) > 0 ||
         (pattern != nullptr &&
          AnyPattern(*pattern, [&iri](const Pattern& part) { return IsGraphNamed(part, iri); }));
}

StatusOr<std::shared_ptr<const store::ReadView>> ViewOfTriples(
    const std::vector<rdf::Quad>& quads) {
  std::vector<rdf::Quad> triples = quads;
  for (rdf::Quad& triple : triples) triple.graph = rdf::Term::DefaultGraph();
  return ViewOfQuads(triples, Timestamp());
}

StatusOr<bool> AnswerVirtualGraph(std::string_view iri,
                                  const std::shared_ptr<const store::ReadView>& view,
                                  const QueryLimits& limits, Query* query) {
  const bool is_default = NamesGraph(nullptr, query->dataset, iri);
  if (is_default && query->dataset.default_graphs.size() > 1)
    return InvalidArgument("FROM cannot merge <", iri, "> with other graphs; read it with GRAPH <",
                           iri, "> { ... }");
  VirtualGraphReader reader(iri, view, limits, *query);
  if (query->pattern != nullptr)
    QR_RETURN_IF_ERROR(reader.Answer(query->pattern.get(), is_default));
  if (reader.reads_store() || (query->form == QueryForm::kDescribe && !is_default)) return false;
  query->dataset = {};
  return true;
}

}  // namespace quadraft::sparql
