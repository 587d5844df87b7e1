#include "sim/explore/rolling_trial.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

namespace quadraft::sim {
namespace {

constexpr Duration kProbeInterval = milliseconds(50), kProbeTimeout = seconds(5);
// While one node is down, every shard takes a write within this time.
constexpr Duration kServesWithin = seconds(10);
// So many quads are written while a node is down. They make its snapshots take seconds.
constexpr int kBallastQuads = 120, kBallastHashes = 4;

class RollingRestart {
 public:
  RollingRestart(const RollingTrial& trial, RunClock& clock)
      : trial_(trial), cluster_(trial.cluster), clock_(clock) {}

  Status Run() {
    std::vector<NodeId> nodes = cluster_.ids();
    const uint64_t first = trial_.world.random("sim/rolling-trial").Below(nodes.size());
    std::rotate(nodes.begin(), nodes.begin() + static_cast<int64_t>(first), nodes.end());
    for (const NodeId node : nodes) QR_RETURN_IF_ERROR(AwaitProbe(node, "/readyz"));
    for (size_t i = 0; i < nodes.size(); ++i)
      QR_RETURN_IF_ERROR(Restart(nodes[i], nodes[(i + 1) % nodes.size()]));
    for (const NodeId node : nodes) QR_RETURN_IF_ERROR(AwaitProbe(node, "/readyz"));
    return OkStatus();
  }

 private:
  // `other` keeps running, and takes the operator's requests.
  Status Restart(NodeId node, NodeId other) {
    if (trial_.asks_stopz) QR_RETURN_IF_ERROR(AwaitProbe(other, "/stopz", StrCat("node=", node)));
    QR_RETURN_IF_ERROR(CheckMajoritiesWithout(node));
    cluster_.process(node).Crash(CrashKind::kKill);
    QR_RETURN_IF_ERROR(WriteToAllShards(other, node));
    QR_RETURN_IF_ERROR(CutLogs(other));
    cluster_.process(node).Start();
    QR_RETURN_IF_ERROR(clock_.Await(kProgressBound, "a restarted node does not run",
                                    [&] { return cluster_.node(node) != nullptr; }));
    return trial_.asks_stopz ? OkStatus() : AwaitProbe(node, "/readyz");
  }

  Status AwaitProbe(NodeId node, const std::string& path, const std::string& query = "") {
    const Duration end = trial_.world.now() + kProgressBound;
    while (trial_.world.now() < end) {
      QR_RETURN_IF_ERROR(trial_.client.Send(clock_, cluster_.address(node),
                                            {.method = "GET", .path = path, .query = query},
                                            kProbeTimeout));
      if (trial_.client.succeeded()) return OkStatus();
      QR_RETURN_IF_ERROR(clock_.RunFor(kProbeInterval));
    }
    return Internal("rolling restart: ", path, " of node ", node,
                    " goes on refusing: ", trial_.client.answer());
  }

  // Looks into the replicas, and so does not depend on what any node says.
  Status CheckMajoritiesWithout(NodeId node) const {
    for (const placement::ShardRow& row : cluster_.node(node)->shards().directory().shards) {
      const auto cut = cut_at_.find(row.group);
      if (cut == cut_at_.end() || !row.HasVoter(node)) continue;
      const auto has_state = [&](NodeId voter) {
        const raft::Raft* const raft = cluster_.RaftOf(voter, row.group);
        return voter != node && raft != nullptr && raft->log().last_index() >= cut->second;
      };
      if (2 * std::ranges::count_if(row.voters, has_state) > std::ssize(row.voters)) continue;
      return Internal("rolling restart: the operator was told to stop node ", node, ", but shard ",
                      row.id, " needs it while another voter waits for a snapshot");
    }
    return OkStatus();
  }

  Status WriteToAllShards(NodeId through, NodeId stopped) {
    std::string text = "INSERT DATA { GRAPH <urn:ballast> { ";
    for (int quad = 0; quad < kBallastQuads; ++quad) {
      std::string literal;
      for (int i = 0; i < kBallastHashes; ++i)
        literal += Fingerprint(StrCat(stopped, " ", quad, " ", i)).ToHex();
      StrAppend(&text, "<urn:ballast:", quad, "> <urn:text> \"", literal, "\" . ");
    }
    http::Request request{.method = "POST", .path = "/sparql", .body = text + "} }"};
    request.headers = {{"content-type", "application/sparql-update"}};
    const Duration end = trial_.world.now() + kServesWithin;
    while (trial_.world.now() < end) {
      QR_RETURN_IF_ERROR(
          trial_.client.Send(clock_, cluster_.address(through), request, kProbeTimeout));
      if (trial_.client.succeeded()) return OkStatus();
      QR_RETURN_IF_ERROR(clock_.RunFor(kProbeInterval));
    }
    return Internal("rolling restart: a shard takes no write while node ", stopped,
                    " is stopped: ", trial_.client.answer());
  }

  // Makes the running voters drop their logs, so that the stopped one needs a snapshot.
  Status CutLogs(NodeId running) {
    const placement::Directory directory = cluster_.node(running)->shards().directory();
    for (const placement::ShardRow& row : directory.shards) {
      // A running voter that lacked an entry would need a snapshot too.
      QR_RETURN_IF_ERROR(clock_.Await(kProgressBound, "the running voters have different logs",
                                      [&] { return HaveSameLogs(row); }));
      for (const NodeId voter : row.voters) {
        if (cluster_.RaftOf(voter, row.group) == nullptr) continue;
        replica::ReplicaHost& replicas = cluster_.node(voter)->replicas();
        const Status cut = replicas.CompactNow(row.group, /*keep_for_followers=*/false);
        if (!absl::IsNotFound(cut)) QR_RETURN_IF_ERROR(cut);
        cut_at_[row.group] = std::max(cut_at_[row.group], replicas.applied_index(row.group));
      }
    }
    return OkStatus();
  }

  bool HaveSameLogs(const placement::ShardRow& row) const {
    std::vector<LogIndex> ends;
    for (const NodeId voter : row.voters) {
      if (const raft::Raft* const raft = cluster_.RaftOf(voter, row.group))
        ends.push_back(raft->log().last_index());
    }
    return std::ranges::all_of(ends, [&](LogIndex end) { return end == ends.front(); });
  }

  const RollingTrial& trial_;
  Cluster& cluster_;
  RunClock& clock_;
  // A voter whose log ends before this index needs a snapshot.
  std::map<GroupId, LogIndex> cut_at_;
};

}  // namespace

Status RunRollingRestart(const RollingTrial& trial, RunClock& clock) {
  return RollingRestart(trial, clock).Run();
}

}  // namespace quadraft::sim
