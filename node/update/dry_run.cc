#include "node/update/dry_run.h"

#include <array>
#include <memory>
#include <optional>
#include <utility>

#include "absl/container/flat_hash_set.h"
#include "core/txn/write_set.h"
#include "node/auth/write_rights.h"
#include "node/update/clear_update.h"
#include "node/update/update_evaluation.h"
#include "node/update/update_text.h"
#include "sparql/exec/context.h"
#include "store/read/term_id.h"

namespace quadraft::node {
namespace {

constexpr uint64_t kLookEvery = 1024;  // Quads between two looks at the clock.

// Counts what a write set changes, as the state does when it applies one (store/state/write_set_applier.h): what is inserted is there
// afterwards, whatever else is deleted.
class ChangeCounter {
 public:
  ChangeCounter(const store::ReadView& view, const sparql::QueryLimits& limits)
      : view_(view), limits_(limits) {}

  StatusOr<Tried> Count(const txn::WriteSet& writes, const std::optional<txn::GraphClear>& clear) {
    Tried tried;
    for (const rdf::Quad& quad : writes.inserts) {
      QR_RETURN_IF_ERROR(Look());
      if (!inserts_.insert(rdf::QuadFingerprint(quad)).second) continue;
      QR_ASSIGN_OR_RETURN(const bool there, IsThere(quad));
      tried.inserted += there ? 0 : 1;
      stay_in_cleared_ += there && clear && clear->Empties(quad.graph) ? 1 : 0;
    }
    absl::flat_hash_set<Hash128> read_set;
    for (const rdf::Quad& quad : writes.deletes) {
      QR_RETURN_IF_ERROR(Look());
      const Hash128 fingerprint = rdf::QuadFingerprint(quad);
      const bool cleared = clear && clear->Empties(quad.graph);
      if (cleared || inserts_.contains(fingerprint) || !read_set.insert(fingerprint).second)
        continue;
      QR_ASSIGN_OR_RETURN(const bool there, IsThere(quad));
      tried.deleted += there ? 1 : 0;
    }
    if (clear) {
      QR_ASSIGN_OR_RETURN(const uint64_t cleared, CountCleared(*clear));
      tried.deleted += cleared - stay_in_cleared_;
    }
    return tried;
  }

 private:
  Status Look() {
    return ++looked_at_ % kLookEvery == 0 ? sparql::CheckInterrupted(limits_) : OkStatus();
  }

  StatusOr<std::optional<TermId>> IdOf(const rdf::Term& term) const {
    if (const auto id = store::InlineId(term)) return id;
    return view_.Find(term);
  }

  StatusOr<bool> IsThere(const rdf::Quad& quad) {
    store::ScanSpec spec;
    for (const rdf::Term* const term :
         {&quad.subject, &quad.predicate, &quad.object, &quad.graph}) {
      QR_ASSIGN_OR_RETURN(const std::optional<TermId> id, IdOf(*term));
      if (!id) return false;
      spec.prefix.push_back(*id);
    }
    QR_ASSIGN_OR_RETURN(const size_t rows, view_.Scan(spec)->Next(&batch_));
    return rows > 0;
  }

  StatusOr<uint64_t> CountCleared(const txn::GraphClear& clear) {
    using Target = txn::GraphClear::Target;
    if (clear.target == Target::kGraph) return CountIn(clear.graph);
    QR_ASSIGN_OR_RETURN(uint64_t quads, CountRows({store::Permutation::kGspo, {}}));
    if (clear.target == Target::kNamed) {
      QR_ASSIGN_OR_RETURN(const uint64_t others, CountIn(rdf::Term::DefaultGraph()));
      quads -= others;
    }
    return quads;
  }

  StatusOr<uint64_t> CountIn(const rdf::Term& graph) {
    QR_ASSIGN_OR_RETURN(const std::optional<TermId> id, IdOf(graph));
    if (!id) return uint64_t{0};
    return CountRows({store::Permutation::kGspo, {*id}});
  }

  StatusOr<uint64_t> CountRows(const store::ScanSpec& spec) {
    const auto scan = view_.Scan(spec);
    uint64_t quads = 0;
    while (true) {
      QR_ASSIGN_OR_RETURN(const size_t rows, scan->Next(&batch_));
      if (rows == 0) return quads;
      quads += rows;
      QR_RETURN_IF_ERROR(sparql::CheckInterrupted(limits_));
    }
  }

  const store::ReadView& view_;
  const sparql::QueryLimits& limits_;
  store::ColumnBatch batch_;
  absl::flat_hash_set<Hash128> inserts_;
  uint64_t stay_in_cleared_ = 0, looked_at_ = 0;
};

}  // namespace

Task<StatusOr<Tried>> DryRun(Env& env, Queries& queries, Remote& remote,
                             proto::MutationRequest request, std::string blank_prefix,
                             PrincipalPtr by, sparql::QueryLimits limits) {
  const auto change = std::make_shared<Change>();
  change->request = std::make_shared<const proto::MutationRequest>(std::move(request));
  if (!change->request->update().empty()) {
    QR_CO_ASSIGN_OR_RETURN(change->update, ParseRequest(*change->request));
  }
  if (AsksOthers(change->update))
    QR_CO_RETURN_IF_ERROR(
        co_await remote.Prepare(std::shared_ptr<sparql::Update>(change, &change->update), limits));
  QR_CO_ASSIGN_OR_RETURN(DatasetView content,
                         co_await queries.Read(Freshness(), limits.deadline, std::move(by)));
  if (MayClear(content.rights)) change->clear = TakeClear(&change->update);
  if (content.rights != nullptr) Narrow(content.rights->limits, env.clock(), &limits);
  struct Work {
    ChangePtr change;
    DatasetView content;
    std::string blank_prefix;
    sparql::QueryLimits limits;
    StatusOr<Tried> tried = Tried();

    void Run() {
      const auto done = EvaluateChange(*change, content, blank_prefix, limits);
      if (done.ok()) {
        tried = ChangeCounter(*content.view, limits).Count(done->effect.writes, change->clear);
      } else {
        tried = done.status();
      }
    }
  };
  const auto work = std::make_shared<Work>();
  work->change = change;
  work->content = std::move(content);
  work->blank_prefix = std::move(blank_prefix);
  work->limits = std::move(limits);
  Closure run = [work] { work->Run(); };
  co_await RunOffloaded(env.executor(), std::move(run));
  co_return work->tried;
}

}  // namespace quadraft::node
