#include "node/saga/saga_store.h"

#include <utility>

#include "core/base/mutant.h"
#include "node/auth/access.h"
#include "node/auth/owner_name.h"
#include "node/update/mutations.h"
#include "node/update/update_dialect.h"

namespace quadraft::node::saga {
namespace {

// A subject has two quads. The bound leaves room for those of a later program.
constexpr size_t kQuadsOfSubjectMax = 64;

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

proto::MutationRequest RequestFor(const OptimisticCommit& commit, const auth::Principal& owner) {
  proto::MutationRequest request = MutationOf(commit);
  const bool needs_rights = !commit.tail.empty() || !commit.requirement.update().empty();
  if (needs_rights && !owner.name.empty()) EncodeBy(owner, "saga", request.mutable_by());
  return request;
}

}  // namespace

void AddNewSaga(const SagaState& state, const ParsedDefinition& parsed, txn::WriteSet* writes) {
  writes->inserts.push_back(StateQuad(state));
  if (!state.has_ended())
    writes->inserts.push_back(DefinitionQuad(SubjectOf(state.name, state.id), parsed.text));
}

Task<StatusOr<std::vector<Toggle>>> SagaStore::ReadSubject(rdf::Term subject, Timestamp at) {
  ChangesRequest request{
      .until = at, .from_nothing = true, .patterns = {PatternOfSubject(subject)}};
  co_return co_await context_.changes.ReadAll(std::move(request), kQuadsOfSubjectMax);
}

Task<StatusOr<StoredSaga>> SagaStore::Load(rdf::Term subject) {
  QR_CO_ASSIGN_OR_RETURN(const Timestamp now, co_await Now());
  co_return co_await LoadAt(std::move(subject), now);
}

Task<StatusOr<StoredSaga>> SagaStore::LoadAt(rdf::Term subject, Timestamp at) {
  QR_CO_ASSIGN_OR_RETURN(std::vector<Toggle> quads, co_await ReadSubject(std::move(subject), at));
  StoredSaga saga;
  saga.at = at;
  size_t states = 0;
  for (Toggle& one : quads) {
    if (IsDefinitionQuad(one.quad)) {
      QR_CO_ASSIGN_OR_RETURN(saga.parsed, catalog_.Parse(one.quad.object.value));
      continue;
    }
    QR_CO_ASSIGN_OR_RETURN(saga.state, DecodeState(one.quad.object.value));
    saga.quad = std::move(one.quad);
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

std::unique_ptr<ChangeStream> SagaStore::Scan(const std::vector<Shelf>& shelves, Timestamp at,
                                              std::optional<BucketRange> buckets) {
  ChangesRequest request{.until = at, .from_nothing = true, .patterns = {}};
  for (const Shelf shelf : shelves) request.patterns.push_back(PatternOf(shelf));
  if (buckets) {
    request.first_bucket = buckets->begin;
    request.end_bucket = buckets->end;
  }
  return context_.changes.Read(std::move(request));
}

Task<Status> SagaStore::Visit(std::vector<Shelf> shelves, Timestamp at, Visitor visit) {
  const std::unique_ptr<ChangeStream> stream = Scan(shelves, at);
  while (true) {
    QR_CO_ASSIGN_OR_RETURN(const std::vector<Toggle> toggles, co_await stream->Next());
    if (toggles.empty()) co_return OkStatus();
    for (const Toggle& toggle : toggles) {
      QR_CO_ASSIGN_OR_RETURN(SagaState state, DecodeState(toggle.quad.object.value));
      QR_CO_RETURN_IF_ERROR(visit(std::move(state)));
    }
  }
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
  OptimisticCommit commit;
  commit.snapshot = saga->at;
  if (!QR_MUTANT("transition-without-read"))
    commit.reads.push_back(PatternOfSubject(saga->quad.subject));
  QR_CO_RETURN_IF_ERROR(AddEffect(effect, saga->state.parameters, &commit));
  if (!commit.tail.empty() && QR_MUTANT("step-apart-from-state")) {
    const auto done = co_await Run(RequestFor(commit, catalog_.OwnerOf(next)), effect.timeout);
    QR_CO_RETURN_IF_ERROR(done.status());
    commit.tail.clear();
    commit.requirement.Clear();
  }
  rdf::Quad quad = StateQuad(next);
  commit.internal_writes.deletes.push_back(saga->quad);
  commit.internal_writes.inserts.push_back(quad);
  if (next.has_ended() && saga->parsed != nullptr)
    commit.internal_writes.deletes.push_back(DefinitionQuad(quad.subject, saga->parsed->text));
  QR_CO_ASSIGN_OR_RETURN(
      saga->at, co_await Run(RequestFor(commit, catalog_.OwnerOf(next)), effect.timeout, saga));
  if (next.has_ended()) saga->parsed = nullptr;
  saga->quad = std::move(quad);
  saga->state = std::move(next);
  co_return OkStatus();
}

Task<StatusOr<Timestamp>> SagaStore::Commit(OptimisticCommit commit) {
  return Run(MutationOf(commit), kRequestTimeout);
}

Task<StatusOr<Timestamp>> SagaStore::Run(proto::MutationRequest request, Duration timeout,
                                         StoredSaga* saga) {
  request.set_wants_graphs(saga != nullptr && context_.audit != nullptr);
  const MonotonicTime deadline = context_.Now() + timeout;
  QR_CO_ASSIGN_OR_RETURN(
      const proto::MutationResponse response,
      co_await context_.mutations.Run(std::move(request), deadline, kRequestTimeout));
  if (saga != nullptr) saga->graphs_read = saga->graphs_written = std::nullopt;
  if (saga != nullptr && response.has_graphs_written()) {
    saga->graphs_read = response.graphs_read();
    saga->graphs_written = response.graphs_written();
  }
  co_return Timestamp(response.log_index());
}

}  // namespace quadraft::node::saga
