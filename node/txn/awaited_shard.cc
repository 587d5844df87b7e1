#include "node/txn/awaited_shard.h"

#include <algorithm>
#include <string_view>

#include "absl/strings/cord.h"

namespace quadraft::node {
namespace {

constexpr std::string_view kAwaitsLostShardPayload = "quadraft/awaits-lost-shard";
constexpr size_t kParticipantsNamedMax = 8;

}  // namespace

Status CheckParticipantMajorities(const Shards& shards, const txn::TransactionHead& head) {
  for (const BucketRange& range : head.participants)
    QR_RETURN_IF_ERROR(shards.CheckMajority(shards.OfBucket(range.begin).id));
  return OkStatus();
}

std::string DescribeAwaitedShards(const Shards& shards, const txn::TransactionHead& head) {
  if (const Status lost = CheckParticipantMajorities(shards, head); !lost.ok())
    return std::string(Message(lost));
  const size_t named = std::min(head.participants.size(), kParticipantsNamedMax);
  std::string text =
      named == 1 ? "it needs an answer from shard " : "it needs answers from shards ";
  for (size_t i = 0; i < named; ++i)
    StrAppend(&text, i == 0 ? "" : ", ", shards.OfBucket(head.participants[i].begin).id);
  if (named < head.participants.size() || head.abridged) text += " and others";
  return text;
}

Status LockedByTransaction(const Shards& shards, const txn::Prepare& prepare) {
  Status status = Unavailable("transaction ", txn::FormatTransactionId(prepare.head.id),
                              " holds locks in shard ", shards.OfBucket(prepare.range.begin).id,
                              " and is not decided: ", DescribeAwaitedShards(shards, prepare.head));
  if (!CheckParticipantMajorities(shards, prepare.head).ok())
    status.SetPayload(Absl(kAwaitsLostShardPayload), absl::Cord());
  return status;
}

bool AwaitsLostShard(const Status& status) {
  return status.GetPayload(Absl(kAwaitsLostShardPayload)).has_value();
}

}  // namespace quadraft::node
