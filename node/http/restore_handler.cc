// The path through which `quadraft backup restore --into` fills a running cluster. The steps are
// those of node/backup/cluster_restore.h.
#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "core/rdf/chars.h"
#include "node/auth/access.h"
#include "node/backup/cluster_restore.h"
#include "node/backup/restore_batches.h"
#include "node/http/handlers.h"
#include "node/shard/write_set_shard.h"
#include "node/update/mutations.h"

namespace quadraft::node {
namespace {

constexpr size_t kContentDigestDigits = 32;

StatusOr<std::vector<std::string>> DivideByShard(std::string writes, const ShardMap& map) {
  std::vector<std::string> parts;
  if (OnlyPositionOf(writes, map)) {
    parts.push_back(std::move(writes));
    return parts;
  }
  RestoreBatches batches(map);
  QR_RETURN_IF_ERROR(batches.AddWrites(writes));
  batches.EndStream();
  for (RestoreBatches::Batch& batch : batches.TakeReady()) parts.push_back(std::move(batch.writes));
  return parts;
}

// The quads are written as updates of the user. A user who cannot write them must not close the
// cluster.
Status CheckMayRestore(Access& access, const PrincipalPtr& by) {
  if (by != nullptr && by->proof == kFirstAdminProof) {
    return FailedPrecondition(
        "nothing was done: the first admin's token cannot write data, so it cannot restore a "
        "backup; make an admin with it (`quadraft user add NAME --role admin`), and restore as "
        "that user");
  }
  return access.Check(by, auth::kWriteData);
}

proto::MutationRequest RestoringMutation(const Call& call, std::string writes) {
  proto::MutationRequest mutation;
  mutation.set_write_set(std::move(writes));
  mutation.set_restores(call.node.system.formats() >= kFormatsWithApplications);
  if (call.by() != nullptr) EncodeBy(*call.by(), call.request.client, mutation.mutable_by());
  return mutation;
}

// Shapes that are stored meanwhile get a new version, which this leaves alone.
Task<Status> RemoveLeftoverQuads(const Call& call, RestoredContent content) {
  txn::WriteSet writes;
  QR_CO_ASSIGN_OR_RETURN(writes.deletes,
                         co_await call.Get<ClusterRestore>().LeftoverQuads(std::move(content)));
  if (writes.empty()) co_return OkStatus();
  proto::MutationRequest mutation = RestoringMutation(call, txn::EncodeWriteSet(writes));
  const Front& node = call.Get<Front>();
  const MonotonicTime deadline = call.Now() + ClusterRestore::kStepTimeout;
  co_return (co_await node.mutations.Run(std::move(mutation), deadline, node.leader_timeout))
      .status();
}

// The client has divided the quads by the shards that it was told of, which may have split since.
Task<Status> WriteRestoredQuads(const Call& call, RestoredContent content) {
  const Front& node = call.Get<Front>();
  http::Request& request = call.request;
  QR_CO_RETURN_IF_ERROR(co_await call.Get<ClusterRestore>().CheckTakesQuads(std::move(content)));
  // The worker shares this, because it may still run when this frame is destroyed.
  const auto batches = std::make_shared<StatusOr<std::vector<std::string>>>();
  const size_t bytes = request.body.size();
  Closure divide = [batches, writes = std::move(request.body), map = node.shards.map()]() mutable {
    *batches = DivideByShard(std::move(writes), map);
  };
  co_await RunOverWriteSets(node.env.executor(), bytes, std::move(divide));
  if (!batches->ok() || (*batches)->empty())
    co_return InvalidArgument("the body must be a write set with at least one quad");
  const std::function<bool()> gone = call.gone();
  const MonotonicTime deadline = call.Now() + ClusterRestore::kStepTimeout;
  uint64_t rows = 0;
  for (std::string& writes : **batches) {
    proto::MutationRequest mutation = RestoringMutation(call, std::move(writes));
    QR_CO_ASSIGN_OR_RETURN(
        const proto::MutationResponse written,
        co_await node.mutations.Run(std::move(mutation), deadline, node.leader_timeout, gone));
    rows += written.inserted() + written.deleted();
    call.notes().rows = rows;
    call.notes().log_index = written.log_index();
  }
  co_return OkStatus();
}

http::Response RestoreBegun(const Shards& shards, bool verified) {
  const auto first_bucket = [](const Shards::Part& part) { return part.buckets.begin; };
  return JsonResponse({{"first_buckets", JsonList(shards.all(), first_bucket)},
                       {"partitioner", RawJson(EncodePartitionPlan(shards.partitioner().plan()))},
                       {"verified", verified}});
}

}  // namespace

HttpAnswer CancelRestore(const Call& call) {
  co_return NoContent(co_await call.Get<ClusterRestore>().Cancel());
}

HttpAnswer TakeRestoreStep(const Call& call) {
  auto& restore = call.Get<ClusterRestore>();
  const RestoredContent content{
      .index = call.Number("index"), .quads = call.Number("quads"), .digest = call.Text("digest")};
  if (content.digest.size() != kContentDigestDigits ||
      !std::ranges::all_of(content.digest, rdf::IsHexDigit))
    co_return InvalidArgument("digest: give the backup's digest, which has 32 hexadecimal digits");
  const std::string step = call.Text("step");
  if (step == "begin") {
    QR_CO_RETURN_IF_ERROR(CheckMayRestore(call.node.access, call.by()));
    QR_CO_RETURN_IF_ERROR(co_await RemoveLeftoverQuads(call, content));
    QR_CO_ASSIGN_OR_RETURN(const bool verified, co_await restore.Begin(content));
    co_return RestoreBegun(call.Get<Front>().shards, verified);
  }
  if (step == "quads") co_return NoContent(co_await WriteRestoredQuads(call, content));
  if (step == "verify") co_return NoContent(co_await restore.Verify(content));
  if (step == "sessions")
    co_return NoContent(co_await restore.ImportSessions(content, std::move(call.request.body)));
  if (step == "finish") {
    const Status finished = co_await restore.Finish(content, std::move(call.request.body));
    // The backup's settings may have turned logins on, here or in an earlier copy of this request.
    if (finished.ok() && call.node.access.required())
      co_await call.Get<Front>().shards.OutlastOpenAccessLease();
    co_return NoContent(finished);
  }
  co_return InvalidArgument("step: \"", step,
                            "\" is none of begin, quads, verify, sessions and finish");
}

}  // namespace quadraft::node
