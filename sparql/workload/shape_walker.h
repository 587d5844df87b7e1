// Spells the shape of a query as a sequence of tokens that reads like SPARQL. The two sinks in
// query_shape.cc hash the tokens or write them down. A sink has these methods:
//
//   Put(ShapeToken), PutVariable(Var), PutIri(text), PutName(text)   take one token each.
//   offset()                 returns the length of the text so far.
//   AddPattern(offsets)      says that the parts of a triple pattern lie between the four offsets.
//   pattern_count()          returns the number of patterns so far.
//   Hide(from), Show(from)   exclude the patterns from number `from` on from joins with later ones,
//                            and undo that. The calls nest.
#ifndef QUADRAFT_SPARQL_WORKLOAD_SHAPE_WALKER_H_
#define QUADRAFT_SPARQL_WORKLOAD_SHAPE_WALKER_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <utility>
#include <vector>

#include "sparql/algebra/algebra.h"
#include "sparql/algebra/procedure_call.h"

namespace quadraft::sparql {

// A keyword or punctuation, whose hash (FNV-1a) is computed by the compiler.
struct ShapeToken {
  // NOLINTNEXTLINE(google-explicit-constructor): it stands for a string literal.
  consteval ShapeToken(const char* literal) : text(literal) {
    for (const char c : std::string_view(literal))
      hash = (hash ^ static_cast<uint8_t>(c)) * 0x100000001b3u;
  }

  const char* text;
  uint64_t hash = 0xcbf29ce484222325u;
};

template <typename Sink>
class ShapeWalker {
 public:
  explicit ShapeWalker(Sink& out) : out_(out) {}

  void PutQuery(const Query& query) {
    const Modifiers modifiers = ModifiersOf(query.pattern.get(), query.form == QueryForm::kSelect);
    switch (query.form) {
      case QueryForm::kSelect:
        PutSelect(modifiers);
        break;
      case QueryForm::kAsk:
        out_.Put("ASK");
        break;
      case QueryForm::kConstruct:
        PutConstruct(query.construct);
        break;
      case QueryForm::kDescribe:
        PutDescribe(query.describe);
        break;
    }
    if (!query.dataset.default_graphs.empty()) out_.Put(" FROM _");
    if (!query.dataset.named_graphs.empty()) out_.Put(" FROM NAMED _");
    PutWhere(modifiers);
    if (query.dataset.MergesAll()) out_.Put(" [union default graph]");
    if (query.entailment != Entailment::kSimple) out_.Put(TokenOf(query.entailment));
  }

 private:
  // The solution modifiers at the root of a query or a subquery. Each may be null.
  struct Modifiers {
    const Pattern *slice = nullptr, *distinct = nullptr, *reduced = nullptr, *project = nullptr;
    const Pattern *order = nullptr, *where = nullptr;
  };

  static Modifiers ModifiersOf(const Pattern* root, bool selects) {
    const auto take = [&root](PatternKind kind) -> const Pattern* {
      if (root == nullptr || root->kind != kind) return nullptr;
      return std::exchange(root, root->children[0].get());
    };
    Modifiers modifiers{.slice = take(PatternKind::kSlice)};
    if (selects) {
      modifiers.distinct = take(PatternKind::kDistinct);
      modifiers.reduced = take(PatternKind::kReduced);
      modifiers.project = take(PatternKind::kProject);
    }
    modifiers.order = take(PatternKind::kOrderBy);
    modifiers.where = root;
    return modifiers;
  }

  void PutSelect(const Modifiers& modifiers) {
    out_.Put("SELECT");
    if (modifiers.distinct != nullptr) out_.Put(" DISTINCT");
    if (modifiers.reduced != nullptr) out_.Put(" REDUCED");
    if (modifiers.project == nullptr || modifiers.project->variables.empty()) return out_.Put(" *");
    PutVariables(modifiers.project->variables);
  }

  void PutConstruct(const std::vector<QuadTemplate>& quads) {
    out_.Put("CONSTRUCT {");
    for (const QuadTemplate& quad : quads) {
      PutTriple(quad.subject, quad.predicate, nullptr, quad.object);
      out_.Put(" .");
      PutTripleTerms(quad.terms);
    }
    out_.Put(" }");
  }

  void PutDescribe(const std::vector<VarOrTerm>& resources) {
    out_.Put("DESCRIBE");
    bool has_constant = false;
    for (const VarOrTerm& resource : resources) {
      if (std::holds_alternative<Var>(resource) || !std::exchange(has_constant, true))
        PutPosition(resource);
    }
  }

  void PutWhere(const Modifiers& modifiers) {
    if (modifiers.where != nullptr) PutBraced(*modifiers.where);
    if (modifiers.order != nullptr) {
      out_.Put(" ORDER BY");
      for (const OrderKey& key : modifiers.order->order) {
        out_.Put(key.descending ? ShapeToken(" DESC(") : ShapeToken(" ASC("));
        PutExpression(*key.expression);
        out_.Put(")");
      }
    }
    if (modifiers.slice == nullptr) return;
    if (modifiers.slice->limit) out_.Put(" LIMIT _");
    if (modifiers.slice->offset > 0) out_.Put(" OFFSET _");
  }

  void PutBraced(const Pattern& pattern) {
    out_.Put(" {");
    PutPattern(pattern);
    out_.Put(" }");
  }

  // A filter applies to its whole group, so it needs braces if the group goes on after it.
  void PutLeftOperand(const Pattern& pattern) {
    pattern.kind == PatternKind::kFilter ? PutBraced(pattern) : PutPattern(pattern);
  }

  // These operators need braces, because they would apply to the left operand as well.
  void PutRightOperand(const Pattern& pattern) {
    using enum PatternKind;
    const PatternKind kind = pattern.kind;
    const bool braced =
        kind == kJoin || kind == kLeftJoin || kind == kMinus || kind == kFilter || kind == kExtend;
    braced ? PutBraced(pattern) : PutPattern(pattern);
  }

  // Spells a group whose variables the following patterns do not see: that of MINUS or EXISTS, or
  // a branch of a UNION.
  void PutIsolated(const Pattern& pattern) {
    const size_t first = out_.pattern_count();
    PutBraced(pattern);
    out_.Hide(first);
  }

  void PutPattern(const Pattern& pattern) {
    switch (pattern.kind) {
      case PatternKind::kBasic:
        return PutBasic(pattern);
      case PatternKind::kJoin:
        PutLeftOperand(*pattern.children[0]);
        return PutRightOperand(*pattern.children[1]);
      case PatternKind::kLeftJoin:
        PutLeftOperand(*pattern.children[0]);
        out_.Put(" OPTIONAL {");
        PutLeftOperand(*pattern.children[1]);
        PutFilter(pattern.condition.get());
        return out_.Put(" }");
      case PatternKind::kUnion:
        return PutUnion(pattern);
      case PatternKind::kMinus:
        PutLeftOperand(*pattern.children[0]);
        out_.Put(" MINUS");
        return PutIsolated(*pattern.children[1]);
      case PatternKind::kFilter:
        PutPattern(*pattern.children[0]);
        return PutFilter(pattern.condition.get());
      case PatternKind::kExtend:
        PutLeftOperand(*pattern.children[0]);
        out_.Put(" BIND(");
        PutExpression(*pattern.condition);
        return PutAs(pattern.variable);
      case PatternKind::kGraph:
        out_.Put(" GRAPH");
        PutPosition(pattern.graph);
        return PutBraced(*pattern.children[0]);
      case PatternKind::kService:
        return PutService(pattern);
      case PatternKind::kSearch:
        // A parsed query still spells its searches as triples.
        return PutPattern(*pattern.children[0]);
      case PatternKind::kProcedure:
        return PutProcedure(pattern);
      case PatternKind::kValues:
        out_.Put(" VALUES (");
        PutVariables(pattern.value_variables);
        return out_.Put(" ) { _ }");
      case PatternKind::kGroup:
        return PutGroup(pattern);
      case PatternKind::kOrderBy:
      case PatternKind::kProject:
      case PatternKind::kDistinct:
      case PatternKind::kReduced:
      case PatternKind::kSlice:
        return PutSubquery(pattern);
    }
  }

  void PutSubquery(const Pattern& pattern) {
    const Modifiers modifiers = ModifiersOf(&pattern, /*selects=*/true);
    out_.Put(" { ");
    PutSelect(modifiers);
    PutWhere(modifiers);
    out_.Put(" }");
  }

  void PutUnion(const Pattern& pattern) {
    const size_t first = out_.pattern_count();
    for (size_t i = 0; i < pattern.children.size(); ++i) {
      if (i > 0) out_.Put(" UNION");
      PutIsolated(*pattern.children[i]);
    }
    out_.Show(first);
  }

  void PutService(const Pattern& pattern) {
    out_.Put(" SERVICE");
    if (pattern.silent) out_.Put(" SILENT");
    PutPosition(pattern.graph);
    const bool outer = std::exchange(in_service_, true);
    PutBraced(*pattern.children[0]);
    in_service_ = outer;
  }

  void PutProcedure(const Pattern& pattern) {
    PutLeftOperand(*pattern.children[0]);
    out_.Put(" SERVICE");
    PutPosition(pattern.call->name, /*keeps_iri=*/true);
    out_.Put(" {");
    for (size_t i = 1; i < pattern.children.size(); ++i) PutSubquery(*pattern.children[i]);
    out_.Put(" }");
  }

  void PutGroup(const Pattern& pattern) {
    out_.Put(" { SELECT");
    PutVariables(pattern.group_keys);
    for (const auto& [variable, aggregate] : pattern.aggregates) {
      out_.Put(" (");
      PutExpression(*aggregate);
      PutAs(variable);
    }
    PutBraced(*pattern.children[0]);
    if (!pattern.group_keys.empty()) out_.Put(" GROUP BY");
    PutVariables(pattern.group_keys);
    out_.Put(" }");
  }

  void PutBasic(const Pattern& pattern) {
    if (pattern.hint.written_order) out_.Put(" [written order]");
    if (pattern.hint.method != JoinMethod::kAny) out_.Put(TokenOf(pattern.hint.method));
    for (const TriplePattern& triple : pattern.triples) {
      const std::array<size_t, 4> offsets =
          PutTriple(triple.subject, triple.predicate, triple.path.get(), triple.object);
      if (!in_service_) out_.AddPattern(offsets);
      out_.Put(" .");
      PutTripleTerms(triple.terms);
    }
  }

  // Each of the three parts begins with a space. Returns the offsets of their borders.
  std::array<size_t, 4> PutTriple(const VarOrTerm& subject, const VarOrTerm& predicate,
                                  const Path* path, const VarOrTerm& object) {
    std::array<size_t, 4> offsets = {out_.offset()};
    PutPosition(subject);
    offsets[1] = out_.offset();
    const rdf::Term* link = nullptr;
    if (path != nullptr) {
      out_.Put(" ");
      PutPath(*path);
    } else {
      link = std::get_if<rdf::Term>(&predicate);
      PutPosition(predicate, /*keeps_iri=*/true);
    }
    offsets[2] = out_.offset();
    PutPosition(object, /*keeps_iri=*/link != nullptr && link->value == rdf::kRdfType);
    offsets[3] = out_.offset();
    return offsets;
  }

  void PutTripleTerms(const std::vector<TripleTermPattern>& terms) {
    for (const TripleTermPattern& term : terms) {
      out_.Put(" BIND(<<(");
      PutTriple(term.subject, term.predicate, nullptr, term.object);
      out_.Put(" )>>");
      PutAs(term.term);
    }
  }

  void PutPosition(const VarOrTerm& position, bool keeps_iri = false) {
    out_.Put(" ");
    const rdf::Term* const term = std::get_if<rdf::Term>(&position);
    if (term == nullptr) return out_.PutVariable(std::get<Var>(position));
    keeps_iri && term->is_iri() ? out_.PutIri(term->value) : out_.Put("_");
  }

  void PutVariables(const std::vector<Var>& variables) {
    for (const Var variable : variables) {
      out_.Put(" ");
      out_.PutVariable(variable);
    }
  }

  void PutAs(Var variable) {
    out_.Put(" AS ");
    out_.PutVariable(variable);
    out_.Put(")");
  }

  void PutPath(const Path& path) {
    using enum PathKind;
    if (path.kind == kLink) return out_.PutIri(path.iri.value);
    if (path.kind == kNegatedSet) return PutNegatedSet(path);
    if (path.kind == kInverse) out_.Put("^");
    for (size_t i = 0; i < path.args.size(); ++i) {
      if (i > 0) out_.Put(path.kind == kSequence ? ShapeToken("/") : ShapeToken("|"));
      const bool nested = path.args[i]->kind != kLink;
      if (nested) out_.Put("(");
      PutPath(*path.args[i]);
      if (nested) out_.Put(")");
    }
    if (path.kind == kZeroOrMore) out_.Put("*");
    if (path.kind == kOneOrMore) out_.Put("+");
    if (path.kind == kZeroOrOne) out_.Put("?");
  }

  void PutNegatedSet(const Path& path) {
    out_.Put("!(");
    size_t count = 0;
    for (const bool inverse : {false, true}) {
      for (const rdf::Term& iri : inverse ? path.negated_inverse : path.negated) {
        if (count++ > 0) out_.Put("|");
        if (inverse) out_.Put("^");
        out_.PutIri(iri.value);
      }
    }
    out_.Put(")");
  }

  void PutFilter(const Expression* condition) {
    if (condition == nullptr) return;
    out_.Put(" FILTER(");
    PutExpression(*condition);
    out_.Put(")");
  }

  void PutExpression(const Expression& expression, bool is_operand = false) {
    using enum ExpressionKind;
    const ExpressionKind kind = expression.kind;
    if (kind == kTerm) return out_.Put("_");
    if (kind == kVariable) return out_.PutVariable(expression.variable);
    if (kind == kFunction || kind == kAggregate) return PutCall(expression);
    if (kind == kExists || kind == kNotExists) {
      out_.Put(TokenOf(kind));
      return PutIsolated(*expression.pattern);
    }
    if (is_operand) out_.Put("(");
    if (kind == kIn || kind == kNotIn) {
      PutMembership(expression);
    } else {
      for (size_t i = 0; i < expression.args.size(); ++i) {
        if (i > 0 || expression.args.size() == 1) out_.Put(TokenOf(kind));
        PutExpression(*expression.args[i], /*is_operand=*/true);
      }
    }
    if (is_operand) out_.Put(")");
  }

  // One placeholder stands for all constants of the list, however many there are.
  void PutMembership(const Expression& expression) {
    PutExpression(*expression.args[0], /*is_operand=*/true);
    out_.Put(TokenOf(expression.kind));
    bool has_constant = false;
    for (size_t i = 1; i < expression.args.size(); ++i) {
      const Expression& member = *expression.args[i];
      if (member.kind == ExpressionKind::kTerm && std::exchange(has_constant, true)) continue;
      if (i > 1) out_.Put(", ");
      PutExpression(member);
    }
    out_.Put(")");
  }

  void PutCall(const Expression& call) {
    const bool is_iri = call.function.find(':') != std::string::npos;
    is_iri ? out_.PutIri(call.function) : out_.PutName(call.function);
    out_.Put("(");
    if (call.distinct) out_.Put("DISTINCT ");
    if (call.kind == ExpressionKind::kAggregate && call.args.empty()) out_.Put("*");
    for (size_t i = 0; i < call.args.size(); ++i) {
      if (i > 0) out_.Put(", ");
      PutExpression(*call.args[i]);
    }
    out_.Put(")");
  }

  // The formatter would give each case two lines.
  // clang-format off
  static ShapeToken TokenOf(ExpressionKind kind) {
    using enum ExpressionKind;
    switch (kind) {
      case kOr: return " || ";
      case kAnd: return " && ";
      case kNot: return "!";
      case kEqual: return " = ";
      case kNotEqual: return " != ";
      case kLess: return " < ";
      case kGreater: return " > ";
      case kLessEqual: return " <= ";
      case kGreaterEqual: return " >= ";
      case kIn: return " IN (";
      case kNotIn: return " NOT IN (";
      case kAdd: return " + ";
      case kSubtract: return " - ";
      case kMultiply: return " * ";
      case kDivide: return " / ";
      case kNegate: return "-";
      case kUnaryPlus: return "+";
      case kExists: return "EXISTS";
      case kNotExists: return "NOT EXISTS";
      case kTerm: case kVariable: case kFunction: case kAggregate: break;
    }
    return "";
  }

  static ShapeToken TokenOf(JoinMethod method) {
    switch (method) {
      case JoinMethod::kHash: return " [hash join]";
      case JoinMethod::kMerge: return " [merge join]";
      case JoinMethod::kIndex: return " [index join]";
      case JoinMethod::kAny: break;
    }
    return "";
  }

  static ShapeToken TokenOf(Entailment entailment) {
    switch (entailment) {
      case Entailment::kRdf: return " [RDF entailment]";
      case Entailment::kRdfs: return " [RDFS entailment]";
      case Entailment::kDatatypes: return " [D entailment]";
      case Entailment::kOwlDirect: return " [OWL entailment]";
      case Entailment::kRdfsOnDemand: return " [rdfs inference]";
      case Entailment::kOwlRlOnDemand: return " [owl2-rl inference]";
      case Entailment::kSimple: break;
    }
    return "";
  }
  // clang-format on

  Sink& out_;
  bool in_service_ = false;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_WORKLOAD_SHAPE_WALKER_H_
