// Wikibase's label service. The parser turns it into rules, and applies each rule at the end of the
// innermost group that binds its subject. sparql/exec/label_task.cc evaluates them.
#include <algorithm>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_split.h"
#include "core/rdf/known_prefixes.h"
#include "sparql/algebra/clone.h"
#include "sparql/algebra/procedure_call.h"
#include "sparql/algebra/walk.h"
#include "sparql/parser/parser_impl.h"

namespace quadraft::sparql {
namespace {

// Wikidata has labels in about 600 languages.
constexpr size_t kLanguagesMax = 1024;

// A projected variable with such a suffix is filled from the predicate. The first row that fits
// counts.
struct Suffix {
  std::string_view text, predicate;
};
constexpr Suffix kSuffixes[] = {{"AltLabel", "http://www.w3.org/2004/02/skos/core#altLabel"},
                                {"Label", "http://www.w3.org/2000/01/rdf-schema#label"},
                                {"Description", "http://schema.org/description"}};

// Moves the triples of a group to *triples. Returns false if the group has anything else.
bool TakeAllTriples(Pattern* group, std::vector<TriplePattern>* triples) {
  for (TriplePattern& triple : group->triples) triples->push_back(std::move(triple));
  return (group->kind == PatternKind::kBasic || group->kind == PatternKind::kJoin) &&
         std::ranges::all_of(group->children,
                             [&](const auto& part) { return TakeAllTriples(part.get(), triples); });
}

// Wikibase's editor replaces [AUTO_LANGUAGE] before it sends a query, so it means nothing here.
void AddLanguages(const std::string& list, std::vector<std::string>* languages) {
  for (const absl::string_view written : absl::StrSplit(list, ',')) {
    std::string tag = absl::AsciiStrToLower(absl::StripAsciiWhitespace(written));
    if (!tag.empty() && tag != "[auto_language]" && languages->size() <= kLanguagesMax &&
        std::ranges::count(*languages, tag) == 0)
      languages->push_back(std::move(tag));
  }
}

// Returns a condition that holds if `text` has one of the languages.
ExpressionPtr HasLanguage(Var text, const std::string& languages) {
  ExpressionPtr any = MakeExpression(ExpressionKind::kOr);
  for (const absl::string_view tag : absl::StrSplit(languages, ',', absl::SkipEmpty())) {
    ExpressionPtr language = MakeExpression(ExpressionKind::kFunction, MakeVariable(text));
    language->function = "LANG";
    any->args.push_back(MakeExpression(ExpressionKind::kEqual, std::move(language),
                                       MakeOperand(rdf::Term::Literal(std::string(tag)))));
  }
  if (any->args.empty()) return MakeOperand(rdf::Term::Literal("false", rdf::kXsdBoolean));
  return any->args.size() == 1 ? std::move(any->args[0]) : std::move(any);
}

std::set<Var> VariablesAt(const ProcedureCall& call, label_position::Position position) {
  std::set<Var> variables;
  for (size_t i = position; i < call.positions.size(); i += label_position::kCount) {
    if (const Var* const variable = std::get_if<Var>(&*call.positions[i]))
      variables.insert(*variable);
  }
  return variables;
}

}  // namespace

std::string_view WikibaseParameterOf(const TriplePattern& triple, std::string_view space) {
  const auto* const subject = std::get_if<rdf::Term>(&triple.subject);
  const auto* const predicate = std::get_if<rdf::Term>(&triple.predicate);
  if (subject == nullptr || subject->value != "http://www.bigdata.com/rdf#serviceParam" ||
      triple.path != nullptr || predicate == nullptr || !predicate->value.starts_with(space))
    return {};
  return std::string_view(predicate->value).substr(space.size());
}

Status Parser::ParseWikibaseService(const rdf::Term& name, Group* group) {
  const size_t at = token_.begin;
  const std::string_view local = std::string_view(name.value).substr(name.value.find('#') + 1);
  const bool is_of_wikibase = name.value.starts_with(kWikibaseNamespace);
  if (is_of_wikibase ? local != "label" && local != "around" && local != "box"
                     : local != "sample" && local != "slice") {
    return Unimplemented(source_->Where(at), ": SERVICE <", name.value, "> is not supported; ",
                         local == "mwapi"
                             ? "search the labels with text:query, or list the items in VALUES"
                             : "there are wikibase:label, around and box, and bd:sample and slice");
  }
  QR_ASSIGN_OR_RETURN(const PatternPtr body, ParseClosedGroup());
  std::vector<TriplePattern> triples;
  if (!TakeAllTriples(body.get(), &triples)) {
    return ErrorAt(at, StrCat("found more than triples inside SERVICE ",
                              is_of_wikibase ? "wikibase:" : "bd:", local,
                              ", expected the rest after its '}'"));
  }
  if (!is_of_wikibase) return AddSamplingService(local, std::move(triples), at, group);
  if (local == "label") return AddLabelRules(triples, at);
  return AddPlaceService(local, std::move(triples), at, group);
}

Status Parser::AddLabelRules(const std::vector<TriplePattern>& triples, size_t at) {
  const size_t first = labels_.size();
  std::vector<std::string> tags;
  bool has_languages = false;
  for (const TriplePattern& triple : triples) {
    const auto* const predicate = std::get_if<rdf::Term>(&triple.predicate);
    const auto* const value = std::get_if<rdf::Term>(&triple.object);
    const std::string_view parameter = WikibaseParameterOf(triple);
    if (parameter == "language" && value != nullptr) {
      has_languages = true;
      AddLanguages(value->value, &tags);
    } else if (parameter.empty() && value == nullptr && predicate != nullptr && !triple.path &&
               triple.terms.empty()) {
      labels_.push_back({triple.subject, *predicate, {}, std::get<Var>(triple.object)});
    } else {
      return ErrorAt(at,
                     "found a triple that the label service does not take, expected "
                     "bd:serviceParam wikibase:language \"en\", or ?item rdfs:label ?name");
    }
  }
  if (!has_languages || tags.size() > kLanguagesMax) {
    return ErrorAt(at, StrCat("found the label service without 1 to ", kLanguagesMax,
                              " languages, expected bd:serviceParam wikibase:language \"en\""));
  }
  const bool is_automatic = labels_.size() == first && selection_ != nullptr;
  for (size_t i = 0; is_automatic && i < selection_->items.size(); ++i) {
    const Selection::Item& item = selection_->items[i];
    std::string name = NameOf(item.variable);
    const auto* const suffix = std::ranges::find_if(
        kSuffixes, [&](const Suffix& one) { return name.ends_with(one.text); });
    if (item.expression != nullptr || suffix == std::end(kSuffixes)) continue;
    name.resize(name.size() - suffix->text.size());
    labels_.push_back({NamedVariable(name), rdf::Term::Iri(suffix->predicate), {}, item.variable});
  }
  std::string languages;
  for (const std::string& tag : tags) StrAppend(&languages, languages.empty() ? "" : ",", tag);
  for (size_t i = first; i < labels_.size(); ++i) {
    QR_RETURN_IF_ERROR(Spend(languages.size() + (4 * tags.size() + 8) * sizeof(Expression)));
    labels_[i].languages = languages;
  }
  return labels_.size() <= kChainMax
             ? OkStatus()
             : ErrorAt(at, StrCat("found more than ", kChainMax, " labels, expected fewer"));
}

Status Parser::ApplyLabels(size_t first, PatternPtr* pattern, std::vector<ExpressionPtr>* filters) {
  if (first >= labels_.size()) return OkStatus();
  const std::set<Var> scope = ScopeOf(**pattern);
  std::vector<LabelRule> rules, waiting;
  std::set<Var> targets;
  for (LabelRule& rule : std::span(labels_).subspan(first)) {
    const Var* const subject = std::get_if<Var>(&rule.subject);
    targets.insert(rule.target);
    (subject == nullptr || scope.contains(*subject) ? rules : waiting).push_back(std::move(rule));
  }
  labels_.resize(first);
  std::ranges::move(waiting, std::back_inserter(labels_));
  if (filters != nullptr && !rules.empty()) {
    std::vector<ExpressionPtr> before, after;
    for (ExpressionPtr& filter : *filters)
      (Mentions(filter.get(), targets) ? after : before).push_back(std::move(filter));
    *pattern = WithFilters(std::move(*pattern), std::move(before));
    *filters = std::move(after);
  }
  // One call fills each variable once, so a second rule for a variable begins another call.
  for (size_t begin = 0, end = 0; begin < rules.size(); begin = end) {
    targets.clear();
    while (end < rules.size() && targets.insert(rules[end].target).second) ++end;
    QR_ASSIGN_OR_RETURN(*pattern, CallLabelService(std::span(rules).subspan(begin, end - begin),
                                                   std::move(*pattern)));
  }
  return OkStatus();
}

StatusOr<PatternPtr> Parser::CallLabelService(std::span<const LabelRule> rules, PatternPtr input) {
  // A call evaluates its input as a query of its own, which takes as much stack as a group.
  QR_RETURN_IF_ERROR(Deepen());
  PatternPtr procedure = MakePattern(PatternKind::kProcedure, std::move(input));
  ProcedureCall call{.name = rdf::Term::Iri(StrCat(kWikibaseNamespace, "label")),
                     .service = GraphService::kLabels};
  for (const LabelRule& rule : rules) {
    call.positions.insert(call.positions.end(), {rule.subject, rule.predicate,
                                                 rdf::Term::Literal(rule.languages), rule.target});
    const Var subject = InternalVariable(), text = InternalVariable();
    PatternPtr texts = MakePattern(PatternKind::kFilter, MakePattern(PatternKind::kBasic));
    texts->children[0]->triples.push_back({subject, rule.predicate, text});
    texts->condition = HasLanguage(text, rule.languages);
    procedure->children.push_back(MakeProjection(std::move(texts), {subject, text}));
  }
  const std::string* const entities = FindPrefix("wd");
  call.positions.emplace_back(
      rdf::Term::Iri(entities != nullptr ? *entities : std::string(rdf::KnownNamespace("wd"))));
  call.argument_count = call.positions.size();
  procedure->call = std::make_shared<const ProcedureCall>(std::move(call));
  has_procedures_ = true;
  return procedure;
}

// Slice(Project(Order(Labels(X)))) becomes Project(Order(Labels(Slice(Project(Order(X)))))).
// DISTINCT and the expressions of SELECT stay below the slice.
void LabelAfterLimit(PatternPtr* select) {
  using enum PatternKind;
  Pattern* projection = (*select)->children[0].get();
  const bool is_distinct = projection->kind != kProject;
  if (is_distinct) projection = projection->children[0].get();
  const Pattern* const order =
      projection->children[0]->kind == kOrderBy ? projection->children[0].get() : nullptr;
  std::set<Var> read, needed;
  PatternPtr* slot = projection->children.data();
  for (; (*slot)->kind == kOrderBy || (*slot)->kind == kExtend; slot = (*slot)->children.data()) {
    for (const Expression* const expression : ExpressionsOf(**slot)) {
      VisitVariables(const_cast<Expression*>(expression),
                     [&read](const Var* variable) { read.insert(*variable); });
    }
    if ((*slot)->kind == kOrderBy) needed = read;
  }
  if ((*slot)->call == nullptr || (*slot)->call->service != GraphService::kLabels) return;
  const std::set<Var> targets = VariablesAt(*(*slot)->call, label_position::kTarget);
  const std::set<Var> input = ScopeOf(*(*slot)->children[0]);
  needed.merge(VariablesAt(*(*slot)->call, label_position::kSubject));
  const std::set<Var> projected(projection->variables.begin(), projection->variables.end());
  // A label that the pattern binds in some rows could make two distinct rows equal.
  const auto is_used = [&](Var target) {
    return read.contains(target) || (is_distinct && input.contains(target));
  };
  if (std::ranges::any_of(targets, is_used) ||
      (is_distinct && !std::ranges::includes(projected, needed)))
    return;
  PatternPtr labels = std::move(*slot);
  *slot = std::move(labels->children[0]);
  needed.insert(projected.begin(), projected.end());
  std::erase_if(needed, [&](Var one) { return targets.contains(one) && !input.contains(one); });
  std::vector<Var> columns = std::exchange(projection->variables, {needed.begin(), needed.end()});
  labels->children[0] = std::move(*select);
  if (order != nullptr) {
    labels = MakePattern(kOrderBy, std::move(labels));
    for (const OrderKey& key : order->order)
      labels->order.push_back({CloneExpression(*key.expression), key.descending});
  }
  *select = MakeProjection(std::move(labels), std::move(columns));
}

}  // namespace quadraft::sparql
