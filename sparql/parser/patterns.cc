// Group graph patterns to algebra (rules 53 to 68, 61; section 18.2.2).
#include <algorithm>

#include "sparql/algebra/foreign_vocabulary.h"
#include "sparql/algebra/walk.h"
#include "sparql/parser/graph_services.h"
#include "sparql/parser/join_hints.h"
#include "sparql/parser/parser_impl.h"

namespace quadraft::sparql {
namespace {

bool IsUnit(const Pattern& pattern) {
  return pattern.kind == PatternKind::kBasic && pattern.triples.empty() &&
         pattern.hint == JoinHint();
}

// Blazegraph runs its label service last, unless this hint follows it.
bool RunsPriorInPlace(const TriplePattern& triple) {
  return IsQueryHint(triple.subject, triple.predicate, triple.object) &&
         std::get<rdf::Term>(triple.subject).value.ends_with("#Prior") &&
         std::get<rdf::Term>(triple.predicate).value.ends_with("#runLast") &&
         std::get<rdf::Term>(triple.object).value == "false";
}

}  // namespace

StatusOr<Parser::Group> Parser::ParseGroup(bool is_optional) {
  Depth depth(this);
  QR_RETURN_IF_ERROR(Deepen());
  QR_RETURN_IF_ERROR(ExpectPunctuation("{"));
  Selection* const aggregates_before = std::exchange(aggregates_to_, nullptr);
  block_ = ++blocks_;
  Group group{.first_label = labels_.size()};
  if (AtWord("SELECT")) {
    QR_ASSIGN_OR_RETURN(group.pattern, ParseSubSelect());
  } else {
    QR_RETURN_IF_ERROR(ParseGroupElements(&group));
  }
  if (!AtPunctuation("}")) {
    return Unexpected(
        "'}', '.', a triple, FILTER, OPTIONAL, MINUS, GRAPH, SERVICE, BIND, VALUES or '{'");
  }
  Advance();
  group.pattern = OrUnit(std::move(group.pattern));
  QR_RETURN_IF_ERROR(FinishPlaceServices(&group, is_optional));
  QR_RETURN_IF_ERROR(ApplyLabels(group.first_label, &group.pattern, is_optional ? nullptr : &group.filters));
  block_ = ++blocks_;
  aggregates_to_ = aggregates_before;
  return group;
}

StatusOr<PatternPtr> Parser::ParseGroupPattern() {
  QR_ASSIGN_OR_RETURN(Group group, ParseGroup());
  return WithFilters(std::move(group.pattern), std::move(group.filters));
}

StatusOr<PatternPtr> Parser::ParseClosedGroup() {
  std::vector<LabelRule> outer = std::exchange(labels_, {});
  const bool was_in_context = std::exchange(in_context_, true);
  StatusOr<PatternPtr> pattern = ParseGroupPattern();
  in_context_ = was_in_context;
  labels_ = std::move(outer);
  return pattern;
}

Status Parser::ParseGroupElements(Group* group) {
  bool after_triples = false;  // Triples must not follow triples without a dot.
  bool fresh_block = true;     // The next triples start a basic graph pattern of their own.
  while (true) {
    if (AtTriples()) {
      if (after_triples) return Unexpected("'.' between triples");
      QR_RETURN_IF_ERROR(ParseTriplesInto(group, &fresh_block));
      after_triples = !AcceptPunctuation(".");
      continue;
    }
    if (AcceptWord("FILTER")) {  // Does not end the basic graph pattern around it.
      const uint64_t block = block_;
      if (!AtConstraint()) return Unexpected("'(' or a function call after FILTER");
      QR_ASSIGN_OR_RETURN(group->filters.emplace_back(), ParseConstraint());
      block_ = block;
    } else {
      bool known = false;
      QR_RETURN_IF_ERROR(ParseGroupElement(group, &known));
      if (!known) return OkStatus();
      fresh_block = true;
      block_ = ++blocks_;
    }
    AcceptPunctuation(".");
    after_triples = false;
  }
}

Status Parser::ParseTriplesInto(Group* group, bool* fresh_block) {
  const size_t begin = token_.begin;
  std::vector<TriplePattern> triples;
  QR_RETURN_IF_ERROR(ParseTriplesSameSubject(TripleContext::kPattern, &triples));
  if (*fresh_block && group->pattern != nullptr && !labels_.empty() && std::ranges::any_of(triples, RunsPriorInPlace))
    QR_RETURN_IF_ERROR(ApplyLabels(group->first_label, &group->pattern, nullptr));
  std::erase_if(triples, [](const TriplePattern& triple) {
    return IsQueryHint(triple.subject, triple.predicate, triple.object);
  });
  if (triples.empty()) return OkStatus();
  const auto take_hints = [&](Pattern* basic) {
    const Status taken = TakeJoinHints(&triples, &basic->hint);
    return taken.ok() ? taken : ErrorAt(begin, Message(taken));
  };
  Pattern* last = group->pattern.get();
  if (!std::exchange(*fresh_block, false)) {  // Then the last thing joined was this block.
    if (last->kind == PatternKind::kJoin) last = last->children[1].get();
    QR_RETURN_IF_ERROR(take_hints(last));
    for (TriplePattern& triple : triples) last->triples.push_back(std::move(triple));
    return OkStatus();
  }
  PatternPtr basic = MakePattern(PatternKind::kBasic);
  QR_RETURN_IF_ERROR(take_hints(basic.get()));
  basic->triples = std::move(triples);
  return JoinInto(group, std::move(basic));
}

Status Parser::JoinInto(Group* group, PatternPtr pattern) {
  if (group->pattern == nullptr || IsUnit(*group->pattern)) {
    group->pattern = std::move(pattern);
    return OkStatus();
  }
  if (IsUnit(*pattern)) return OkStatus();
  QR_RETURN_IF_ERROR(Lengthen());
  group->pattern = MakePattern(PatternKind::kJoin, std::move(group->pattern), std::move(pattern));
  return OkStatus();
}

Status Parser::ParseGroupElement(Group* group, bool* known) {
  *known = true;
  if (AtWord("OPTIONAL")) return ParseOptional(group);
  if (AtWord("BIND")) return ParseBind(group);
  if (AtWord("LATERAL")) return ParseLateral(group);
  if (AcceptWord("MINUS")) {
    QR_RETURN_IF_ERROR(Lengthen());
    QR_ASSIGN_OR_RETURN(PatternPtr right, ParseClosedGroup());
    group->pattern =
        MakePattern(PatternKind::kMinus, OrUnit(std::move(group->pattern)), std::move(right));
    return OkStatus();
  }
  PatternPtr pattern;
  if (AtPunctuation("{")) {
    QR_ASSIGN_OR_RETURN(pattern, ParseGroupOrUnion());
  } else if (AtWord("GRAPH")) {
    QR_ASSIGN_OR_RETURN(pattern, ParseGraphPattern());
  } else if (AtWord("SERVICE")) {
    QR_ASSIGN_OR_RETURN(pattern, ParseService(group));
    if (pattern == nullptr) return OkStatus();
  } else if (AtWord("INCLUDE")) {
    QR_ASSIGN_OR_RETURN(pattern, ParseInclude());
  } else if (AcceptWord("VALUES")) {
    QR_ASSIGN_OR_RETURN(pattern, ParseValues());
  } else {
    *known = false;
    return OkStatus();
  }
  return JoinInto(group, std::move(pattern));
}

Status Parser::ParseOptional(Group* group) {
  QR_RETURN_IF_ERROR(ExpectWord("OPTIONAL"));
  QR_RETURN_IF_ERROR(Lengthen());
  QR_ASSIGN_OR_RETURN(Group right, ParseGroup(/*is_optional=*/true));
  group->pattern = MakePattern(PatternKind::kLeftJoin, OrUnit(std::move(group->pattern)),
                               std::move(right.pattern));
  group->pattern->condition = Conjunction(std::move(right.filters));
  return OkStatus();
}

Status Parser::ParseBind(Group* group) {
  QR_RETURN_IF_ERROR(ExpectWord("BIND"));
  QR_RETURN_IF_ERROR(Lengthen());
  QR_RETURN_IF_ERROR(ExpectPunctuation("("));
  QR_ASSIGN_OR_RETURN(ExpressionPtr expression, ParseExpression());
  QR_RETURN_IF_ERROR(ExpectWord("AS"));
  const size_t at = token_.begin;
  QR_ASSIGN_OR_RETURN(const Var variable, ParseVariable());
  PatternPtr extended = OrUnit(std::move(group->pattern));
  std::set<Var> scope;
  CollectInScope(*extended, &scope);
  if (scope.contains(variable)) {
    return ErrorAt(at, StrCat("found BIND to ?", NameOf(variable),
                              ", which the group already uses, expected a new variable"));
  }
  QR_RETURN_IF_ERROR(ExpectPunctuation(")"));
  group->pattern = MakePattern(PatternKind::kExtend, std::move(extended));
  group->pattern->variable = variable;
  group->pattern->condition = std::move(expression);
  return OkStatus();
}

StatusOr<PatternPtr> Parser::ParseGroupOrUnion() {
  QR_ASSIGN_OR_RETURN(PatternPtr first, ParseGroupPattern());
  if (!AtWord("UNION")) return first;
  PatternPtr all = MakePattern(PatternKind::kUnion, std::move(first));
  while (AcceptWord("UNION")) {
    QR_ASSIGN_OR_RETURN(all->children.emplace_back(), ParseGroupPattern());
  }
  return all;
}

StatusOr<PatternPtr> Parser::ParseGraphPattern() {
  QR_RETURN_IF_ERROR(ExpectWord("GRAPH"));
  QR_ASSIGN_OR_RETURN(VarOrTerm graph, ParseVarOrIri());
  const bool was_in_context = std::exchange(in_context_, true);
  QR_ASSIGN_OR_RETURN(PatternPtr child, ParseGroupPattern());
  in_context_ = was_in_context;
  PatternPtr pattern = MakePattern(PatternKind::kGraph, std::move(child));
  pattern->graph = std::move(graph);
  return pattern;
}

StatusOr<PatternPtr> Parser::ParseService(Group* group) {
  QR_RETURN_IF_ERROR(ExpectWord("SERVICE"));
  const bool silent = AcceptWord("SILENT");
  QR_ASSIGN_OR_RETURN(VarOrTerm endpoint, ParseVarOrIri());
  if (!in_service_ && IsGraphService(endpoint))
    return ParseGraphService(std::get<rdf::Term>(endpoint));
  const auto* const name = std::get_if<rdf::Term>(&endpoint);
  if (!in_service_ && !options_.strict && name != nullptr &&
      (name->value.starts_with(kWikibaseNamespace) || name->value.starts_with(kBlazegraphNamespace))) {
    QR_RETURN_IF_ERROR(ParseWikibaseService(*name, group));
    return PatternPtr();
  }
  const size_t begin = token_.begin;
  const bool outermost = !std::exchange(in_service_, true);
  QR_ASSIGN_OR_RETURN(PatternPtr child, ParseGroupPattern());
  PatternPtr pattern = MakePattern(PatternKind::kService, std::move(child));
  if (outermost) {
    in_service_ = false;
    QR_ASSIGN_OR_RETURN(pattern->service_text, ServiceText(begin, token_.begin));
  }
  pattern->graph = std::move(endpoint);
  pattern->silent = silent;
  return pattern;
}

StatusOr<PatternPtr> Parser::ParseGraphService(const rdf::Term& name) {
  const size_t begin = token_.begin;
  QR_ASSIGN_OR_RETURN(PatternPtr body, ParseGroupPattern());
  has_procedures_ = true;
  auto call = ReadGraphService(name, std::move(body), [this] { return InternalVariable(); });
  if (!absl::IsInvalidArgument(call.status())) return call;
  return ErrorAt(begin, StrCat("SERVICE <", name.value, "> ", call.status().message()));
}

// What the endpoint is asked, but for its last '}': the group from `begin`, and before it what its names need.
StatusOr<std::string> Parser::ServiceText(size_t begin, size_t end) {
  std::string text;
  if (!base_.empty()) StrAppend(&text, "BASE <", base_, ">\n");
  for (const auto& [prefix, iri] : prefixes_) StrAppend(&text, "PREFIX ", prefix, ": <", iri, ">\n");
  // A comment may stand behind the group: the line end closes it.
  StrAppend(&text, "SELECT * {\n", source_->text().substr(begin, end - begin), "\n");
  QR_RETURN_IF_ERROR(Spend(text.size()));
  return text;
}

// The DataBlock after VALUES.
StatusOr<PatternPtr> Parser::ParseValues() {
  PatternPtr pattern = MakePattern(PatternKind::kValues);
  const bool one = AtVariable();
  if (one) {
    QR_ASSIGN_OR_RETURN(pattern->value_variables.emplace_back(), ParseVariable());
  } else {
    if (!AcceptPunctuation("(")) return Unexpected("a variable or '(' after VALUES");
    while (AtVariable()) {
      const size_t at = token_.begin;
      QR_ASSIGN_OR_RETURN(const Var variable, ParseVariable());
      for (const Var other : pattern->value_variables) {
        if (other == variable) {
          return ErrorAt(at,
                         StrCat("found ?", NameOf(variable), " twice in VALUES, expected it once"));
        }
      }
      pattern->value_variables.push_back(variable);
    }
    QR_RETURN_IF_ERROR(ExpectPunctuation(")"));
  }
  QR_RETURN_IF_ERROR(ExpectPunctuation("{"));
  while (!AcceptPunctuation("}")) {
    auto& row = pattern->value_rows.emplace_back();
    held_bytes_ += sizeof(row);
    if (one) {
      QR_ASSIGN_OR_RETURN(row.emplace_back(), ParseDataValue());
      continue;
    }
    const size_t at = token_.begin;
    QR_RETURN_IF_ERROR(ExpectPunctuation("("));
    while (!AcceptPunctuation(")")) {
      QR_ASSIGN_OR_RETURN(row.emplace_back(), ParseDataValue());
    }
    if (row.size() != pattern->value_variables.size()) {
      return ErrorAt(at, StrCat("found a row of ", row.size(), " values, expected ",
                                pattern->value_variables.size()));
    }
  }
  return pattern;
}

StatusOr<std::optional<rdf::Term>> Parser::ParseDataValue() {
  if (AcceptWord("UNDEF")) return std::optional<rdf::Term>();
  if (AtIri()) {
    QR_ASSIGN_OR_RETURN(rdf::Term iri, ParseIri());
    return std::optional<rdf::Term>(std::move(iri));
  }
  if (AtPunctuation("<<(")) {
    TermPatterns none;
    QR_ASSIGN_OR_RETURN(VarOrTerm term, ParseTripleTerm(TripleContext::kGroundData, &none));
    return std::optional<rdf::Term>(std::get<rdf::Term>(std::move(term)));
  }
  if (!AtLiteral()) return Unexpected("an IRI, a literal, a triple term or UNDEF");
  QR_ASSIGN_OR_RETURN(rdf::Term literal, ParseLiteral());
  return std::optional<rdf::Term>(std::move(literal));
}

}  // namespace quadraft::sparql
