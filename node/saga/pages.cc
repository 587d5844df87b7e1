#include "node/saga/pages.h"

#include "core/audit/record.h"
#include "node/base/json_text.h"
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

Json SagaSummary(const SagaState& state) {
  Json out = {{"name", state.name}, {"id", state.id}, {"version", state.version}};
  out["state"] = NameOf(state.phase());
  if (!state.reason.empty()) out["reason"] = state.reason;
  if (!state.owner.name.empty()) out["user"] = state.owner.name;
  out["started"] = audit::TimeText(state.started);
  out["changed"] = audit::TimeText(state.changed);
  if (state.erased) out["erased"] = true;
  return out;
}

}  // namespace

std::string DefinitionJson(const DefinitionVersion& defined) {
  Json out = {{"name", defined.name}, {"version", defined.version}};
  if (defined.parsed != nullptr) out["definition"] = RawJson(defined.parsed->text);
  return JsonText(out);
}

std::string SagaJson(const SagaState& state, bool with_data, bool paused) {
  Json out = SagaSummary(state);
  if (paused && !state.has_ended()) out["paused"] = true;
  if (with_data) out["parameters"] = RawJson(ParametersJson(state.parameters));
  Json& steps = out["steps"] = Json::array();
  for (size_t i = 0; i < state.steps.size(); ++i) {
    const StepState& step = state.steps[i];
    Json one = {{"name", step.name}, {"state", StepPhaseName(step)}};
    if (step.called != WallTime()) one["key"] = KeyOf(state, i, /*undo=*/false);
    if (step.undo_failures > 0) one["undo_failures"] = step.undo_failures;
    if (with_data && !step.error.empty()) one["error"] = step.error;
    steps.push_back(std::move(one));
  }
  return JsonText(out);
}

std::string PageJson(const Page& page, const std::vector<DefinitionVersion>& definitions,
                     bool paused) {
  const auto defined = [](const DefinitionVersion& one) { return RawJson(DefinitionJson(one)); };
  Json out = {{"paused", paused},
              {"definitions", JsonList(definitions, defined)},
              {"sagas", JsonList(page.sagas, SagaSummary)}};
  if (!page.next.empty()) out["next"] = page.next;
  if (!page.other_datasets.empty()) out["other_datasets"] = page.other_datasets;
  return JsonText(out);
}

std::string TriggerJson(const TriggerRecord& trigger, const FeatureContext& context,
                        Catalog& catalog) {
  Json out = {{"name", trigger.name}, {"saga", trigger.saga}};
  for (size_t part = 0; part < kQuadParts.size(); ++part) {
    if (!trigger.pattern[part].empty()) out[std::string(kQuadParts[part])] = trigger.pattern[part];
  }
  if (!trigger.owner.name.empty()) out["user"] = trigger.owner.name;
  Status fires = CheckMayFire(trigger, context, catalog);
  // A pattern without a subject is read from all shards, so one that is lost holds the trigger up.
  if (trigger.pattern.front().empty() && !context.shards.partitioner().has_families()) {
    for (const Shards::Part& part : context.shards.all())
      fires.Update(context.shards.CheckMajority(part.id));
  }
  const std::string_view working = trigger.scan ? "scanning" : "active";
  const std::string_view stopped = HasLostHistory(trigger, catalog) ? "lost" : "waiting";
  out["state"] = fires.ok() ? working : stopped;
  if (!fires.ok()) out["problem"] = Message(fires);
  out["gap"] = trigger.gap;
  out["held_from"] = trigger.hold.value();
  return JsonText(out);
}

std::string TriggersJson(const FeatureContext& context, Catalog& catalog, const User& by,
                         std::string_view dataset) {
  Json triggers = Json::array();
  for (const TriggerRecord& trigger : catalog.Triggers(dataset)) {
    if (IsOwner(by, trigger.owner) || IsOperator(context.access, by))
      triggers.push_back(RawJson(TriggerJson(trigger, context, catalog)));
  }
  return JsonText({{"paused", catalog.paused()}, {"triggers", triggers}});
}

}  // namespace quadraft::node::saga
