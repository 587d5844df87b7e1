#include "node/saga/saga_store.h"

#include <utility>

#include "core/base/mutant.h"
#include "node/auth/owner_name.h"
#include "node/saga/owners.h"
#include "node/update/update_dialect.h"

namespace quadraft::node::saga {
namespace {

Status AddEffect(const Effect& effect, const Parameters& parameters, OptimisticCommit* commit) {
  if (effect.require.empty() && effect.update.empty()) return OkStatus();
  sparql::Dialect dialect;
  for (const Parameter& parameter : parameters) {
    QR_ASSIGN_OR_RETURN(dialect.bindings[parameter.name], TermOfText(parameter.value));
  }
  proto::MutationRequest bound;
  if (!parameters.empty()) *bound.mutable_dialect() = EncodeDialect(dialect);
  if (!effect.require.empty()) (commit->requirement = bound).set_update(effect.require);
  if (!effect.update.empty()) commit->tail.emplace_back(bound).set_update(effect.update);
  return OkStatus();
}

proto::MutationRequest RequestFor(const OptimisticCommit& commit, const RequestScope& owner) {
  const bool needs_rights = !commit.tail.empty() || !commit.requirement.update().empty();
  return needs_rights ? MutationIn(owner, commit, "saga") : MutationOf(commit);
}

}  // namespace

void AddNewSaga(const SagaState& state, const ParsedDefinition& parsed, txn::WriteSet* writes) {
  writes->inserts.push_back(StateQuad(state));
  if (!state.has_ended())
    writes->inserts.push_back(
        DefinitionQuad(SubjectOf(state.name, state.id), parsed.text, state.dataset));
}

Task<StatusOr<StoredSaga>> SagaStore::Load(SagaRef ref) {
  QR_CO_ASSIGN_OR_RETURN(const Timestamp now, co_await Now());
  co_return co_await LoadAt(std::move(ref), now);
}

Task<StatusOr<StoredSaga>> SagaStore::LoadAt(SagaRef ref, Timestamp at) {
  QR_CO_ASSIGN_OR_RETURN(std::vector<rdf::Quad> quads,
                         co_await Read(ref.pattern(), at, kQuadsOfSubjectMax));
  StoredSaga saga;
  saga.at = at;
  size_t states = 0;
  for (rdf::Quad& quad : quads) {
    if (IsDefinitionQuad(quad)) {
      QR_CO_ASSIGN_OR_RETURN(saga.parsed, catalog_.Parse(quad.object.value));
      continue;
    }
    QR_CO_ASSIGN_OR_RETURN(saga.state, StateIn(quad));
    saga.quad = std::move(quad);
    ++states;
  }
  if (states == 0)
    co_return NotFound("there is no such saga; one that has ended is kept for a week");
  const bool defined =
      saga.parsed != nullptr && saga.parsed->definition.steps.size() == saga.state.steps.size();
  if (states > 1 || (!defined && !saga.state.has_ended()))
    co_return DataLoss("the saga has ", states, " states, or lacks its definition");
  co_return saga;
}

ChangesRequest StatesOn(const DatasetIds& datasets, std::span<const Shelf> shelves, Timestamp at,
                        BucketRange buckets) {
  ChangesRequest request = QuadsAt(std::vector<txn::ReadPattern>(), at);
  for (const std::string& dataset : datasets) {
    for (const Shelf shelf : shelves) request.patterns.push_back(PatternOf(shelf, dataset));
  }
  request.first_bucket = buckets.begin;
  request.end_bucket = buckets.end;
  return request;
}

Task<Status> SagaStore::VisitStates(DatasetIds datasets, std::span<const Shelf> shelves,
                                    StateVisitor visit) {
  QR_CO_ASSIGN_OR_RETURN(const Timestamp now, co_await Now());
  Visitor decode = [&visit](const rdf::Quad& quad) -> Status {
    QR_ASSIGN_OR_RETURN(SagaState state, StateIn(quad));
    return visit(std::move(state));
  };
  ChangesRequest states = StatesOn(datasets, shelves, now);
  co_return co_await Visit(std::move(states), std::move(decode));
}

std::string SagaStore::NewNonce() {
  Random& random = context_.env.random("saga/nonce");
  std::string seed = StrCat(context_.self, " ", context_.WallNow().unix_us);
  for (int i = 0; i < 2; ++i) StrAppend(&seed, " ", random.Next());
  return Fingerprint(seed).ToHex();
}

SagaState SagaStore::NewSaga(const DefinitionVersion& defined, std::string id,
                             auth::Principal owner, Parameters parameters) {
  SagaState state;
  state.dataset = defined.dataset;
  state.name = defined.name;
  state.id = std::move(id);
  state.version = defined.version;
  state.definition_digest = defined.parsed->digest;
  state.nonce = NewNonce();
  state.owner_generation = catalog_.GenerationOf(OwnerNameOf(&owner));
  state.owner = std::move(owner);
  state.started = state.changed = context_.WallNow();
  state.parameters = std::move(parameters);
  for (const Step& step : defined.parsed->definition.steps)
    state.steps.emplace_back().name = step.name;
  return state;
}

Task<Status> SagaStore::Replace(StoredSaga* saga, SagaState next) {
  return Replace(saga, std::move(next), Effect());
}

Task<Status> SagaStore::Replace(StoredSaga* saga, SagaState next, Effect effect) {
  QR_CHECK(next.revision > saga->state.revision) << "a saga would return to an earlier state";
  QR_CHECK(next.has_ended() || !saga->state.has_ended()) << "an ended saga would go on";
  const InternalQuads patient(context_, effect.timeout);
  QR_CO_ASSIGN_OR_RETURN(const RequestScope owner,
                         ScopeOfOwner(context_.access, OwnerOf(next), next.dataset));
  OptimisticCommit commit;
  commit.dataset_id = next.dataset;
  commit.snapshot = saga->at;
  if (!QR_MUTANT("transition-without-read"))
    commit.reads.push_back(SagaRef::Of(saga->quad).pattern());
  QR_CO_RETURN_IF_ERROR(AddEffect(effect, saga->state.parameters, &commit));
  if (!commit.tail.empty() && QR_MUTANT("step-apart-from-state")) {
    const auto done = co_await patient.Run(RequestFor(commit, owner));
    QR_CO_RETURN_IF_ERROR(done.status());
    commit.tail.clear();
    commit.requirement.Clear();
  }
  rdf::Quad quad = StateQuad(next);
  commit.internal_writes.deletes.push_back(saga->quad);
  commit.internal_writes.inserts.push_back(quad);
  if (next.has_ended() && saga->parsed != nullptr)
    commit.internal_writes.deletes.push_back(
        DefinitionQuad(quad.subject, saga->parsed->text, next.dataset));
  proto::MutationRequest request = RequestFor(commit, owner);
  request.set_wants_graphs(context_.audit != nullptr);
  QR_CO_ASSIGN_OR_RETURN(const auto response, co_await patient.Run(std::move(request)));
  saga->at = Timestamp(response.log_index());
  saga->graphs_read = saga->graphs_written = std::nullopt;
  if (response.has_graphs_written()) {
    saga->graphs_read = response.graphs_read();
    saga->graphs_written = response.graphs_written();
  }
  if (next.has_ended()) saga->parsed = nullptr;
  saga->quad = std::move(quad);
  saga->state = std::move(next);
  co_return OkStatus();
}

}  // namespace quadraft::node::saga
