#include "node/update/update_counts.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "core/txn/write_set.h"
#include "node/auth/readable_graphs.h"
#include "node/auth/rights_check.h"
#include "node/update/optimistic_commit.h"
#include "node/update/update_text.h"

namespace quadraft::node {
namespace {

bool AllGraphsAreReadable(const std::vector<rdf::Quad>& quads, const auth::GraphRights& rights) {
  const rdf::Term* readable = nullptr;  // Neighbouring quads are mostly in one graph.
  for (const rdf::Quad& quad : quads) {
    if (readable != nullptr && quad.graph == *readable) continue;
    if (!rights.Judge(auth::kRead, GrantedNameOf(quad.graph)).allowed) return false;
    readable = &quad.graph;
  }
  return true;
}

bool WritesReadableGraphsOnly(const proto::MutationRequest& request,
                              const auth::GraphRights& rights) {
  if (rights.ReadsWhereverItWrites()) return true;
  if (!request.optimistic().empty()) {
    const auto commit = OptimisticCommitOf(request);
    const auto is_readable = [&rights](const proto::MutationRequest& step) {
      return WritesReadableGraphsOnly(step, rights);
    };
    // A commit that only asks its session for the outcome does not say what was written.
    return commit.ok() && !commit->abandoned && std::ranges::all_of(commit->tail, is_readable) &&
           AllGraphsAreReadable(commit->writes.inserts, rights) &&
           AllGraphsAreReadable(commit->writes.deletes, rights);
  }
  if (!request.update().empty()) {
    const auto update = ParseRequest(request);
    if (!update.ok() || !TargetsAreReadable(*update, rights)) return false;
  }
  if (request.write_set().empty()) return true;
  const auto parts = txn::ParseWriteSet(request.write_set());
  if (!parts.ok()) return false;
  const auto writes = txn::RepresentativeQuads(*parts);
  return writes.ok() && AllGraphsAreReadable(writes->inserts, rights) &&
         AllGraphsAreReadable(writes->deletes, rights);
}

}  // namespace

Task<bool> MayLearnCounts(Executor& executor, Access& access, proto::MutationRequest* request) {
  if (!request->has_by()) co_return true;
  Access::RightsPtr rights = access.RightsOf(DecodeBy(request->by()));
  if (rights->graphs.Everywhere(auth::kRead)) co_return true;
  // The worker shares this state, because it may still run when the coroutine is destroyed.
  struct Work {
    proto::MutationRequest request;
    Access::RightsPtr rights;
    bool readable = false;
  };
  const auto work = std::make_shared<Work>();
  work->request.Swap(request);
  work->rights = std::move(rights);
  Closure judge = [work] {
    work->readable = WritesReadableGraphsOnly(work->request, work->rights->graphs);
  };
  co_await RunOffloaded(executor, std::move(judge));
  request->Swap(&work->request);
  co_return work->readable;
}

}  // namespace quadraft::node
