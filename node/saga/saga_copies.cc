#include "node/saga/saga_copies.h"

#include <algorithm>
#include <map>
#include <utility>

#include "core/base/mutant.h"
#include "node/saga/owners.h"
#include "node/saga/sagas.h"
#include "node/saga/transitions.h"

namespace quadraft::node {
namespace {

// Does what a forced compaction does to the saga. `definition` is null if the saga has ended.
Status StripRestoredSaga(const rdf::Quad& quad, const rdf::Quad* definition,
                         txn::WriteSet* writes) {
  QR_ASSIGN_OR_RETURN(saga::SagaState state, saga::StateIn(quad));
  if (state.erased) return OkStatus();
  std::optional<saga::Definition> steps;
  if (definition != nullptr) {
    QR_ASSIGN_OR_RETURN(steps, saga::ParseDefinition(definition->object.value));
    if (steps->steps.size() != state.steps.size()) return DataLoss("a saga lacks its definition");
  }
  saga::EraseTexts(&state);
  saga::Advance(steps ? &*steps : nullptr, state.changed, &state);
  writes->deletes.push_back(quad);
  writes->inserts.push_back(saga::StateQuad(state));
  if (definition != nullptr && state.has_ended()) writes->deletes.push_back(*definition);
  return OkStatus();
}

}  // namespace

SagaCopies::SagaCopies(Sagas& sagas, ErasureAttempt& attempt) : sagas_(sagas), attempt_(attempt) {
  for (const rdf::Term& term : attempt.selected.terms) {
    if (term.is_iri()) {
      iri_ = term.value;
    } else {
      blank_nodes_.insert(saga::TextOfTerm(term));
    }
  }
}

// A parameter is in the syntax of N-Triples, so it has an IRI or a string in one of two forms.
bool SagaCopies::IsNamedIn(const std::string& state) const {
  const auto has = [&state](const std::string& text) { return state.find(text) != state.npos; };
  if (!iri_.empty() && (has(StrCat("<", iri_, ">")) || has(StrCat("\"", iri_, "\"")))) return true;
  if (blank_nodes_.empty() || !has("_:")) return false;
  const StatusOr<saga::SagaState> decoded = saga::DecodeState(state);
  return decoded.ok() && std::ranges::any_of(decoded->parameters, [&](const saga::Parameter& one) {
           return blank_nodes_.contains(one.value);
         });
}

Task<StatusOr<SagaCopies::Found>> SagaCopies::Find() {
  const rdf::Term ended = saga::PredicateOf(saga::Shelf::kEnded);
  Found found;
  InternalQuads::Visitor collect = [&](const rdf::Quad& quad) {
    if (!IsNamedIn(quad.object.value)) return OkStatus();
    if (quad.predicate != ended) {
      found.unfinished.push_back(saga::SagaRef::Of(quad));
    } else if (found.ended.size() < kEndedMax) {
      found.ended.push_back(quad);
    }
    return OkStatus();
  };
  const InternalQuads quads(attempt_.context);
  QR_CO_ASSIGN_OR_RETURN(const Timestamp now, co_await quads.Now());
  const std::set<std::string> covered(attempt_.datasets.begin(), attempt_.datasets.end());
  saga::DatasetIds datasets = sagas_.catalog().Datasets();
  std::erase_if(datasets, [&covered](const std::string& id) { return !covered.contains(id); });
  ChangesRequest states = saga::StatesOn(datasets, saga::kAllShelves, now);
  QR_CO_RETURN_IF_ERROR(co_await quads.Visit(std::move(states), std::move(collect)));
  co_return found;
}

Task<Status> SagaCopies::Cancel(std::vector<saga::SagaRef> sagas) {
  for (const auto& one : sagas) QR_CO_RETURN_IF_ERROR(co_await sagas_.commands().Strip(one));
  attempt_.context.env.Log(
      LogLevel::kWarning,
      StrCat(
          "a forced erasure has cancelled unfinished sagas (", sagas.size(),
          "); `quadraft saga list --state stuck` shows those whose steps must be undone by hand"));
  co_return OkStatus();
}

// The commit does not read the unfinished sagas, which change all the time. One that a client
// starts from now on brings new data.
Task<Status> SagaCopies::Settle() {
  Found found;
  while (true) {
    if (!attempt_.dry_run && !QR_MUTANT("trigger-revives-erased")) {
      const Status caught_up =
          co_await sagas_.CatchUpTriggers(attempt_.datasets, attempt_.until, attempt_.force);
      QR_CO_RETURN_IF_ERROR(Annotate(caught_up, "nothing was erased"));
    }
    QR_CO_ASSIGN_OR_RETURN(found, co_await Find());
    const size_t unfinished = found.unfinished.size();
    if (unfinished == 0 || attempt_.force) break;
    if (attempt_.dry_run || attempt_.context.Now() >= attempt_.until) {
      const std::string dataset =
          saga::FurtherDatasetName(attempt_.context.access, found.unfinished.front().dataset);
      co_return Aborted("nothing was erased: ", unfinished,
                        unfinished == 1 ? " unfinished saga names" : " unfinished sagas name",
                        " that IRI (`quadraft saga list --state unfinished",
                        dataset.empty() ? "" : " --dataset ", dataset,
                        "`); wait for the end, or "
                        "erase it with --force, which cancels them");
    }
    co_await Sleep(attempt_.context.env.executor(), kPollInterval);
  }
  if (!attempt_.dry_run && !found.unfinished.empty() && !QR_MUTANT("forced-erasure-spares-saga"))
    QR_CO_RETURN_IF_ERROR(co_await Cancel(std::move(found.unfinished)));
  for (rdf::Quad& quad : found.ended) {
    attempt_.commit.reads.push_back(saga::SagaRef::Of(quad).pattern());
    attempt_.commit.internal_writes.deletes.push_back(std::move(quad));
  }
  attempt_.sagas += found.ended.size();
  co_return OkStatus();
}

Task<Status> Sagas::AddToErasure(ErasureAttempt& attempt) {
  if (attempt.datasets.empty()) co_return OkStatus();
  SagaCopies copies(*this, attempt);
  co_return co_await copies.Settle();
}

// An unfinished saga that names no erased IRI keeps its parameters, which it still needs.
Task<Status> EraseFromRestoredSagas(RestoredDataset& dataset) {
  if (!dataset.compacts) co_return OkStatus();
  std::vector<rdf::Quad> quads;
  const RestoredDataset::Visitor keep = [&quads](rdf::Quad quad) {
    quads.push_back(std::move(quad));
    return OkStatus();
  };
  QR_CO_RETURN_IF_ERROR(co_await dataset.visit(saga::SagaGraph(dataset.id), keep));
  std::map<rdf::Term, const rdf::Quad*> definitions;
  for (const rdf::Quad& quad : quads) {
    if (saga::IsDefinitionQuad(quad)) definitions[quad.subject] = &quad;
  }
  for (const rdf::Quad& quad : quads) {
    const bool ended = quad.predicate == saga::PredicateOf(saga::Shelf::kEnded);
    const bool unfinished = quad.predicate == saga::PredicateOf(saga::Shelf::kOpen) ||
                            quad.predicate == saga::PredicateOf(saga::Shelf::kStuck);
    if (!ended && !unfinished) continue;
    const bool names = dataset.later.AppearsIn(quad.object.value);
    if (ended && names) {
      dataset.writes.deletes.push_back(quad);
    } else if (ended || names) {
      QR_CO_RETURN_IF_ERROR(StripRestoredSaga(quad, definitions[quad.subject], &dataset.writes));
      if (unfinished) ++dataset.cancelled_sagas;
    }
  }
  co_return OkStatus();
}

}  // namespace quadraft::node
