#include "node/txn/range_walk.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "core/base/mutant.h"
#include "core/base/sim_points.h"
#include "node/txn/changes.h"

namespace quadraft::node {
namespace {

// A replica gets this long for a request. The time doubles whenever that was not enough.
constexpr Duration kFirstRangeTimeout = seconds(2), kRangeTimeoutMax = seconds(16);
constexpr Duration kWalkRetryDelay = milliseconds(20);
// So many readings in a row may break off within one bucket.
constexpr int kBreaksMax = 16;

}  // namespace

RangeWalk::RangeWalk(RangeService& ranges, proto::RangeRead read, const Options& options)
    : ranges_(ranges), parts_(ranges.parts()), options_(options), read_(std::move(read)) {
  read_.set_generation(options.generation.value_or(parts_.shards.partitioner().generation()));
}

Task<RangeWalk::Answer> RangeWalk::Next(size_t chunk_bytes) {
  QR_CO_ASSIGN_OR_RETURN(proto::RangeReadAnswer answer, co_await NextAnswer(chunk_bytes));
  if (answer.through() < bucket() || answer.through() > answer.end())
    co_return DataLoss("node ", node_, " does not go on at bucket ", bucket());
  if (answer.through() > bucket()) breaks_ = 0;
  read_.set_bucket(answer.through());
  is_open_ = bucket() < answer.end();
  co_return answer;
}

Task<RangeWalk::Answer> RangeWalk::NextAnswer(size_t chunk_bytes) {
  resumed_ = false;
  if (is_open_) {
    open_.set_sequence(open_.sequence() + 1);
    open_.set_chunk_bytes(chunk_bytes);
    Answer answer = co_await Ask(node_, open_);
    if (answer.ok() || absl::IsAborted(answer.status())) co_return answer;
    SIM_SOMETIMES(true, "backup-range-resumed");
    resumed_ = true;
    if (++breaks_ > kBreaksMax) co_return GiveUp(bucket(), answer.status());
  }
  proto::RangeRead read = read_;
  read.set_chunk_bytes(chunk_bytes);
  Answer answer = co_await AskAny(read);
  const bool may_copy = options_.copies_without_versions && read.since() != 0;
  if (!may_copy || !RangeService::LacksVersions(answer.status())) co_return answer;
  SIM_SOMETIMES(true, "backup-range-copied");
  read.set_since(0);
  co_return co_await AskAny(std::move(read));
}

Task<RangeWalk::Answer> RangeWalk::AskAny(proto::RangeRead read) {
  const Clock& clock = parts_.env.clock();
  const MonotonicTime begun = clock.Now();
  Status last = Unavailable("no node holds it");
  read.set_generation(read_.generation());
  while (true) {
    if (!QR_MUTANT("walk-resumes-in-new-generation"))
      QR_CO_RETURN_IF_ERROR(parts_.shards.CheckGeneration(read.generation()));
    const uint64_t reroutes = parts_.shards.reroutes();
    const std::vector<NodeId> nodes = ReplicasOf(read.bucket());
    Status too_old;
    size_t without_versions = 0;
    for (const NodeId node : nodes) {
      // A dead node would otherwise delay every shard that has to be copied.
      if (options_.copies_without_versions && !too_old.ok() && silent_.contains(node)) continue;
      read.set_reading(parts_.env.random("backup/reading").Next());
      Answer answer = co_await Ask(node, read);
      if (answer.ok()) {
        node_ = node;
        open_ = std::move(read);
        co_return answer;
      }
      if (absl::IsAborted(answer.status())) co_return answer;
      last = answer.status();
      if (!RangeService::LacksVersions(last)) continue;
      if (without_versions++ == 0 || OldestLeft(last) < OldestLeft(too_old)) too_old = last;
    }
    const Duration waited = clock.Now() - begun;
    if (!too_old.ok() && (without_versions == nodes.size() || waited >= options_.wait_for_versions))
      co_return too_old;
    QR_CO_RETURN_IF_ERROR(parts_.shards.CheckMajority(parts_.shards.OfBucket(read.bucket()).id));
    if (waited >= options_.shard_timeout) co_return GiveUp(read.bucket(), last);
    co_await parts_.shards.AwaitReroute(reroutes, kWalkRetryDelay);
  }
}

Task<RangeWalk::Answer> RangeWalk::Ask(NodeId node, proto::RangeRead read) {
  const uint32_t bucket = read.bucket();
  const Duration timeout = TimeoutOf(node);
  Answer answer = co_await ranges_.Ask(node, std::move(read), timeout);
  silent_.erase(node);
  if (absl::IsDeadlineExceeded(answer.status())) {
    silent_.insert(node);
    timeouts_[node] = std::min(2 * timeout, kRangeTimeoutMax);
    // Later walks would otherwise take a silent node for the leader again.
    parts_.shards.OfBucket(bucket).shard->DoubtLeader();
  }
  if (!answer.ok()) co_return answer;
  if (answer->begin() > bucket || answer->end() <= bucket || answer->end() > kShardBucketCount)
    co_return DataLoss("node ", node, " answers about a shard without bucket ", bucket);
  co_return answer;
}

Duration RangeWalk::TimeoutOf(NodeId node) const {
  const auto found = timeouts_.find(node);
  return found == timeouts_.end() ? kFirstRangeTimeout : found->second;
}

// This node comes first, and the nodes that are disconnected or have been too slow come last.
// A backup's quads spare the leader. Sums and changes prefer it, since it is likely to be alive.
std::vector<NodeId> RangeWalk::ReplicasOf(uint32_t bucket) const {
  const Shard& shard = *parts_.shards.OfBucket(bucket).shard;
  std::vector<NodeId> nodes = shard.Holders();
  if (nodes.empty() && shard.leader()) nodes.push_back(shard.leader().value_or(NodeId()));
  std::erase(nodes, parts_.self);
  const bool spares_leader = read_.patterns().empty() && !read_.sum_only();
  std::ranges::stable_sort(nodes, {}, [&](NodeId node) {
    return std::tuple(!parts_.env.network().CheckPeer(node).ok(), TimeoutOf(node),
                      (node == shard.leader()) == spares_leader);
  });
  if (shard.is_current() && !shard.is_witness())
    nodes.insert(shard.serves_own_reads() ? nodes.begin() : nodes.end(), parts_.self);
  return nodes;
}

Status RangeWalk::GiveUp(uint32_t bucket, const Status& last) const {
  return Unavailable("no replica of shard ", parts_.shards.OfBucket(bucket).id, " could be read (",
                     last.message(), ")");
}

}  // namespace quadraft::node
