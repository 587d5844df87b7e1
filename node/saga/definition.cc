#include "node/saga/definition.h"

#include <algorithm>
#include <charconv>
#include <utility>
#include <variant>

#include "absl/strings/ascii.h"
#include "core/rdf/iri.h"
#include "core/rdf/text.h"
#include "node/base/json_value.h"
#include "sparql/federation/federation.h"
#include "sparql/parser/parser.h"
#include "sparql/parser/tokenizer.h"

namespace quadraft::node::saga {
namespace {

// `text` must have been parsed without an error.
void CollectNeeds(std::string_view text, std::set<std::string>* needs) {
  using sparql::TokenKind;
  sparql::Tokenizer tokens(text, /*version12=*/true);
  for (sparql::Token token = tokens.Next();
       token.kind != TokenKind::kEnd && token.kind != TokenKind::kError; token = tokens.Next()) {
    if (token.kind == TokenKind::kVariable && text[token.begin] == '$') needs->insert(token.text);
  }
}

void CollectPlaces(const sparql::UpdateOperation& operation, Action* action) {
  const auto note = [&operation](const sparql::VarOrTerm& place, std::set<std::string>* names) {
    if (const sparql::Var* const variable = std::get_if<sparql::Var>(&place))
      names->insert(operation.variables[variable->index]);
  };
  for (const auto* templates : {&operation.deletes, &operation.inserts}) {
    for (const sparql::QuadTemplate& quad : *templates) {
      note(quad.subject, &action->nodes);
      note(quad.graph, &action->nodes);
      note(quad.predicate, &action->predicates);
    }
  }
}

Status CheckPlaces(const Action& action, const Parameters& parameters) {
  for (const auto& [name, value] : parameters) {
    const bool is_value = value.starts_with('"') || value.starts_with("<<");
    const bool as_predicate = action.predicates.contains(name);
    if (as_predicate ? !is_value && !value.starts_with("_:")
                     : !is_value || !action.nodes.contains(name))
      continue;
    return InvalidArgument("the parameter ", name, " stands as ",
                           as_predicate ? "a predicate" : "a subject or a graph",
                           " and is no IRI; write an IRI in angle brackets, as \"<urn:a>\"");
  }
  return OkStatus();
}

Status ReadStepUpdate(Action* action) {
  QR_ASSIGN_OR_RETURN(const sparql::Update update,
                      sparql::ParseUpdate(action->text, {.implies_prefixes = false}));
  for (const sparql::UpdateOperation& operation : update.operations) {
    CollectPlaces(operation, action);
    if (operation.kind == sparql::UpdateKind::kLoad ||
        (operation.where != nullptr && sparql::HasService(*operation.where)))
      return InvalidArgument("a step cannot use LOAD or SERVICE; call other systems with \"post\"");
  }
  return OkStatus();
}

Status CheckStepRequirement(std::string_view text) {
  QR_ASSIGN_OR_RETURN(const sparql::Query query,
                      sparql::ParseQuery(text, {.implies_prefixes = false}));
  if (query.form != sparql::QueryForm::kAsk) return InvalidArgument("expected an ASK query");
  if (sparql::HasService(*query.pattern))
    return InvalidArgument("a step cannot use SERVICE; call other systems with \"post\"");
  return OkStatus();
}

StatusOr<Action> ParseAction(const JsonValue& json) {
  QR_RETURN_IF_ERROR(json.CheckMembers({"update", "post"}));
  if (json.children.size() != 1) return InvalidArgument("expected either \"update\" or \"post\"");
  Action action;
  QR_ASSIGN_OR_RETURN(action.text, json.TextOf(json.children[0].name));
  if (json.children[0].name == "update") {
    action.kind = Action::Kind::kUpdate;
    QR_RETURN_IF_ERROR(ReadStepUpdate(&action));
    CollectNeeds(action.text, &action.needs);
    return action;
  }
  action.kind = Action::Kind::kCall;
  if (!rdf::IsAbsoluteIri(action.text) ||
      rdf::FindForbiddenInIri(action.text) != std::string_view::npos)
    return InvalidArgument("found ", rdf::DescribeText(action.text), ", expected an absolute URL");
  return action;
}

StatusOr<Duration> ParseStepTimeout(const JsonValue& json) {
  constexpr int64_t kSecondsMax = kStepTimeoutMax / seconds(1);
  int64_t number = 0;
  const char* const end = json.text.data() + json.text.size();
  if (json.kind != JsonValue::Kind::kNumber ||
      std::from_chars(json.text.data(), end, number).ptr != end || number < 1 ||
      number > kSecondsMax)
    return InvalidArgument("\"timeout\" must be a whole number of seconds from 1 to ", kSecondsMax);
  return Duration(seconds(number));
}

StatusOr<std::vector<size_t>> ParseAfter(const JsonValue& json, const std::vector<Step>& steps) {
  Status malformed = InvalidArgument("\"after\" must be an array of the names of steps");
  if (json.kind != JsonValue::Kind::kArray) return malformed;
  std::set<size_t> positions;
  for (const JsonValue& name : json.children) {
    if (name.kind != JsonValue::Kind::kString) return malformed;
    const auto found = std::ranges::find(steps, name.text, &Step::name);
    if (found == steps.end())
      return InvalidArgument("\"after\" names ", rdf::DescribeText(name.text),
                             ", which is no step");
    positions.insert(static_cast<size_t>(found - steps.begin()));
  }
  return std::vector<size_t>(positions.begin(), positions.end());
}

// Returns a step that has only its name.
StatusOr<Step> ParseStepName(const JsonValue& json, const std::vector<Step>& earlier) {
  QR_RETURN_IF_ERROR(json.CheckMembers({"name", "after", "require", "do", "undo", "timeout"}));
  Step step;
  QR_ASSIGN_OR_RETURN(step.name, json.TextOf("name"));
  QR_RETURN_IF_ERROR(CheckName("step", step.name));
  if (std::ranges::find(earlier, step.name, &Step::name) != earlier.end())
    return InvalidArgument("an earlier step has the name '", step.name, "', too");
  return step;
}

Status ParseStepBody(const JsonValue& json, const std::vector<Step>& steps, Step* step) {
  if (json.Find("do") == nullptr) return InvalidArgument("the member \"do\" is missing");
  for (const auto& [member, action] : {std::pair("do", &step->forward), {"undo", &step->undo}}) {
    const JsonValue* const given = json.Find(member);
    if (given == nullptr) continue;
    StatusOr<Action> parsed = ParseAction(*given);
    QR_RETURN_IF_ERROR(Annotate(parsed.status(), StrCat("\"", member, "\"")));
    *action = *std::move(parsed);
  }
  QR_ASSIGN_OR_RETURN(step->require, json.TextOf("require"));
  if (!step->require.empty()) {
    QR_RETURN_IF_ERROR(Annotate(CheckStepRequirement(step->require), "\"require\""));
    CollectNeeds(step->require, &step->forward.needs);
  }
  if (const JsonValue* const after = json.Find("after")) {
    QR_ASSIGN_OR_RETURN(step->after, ParseAfter(*after, steps));
  }
  if (const JsonValue* const timeout = json.Find("timeout")) {
    QR_ASSIGN_OR_RETURN(step->timeout, ParseStepTimeout(*timeout));
  }
  return OkStatus();
}

// Returns the steps that can ever begin, each behind those that it waits for.
std::vector<size_t> OrderOfSteps(const std::vector<Step>& steps) {
  std::vector<size_t> order;
  std::vector<bool> placed(steps.size());
  for (size_t round = 0; round < steps.size() && order.size() < steps.size(); ++round) {
    for (size_t i = 0; i < steps.size(); ++i) {
      const auto is_placed = [&placed](size_t other) -> bool { return placed[other]; };
      if (placed[i] || !std::ranges::all_of(steps[i].after, is_placed)) continue;
      placed[i] = true;
      order.push_back(i);
    }
  }
  return order;
}

Status CheckNoCycle(const std::vector<Step>& steps) {
  const std::vector<size_t> order = OrderOfSteps(steps);
  if (order.size() == steps.size()) return OkStatus();
  const auto is_blocked = [&order](size_t step) { return std::ranges::count(order, step) == 0; };
  // Every blocked step waits for another one, so this walk comes back to a step that it has seen.
  size_t at = 0;
  while (!is_blocked(at)) ++at;
  std::vector<size_t> walk;
  for (; std::ranges::count(walk, at) == 0; at = *std::ranges::find_if(steps[at].after, is_blocked))
    walk.push_back(at);
  std::string cycle;
  for (auto step = std::ranges::find(walk, at); step != walk.end(); ++step)
    StrAppend(&cycle, steps[*step].name, " after ");
  return InvalidArgument("the steps wait for each other in a cycle: ", cycle, steps[at].name);
}

}  // namespace

Status CheckName(std::string_view what, std::string_view name) {
  const auto fits = [](char c) { return absl::ascii_isalnum(c) || c == '-' || c == '_'; };
  if (!name.empty() && name.size() <= kNameBytesMax && std::ranges::all_of(name, fits))
    return OkStatus();
  return InvalidArgument("the name of a ", what, " has 1 to ", kNameBytesMax,
                         " letters, digits, hyphens and underscores; found ",
                         name.empty() ? "none" : rdf::DescribeText(name));
}

StatusOr<Definition> ParseDefinition(std::string_view json) {
  QR_ASSIGN_OR_RETURN(const JsonValue root, ParseJson(json, kDefinitionBytesMax));
  QR_RETURN_IF_ERROR(root.CheckMembers({"steps"}));
  const JsonValue* const steps = root.Find("steps");
  if (steps == nullptr || steps->kind != JsonValue::Kind::kArray || steps->children.empty() ||
      steps->children.size() > kStepsMax)
    return InvalidArgument("\"steps\" must be an array of 1 to ", kStepsMax, " steps");
  Definition definition;
  for (const JsonValue& one : steps->children) {
    StatusOr<Step> step = ParseStepName(one, definition.steps);
    QR_RETURN_IF_ERROR(Annotate(step.status(), StrCat("step ", definition.steps.size() + 1)));
    definition.steps.push_back(*std::move(step));
  }
  for (size_t i = 0; i < definition.steps.size(); ++i) {
    Step& step = definition.steps[i];
    const Status parsed = ParseStepBody(steps->children[i], definition.steps, &step);
    QR_RETURN_IF_ERROR(Annotate(parsed, StrCat("step '", step.name, "'")));
  }
  QR_RETURN_IF_ERROR(CheckNoCycle(definition.steps));
  return definition;
}

Status CheckNeeds(const Action& action, const Parameters& parameters) {
  for (const std::string& name : action.needs) {
    if (HasParameter(parameters, name)) continue;
    return InvalidArgument("it uses $", name, ", and the saga has no such parameter; write ?", name,
                           " if that is an ordinary variable");
  }
  return CheckPlaces(action, parameters);
}

Status CheckNeedsAtStart(const Definition& definition, const Parameters& parameters) {
  std::vector<bool> answered(definition.steps.size());
  const auto is_answered = [&answered](size_t step) -> bool { return answered[step]; };
  for (const size_t i : OrderOfSteps(definition.steps)) {
    const Step& step = definition.steps[i];
    const bool follows_call = std::ranges::any_of(step.after, is_answered);
    answered[i] = follows_call || step.forward.kind == Action::Kind::kCall;
    Status needs = CheckPlaces(step.forward, parameters);
    needs.Update(CheckPlaces(step.undo, parameters));
    if (!follows_call) needs.Update(CheckNeeds(step.forward, parameters));
    if (!answered[i]) needs.Update(CheckNeeds(step.undo, parameters));
    QR_RETURN_IF_ERROR(Annotate(needs, StrCat("step '", step.name, "'")));
  }
  return OkStatus();
}

}  // namespace quadraft::node::saga
