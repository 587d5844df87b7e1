// The part of RemoteShards that copies the quads of a selective read from the nodes that have them.
#include <algorithm>
#include <utility>

#include "core/base/mutant.h"
#include "core/base/task_group.h"
#include "core/txn/read_patterns.h"
#include "node/txn/cover_with_nodes.h"
#include "node/txn/remote_read_state.h"

namespace quadraft::node {
namespace {

Status AppendCopiedQuads(const proto::ShardReadAnswer& answer, std::vector<rdf::Quad>* quads) {
  if (answer.terms_size() % 4 != 0) return DataLoss("the copied quads are incomplete");
  for (auto term = answer.terms().begin(); term != answer.terms().end();) {
    rdf::Quad& quad = quads->emplace_back();
    for (rdf::Term* const place : {&quad.subject, &quad.predicate, &quad.object, &quad.graph}) {
      QR_ASSIGN_OR_RETURN(*place, rdf::DecodeTerm(*term++));
    }
  }
  return OkStatus();
}

}  // namespace

struct RemoteShards::Copy {
  std::vector<rdf::Quad> quads;
  size_t nodes_left = 0;
  uint64_t moved_bytes = 0;
  bool failed = false;
  // This ends with the last answer or with the first failure.
  TaskGroup outcome;
};

Task<std::optional<std::vector<rdf::Quad>>> RemoteShards::CopyQuads(
    const std::vector<ShardRef>& shards, const std::vector<txn::ReadPattern>& patterns,
    Timestamp at, Duration timeout, uint64_t* moved_bytes) {
  // Any number makes ReplicasToAsk prefer near nodes.
  const RemoteRead reading{.number = 1, .at = at};
  std::vector<std::vector<NodeId>> candidates;
  candidates.reserve(shards.size());
  for (const ShardRef ref : shards) {
    const Shards::Part& part = shards_.part(shards_.PositionOf(ref.id));
    if (part.shard->serves_own_reads()) {
      candidates.emplace_back(1, self_);
      continue;
    }
    KeepNearest(&candidates.emplace_back(HealthyReplicas(reading, Addressee::Of(part))));
    if (candidates.back().empty()) co_return std::nullopt;
  }
  CoverWithNodes(self_, [this](NodeId node) { return BacklogOf(node); }, &candidates);
  std::map<NodeId, proto::ShardRead> reads;
  for (size_t i = 0; i < shards.size(); ++i)
    Address({shards[i], shards_.BucketsOf(shards[i])}, at,
            reads[candidates[i].front()].add_parts());

  const auto copy = std::make_shared<Copy>();
  copy->nodes_left = reads.size();
  copy->outcome.Add();
  const std::string body = txn::EncodeReadPatterns(patterns);
  for (auto& [node, read] : reads) {
    read.set_kind(proto::ShardRead::COPY);
    read.set_timestamp(at.value());
    read.set_generation(shards_.partitioner().generation());
    read.set_body(body);
    tasks_.Spawn(CopyFrom(node, std::move(read), timeout, copy));
  }
  co_await copy->outcome.Wait();
  *moved_bytes += copy->moved_bytes;
  if (copy->failed) co_return std::nullopt;
  // The rows of an answer then have the same order whichever replicas have served it.
  std::ranges::sort(copy->quads);
  co_return std::move(copy->quads);
}

Task<void> RemoteShards::CopyFrom(NodeId node, proto::ShardRead read, Duration timeout,
                                  std::shared_ptr<Copy> copy) {
  if (node != self_) copy->moved_bytes += read.ByteSizeLong();
  const Answer answer = co_await AskNode(node, std::move(read), timeout);
  if (node != self_ && answer.ok()) copy->moved_bytes += answer->ByteSizeLong();
  if (absl::IsDeadlineExceeded(answer.status())) Avoid(node);
  const Status status = answer.ok() ? AppendCopiedQuads(*answer, &copy->quads) : answer.status();
  // The ordinary read that follows may succeed at another replica, and would hide the damage.
  if (absl::IsDataLoss(status)) {
    env_.Log(LogLevel::kWarning,
             StrCat("the quads that node ", node, " has copied for a query are ",
                    "damaged, so the query reads them again: ", Message(status)));
  }
  if (copy->failed) co_return;
  copy->failed = !status.ok() || answer->too_many();
  if (!answer.ok() && QR_MUTANT("copy-lacks-failed-node")) copy->failed = false;
  if (copy->failed || --copy->nodes_left == 0) copy->outcome.Finish();
}

}  // namespace quadraft::node
