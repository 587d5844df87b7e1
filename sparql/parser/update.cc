// The update operations (rules 29 to 52; SPARQL 1.1 Update, section 3).
#include "sparql/algebra/foreign_vocabulary.h"
#include "sparql/parser/join_hints.h"
#include "sparql/parser/parser_impl.h"

namespace quadraft::sparql {
namespace {

void ApplyWith(Pattern* pattern, const rdf::Term& graph);

void ApplyWith(Expression* expression, const rdf::Term& graph) {
  for (auto& arg : expression->args) ApplyWith(arg.get(), graph);
  if (expression->pattern != nullptr) ApplyWith(expression->pattern.get(), graph);
}

// WITH makes `graph` the default graph of the pattern: every basic pattern that no GRAPH holds
// moves there. (Not the whole pattern at once: GRAPH over an empty group asks whether the graph
// exists, which WITH does not.)
void ApplyWith(Pattern* pattern, const rdf::Term& graph) {
  if (pattern->kind == PatternKind::kGraph || pattern->kind == PatternKind::kService) return;
  if (pattern->kind == PatternKind::kBasic) {
    if (pattern->triples.empty()) return;
    PatternPtr basic = MakePattern(PatternKind::kBasic);
    basic->triples = std::move(pattern->triples);
    basic->hint = std::exchange(pattern->hint, {});
    pattern->triples.clear();
    pattern->kind = PatternKind::kGraph;
    pattern->graph = graph;
    pattern->children.push_back(std::move(basic));
    return;
  }
  for (auto& child : pattern->children) ApplyWith(child.get(), graph);
  if (pattern->condition != nullptr) ApplyWith(pattern->condition.get(), graph);
  for (auto& [variable, expression] : pattern->aggregates) ApplyWith(expression.get(), graph);
  for (OrderKey& key : pattern->order) ApplyWith(key.expression.get(), graph);
}

void ApplyWith(std::vector<QuadTemplate>* templates, const rdf::Term& graph) {
  for (QuadTemplate& quad : *templates) {
    const auto* term = std::get_if<rdf::Term>(&quad.graph);
    if (term != nullptr && term->is_default_graph()) quad.graph = graph;
  }
}

// The pattern that a DELETE WHERE's quads are: one basic pattern per stretch of quads of one graph,
// joined. Each of them has the `hint`.
PatternPtr PatternOf(const std::vector<QuadTemplate>& quads, JoinHint hint) {
  std::vector<PatternPtr> parts;
  const VarOrTerm* graph = nullptr;
  for (const QuadTemplate& quad : quads) {
    if (IsQueryHint(quad.subject, quad.predicate, quad.object)) continue;
    const auto* term = std::get_if<rdf::Term>(&quad.graph);
    const bool in_default = term != nullptr && term->is_default_graph();
    if (graph == nullptr || *graph != quad.graph) {
      PatternPtr basic = MakePattern(PatternKind::kBasic);
      basic->hint = hint;
      parts.push_back(in_default ? std::move(basic)
                                 : MakePattern(PatternKind::kGraph, std::move(basic)));
      if (!in_default) parts.back()->graph = quad.graph;
      graph = &quad.graph;
    }
    Pattern* basic = in_default ? parts.back().get() : parts.back()->children[0].get();
    TriplePattern& triple = basic->triples.emplace_back();
    triple.subject = quad.subject;
    triple.predicate = quad.predicate;
    triple.object = quad.object;
    triple.terms = quad.terms;
  }
  if (parts.empty()) return MakePattern(PatternKind::kBasic);
  while (parts.size() > 1) {  // By pairs, so that the tree stays shallow.
    std::vector<PatternPtr> joined;
    for (size_t i = 0; i + 1 < parts.size(); i += 2) {
      joined.push_back(
          MakePattern(PatternKind::kJoin, std::move(parts[i]), std::move(parts[i + 1])));
    }
    if (parts.size() % 2 == 1) joined.push_back(std::move(parts.back()));
    parts = std::move(joined);
  }
  return std::move(parts[0]);
}

}  // namespace

StatusOr<UpdateOperation> Parser::ParseOperation() {
  if (AtWord("INSERT") || AtWord("DELETE")) {
    const bool inserts = AtWord("INSERT");
    const std::string next = PeekNext().kind == TokenKind::kWord ? PeekNext().text : "";
    if (next == "DATA" && inserts) return ParseData(UpdateKind::kInsertData, TripleContext::kData);
    if (next == "DATA") return ParseData(UpdateKind::kDeleteData, TripleContext::kGroundData);
    if (next == "WHERE" && !inserts) return ParseDeleteWhere();
    return ParseModify();
  }
  if (AtWord("WITH")) return ParseModify();
  if (AcceptWord("LOAD")) return ParseLoad();
  if (AcceptWord("CLEAR")) return ParseClearOrDrop(UpdateKind::kClear);
  if (AcceptWord("DROP")) return ParseClearOrDrop(UpdateKind::kDrop);
  if (AcceptWord("CREATE")) return ParseCreate();
  if (AcceptWord("ADD")) return ParseGraphToGraph(UpdateKind::kAdd);
  if (AcceptWord("MOVE")) return ParseGraphToGraph(UpdateKind::kMove);
  if (AcceptWord("COPY")) return ParseGraphToGraph(UpdateKind::kCopy);
  return Unexpected("INSERT, DELETE, WITH, LOAD, CLEAR, DROP, CREATE, ADD, MOVE or COPY");
}

StatusOr<UpdateOperation> Parser::ParseData(UpdateKind kind, TripleContext context) {
  UpdateOperation operation;
  operation.kind = kind;
  DataBlock block{&operation, token_.begin, rdf::Term::DefaultGraph()};
  Advance();
  QR_RETURN_IF_ERROR(ExpectWord("DATA"));
  block.held_bytes = held_bytes_;
  data_ = &block;
  const Status read = ParseQuads(context, nullptr);
  data_ = nullptr;
  QR_RETURN_IF_ERROR(read);
  return operation;
}

Status Parser::KeepData(std::vector<TriplePattern>* triples) {
  constexpr size_t kPartQuads = 4096, kPartBytes = 8u << 20;
  QR_RETURN_IF_ERROR(Spend(data_->graph.value.size() * triples->size()));
  part_bytes_ += held_bytes_ - data_->held_bytes;
  std::vector<rdf::Quad>& quads = data_->operation->quads;
  for (TriplePattern& triple : *triples) {
    // The context let no variables through.
    quads.push_back({std::get<rdf::Term>(std::move(triple.subject)),
                     std::get<rdf::Term>(std::move(triple.predicate)),
                     std::get<rdf::Term>(std::move(triple.object)), data_->graph});
    const rdf::Term& subject = quads.back().subject;
    if (!subject.is_iri() && !subject.is_blank()) {
      const std::string found = subject.is_triple() ? "a triple term" : StrCat("the literal \"", subject.value, "\"");
      return ErrorAt(data_->begin, StrCat("found ", found, " as a subject in data, expected an IRI or a blank node"));
    }
    const bool is_full = ++part_quads_ >= kPartQuads || part_bytes_ >= kPartBytes;
    if (!is_full || !has_only_data_ || options_.take_data == nullptr) continue;
    UpdateOperation& last = update_.operations.emplace_back();
    last.kind = data_->operation->kind;
    last.quads = std::exchange(quads, {});
    update_.triple_terms = triple_terms_;
    QR_RETURN_IF_ERROR(options_.take_data(std::exchange(update_, {})));
    part_quads_ = 0;
    held_bytes_ -= std::exchange(part_bytes_, 0);
  }
  triples->clear();
  data_->held_bytes = held_bytes_;
  return OkStatus();
}

StatusOr<UpdateOperation> Parser::ParseDeleteWhere() {
  UpdateOperation operation;
  operation.kind = UpdateKind::kModify;
  Advance();
  QR_RETURN_IF_ERROR(ExpectWord("WHERE"));
  const size_t begin = token_.begin;
  QR_RETURN_IF_ERROR(ParseQuads(TripleContext::kNoBlanks, &operation.deletes));
  JoinHint hint;
  const Status taken = TakeJoinHints(&operation.deletes, &hint);
  if (!taken.ok()) return ErrorAt(begin, Message(taken));
  operation.where = PatternOf(operation.deletes, hint);
  if (options_.dataset.set) operation.dataset = options_.dataset;
  return operation;
}

StatusOr<UpdateOperation> Parser::ParseModify() {
  UpdateOperation operation;
  operation.kind = UpdateKind::kModify;
  const size_t begin = token_.begin;
  const uint64_t blocks_before = blocks_;
  std::optional<rdf::Term> with;
  if (AcceptWord("WITH")) {
    QR_ASSIGN_OR_RETURN(with, ParseIri());
  }
  const bool deletes = AcceptWord("DELETE");
  if (deletes) QR_RETURN_IF_ERROR(ParseQuads(TripleContext::kNoBlanks, &operation.deletes));
  if (AcceptWord("INSERT")) {
    QR_RETURN_IF_ERROR(ParseQuads(TripleContext::kTemplate, &operation.inserts));
  } else if (!deletes) {
    return Unexpected("DELETE or INSERT");
  }
  bool using_any = false;
  QR_RETURN_IF_ERROR(ParseUsing(&operation.dataset, &using_any));
  QR_ASSIGN_OR_RETURN(operation.where, ParseOutermostWhere(/*needs_keyword=*/true));
  if (options_.dataset.set) {
    if (using_any || with.has_value()) {
      return ErrorAt(
          begin,
          "found USING or WITH, expected neither when the request names using-graph-uri or "
          "using-named-graph-uri");
    }
    operation.dataset = options_.dataset;
  }
  if (with.has_value()) {
    const size_t copies = operation.deletes.size() + operation.inserts.size() + blocks_ - blocks_before;
    QR_RETURN_IF_ERROR(Spend(copies * with->value.size()));
    ApplyWith(&operation.deletes, *with);
    ApplyWith(&operation.inserts, *with);
    if (!using_any) ApplyWith(operation.where.get(), *with);
  }
  return operation;
}

Status Parser::ParseUsing(Dataset* dataset, bool* any) {
  while (AcceptWord("USING")) {
    *any = dataset->set = true;
    auto& graphs = AcceptWord("NAMED") ? dataset->named_graphs : dataset->default_graphs;
    QR_ASSIGN_OR_RETURN(graphs.emplace_back(), ParseIri());
  }
  return OkStatus();
}

// KeepData takes the triples of a data block, which therefore needs no `out`.
Status Parser::ParseQuads(TripleContext context, std::vector<QuadTemplate>* out) {
  QR_RETURN_IF_ERROR(ExpectPunctuation("{"));
  stored_ = context == TripleContext::kData || context == TripleContext::kTemplate;
  const auto append = [out](std::vector<TriplePattern> triples, const VarOrTerm& graph) {
    for (TriplePattern& triple : triples) {
      out->push_back({std::move(triple.subject), std::move(triple.predicate),
                      std::move(triple.object), graph, std::move(triple.terms)});
    }
  };
  bool after_triples = false;  // As in a group: a dot stands between triples.
  while (!AtPunctuation("}")) {
    std::vector<TriplePattern> triples;
    if (AtTriples()) {
      if (after_triples) return Unexpected("'.' between triples");
      QR_RETURN_IF_ERROR(ParseTriplesSameSubject(context, &triples));
      append(std::move(triples), rdf::Term::DefaultGraph());
      after_triples = !AcceptPunctuation(".");
      continue;
    }
    if (!AcceptWord("GRAPH")) return Unexpected("'}', '.', a triple or GRAPH");
    const bool is_data = context == TripleContext::kData || context == TripleContext::kGroundData;
    if (is_data && !AtIri()) return Unexpected("an IRI after GRAPH: data holds no variables");
    QR_ASSIGN_OR_RETURN(const VarOrTerm graph, ParseVarOrIri());
    if (is_data) data_->graph = std::get<rdf::Term>(graph);
    QR_RETURN_IF_ERROR(ExpectPunctuation("{"));
    QR_RETURN_IF_ERROR(ParseTriplesTemplate(context, &triples));
    if (!AcceptPunctuation("}")) return Unexpected("'}', '.' or a triple");
    const auto* iri = std::get_if<rdf::Term>(&graph);
    QR_RETURN_IF_ERROR(Spend(iri == nullptr ? 0 : iri->value.size() * triples.size()));
    append(std::move(triples), graph);
    if (is_data) data_->graph = rdf::Term::DefaultGraph();
    AcceptPunctuation(".");
    after_triples = false;
  }
  stored_ = false;
  return ExpectPunctuation("}");
}

StatusOr<UpdateOperation> Parser::ParseLoad() {
  UpdateOperation operation;
  operation.kind = UpdateKind::kLoad;
  operation.silent = AcceptWord("SILENT");
  QR_ASSIGN_OR_RETURN(operation.source, ParseIri());
  if (AcceptWord("INTO")) {
    QR_ASSIGN_OR_RETURN(operation.destination, ParseGraphRef());
  }
  return operation;
}

StatusOr<rdf::Term> Parser::ParseGraphRef() {
  QR_RETURN_IF_ERROR(ExpectWord("GRAPH"));
  return ParseIri();
}

StatusOr<UpdateOperation> Parser::ParseClearOrDrop(UpdateKind kind) {
  UpdateOperation operation;
  operation.kind = kind;
  operation.silent = AcceptWord("SILENT");
  if (AcceptWord("DEFAULT")) {
    operation.target = GraphTarget::kDefault;
  } else if (AcceptWord("NAMED")) {
    operation.target = GraphTarget::kNamed;
  } else if (AcceptWord("ALL")) {
    operation.target = GraphTarget::kAll;
  } else if (AtWord("GRAPH")) {
    operation.target = GraphTarget::kOne;
    QR_ASSIGN_OR_RETURN(operation.destination, ParseGraphRef());
  } else {
    return Unexpected("GRAPH, DEFAULT, NAMED or ALL");
  }
  return operation;
}

StatusOr<UpdateOperation> Parser::ParseCreate() {
  UpdateOperation operation;
  operation.kind = UpdateKind::kCreate;
  operation.silent = AcceptWord("SILENT");
  QR_ASSIGN_OR_RETURN(operation.destination, ParseGraphRef());
  return operation;
}

StatusOr<rdf::Term> Parser::ParseGraphOrDefault() {
  if (AcceptWord("DEFAULT")) return rdf::Term::DefaultGraph();
  AcceptWord("GRAPH");
  if (!AtIri()) return Unexpected("DEFAULT, GRAPH or an IRI");
  return ParseIri();
}

StatusOr<UpdateOperation> Parser::ParseGraphToGraph(UpdateKind kind) {
  UpdateOperation operation;
  operation.kind = kind;
  operation.silent = AcceptWord("SILENT");
  QR_ASSIGN_OR_RETURN(operation.source, ParseGraphOrDefault());
  QR_RETURN_IF_ERROR(ExpectWord("TO"));
  QR_ASSIGN_OR_RETURN(operation.destination, ParseGraphOrDefault());
  return operation;
}

}  // namespace quadraft::sparql
