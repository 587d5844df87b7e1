#include "sim/explore/recovery_run.h"

#include <algorithm>
#include <map>
#include <memory>
#include <nlohmann/json.hpp>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/base/mutant.h"
#include "core/base/sim_points.h"
#include "net/http/client.h"
#include "sim/explore/cluster_scenario.h"
#include "sim/explore/operator_client.h"
#include "sim/workloads/client_workload.h"

namespace quadraft::sim {
namespace {

// The system group has five voters, so it outlives the loss of two of them.
constexpr int kRecoveryNodes = 7, kSystemVotersLostMax = 2;
constexpr int kLossDrawsMax = 1000;
constexpr size_t kRecoveryWriters = 3;
constexpr int kSubjectsOfUpdate = 4;
constexpr NodeId kRecoveryWritersId{2100};
constexpr Duration kRecoverySlice = milliseconds(1), kRecoveryTimeout = seconds(10);
constexpr Duration kWriterTimeout = seconds(1), kWriterPause = milliseconds(10);

http::Request SparqlRequest(std::string_view type, std::string text) {
  return {.method = "POST",
          .path = "/sparql",
          .headers = {{"content-type", StrCat("application/sparql-", type)},
                      {"accept", "text/csv, */*;q=0.1"}},
          .body = std::move(text)};
}

// Clients whose updates each give one new number to several new subjects.
class NumberWriters : public Program {
 public:
  struct Shared {
    bool writing = false;
    uint64_t next = 1;
    // The `log_index` of each acknowledged update, by its number.
    std::map<uint64_t, uint64_t> acknowledged;
  };
  NumberWriters(Env& env, const std::vector<std::string>& addresses, Shared* shared)
      : env_(env), shared_(*shared) {
    for (const std::string& address : addresses) {
      clients_.push_back(std::make_unique<http::HttpClient>(env, address, http::ClientOptions{}));
      Write(clients_.back().get());
    }
  }

 private:
  void Write(http::HttpClient* client) {
    if (!shared_.writing) return;
    const uint64_t number = shared_.next++;
    std::string text = "INSERT DATA { ";
    for (int i = 0; i < kSubjectsOfUpdate; ++i)
      StrAppend(&text, "<urn:", number, ":", i, "> <urn:n> ", number, " . ");
    auto answered = [this, client, number](const StatusOr<http::Response>& response) {
      if (response.ok() && response->status == 200)
        shared_.acknowledged[number] = nlohmann::json::parse(response->body).at("log_index");
      env_.executor().RunAfter(kWriterPause, [this, client] { Write(client); });
    };
    client->Send(SparqlRequest("update", text + "}"), {.timeout = kWriterTimeout}, answered);
  }

  Env& env_;
  Shared& shared_;
  std::vector<std::unique_ptr<http::HttpClient>> clients_;
};

ClusterOptions DrawRecoveryCluster(Random& random, bool sealed) {
  ClusterOptions options{.nodes = kRecoveryNodes,
                         .shards = static_cast<uint32_t>(random.Between(3, 4))};
  options.replica = Settings(&ServerSettings()).ReplicaOptions();
  options.elastic = {.replicas = random.OneIn(3) ? 5u : 3u, .report_interval = milliseconds(300)};
  options.transactions.outcomes_kept = seconds(random.OneIn(4) ? 120 : 1);
  options.spares = 0;
  options.sealed = sealed;
  return options;
}

class RecoveryRun : public RunClock {
 public:
  explicit RecoveryRun(const RunOptions& options)
      : world_(options.seed, {.print_logs = options.print_logs, .print_level = options.log_level}),
        random_(world_.random("sim/recovery")),
        cluster_(&world_, DrawRecoveryCluster(random_, world_.random("sim/sealed").OneIn(2))),
        client_(&world_) {}

  RunReport Run() {
    Status status;
    for (const auto step :
         {&RecoveryRun::Found, &RecoveryRun::LoseMajority, &RecoveryRun::Recover,
          &RecoveryRun::BringLostNodesBack, &RecoveryRun::AwaitRest, &RecoveryRun::JudgeUpdates}) {
      if (status.ok()) status = (this->*step)();
    }
    return {.events = world_.events(),
            .sim_ns = world_.now_ns(),
            .hash = world_.hash(),
            .description = description_,
            .operations = StrCat("ok ", writers_.acknowledged.size(), ", torn ", torn_.size()),
            .violation = std::string(Message(status))};
  }

  Status RunFor(Duration duration) override {
    world_.RunFor(duration);
    return cluster_.violation();
  }

  Status Await(Duration bound, std::string_view what,
               absl::AnyInvocable<bool()> condition) override {
    const Duration end = world_.now() + bound;
    while (!condition()) {
      if (world_.now() >= end) return Internal("progress: ", what);
      QR_RETURN_IF_ERROR(RunFor(kRecoverySlice));
    }
    return OkStatus();
  }

 private:
  Duration DrawMs(int64_t least, int64_t most) {
    return milliseconds(random_.Between(least, most));
  }
  bool IsLost(NodeId node) const { return std::ranges::count(lost_, node) > 0; }
  bool Says(std::string_view text) const {
    return client_.answer().find(text) != std::string::npos;
  }

  // Returns no shards while the node that the operator asks is down.
  placement::Directory directory() const {
    node::Node* const node = cluster_.node(left_.front());
    return node == nullptr ? placement::Directory() : node->shards().directory();
  }
  Status Ask(http::Request request) {
    return client_.Send(*this, cluster_.address(left_.front()), std::move(request),
                        kRecoveryTimeout);
  }
  Status Post(std::string path, std::string query = {}) {
    return Ask({.method = "POST", .path = std::move(path), .query = std::move(query)});
  }
  void ChangeLinks(const std::vector<NodeId>& others, void (SimNetwork::*change)(NodeId, NodeId)) {
    for (const NodeId node : lost_) {
      for (const NodeId other : others) {
        (world_.network().*change)(node, other);
        (world_.network().*change)(other, node);
      }
    }
  }

  Status Found() {
    left_ = cluster_.ids();
    cluster_.StartAll();
    QR_RETURN_IF_ERROR(Await(kProgressBound, "the cluster is not founded", [this] {
      const raft::Raft* const system = cluster_.RaftOf(cluster_.Leader(), node::kSystemGroup);
      return system != nullptr && system->configuration().voters().size() == 5 &&
             cluster_.CheckPlaced(left_).ok();
    }));
    QR_RETURN_IF_ERROR(Post("/balance/pause", "kind=size&kind=load&kind=merge"));
    QR_RETURN_IF_ERROR(RunFor(DrawMs(100, 500)));
    const raft::Configuration system =
        cluster_.RaftOf(left_.front(), node::kSystemGroup)->configuration();
    const auto votes = [&system](NodeId node) { return system.IsVoter(node); };
    const std::vector<placement::ShardRow> rows = directory().shards;
    int draws = 0;
    do {
      if (++draws > kLossDrawsMax) return Internal("progress: no shard can be lost by itself");
      row_ = rows[random_.Below(rows.size())];
      lost_ = row_.voters;
      while (lost_.size() > row_.voters.size() / 2 + 1)
        lost_.erase(lost_.begin() + random_.Between(0, std::ssize(lost_) - 1));
    } while (std::ranges::count_if(lost_, votes) > kSystemVotersLostMax);
    std::erase_if(left_, [this](NodeId node) { return IsLost(node); });
    description_ = StrCat("shard ", row_.id, " of ", rows.size(), " on ",
                          raft::Describe(raft::NodeSet(row_.voters)), " loses ",
                          raft::Describe(raft::NodeSet(lost_)));
    return OkStatus();
  }

  Status BeginMoveOrCut() {
    const std::string shard = StrCat("/shards/", row_.id);
    const auto lacks = [this](NodeId node) { return !row_.HasVoter(node); };
    const NodeId from = row_.voters[random_.Below(row_.voters.size())];
    const ShardId neighbour = row_.id == ShardId{1} ? row_.id.Next() : row_.id.Previous();
    const std::pair<std::string, std::string> commands[] = {
        {"/move", StrCat("from=", from, "&to=", *std::ranges::find_if(left_, lacks))},
        {"/split", ""},
        {"/merge", StrCat("with=", neighbour)}};
    const auto& [path, query] = commands[random_.Below(std::size(commands))];
    StrAppend(&description_, ", during ", path.substr(1));
    return Post(shard + path, query);
  }

  Status LoseMajority() {
    std::vector<std::string> addresses;
    addresses.reserve(kRecoveryWriters);
    for (size_t i = 0; i < kRecoveryWriters; ++i) addresses.push_back(cluster_.address(left_[i]));
    writers_.writing = true;
    world_
        .AddProcess(kRecoveryWritersId, "writers",
                    [this, addresses](Env& env) {
                      return std::make_unique<NumberWriters>(env, addresses, &writers_);
                    })
        .Start();
    QR_RETURN_IF_ERROR(RunFor(DrawMs(100, 300)));
    std::vector<NodeId> lagging;
    if (random_.OneIn(2)) {
      QR_RETURN_IF_ERROR(BeginMoveOrCut());
    } else {
      std::ranges::copy_if(left_, std::back_inserter(lagging),
                           [this](NodeId node) { return row_.HasVoter(node); });
    }
    ChangeLinks(lagging, &SimNetwork::Cut);
    QR_RETURN_IF_ERROR(
        RunFor(microseconds(random_.Between(0, lagging.empty() ? 60'000 : 600'000))));
    ChangeLinks(lagging, &SimNetwork::Heal);
    ChangeLinks(left_, &SimNetwork::Cut);
    crashed_ = random_.OneIn(2);
    for (const NodeId node : lost_) {
      if (crashed_) cluster_.process(node).Crash(CrashKind::kPower);
    }
    StrAppend(&description_, crashed_ ? ", by a crash" : ", by a partition");
    return RunFor(DrawMs(2000, 5000));
  }

  // Crashes the system group's leader or another node at some moment of the next request.
  void CrashSoon() {
    const NodeId leader = cluster_.Leader();
    const bool aims = random_.OneIn(2) && leader != NodeId{} && !IsLost(leader);
    const auto holds = [this](NodeId node) { return row_.HasVoter(node); };
    const NodeId node = aims ? leader : *std::ranges::find_if(left_, holds);
    const CrashKind kind = random_.OneIn(2) ? CrashKind::kPower : CrashKind::kKill;
    world_.After(microseconds(random_.Between(0, 20'000)), [this, node, kind] {
      cluster_.process(node).Crash(kind);
      cluster_.Restart(node, milliseconds(50));
    });
  }

  // Asks for the recovery of every shard, until each has a majority.
  Status Recover() {
    if (random_.OneIn(2)) CrashSoon();
    const Duration end = world_.now() + kProgressBound;
    for (bool again = true; again;) {
      if (world_.now() >= end) return Internal("progress: a shard stays lost: ", client_.answer());
      QR_RETURN_IF_ERROR(RunFor(milliseconds(1)));
      const placement::Directory before = directory();
      again = before.shards.empty();
      for (const placement::ShardRow& row : before.shards) {
        asked_.insert(row.id);
        QR_RETURN_IF_ERROR(Post(StrCat("/shards/", row.id, "/recover")));
        again |= !Says("has a live majority");
      }
      if (again) QR_RETURN_IF_ERROR(RunFor(milliseconds(200)));
    }
    return OkStatus();
  }

  Status BringLostNodesBack() {
    if (random_.OneIn(3)) return OkStatus();
    QR_RETURN_IF_ERROR(Await(kProgressBound, "a crashed node does not start",
                             [this] { return !directory().shards.empty(); }));
    const node::ShardMap map = cluster_.node(left_.front())->shards().map();
    std::string subject = "urn:marker";
    while (!row_.buckets.Contains(map.BucketOf(rdf::Term::Iri(subject)))) subject += "x";
    QR_RETURN_IF_ERROR(
        Ask(SparqlRequest("update", StrCat("INSERT DATA { <", subject, "> <urn:m> 7 }"))));
    if (!client_.succeeded()) return Internal("progress: a write is refused: ", client_.answer());
    ChangeLinks(left_, &SimNetwork::Heal);
    returned_ = true;
    for (const NodeId node : lost_) {
      cluster_.process(node).Start();
      // With a stalled disk a node hears from the others, and still cannot apply the recovery.
      if (!crashed_) cluster_.process(node).disk().StallUntil(world_.now() + seconds(2));
    }
    const std::string query = StrCat("SELECT ?m { <", subject, "> <urn:m> ?m }");
    QR_RETURN_IF_ERROR(client_.Send(*this, cluster_.address(lost_.front()),
                                    SparqlRequest("query", query), kRecoveryTimeout));
    if (!client_.succeeded() || CsvRows(client_.answer()).size() == 1) return OkStatus();
    return Internal("stale read: node ", lost_.front(), " answers from the lost group");
  }

  bool IsAtRest() const {
    const placement::Directory all = directory();
    const size_t copies = std::min<size_t>(cluster_.elastic_options().replicas, left_.size());
    // If a move has saved the shard's majority, nothing is recovered, and the lost nodes that
    // return keep their replicas.
    std::vector<NodeId> staying = left_;
    for (const NodeId id : lost_) {
      const auto known = all.nodes.find(id);
      if (returned_ && known != all.nodes.end() && !known->second.decommissioning)
        staying.push_back(id);
    }
    const auto rests = [&](const placement::ShardRow& row) {
      size_t whole = 0;
      for (const NodeId id : staying) {
        node::Node* const node = cluster_.node(id);
        if (node == nullptr || !row.HasVoter(id) || !node->storage().Holds(row.group)) continue;
        const store::GraphState& state = node->storage().state(row.group);
        if (state.frozen() || !state.transactions().Unfinished().empty()) return false;
        ++whole;
      }
      return whole >= copies && !row.move && !row.cut;
    };
    return !all.shards.empty() && std::ranges::all_of(all.shards, rests);
  }

  Status AwaitRest() {
    QR_RETURN_IF_ERROR(RunFor(milliseconds(100)));
    writers_.writing = false;
    QR_RETURN_IF_ERROR(RunFor(kWriterTimeout));
    return Await(3 * kProgressBound, "locks, moves or missing copies stay",
                 [this] { return IsAtRest(); });
  }

  // Fills `torn_`, `whole_below_` and `complete_` from the reports of all recoveries.
  Status ReadReports() {
    for (const ShardId shard : asked_) {
      QR_RETURN_IF_ERROR(Ask({.method = "GET", .path = StrCat("/shards/", shard, "/recover")}));
      if (Says("never been recovered")) continue;
      if (!client_.succeeded()) return Internal("progress: no report: ", client_.answer());
      const nlohmann::json report = nlohmann::json::parse(client_.answer());
      whole_below_ = std::min(whole_below_, report.at("whole_below").get<uint64_t>());
      complete_ &= report.at("complete").get<bool>();
      for (const nlohmann::json& torn : report.at("torn")) {
        constexpr std::string_view kBeforeNumber = "<urn:";
        for (const std::string& subject : torn.at("subjects").get<std::vector<std::string>>()) {
          if (subject.starts_with(kBeforeNumber))
            torn_.insert(std::stoull(subject.substr(kBeforeNumber.size())));
        }
      }
    }
    StrAppend(&description_, complete_ ? "" : "; the list is incomplete");
    return OkStatus();
  }

  Status JudgeUpdates() {
    QR_RETURN_IF_ERROR(ReadReports());
    QR_RETURN_IF_ERROR(Ask(SparqlRequest("query", "SELECT ?n { ?s <urn:n> ?n }")));
    if (!client_.succeeded()) return Internal("progress: a query fails: ", client_.answer());
    std::map<uint64_t, int> found;
    for (const std::string& row : CsvRows(client_.answer())) ++found[std::stoull(row)];
    for (const auto& [number, count] : found) {
      if (count != kSubjectsOfUpdate && complete_ && !torn_.contains(number))
        return Internal("torn transactions: update ", number, " is torn, and was not named");
    }
    for (const auto& [number, log_index] : writers_.acknowledged) {
      if (log_index < whole_below_ && found[number] != kSubjectsOfUpdate)
        return Internal("acknowledged write lost: update ", number, " lies below the bound");
    }
    return OkStatus();
  }

  NumberWriters::Shared writers_;
  World world_;
  Random& random_;
  Cluster cluster_;
  OperatorClient client_;
  std::string description_;
  placement::ShardRow row_;
  std::vector<NodeId> lost_, left_;
  bool crashed_ = false, returned_ = false;
  std::set<ShardId> asked_;
  // The numbers of the updates that were named as torn.
  std::set<uint64_t> torn_;
  uint64_t whole_below_ = UINT64_MAX;
  bool complete_ = true;
};

}  // namespace

RunReport RunRecoveryScenario(const RunOptions& options) {
  SetActiveMutants(options.mutants);
  ResetSimPoints(nullptr);
  return RecoveryRun(options).Run();
}

}  // namespace quadraft::sim
