#include "node/privacy/saga_copies.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "core/base/mutant.h"
#include "node/saga/sagas.h"
#include "node/saga/state.h"
#include "node/saga/transitions.h"
#include "node/txn/changes.h"

namespace quadraft::node {

SagaCopies::SagaCopies(PrivacyStore& store, const privacy::TermSet& terms, Options options)
    : store_(store), options_(options) {
  for (const rdf::Term& term : terms) {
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
  QR_CO_ASSIGN_OR_RETURN(const Timestamp now, co_await store_.Now());
  ChangesRequest sagas{.until = now, .from_nothing = true, .patterns = {}};
  for (const saga::Shelf shelf : {saga::Shelf::kOpen, saga::Shelf::kStuck, saga::Shelf::kEnded})
    sagas.patterns.push_back(saga::PatternOf(shelf));
  const std::unique_ptr<ChangeStream> stream = store_.parts().changes.Read(std::move(sagas));
  const rdf::Term ended = saga::PredicateOf(saga::Shelf::kEnded);
  Found found;
  while (true) {
    QR_CO_ASSIGN_OR_RETURN(std::vector<Toggle> toggles, co_await stream->Next());
    if (toggles.empty()) co_return found;
    for (Toggle& toggle : toggles) {
      if (!IsNamedIn(toggle.quad.object.value)) continue;
      if (toggle.quad.predicate != ended) {
        found.unfinished.push_back(std::move(toggle.quad.subject));
      } else if (found.ended.size() < kEndedMax) {
        found.ended.push_back(std::move(toggle.quad));
      }
    }
  }
}

Task<Status> SagaCopies::Cancel(std::vector<rdf::Term> sagas) {
  const saga::Commands::Edit strip = [](saga::SagaState* state) {
    saga::EraseTexts(state);
    return OkStatus();
  };
  for (rdf::Term& subject : sagas) {
    const StatusOr<saga::SagaState> changed =
        co_await store_.parts().sagas.commands().Change(std::move(subject), strip);
    QR_CO_RETURN_IF_ERROR(changed.status());
  }
  store_.parts().env.Log(
      LogLevel::kWarning,
      StrCat(
          "a forced erasure has cancelled unfinished sagas (", sagas.size(),
          "); `quadraft saga list --state stuck` shows those whose steps must be undone by hand"));
  co_return OkStatus();
}

// The commit does not read the unfinished sagas, which change all the time. One that a client
// starts from now on brings new data.
Task<StatusOr<size_t>> SagaCopies::Settle(OptimisticCommit* commit) {
  const PrivacyParts& parts = store_.parts();
  Found found;
  while (true) {
    if (!options_.dry_run && !QR_MUTANT("trigger-revives-erased")) {
      const Status caught_up = co_await parts.sagas.CatchUpTriggers(options_.until, options_.force);
      QR_CO_RETURN_IF_ERROR(Annotate(caught_up, "nothing was erased"));
    }
    QR_CO_ASSIGN_OR_RETURN(found, co_await Find());
    const size_t unfinished = found.unfinished.size();
    if (unfinished == 0 || options_.force) break;
    if (options_.dry_run || parts.env.clock().Now() >= options_.until) {
      co_return Aborted("nothing was erased: ", unfinished,
                        unfinished == 1 ? " unfinished saga names" : " unfinished sagas name",
                        " that IRI (`quadraft saga list --state unfinished`); wait for the end, or "
                        "erase it with --force, which cancels them");
    }
    co_await Sleep(parts.env.executor(), kPollInterval);
  }
  if (!options_.dry_run && !found.unfinished.empty() && !QR_MUTANT("forced-erasure-spares-saga"))
    QR_CO_RETURN_IF_ERROR(co_await Cancel(std::move(found.unfinished)));
  for (rdf::Quad& quad : found.ended) {
    commit->reads.push_back(saga::PatternOfSubject(quad.subject));
    commit->internal_writes.deletes.push_back(std::move(quad));
  }
  co_return found.ended.size();
}

}  // namespace quadraft::node
