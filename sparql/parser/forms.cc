// The four query forms and their datasets (rules 7, 10 to 16, 73, 74).
#include "sparql/algebra/foreign_vocabulary.h"
#include "sparql/algebra/walk.h"
#include "sparql/parser/join_hints.h"
#include "sparql/parser/parser_impl.h"

namespace quadraft::sparql {
namespace {

QuadTemplate ToTemplate(const TriplePattern& triple, const VarOrTerm& graph) {
  return {triple.subject, triple.predicate, triple.object, graph, triple.terms};
}

}  // namespace

Status Parser::ParseDatasetClauses(Dataset* dataset) {
  while (AcceptWord("FROM")) {
    dataset->set = true;
    auto& graphs = AcceptWord("NAMED") ? dataset->named_graphs : dataset->default_graphs;
    QR_ASSIGN_OR_RETURN(graphs.emplace_back(), ParseIri());
  }
  return OkStatus();
}

StatusOr<Query> Parser::ParseSelectQuery() {
  Query query;
  query.form = QueryForm::kSelect;
  Selection selection;
  QR_RETURN_IF_ERROR(ParseSelectClause(&selection));
  QR_RETURN_IF_ERROR(ParseDatasetClauses(&query.dataset));
  selection_ = &selection;
  QR_ASSIGN_OR_RETURN(PatternPtr where, ParseOutermostWhere());
  selection_ = nullptr;
  QR_RETURN_IF_ERROR(ParseSolutionModifiers(&selection));
  QR_RETURN_IF_ERROR(ParseTrailingValues(&selection));
  QR_ASSIGN_OR_RETURN(query.pattern,
                      ApplyModifiers(std::move(selection), std::move(where), &query.projection));
  return query;
}

StatusOr<Query> Parser::ParseConstructQuery() {
  Query query;
  query.form = QueryForm::kConstruct;
  QR_RETURN_IF_ERROR(ExpectWord("CONSTRUCT"));
  if (AtPunctuation("{")) {
    QR_ASSIGN_OR_RETURN(const auto blocks, ParseConstructTemplate("'}' or a triple of the template"));
    for (const TemplateBlock& block : blocks) {
      for (const TriplePattern& triple : block.triples) query.construct.push_back(ToTemplate(triple, block.graph));
    }
    QR_RETURN_IF_ERROR(ParseDatasetClauses(&query.dataset));
    QR_ASSIGN_OR_RETURN(query.pattern, ParseOutermostWhere());
  } else {
    QR_RETURN_IF_ERROR(ParseDatasetClauses(&query.dataset));
    QR_RETURN_IF_ERROR(ParseConstructWhere(&query));
  }
  Selection selection;
  QR_RETURN_IF_ERROR(ParseSolutionModifiers(&selection));
  QR_RETURN_IF_ERROR(ParseTrailingValues(&selection));
  QR_ASSIGN_OR_RETURN(query.pattern,
                      ApplyModifiers(std::move(selection), std::move(query.pattern), nullptr));
  return query;
}

// CONSTRUCT WHERE { triples }: the triples are template and pattern at once; blank nodes are
// variables in the pattern only.
Status Parser::ParseConstructWhere(Query* query) {
  if (!AcceptWord("WHERE")) return Unexpected("'{', FROM or WHERE after CONSTRUCT");
  const size_t begin = PeekNext().begin;
  QR_ASSIGN_OR_RETURN(auto blocks, ParseConstructTemplate("'}' or a triple (CONSTRUCT WHERE holds triples only)"));
  Depth depth(this);
  Group where;
  std::map<std::string, Var> blanks;
  for (auto& [graph, triples] : blocks) {
    PatternPtr pattern = MakePattern(PatternKind::kBasic);
    std::erase_if(triples, [](const TriplePattern& triple) {
      return IsQueryHint(triple.subject, triple.predicate, triple.object);
    });
    const Status taken = TakeJoinHints(&triples, &pattern->hint);
    if (!taken.ok()) return ErrorAt(begin, Message(taken));
    for (TriplePattern& triple : triples) {
      query->construct.push_back(ToTemplate(triple, graph));
      TermPatterns more;
      for (VarOrTerm* position : {&triple.subject, &triple.object}) {
        *position = WithoutBlanks(*position, &blanks, &more);
      }
      for (TripleTermPattern& term : triple.terms) {
        for (VarOrTerm* position : {&term.subject, &term.object}) {
          *position = WithoutBlanks(*position, &blanks, &more);
        }
      }
      triple.terms.insert(triple.terms.end(), more.begin(), more.end());
    }
    pattern->triples = std::move(triples);
    if (graph != VarOrTerm(rdf::Term::DefaultGraph())) {
      pattern = MakePattern(PatternKind::kGraph, std::move(pattern));
      pattern->graph = graph;
    }
    QR_RETURN_IF_ERROR(JoinInto(&where, std::move(pattern)));
  }
  query->pattern = std::move(where.pattern);
  return OkStatus();
}

StatusOr<std::vector<Parser::TemplateBlock>> Parser::ParseConstructTemplate(std::string_view expected) {
  QR_RETURN_IF_ERROR(ExpectPunctuation("{"));
  std::vector<TemplateBlock> blocks(1);
  while (true) {
    QR_RETURN_IF_ERROR(ParseTriplesTemplate(TripleContext::kTemplate, &blocks[0].triples));
    if (AcceptPunctuation("}")) return blocks;
    if (!AtWord("GRAPH")) return Unexpected(expected);
    QR_RETURN_IF_ERROR(AllowExtension("GRAPH in a template", "SELECT the graph with the triple"));
    Advance();
    TemplateBlock& block = blocks.emplace_back();
    QR_ASSIGN_OR_RETURN(block.graph, ParseVarOrIri());
    QR_RETURN_IF_ERROR(ExpectPunctuation("{"));
    QR_RETURN_IF_ERROR(ParseTriplesTemplate(TripleContext::kTemplate, &block.triples));
    if (!AcceptPunctuation("}")) return Unexpected(expected);
    if (const auto* const iri = std::get_if<rdf::Term>(&block.graph)) QR_RETURN_IF_ERROR(Spend(iri->value.size() * block.triples.size()));
    AcceptPunctuation(".");
  }
}

StatusOr<Query> Parser::ParseDescribeQuery() {
  Query query;
  query.form = QueryForm::kDescribe;
  QR_RETURN_IF_ERROR(ExpectWord("DESCRIBE"));
  const bool star = AcceptPunctuation("*");
  while (!star && (AtVariable() || AtIri())) {
    QR_ASSIGN_OR_RETURN(query.describe.emplace_back(), ParseVarOrIri());
  }
  if (!star && query.describe.empty())
    return Unexpected("'*', a variable or an IRI after DESCRIBE");
  QR_RETURN_IF_ERROR(ParseDatasetClauses(&query.dataset));
  PatternPtr where;
  if (AtWord("WHERE") || AtWord("WITH") || AtPunctuation("{")) {
    QR_ASSIGN_OR_RETURN(where, ParseOutermostWhere());
  }
  Selection selection;
  QR_RETURN_IF_ERROR(ParseSolutionModifiers(&selection));
  QR_RETURN_IF_ERROR(ParseTrailingValues(&selection));
  if (where == nullptr && selection.values != nullptr) where = MakePattern(PatternKind::kBasic);
  if (where == nullptr) return query;
  QR_ASSIGN_OR_RETURN(query.pattern,
                      ApplyModifiers(std::move(selection), std::move(where), nullptr));
  if (star) {
    Selection all;
    all.star = true;
    QR_ASSIGN_OR_RETURN(const std::vector<Var> scope, ProjectionOf(all, *query.pattern));
    query.describe.assign(scope.begin(), scope.end());
  }
  return query;
}

StatusOr<Query> Parser::ParseAskQuery() {
  Query query;
  query.form = QueryForm::kAsk;
  QR_RETURN_IF_ERROR(ExpectWord("ASK"));
  QR_RETURN_IF_ERROR(ParseDatasetClauses(&query.dataset));
  QR_ASSIGN_OR_RETURN(PatternPtr where, ParseOutermostWhere());
  Selection selection;
  QR_RETURN_IF_ERROR(ParseSolutionModifiers(&selection));
  QR_RETURN_IF_ERROR(ParseTrailingValues(&selection));
  QR_ASSIGN_OR_RETURN(query.pattern,
                      ApplyModifiers(std::move(selection), std::move(where), nullptr));
  return query;
}

}  // namespace quadraft::sparql
