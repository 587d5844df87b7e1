#include "sparql/shacl/sparql_constraints.h"

#include <algorithm>
#include <cctype>
#include <map>
#include <set>
#include <utility>

#include "core/rdf/syntax.h"
#include "sparql/algebra/procedure_call.h"
#include "sparql/algebra/walk.h"
#include "sparql/parser/parser.h"
#include "sparql/shacl/paths.h"
#include "sparql/shacl/pattern_bytes.h"
#include "sparql/shacl/vocabulary.h"

namespace quadraft::sparql::shacl {
namespace {

// SHACL pre-binds or reads these variables itself, so no parameter may have their names.
constexpr std::string_view kReservedVariables[] = {"this", "shapesGraph", "currentShape",
                                                   "path", "PATH",        "value"};

// A step of a path has at least 8 bytes of text, and may become a triple pattern.
constexpr size_t kParsedBytesPerPathByte = sizeof(TriplePattern) / 8;

bool IsNameCharacter(char c) {
  return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '_' ||
         static_cast<unsigned char>(c) >= 0x80;
}

std::string FullIri(const rdf::Term& iri) {
  std::string text;
  rdf::AppendNTerm(&text, iri);
  return text;
}

// SHACL substitutes the path in the text of a query.
StatusOr<std::string> WithPath(std::string_view text, const Path& path, ReadingBudget& budget) {
  constexpr std::string_view kVariable = "$PATH";
  std::string out;
  for (size_t at = text.find(kVariable); at != text.npos; at = text.find(kVariable)) {
    const size_t end = at + kVariable.size();
    const bool is_longer_name = end < text.size() && IsNameCharacter(text[end]);
    const std::string value = is_longer_name ? std::string(kVariable) : PathText(path, FullIri);
    QR_RETURN_IF_ERROR(budget.Charge(kParsedBytesPerPathByte * value.size()));
    StrAppend(&out, text.substr(0, at), value);
    text.remove_prefix(end);
  }
  return StrCat(out, text);
}

using Namespaces = std::map<std::string, std::string>;

// Returns the declarations on one line, so that the lines of an error are those of the query.
std::string PrologueOf(const Namespaces& prefixes) {
  std::string text;
  for (const auto& [prefix, space] : prefixes)
    StrAppend(&text, "PREFIX ", prefix, ": ", FullIri(rdf::Term::Iri(space)), " ");
  return text;
}

// Declares the prefixes that occur in `query`, and to which the whole graph gives one namespace.
StatusOr<std::string> PrefixesOfGraph(const ShapesGraph& graph, std::string_view query) {
  const rdf::Term has_prefix = Sh("prefix"), has_namespace = Sh("namespace");
  Namespaces prefixes;
  std::set<std::string> ambiguous;
  for (const auto& [declaration, properties] : graph.subjects()) {
    QR_RETURN_IF_ERROR(graph.budget().CountWork(sizeof(declaration)));
    const auto names = properties.find(has_prefix);
    if (names == properties.end()) continue;
    QR_RETURN_IF_ERROR(graph.budget().CountWork(query.size()));
    const std::string& prefix = names->second.front().value;
    if (query.find(prefix + ":") == query.npos) continue;
    for (const rdf::Term& space : graph.Objects(declaration, has_namespace)) {
      if (prefixes.try_emplace(prefix, space.value).first->second != space.value)
        ambiguous.insert(prefix);
    }
  }
  for (const std::string& prefix : ambiguous) prefixes.erase(prefix);
  return PrologueOf(prefixes);
}

StatusOr<std::string> PrefixesOf(const ShapesGraph& graph, const rdf::Term& node) {
  const std::span<const rdf::Term> named = graph.Objects(node, Sh("prefixes"));
  std::vector<rdf::Term> open(named.begin(), named.end());
  std::set<rdf::Term> seen(named.begin(), named.end());
  Namespaces prefixes;
  for (size_t next = 0; next < open.size(); ++next) {
    for (const rdf::Term& declaration : graph.Objects(open[next], Sh("declare"))) {
      QR_ASSIGN_OR_RETURN(const auto* const prefix, graph.AtMostOne(declaration, Sh("prefix")));
      QR_ASSIGN_OR_RETURN(const auto* const space, graph.AtMostOne(declaration, Sh("namespace")));
      if (prefix == nullptr || space == nullptr)
        return InvalidArgument("a value of sh:declare needs sh:prefix and sh:namespace");
      if (prefixes.try_emplace(prefix->value, space->value).first->second != space->value)
        return InvalidArgument("the prefix ", prefix->value, ": is declared with two namespaces");
    }
    for (const rdf::Term& imported : graph.Objects(open[next], Owl("imports"))) {
      if (seen.insert(imported).second) open.push_back(imported);
    }
  }
  return PrologueOf(prefixes);
}

bool HasName(const Query& query, std::span<const Var> variables, std::string_view name) {
  return std::ranges::any_of(variables,
                             [&](Var variable) { return query.variables[variable.index] == name; });
}

// Pre-binding is defined only for a part of SPARQL (SHACL, appendix A).
Status CheckPreBinding(const Query& query, std::span<const std::string> bound) {
  std::string problem;
  const auto is_bound = [&](Var variable) {
    return std::ranges::count(bound, query.variables[variable.index]) > 0;
  };
  AnyPattern(*query.pattern, [&](const Pattern& part) {
    using enum PatternKind;
    if (part.kind == kMinus) problem = "has MINUS; use FILTER NOT EXISTS";
    if (part.kind == kValues) problem = "has VALUES; use FILTER with IN";
    if (part.kind == kService || part.kind == kProcedure) problem = "has SERVICE";
    if (part.kind == kProcedure && IsExtension(part.call->service))
      problem = "has LATERAL, labels or a named subquery that varies; use standard SPARQL";
    if (part.kind == kExtend && is_bound(part.variable))
      problem = StrCat("assigns to the pre-bound variable $", query.variables[part.variable.index]);
    if (part.kind == kProject && !HasName(query, part.variables, "this"))
      problem = "has a SELECT that does not project $this";
    return !problem.empty();
  });
  return problem.empty() ? OkStatus()
                         : InvalidArgument("SHACL does not allow a query that ", problem);
}

// A subquery has variables of its own, but a pre-bound name means the same everywhere.
void UnifyVariables(std::span<const std::string> names, Query* query) {
  VisitVariables(query->pattern.get(), [&](Var* variable) {
    const std::string& name = query->variables[variable->index];
    if (std::ranges::count(names, name) == 0) return;
    variable->index =
        static_cast<uint32_t>(std::ranges::find(query->variables, name) - query->variables.begin());
  });
}

}  // namespace

StatusOr<SparqlReader::Parameter> SparqlReader::ReadParameter(const rdf::Term& node) const {
  QR_ASSIGN_OR_RETURN(const rdf::Term* const path, graph_.AtMostOne(node, Sh("path")));
  if (path == nullptr || !path->is_iri())
    return InvalidArgument("a value of sh:parameter needs an IRI as its sh:path");
  const auto begin = std::find_if_not(path->value.rbegin(), path->value.rend(), IsNameCharacter);
  QR_RETURN_IF_ERROR(graph_.budget().Charge(2 * BytesOfTerm(*path)));
  Parameter parameter{*path, std::string(begin.base(), path->value.end())};
  if (parameter.variable.empty() || std::ranges::count(kReservedVariables, parameter.variable) > 0)
    return InvalidArgument("the local name of the parameter ", Spell(*path), " is not allowed");
  QR_ASSIGN_OR_RETURN(parameter.optional, graph_.IsSwitchedOn(node, Sh("optional")));
  return parameter;
}

// A shapes graph may include SHACL's own vocabulary, which declares the built-in components.
Status SparqlReader::ReadComponents() {
  for (const rdf::Term& node : graph_.InstancesOf(Sh("ConstraintComponent"))) {
    if (!ShaclNameOf(node).empty()) continue;
    const std::string where = StrCat("in the constraint component ", Spell(node));
    DefinedComponent& component = components_.emplace_back(DefinedComponent{node, {}});
    for (const rdf::Term& value : graph_.Objects(node, Sh("parameter"))) {
      StatusOr<Parameter> parameter = ReadParameter(value);
      if (!parameter.ok()) return Annotate(parameter.status(), where);
      component.parameters.push_back(*std::move(parameter));
    }
    if (std::ranges::all_of(component.parameters, &Parameter::optional))
      return InvalidArgument(where, ": it needs a sh:parameter that is not optional");
  }
  return OkStatus();
}

StatusOr<Query> SparqlReader::Parse(const rdf::Term& node, const rdf::Term& predicate,
                                    const Path* path) const {
  QR_ASSIGN_OR_RETURN(const rdf::Term* const text, graph_.AtMostOne(node, predicate));
  if (text == nullptr) return InvalidArgument("a SPARQL constraint or target lacks its query");
  if (!text->is_literal()) return WrongValue(predicate, *text, "a string");
  QR_ASSIGN_OR_RETURN(const std::string prefixes, PrefixesOf(graph_, node));
  ReadingBudget& budget = graph_.budget();
  QR_ASSIGN_OR_RETURN(const std::string body,
                      path != nullptr ? WithPath(text->value, *path, budget) : text->value);
  QR_RETURN_IF_ERROR(budget.CountWork(kWorkPerLook));
  const auto parse = [&body](const std::string& prologue) {
    return ParseQuery(prologue + body, {.memory_bytes_max = 0, .implies_prefixes = false});
  };
  StatusOr<Query> query = parse(prefixes);
  // SHACL demands sh:prefixes, but the common validators do without it.
  if (absl::IsInvalidArgument(query.status()) && graph_.Objects(node, Sh("prefixes")).empty()) {
    QR_ASSIGN_OR_RETURN(const std::string of_graph, PrefixesOfGraph(graph_, body));
    query = parse(of_graph);
  }
  if (!query.ok()) return Annotate(query.status(), Spell(predicate));
  const bool asks = ShaclNameOf(predicate) == "ask";
  if (query->form != (asks ? QueryForm::kAsk : QueryForm::kSelect))
    return InvalidArgument(Spell(predicate), " needs ", asks ? "an ASK" : "a SELECT", " query");
  if (query->dataset.set || query->entailment != Entailment::kSimple)
    return Unimplemented("FROM and ENTAILMENT are not supported in ", Spell(predicate));
  QR_RETURN_IF_ERROR(budget.Charge(body.size() + BytesOfPattern(*query->pattern)));
  return query;
}

StatusOr<std::shared_ptr<ConstraintQuery>> SparqlReader::ReadQuery(const rdf::Term& node,
                                                                   const Shape& shape,
                                                                   Constants constants) {
  const bool asks =
      graph_.Objects(node, Sh("select")).empty() && !graph_.Objects(node, Sh("ask")).empty();
  auto read = std::make_shared<ConstraintQuery>();
  QR_ASSIGN_OR_RETURN(read->query, Parse(node, Sh(asks ? "ask" : "select"), shape.path.get()));
  read->constants = std::move(constants);
  read->constants.emplace_back("currentShape", shape.node);
  read->constants.emplace_back("shapesGraph", rdf::Term::Iri(kShapesGraphName));
  std::vector<std::string> bound = {"this"};
  if (asks) bound.emplace_back("value");
  for (const auto& [name, value] : read->constants) {
    QR_RETURN_IF_ERROR(graph_.budget().Charge(name.size() + BytesOfTerm(value)));
    bound.push_back(name);
  }
  QR_RETURN_IF_ERROR(CheckPreBinding(read->query, bound));
  UnifyVariables(bound, &read->query);
  reads_shapes_graph_ |= std::ranges::count(read->query.variables, "shapesGraph") > 0;
  for (const rdf::Term& message : graph_.Objects(node, Sh("message"))) {
    if (!message.is_literal()) return WrongValue(Sh("message"), message, "a string");
    read->messages.push_back(message);
  }
  return read;
}

StatusOr<std::vector<SparqlReader::Constants>> SparqlReader::UsesOf(
    const DefinedComponent& component, const Shape& shape) const {
  std::vector<Constants> uses;
  const auto is_given = [&](const Parameter& parameter) {
    return parameter.optional || !graph_.Objects(shape.node, parameter.predicate).empty();
  };
  if (!std::ranges::all_of(component.parameters, is_given)) return uses;
  // Only a component with a single parameter may be used several times in a shape.
  if (component.parameters.size() == 1) {
    const Parameter& only = component.parameters.front();
    for (const rdf::Term& value : graph_.Objects(shape.node, only.predicate))
      uses.push_back({{only.variable, value}});
    return uses;
  }
  uses.emplace_back();
  for (const Parameter& parameter : component.parameters) {
    QR_ASSIGN_OR_RETURN(const auto* const value, graph_.AtMostOne(shape.node, parameter.predicate));
    if (value != nullptr) uses.back().emplace_back(parameter.variable, *value);
  }
  return uses;
}

Status SparqlReader::AddUse(const DefinedComponent& component, Constants constants, Shape* shape,
                            std::vector<std::string>* warnings) {
  std::span<const rdf::Term> validators =
      graph_.Objects(component.node, Sh(shape->path ? "propertyValidator" : "nodeValidator"));
  if (validators.empty()) validators = graph_.Objects(component.node, Sh("validator"));
  if (validators.empty()) {
    warnings->push_back(StrCat("The component ", Spell(component.node), " has no validator for ",
                               shape->path ? "property" : "node",
                               " shapes, and is ignored there."));
    return graph_.budget().Charge(warnings->back().capacity());
  }
  QR_ASSIGN_OR_RETURN(const auto read, ReadQuery(validators.front(), *shape, std::move(constants)));
  if (read->messages.empty()) {
    std::ranges::copy_if(graph_.Objects(component.node, Sh("message")),
                         std::back_inserter(read->messages), &rdf::Term::is_literal);
  }
  shape->constraints.push_back(
      {.component = Component::kSparql, .name = component.node, .query = read});
  QR_RETURN_IF_ERROR(graph_.budget().Charge(BytesOfTerm(component.node)));
  return graph_.budget().ChargeCopies(read->messages);
}

Status SparqlReader::AddConstraints(Shape* shape, std::vector<std::string>* warnings) {
  for (const rdf::Term& node : graph_.Objects(shape->node, Sh("sparql"))) {
    QR_ASSIGN_OR_RETURN(const bool deactivated, graph_.IsSwitchedOn(node, Sh("deactivated")));
    if (deactivated) continue;
    if (graph_.Objects(node, Sh("select")).empty())
      return WrongValue(Sh("sparql"), node, "a node with sh:select");
    QR_ASSIGN_OR_RETURN(const auto read, ReadQuery(node, *shape, {}));
    read->source = node;
    QR_RETURN_IF_ERROR(graph_.budget().ChargeCopies(read->messages));
    shape->constraints.push_back(
        {.component = Component::kSparql, .name = Sh("SPARQLConstraintComponent"), .query = read});
  }
  for (const DefinedComponent& component : components_) {
    QR_RETURN_IF_ERROR(graph_.budget().CountWork(component.parameters.size() * sizeof(Parameter)));
    QR_ASSIGN_OR_RETURN(std::vector<Constants> uses, UsesOf(component, *shape));
    for (Constants& constants : uses) {
      const Status added = AddUse(component, std::move(constants), shape, warnings);
      if (!added.ok()) return Annotate(added, Spell(component.node));
    }
  }
  return OkStatus();
}

StatusOr<Query> SparqlReader::ReadTarget(const rdf::Term& target) const {
  if (graph_.Objects(target, Sh("select")).empty())
    return Unimplemented("sh:target is supported only for a sh:SPARQLTarget with sh:select");
  QR_ASSIGN_OR_RETURN(Query query, Parse(target, Sh("select"), nullptr));
  const auto is_service = [](const Pattern& part) { return part.kind == PatternKind::kService; };
  if (AnyPattern(*query.pattern, is_service))
    return Unimplemented("a sh:SPARQLTarget cannot ask another endpoint with SERVICE");
  std::erase_if(query.projection, [&](Var one) { return query.variables[one.index] != "this"; });
  if (query.projection.empty()) return InvalidArgument("a sh:SPARQLTarget must project ?this");
  return query;
}

}  // namespace quadraft::sparql::shacl
