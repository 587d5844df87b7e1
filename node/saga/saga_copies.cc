// Deals with the sagas and triggers that have a copy of what an erasure deletes, and could write it
// back afterwards.
//
// The triggers first catch up, so that no insert from before the erasure can start a saga later.
// The unfinished sagas that name an erased term must then end, or are cancelled. Whatever they
// write meanwhile conflicts with the erasure's transaction, which therefore begins again.
#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "core/base/mutant.h"
#include "node/saga/erasure.h"
#include "node/saga/owners.h"
#include "node/saga/transitions.h"

namespace quadraft::node::saga {
namespace {

// Does what a forced compaction does to the saga. `definition` is null if the saga has ended.
Status StripRestoredSaga(const rdf::Quad& quad, const rdf::Quad* definition,
                         txn::WriteSet* writes) {
  QR_ASSIGN_OR_RETURN(SagaState state, StateIn(quad));
  if (state.erased) return OkStatus();
  std::optional<Definition> steps;
  if (definition != nullptr) {
    QR_ASSIGN_OR_RETURN(steps, ParseDefinition(definition->object.value));
    if (steps->steps.size() != state.steps.size()) return DataLoss("a saga lacks its definition");
  }
  EraseTexts(&state);
  Advance(steps ? &*steps : nullptr, state.changed, &state);
  writes->deletes.push_back(quad);
  writes->inserts.push_back(StateQuad(state));
  if (definition != nullptr && state.has_ended()) writes->deletes.push_back(*definition);
  return OkStatus();
}

// The erased terms as a saga's parameters spell them. At most one is an IRI.
class ErasedSpellings {
 public:
  explicit ErasedSpellings(const privacy::TermSet& terms) {
    for (const rdf::Term& term : terms) {
      if (term.is_iri()) {
        iri_ = term.value;
      } else {
        blank_nodes_.insert(TextOfTerm(term));
      }
    }
  }

  // A parameter is in the syntax of N-Triples, so it has an IRI or a string in one of two forms.
  bool AppearIn(const std::string& state) const {
    const auto has = [&state](const std::string& text) { return state.find(text) != state.npos; };
    if (!iri_.empty() && (has(StrCat("<", iri_, ">")) || has(StrCat("\"", iri_, "\""))))
      return true;
    if (blank_nodes_.empty() || !has("_:")) return false;
    const StatusOr<SagaState> decoded = DecodeState(state);
    const auto is_erased = [this](const Parameter& one) {
      return blank_nodes_.contains(one.value);
    };
    return decoded.ok() && std::ranges::any_of(decoded->parameters, is_erased);
  }

 private:
  std::string iri_;
  std::set<std::string> blank_nodes_;
};

}  // namespace

// The commit does not read the unfinished sagas, which change all the time. One that a client
// starts from now on brings new data.
Task<Status> Erasure::AddTo(ErasureAttempt& attempt) {
  if (attempt.datasets.empty()) co_return OkStatus();
  const std::set<std::string> covered(attempt.datasets.begin(), attempt.datasets.end());
  const ErasedSpellings erased(attempt.selected.terms);
  std::vector<SagaRef> unfinished;
  std::vector<rdf::Quad> ended;
  const InternalQuads::Visitor collect = [&](const rdf::Quad& quad) {
    if (!erased.AppearIn(quad.object.value)) return OkStatus();
    if (quad.predicate != PredicateOf(Shelf::kEnded)) {
      unfinished.push_back(SagaRef::Of(quad));
    } else if (ended.size() < kEndedMax) {
      ended.push_back(quad);
    }
    return OkStatus();
  };
  while (true) {
    DatasetIds datasets = catalog_.Datasets();
    std::erase_if(datasets, [&covered](const std::string& id) { return !covered.contains(id); });
    if (!attempt.dry_run && !QR_MUTANT("trigger-revives-erased")) {
      const Status caught_up =
          co_await AdvanceTriggers(datasets, attempt.until, attempt.force, attempt.report_loss);
      QR_CO_RETURN_IF_ERROR(Annotate(caught_up, "nothing was erased"));
    }
    QR_CO_ASSIGN_OR_RETURN(const Timestamp now, co_await store_.Now());
    const ChangesRequest states = StatesOn(datasets, kAllShelves, now);
    QR_CO_RETURN_IF_ERROR(co_await store_.Visit(states, collect));
    if (unfinished.empty() || attempt.force) break;
    if (attempt.dry_run || context_.Now() >= attempt.until) {
      const std::string dataset = FurtherDatasetName(context_.access, unfinished.front().dataset);
      co_return Aborted(
          "nothing was erased: ", unfinished.size(),
          unfinished.size() == 1 ? " unfinished saga names" : " unfinished sagas name",
          " that IRI (`quadraft saga list --state unfinished", dataset.empty() ? "" : " --dataset ",
          dataset, "`); wait for the end, or erase it with --force, which cancels them");
    }
    unfinished.clear();
    ended.clear();
    co_await Sleep(context_.env.executor(), kPollInterval);
  }
  if (!unfinished.empty() && !QR_MUTANT("forced-erasure-spares-saga"))
    QR_CO_RETURN_IF_ERROR(
        co_await Cancel(std::move(unfinished), attempt.dry_run, attempt.report_loss));
  for (rdf::Quad& quad : ended) {
    attempt.commit.reads.push_back(SagaRef::Of(quad).pattern());
    attempt.commit.internal_writes.deletes.push_back(std::move(quad));
  }
  attempt.sagas += ended.size();
  co_return OkStatus();
}

// An unfinished saga that names no erased IRI keeps its parameters, which it still needs.
Task<Status> EraseFromRestoredSagas(RestoredDataset& dataset) {
  if (!dataset.compacts) co_return OkStatus();
  std::vector<rdf::Quad> quads;
  const RestoredDataset::Visitor keep = [&quads](rdf::Quad quad) {
    quads.push_back(std::move(quad));
    return OkStatus();
  };
  QR_CO_RETURN_IF_ERROR(co_await dataset.visit(SagaGraph(dataset.id), keep));
  std::map<rdf::Term, const rdf::Quad*> definitions;
  for (const rdf::Quad& quad : quads) {
    if (IsDefinitionQuad(quad)) definitions[quad.subject] = &quad;
  }
  for (const rdf::Quad& quad : quads) {
    const bool ended = quad.predicate == PredicateOf(Shelf::kEnded);
    const bool unfinished =
        quad.predicate == PredicateOf(Shelf::kOpen) || quad.predicate == PredicateOf(Shelf::kStuck);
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

}  // namespace quadraft::node::saga
