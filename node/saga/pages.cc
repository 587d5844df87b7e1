#include "node/saga/pages.h"

#include "core/audit/record.h"
#include "node/base/json.h"
#include "node/saga/json_value.h"
#include "node/saga/owners.h"
#include "node/saga/transitions.h"
#include "node/saga/trigger.h"
#include "node/shard/shards.h"

namespace quadraft::node::saga {
namespace {

std::string_view StepPhaseName(const StepState& step) {
  constexpr std::string_view kNames[] = {"waiting", "calling", "done",   "failed",
                                         "unknown", "undone",  "skipped"};
  return step.is_stuck() ? "stuck" : kNames[static_cast<size_t>(step.phase)];
}

JsonObject SagaSummary(const SagaState& state) {
  JsonObject out;
  out.Add("name", state.name);
  out.Add("id", state.id);
  out.Add("version", state.version);
  out.Add("state", NameOf(state.phase()));
  if (!state.reason.empty()) out.Add("reason", state.reason);
  if (!state.owner.name.empty()) out.Add("user", state.owner.name);
  out.Add("started", audit::TimeText(state.started));
  out.Add("changed", audit::TimeText(state.changed));
  if (state.erased) out.AddRaw("erased", "true");
  return out;
}

}  // namespace

std::string DefinitionJson(const DefinitionVersion& defined) {
  JsonObject out;
  out.Add("name", defined.name);
  out.Add("version", defined.version);
  if (defined.parsed != nullptr) out.AddRaw("definition", defined.parsed->text);
  return out.Text();
}

std::string SagaJson(const SagaState& state, bool with_data, bool paused) {
  JsonObject out = SagaSummary(state);
  if (paused && !state.has_ended()) out.AddRaw("paused", "true");
  if (with_data) out.AddRaw("parameters", ParametersJson(state.parameters));
  std::vector<std::string> steps;
  for (size_t i = 0; i < state.steps.size(); ++i) {
    const StepState& step = state.steps[i];
    JsonObject one;
    one.Add("name", step.name);
    one.Add("state", StepPhaseName(step));
    if (step.called != WallTime()) one.Add("key", KeyOf(state, i, /*undo=*/false));
    if (step.undo_failures > 0) one.Add("undo_failures", uint64_t{step.undo_failures});
    if (with_data && !step.error.empty()) one.Add("error", step.error);
    steps.push_back(one.Text());
  }
  out.AddRaw("steps", JsonArray(steps));
  return out.Text();
}

std::string PageJson(const Page& page, const std::vector<DefinitionVersion>& definitions,
                     bool paused) {
  std::vector<std::string> defined, sagas;
  defined.reserve(definitions.size());
  sagas.reserve(page.sagas.size());
  for (const DefinitionVersion& one : definitions) defined.push_back(DefinitionJson(one));
  for (const SagaState& state : page.sagas) sagas.push_back(SagaSummary(state).Text());
  JsonObject out;
  out.AddRaw("paused", StrCat(paused));
  out.AddRaw("definitions", JsonArray(defined));
  out.AddRaw("sagas", JsonArray(sagas));
  if (!page.next.empty()) out.Add("next", page.next);
  return out.Text();
}

std::string TriggerJson(const TriggerRecord& trigger, const Context& context, Catalog& catalog) {
  JsonObject out;
  out.Add("name", trigger.name);
  out.Add("saga", trigger.saga);
  for (size_t part = 0; part < kQuadParts.size(); ++part) {
    if (!trigger.pattern[part].empty()) out.Add(kQuadParts[part], trigger.pattern[part]);
  }
  if (!trigger.owner.name.empty()) out.Add("user", trigger.owner.name);
  Status fires = CheckMayFire(trigger, context, catalog);
  // A pattern without a subject is read from all shards, so one that is lost holds the trigger up.
  if (trigger.pattern.front().empty() && !context.shards.partitioner().has_families()) {
    for (const Shards::Part& part : context.shards.all())
      fires.Update(context.shards.CheckMajority(part.id));
  }
  const std::string_view working = trigger.scan ? "scanning" : "active";
  const std::string_view stopped = HasLostHistory(trigger, catalog) ? "lost" : "waiting";
  out.Add("state", fires.ok() ? working : stopped);
  if (!fires.ok()) out.Add("problem", Message(fires));
  out.AddRaw("gap", StrCat(trigger.gap));
  out.Add("held_from", trigger.hold.value());
  return out.Text();
}

std::string TriggersJson(const Context& context, Catalog& catalog, const User& by) {
  std::vector<std::string> triggers;
  for (const TriggerRecord& trigger : catalog.Triggers()) {
    if (IsOwner(by, trigger.owner) || IsOperator(context.access, by))
      triggers.push_back(TriggerJson(trigger, context, catalog));
  }
  JsonObject out;
  out.AddRaw("paused", StrCat(catalog.paused()));
  out.AddRaw("triggers", JsonArray(triggers));
  return out.Text();
}

}  // namespace quadraft::node::saga
