#include "node/http/readiness.h"

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/mutant.h"
#include "node/placement/shard_health.h"

namespace quadraft::node {
namespace {

std::string Line(bool good, std::string_view name, std::string_view why = "") {
  return StrCat(good ? "[+]" : "[-]", name, good ? " ok" : " failed", why.empty() ? "" : ": ", why,
                "\n");
}

// Empty: what is here can be served. What is committed elsewhere is not known by a node that has
// just come, however little it lacks of what it knows.
std::string WhatIsMissing(const replica::GroupStatus& status) {
  if (status.snapshot_receiving)
    return StrCat("the data comes from another node, ", status.snapshot_received_bytes >> 20,
                  " MiB so far");
  if (!status.caught_up) return "it is not known yet that this node has what the others have";
  const uint64_t lag = status.commit.value() - status.applied.value();
  return lag > kLagEntriesMax ? StrCat(lag, " entries of the log are not applied yet") : "";
}

// Returns an empty text if the node's replicas of shards have caught up.
std::string WhichShardsAreMissing(const replica::ReplicaHost& replicas, const Shards& shards,
                                  StartupProgress* progress) {
  // A directory without rows would make `progress` forget the buckets that it still awaits.
  if (shards.directory().shards.empty() || QR_MUTANT("ready-before-shards")) return "";
  StartupProgress from_start;
  const std::vector<ShardId> awaited =
      (progress != nullptr ? *progress : from_start).AwaitedShards(replicas, shards);
  if (awaited.empty()) return "";
  return StrCat("this node has not caught up with ", NameShards(awaited),
                "; /tasks shows the snapshots that it receives");
}

}  // namespace

std::vector<ShardId> StartupProgress::AwaitedShards(const replica::ReplicaHost& replicas,
                                                    const Shards& shards) {
  const NodeId self = replicas.raft(kSystemGroup).self();
  std::vector<ShardId> awaited_shards;
  std::vector<BucketRange> remaining;
  auto range = awaited_.begin();
  for (const placement::ShardRow& row : shards.directory().shards) {
    while (range != awaited_.end() && range->end <= row.buckets.begin) ++range;
    if (range == awaited_.end()) break;
    if (range->begin >= row.buckets.end || !row.HasVoter(self)) continue;
    if (replicas.HasGroup(row.group) &&
        StandingOf(replicas.status(row.group)) == Standing::kCaughtUp) {
      continue;
    }
    remaining.push_back(row.buckets);
    // The news of a lost majority may date from before this node's return.
    if (shards.CheckMajority(row.id).ok() || replicas.leader(row.group))
      awaited_shards.push_back(row.id);
  }
  awaited_ = std::move(remaining);
  return awaited_shards;
}

http::Response Readiness(const replica::ReplicaHost& replicas, bool storage,
                         std::string_view leaving, const Shards* shards,
                         StartupProgress* progress) {
  bool has_leader = true, witness = false;
  std::string missing;
  if (shards != nullptr && shards->awaits_directory())
    missing = "this node does not know yet where the shards lie";
  if (shards != nullptr && leaving.empty() &&
      (shards->has_left() || shards->directory().IsEmptied(replicas.raft(kSystemGroup).self()))) {
    leaving = "this node is decommissioned, and holds no shard any more";
  }
  for (const GroupId group : replicas.groups()) {
    // StartupProgress judges the replicas that come and go.
    if (shards != nullptr && !shards->IsPermanent(group)) continue;
    const auto status = replicas.status(group);
    has_leader &= status.leader != NodeId{};
    witness |= status.witness;
    if (missing.empty() && !status.witness) missing = WhatIsMissing(status);
  }
  if (missing.empty() && shards != nullptr)
    missing = WhichShardsAreMissing(replicas, *shards, progress);
  const bool ready = has_leader && missing.empty() && storage && !witness && leaving.empty();
  std::string body = StrCat(Line(has_leader, "leader"), Line(missing.empty(), "applied", missing),
                            Line(storage, "storage"));
  if (witness) body += "[-]data none: this node is a witness and answers no queries\n";
  if (!leaving.empty()) body += Line(false, "serving", leaving);
  return {.status = ready ? 200 : 503,
          .headers = {{"content-type", "text/plain; charset=utf-8"}},
          .body = std::move(body)};
}

}  // namespace quadraft::node
