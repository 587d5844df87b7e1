#include "node/saga/sagas.h"

#include <algorithm>
#include <utility>

#include "node/base/json_text.h"
#include "node/cluster/cluster_metadata.h"
#include "node/shard/shards.h"

namespace quadraft::node {

Sagas::Sagas(const FeatureContext& context) : context_(context) {
  context_.metadata.AmendWith(std::bind_front(&saga::Catalog::Disown, &catalog_));
}

void Sagas::OnRecordsChanged() {
  const bool paused = catalog_.paused();
  if (!std::exchange(was_paused_, paused) && paused) {
    context_.env.Log(LogLevel::kWarning,
                     "sagas and triggers are paused, because the cluster was restored or "
                     "recovered; `quadraft saga resume` lets them go on");
  }
}

Task<Status> Sagas::PauseUnrecordedSagas() {
  const Shard& system = context_.system;
  if (system.is_witness() || system.formats() < kFormatsWithApplications || catalog_.used() ||
      !context_.shards.CheckServesData().ok() || searched_epoch_ == catalog_.epoch()) {
    co_return OkStatus();
  }
  std::string epoch = catalog_.epoch();
  QR_CO_ASSIGN_OR_RETURN(const Timestamp now, co_await store_.Now());
  const std::unique_ptr<ChangeStream> stream =
      store_.Stream(saga::StatesOn(catalog_.Datasets(), saga::kAllShelves, now));
  QR_CO_ASSIGN_OR_RETURN(const std::vector<Toggle> found, co_await stream->Next());
  if (!found.empty()) co_return co_await catalog_.BeginPause();
  searched_epoch_ = std::move(epoch);
  co_return OkStatus();
}

Task<StatusOr<bool>> Sagas::BeforeCompaction(ErasureRequest request) {
  QR_CO_RETURN_IF_ERROR(co_await PauseUnrecordedSagas());
  QR_CO_RETURN_IF_ERROR(co_await erasure_.BeforeCompaction(request));
  // The erasure has read the whole cluster at a fresh timestamp, so it need not begin again.
  co_return false;
}

Task<Status> Sagas::RememberDatasets() {
  saga::DatasetIds unknown = catalog_.Datasets();
  std::erase(unknown, std::string());
  for (const auto& defined : catalog_.Definitions()) std::erase(unknown, defined.dataset);
  std::map<std::string, saga::SagaState> examples;
  saga::SagaStore::StateVisitor note = [&examples](const saga::SagaState& state) {
    examples.try_emplace(state.dataset, state);
    return OkStatus();
  };
  QR_CO_RETURN_IF_ERROR(co_await store_.VisitStates(unknown, saga::kAllShelves, std::move(note)));
  for (const auto& one : examples) QR_CO_RETURN_IF_ERROR(co_await catalog_.Remember(one.second));
  co_return OkStatus();
}

Task<Status> Sagas::Resume(bool scan) {
  // An id that came later would begin another epoch.
  if (catalog_.paused()) QR_CO_RETURN_IF_ERROR(co_await EnsureClusterId(context_));
  if (catalog_.paused()) QR_CO_RETURN_IF_ERROR(co_await RememberDatasets());
  // The triggers come first, so that they see the inserts of the sagas that go on.
  QR_CO_RETURN_IF_ERROR(co_await triggers_.Resume(scan));
  co_return co_await catalog_.EndPause();
}

size_t Sagas::StoppedTriggers() const {
  const auto is_stopped = [this](const saga::TriggerRecord& trigger) {
    return !saga::CheckMayFire(trigger, context_, catalog_).ok();
  };
  return static_cast<size_t>(std::ranges::count_if(catalog_.Triggers(), is_stopped));
}

void Sagas::AddGauges(std::vector<Gauge>* out) const {
  const auto add = [out](std::string_view name, std::string_view help, uint64_t value) {
    out->push_back(GaugeOf(name, help, static_cast<double>(value)));
  };
  const saga::Counters& counters = driver_.counters();
  add("quadraft_sagas_unfinished", "Unfinished sagas in the shards that this node leads.",
      driver_.tracked());
  add("quadraft_sagas_stuck", "Sagas in the shards that this node leads whose undo keeps failing.",
      driver_.stuck());
  add("quadraft_sagas_paused", "1 while sagas are paused after a restore or a recovery.",
      catalog_.paused() ? 1 : 0);
  add("quadraft_sagas_done_total", "Sagas whose last step this node has done.", counters.done);
  add("quadraft_sagas_undone_total", "Sagas that this node has finished undoing.", counters.undone);
  add("quadraft_saga_calls_total", "Calls that this node has sent for sagas, with repetitions.",
      counters.calls);
  add("quadraft_saga_call_failures_total", "Calls for sagas that got no answer with 2xx.",
      counters.call_failures);
  add("quadraft_triggers_stopped", "Triggers of the cluster that can start no saga now.",
      StoppedTriggers());
  add("quadraft_trigger_starts_total", "Sagas that triggers have started on this node.",
      triggers_.started());
}

void Sagas::AddStatus(JsonObject* status) const {
  if (!catalog_.used()) return;
  const Json sagas = {{"paused", catalog_.paused()},
                      {"unfinished", driver_.tracked()},
                      {"stuck", driver_.stuck()},
                      {"stopped_triggers", StoppedTriggers()}};
  AddMembers(status, {{"sagas", sagas}});
}

}  // namespace quadraft::node
