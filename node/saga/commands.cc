#include "node/saga/commands.h"

#include <algorithm>
#include <utility>

#include "node/auth/access.h"
#include "node/saga/caller.h"
#include "node/saga/owners.h"
#include "node/saga/smallest.h"
#include "node/saga/transitions.h"

namespace quadraft::node::saga {
namespace {

constexpr Duration kPollPauseMin = milliseconds(5);

// A saga that could call a service, but not undo the call, must not begin.
Status CheckCallsAllowed(const FeatureContext& context, const Definition& definition) {
  for (const Step& step : definition.steps) {
    for (const Action* action : {&step.forward, &step.undo}) {
      if (action->kind == Action::Kind::kCall)
        QR_RETURN_IF_ERROR(AllowedUrl(context, action->text).status());
    }
  }
  return OkStatus();
}

Status CheckSameStart(const SagaState& state, const std::string& digest, bool by_owner) {
  if (by_owner && (state.erased || state.start_digest == digest)) return OkStatus();
  return AlreadyExists(
      "nothing was done: a saga with this id was started with other parameters or by another "
      "user; choose another id");
}

}  // namespace

StatusOr<SagaRef> Commands::RefOf(std::string_view name, std::string_view id, const User& by,
                                  bool to_start) const {
  QR_RETURN_IF_ERROR(CheckName("saga", name));
  QR_RETURN_IF_ERROR(CheckId(id, to_start));
  QR_ASSIGN_OR_RETURN(std::string dataset, context_.access.DatasetIdOf(by));
  return SagaRef{std::move(dataset), SubjectOf(name, id).value};
}

Task<StatusOr<SagaState>> Commands::Start(std::string name, std::string id, std::string json,
                                          User by, bool* created) {
  QR_CO_ASSIGN_OR_RETURN(const SagaRef ref, RefOf(name, id, by, /*to_start=*/true));
  QR_CO_ASSIGN_OR_RETURN(const Parameters parameters, ParseParameters(json));
  QR_CO_ASSIGN_OR_RETURN(const auth::Principal owner, OwnerFor(by));
  const std::string digest = Fingerprint(ParametersJson(parameters)).ToHex();
  Status status;
  for (int attempt = 0; attempt < kAttemptsMax; ++attempt) {
    QR_CO_ASSIGN_OR_RETURN(const Timestamp now, co_await store_.Now());
    StatusOr<StoredSaga> earlier = co_await store_.LoadAt(ref, now);
    if (earlier.ok()) {
      QR_CO_RETURN_IF_ERROR(
          CheckSameStart(earlier->state, digest, IsOwner(by, catalog_.OwnerOf(earlier->state))));
      co_return std::move(earlier->state);
    }
    if (!absl::IsNotFound(earlier.status())) co_return earlier.status();
    QR_CO_ASSIGN_OR_RETURN(const DefinitionVersion defined, catalog_.Find(ref.dataset, name));
    QR_CO_RETURN_IF_ERROR(CheckNeedsAtStart(defined.parsed->definition, parameters));
    QR_CO_RETURN_IF_ERROR(CheckCallsAllowed(context_, defined.parsed->definition));
    SagaState state = store_.NewSaga(defined, id, owner, parameters);
    state.start_digest = digest;
    OptimisticCommit commit;
    commit.dataset_id = ref.dataset;
    commit.snapshot = now;
    commit.reads.push_back(ref.pattern());
    AddNewSaga(state, *defined.parsed, &commit.internal_writes);
    const StatusOr<Timestamp> committed = co_await store_.Commit(commit);
    *created = committed.ok();
    if (committed.ok()) co_return state;
    status = committed.status();
    if (!IsChangedRead(status)) break;
  }
  co_return status;
}

Task<StatusOr<SagaState>> Commands::Show(std::string name, std::string id, User by) {
  QR_CO_ASSIGN_OR_RETURN(const SagaRef ref, RefOf(name, id, by));
  QR_CO_ASSIGN_OR_RETURN(StoredSaga saga, co_await store_.Load(ref));
  if (!IsOwner(by, catalog_.OwnerOf(saga.state)))
    QR_CO_RETURN_IF_ERROR(context_.access.Check(by, auth::kOperate));
  co_return std::move(saga.state);
}

Task<SagaState> Commands::Await(SagaState state, MonotonicTime until,
                                std::function<bool()> gives_up) {
  const SagaRef ref = SagaRef::Of(state);
  for (Duration pause = kPollPauseMin;
       ShelfOf(state.phase()) == Shelf::kOpen && context_.Now() < until && !gives_up();
       pause = std::min(2 * pause, kPollPauseMax)) {
    co_await Sleep(context_.env.executor(), std::min(pause, until - context_.Now()));
    StatusOr<StoredSaga> saga = co_await store_.Load(ref);
    if (saga.ok() && saga->state.nonce == state.nonce) state = std::move(saga->state);
  }
  co_return state;
}

Task<StatusOr<Page>> Commands::List(ListRequest request, User by) {
  DatasetIds own;
  QR_CO_ASSIGN_OR_RETURN(own.emplace_back(), context_.access.DatasetIdOf(by));
  if (!catalog_.used() || std::ranges::count(catalog_.Datasets(), own[0]) == 0) co_return Page();
  if (request.phases.empty())
    request.phases = {Phase::kRunning, Phase::kUndoing, Phase::kStuck, Phase::kDone,
                      Phase::kUndone};
  std::vector<Shelf> shelves;
  for (const Phase phase : request.phases) {
    if (std::ranges::count(shelves, ShelfOf(phase)) == 0) shelves.push_back(ShelfOf(phase));
  }
  const bool sees_all = IsOperator(context_.access, by);
  Smallest<std::string, SagaState> first(request.limit, /*bytes_max=*/0);
  SagaStore::StateVisitor select = [&](SagaState state) {
    std::string key = StrCat(state.name, "/", state.id);
    if (key <= request.after || (!request.name.empty() && state.name != request.name) ||
        std::ranges::count(request.phases, state.phase()) == 0 ||
        (!sees_all && !IsOwner(by, catalog_.OwnerOf(state))))
      return OkStatus();
    state.parameters.clear();
    for (StepState& step : state.steps) step.error = std::string();
    first.Add(std::move(key), std::move(state), /*bytes=*/0);
    return OkStatus();
  };
  QR_CO_RETURN_IF_ERROR(co_await store_.VisitStates(own, shelves, std::move(select)));
  Page page;
  for (const auto& [key, entry] : first.entries()) page.sagas.push_back(entry.value);
  if (first.has_more()) page.next = first.entries().rbegin()->first;
  if (sees_all && request.after.empty() && catalog_.paused()) {
    QR_CO_ASSIGN_OR_RETURN(page.other_datasets, co_await OtherDatasetsWithWork(own[0]));
  }
  co_return page;
}

Task<StatusOr<std::set<std::string>>> Commands::OtherDatasetsWithWork(std::string own) {
  std::set<std::string> names;
  const auto note = [&](const auto& work) {
    const StatusOr<std::string> name = context_.access.DatasetNameOf(work.dataset);
    if (name.ok() && work.dataset != own) names.insert(*name);
    return OkStatus();
  };
  for (const TriggerRecord& trigger : catalog_.Triggers()) QR_CO_RETURN_IF_ERROR(note(trigger));
  DatasetIds others = catalog_.Datasets();
  std::erase(others, own);
  const SagaStore::StateVisitor visit = note;
  QR_CO_RETURN_IF_ERROR(co_await store_.VisitStates(others, kUnfinishedShelves, visit));
  co_return names;
}

Task<StatusOr<SagaState>> Commands::Change(std::string name, std::string id, User by, Edit edit) {
  QR_CO_ASSIGN_OR_RETURN(const SagaRef ref, RefOf(name, id, by));
  Edit checked = [&](SagaState* state) {
    QR_RETURN_IF_ERROR(CheckMayChange(context_.access, by, catalog_.OwnerOf(*state)));
    return edit(state);
  };
  co_return co_await Change(ref, std::move(checked));
}

Task<StatusOr<SagaState>> Commands::Change(SagaRef ref, Edit edit) {
  Status status;
  for (int attempt = 0; attempt < kAttemptsMax; ++attempt) {
    QR_CO_ASSIGN_OR_RETURN(StoredSaga saga, co_await store_.Load(ref));
    SagaState next = saga.state;
    QR_CO_RETURN_IF_ERROR(edit(&next));
    if (next == saga.state) co_return next;
    Advance(saga.steps(), context_.WallNow(), &next);
    status = co_await store_.Replace(&saga, std::move(next));
    if (status.ok()) co_return std::move(saga.state);
    if (!IsChangedRead(status)) break;
  }
  co_return status;
}

Task<Status> Commands::Strip(SagaRef ref) {
  const Edit strip = [](SagaState* state) {
    EraseTexts(state);
    return OkStatus();
  };
  const StatusOr<SagaState> changed = co_await Change(ref, strip);
  // The compaction removes all that is left of a dropped dataset.
  co_return catalog_.Exists(ref.dataset) ? changed.status() : OkStatus();
}

}  // namespace quadraft::node::saga
