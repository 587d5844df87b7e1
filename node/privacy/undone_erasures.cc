#include "node/privacy/undone_erasures.h"

#include <algorithm>
#include <functional>
#include <map>
#include <optional>
#include <utility>

#include "core/base/mutant.h"
#include "node/cluster/leader_job.h"
#include "node/privacy/cluster_quads.h"
#include "node/privacy/erasure_copies.h"
#include "node/txn/oracle.h"

namespace quadraft::node {

UndoneErasures::UndoneErasures(PrivacyStore& store, Eraser& eraser)
    : store_(store), eraser_(eraser) {
  store.context().jobs.Add(
      {.name = "undone-erasures",
       .what = "repeats erasures after a recovery",
       .wanted = [this] { return store_.used() && looked_at_ != store_.Epoch(); },
       .step =
           [this](JobRun& run) {
             run.BeginPart(JobRun::kLongPartTime);
             return Look();
           },
       .retry_min = kRetryPauseMin,
       .retry_max = kRetryPauseMax});
}

Task<StatusOr<Duration>> UndoneErasures::Look() {
  std::string epoch = store_.Epoch();
  QR_CO_RETURN_IF_ERROR(co_await Repeat());
  looked_at_ = std::move(epoch);
  co_return Duration(0);
}

Task<Status> UndoneErasures::Repeat() {
  if (QR_MUTANT("recovery-undoes-erasure")) co_return OkStatus();
  QR_CO_RETURN_IF_ERROR(co_await store_.Freshen("the erasure list"));
  const std::string epoch = store_.Epoch(), cluster = store_.cluster_id();
  const Timestamp recovered_at = LastRecoveryIn(store_.records());
  const std::string* const repeated = store_.records().Find(kRepeatedErasuresRecord);
  if (repeated != nullptr && *repeated == epoch) co_return OkStatus();
  QR_CO_ASSIGN_OR_RETURN(StoredErasures stored, co_await store_.ReadErasuresNow());
  QR_CO_ASSIGN_OR_RETURN(privacy::ErasureList lost, LostErasures(store_, stored.list));
  std::erase_if(lost, [&](const privacy::Erasure& erasure) { return erasure.at >= recovered_at; });
  std::erase_if(stored.list, [&](const privacy::Erasure& erasure) {
    return stored.clean.contains(erasure.number) ||
           (erasure.cluster == cluster && erasure.at >= recovered_at);
  });
  stored.list.insert(stored.list.begin(), lost.begin(), lost.end());
  if (stored.list.empty()) co_return OkStatus();
  QR_CO_RETURN_IF_ERROR(co_await RepeatAll(std::move(stored.list), lost.size()));
  // The quads that are inserted from now on are new data.
  co_return co_await SetRecord(store_.context(), std::string(kRepeatedErasuresRecord), epoch);
}

Task<Status> UndoneErasures::RepeatAll(privacy::ErasureList erasures, size_t lost) {
  const privacy::ErasedTerms erased(erasures);
  privacy::TermSet found;
  std::function<Task<Status>(Timestamp)> search = [&](Timestamp now) -> Task<Status> {
    ClusterQuads quads(store_.context(), nullptr);
    QR_CO_RETURN_IF_ERROR(co_await quads.MoveTo(now));
    QR_CO_ASSIGN_OR_RETURN(found, co_await quads.FindErased(erased));
    co_return OkStatus();
  };
  QR_CO_RETURN_IF_ERROR(co_await store_.quads().ReadPresent(std::move(search)));

  std::optional<crypto::Key> key;
  std::map<Hash128, rdf::Term> by_hash;
  for (size_t i = 0; i < erasures.size(); ++i) {
    const privacy::Erasure& erasure = erasures[i];
    if (key != erasure.key) {
      key = erasure.key;
      by_hash.clear();
      for (const rdf::Term& term : found) by_hash[privacy::KeyedHashOfTerm(*key, term)] = term;
    }
    privacy::TermSet its;
    for (const Hash128& hash : erasure.terms) {
      const auto term = by_hash.find(hash);
      if (term == by_hash.end()) continue;
      its.insert(term->second);
      // A later erasure of the same term is redundant only if this one covers all datasets.
      if (!privacy::LimitOf(erasure)) by_hash.erase(term);
    }
    if (i < lost || !its.empty())
      QR_CO_RETURN_IF_ERROR(co_await RepeatOne(erasure, std::move(its)));
  }
  co_return OkStatus();
}

Task<Status> UndoneErasures::RepeatOne(const privacy::Erasure& erasure, privacy::TermSet found) {
  EraseRequest request{.force = true, .repeats = &erasure};
  for (const rdf::Term& term : found) {
    if (!term.is_iri()) continue;
    request.kind = erasure.kind;
    request.iri = term.value;
  }
  request.found = std::move(found);
  QR_CO_ASSIGN_OR_RETURN(const EraseOutcome outcome, co_await eraser_.Erase(std::move(request)));
  audit::Record record;
  record.method = "ERASE";
  record.path = "/erasures";
  record.text = StrCat("erasure ", outcome.entry.number, " has repeated erasure ", erasure.number,
                       " with the hash ", erasure.terms.front().ToHex(), " after a recovery");
  store_.context().env.Log(LogLevel::kWarning, record.text);
  store_.Audit(std::move(record), outcome.committed);
  co_return OkStatus();
}

}  // namespace quadraft::node
