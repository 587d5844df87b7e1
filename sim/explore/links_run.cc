#include "sim/explore/links_run.h"

#include <algorithm>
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

constexpr int kLinksNodes = 5;
// With so many broken links, any two of five nodes still have a common neighbour.
constexpr int kBrokenLinksMax = 3;
constexpr int kLinksDrawsMax = 1000;
constexpr NodeId kLinksWritersId{2100};
// Each shard must take a write through each node in each of kServiceWindows such periods.
constexpr Duration kServiceBound = seconds(5);
constexpr int kServiceWindows = 2;
constexpr Duration kLinksWriteTimeout = seconds(1), kLinksWritePause = milliseconds(300);
constexpr Duration kLinksSlice = milliseconds(5), kLinksRequestTimeout = seconds(10);
// So many literals make it all but certain that the hash of one lies in a lost shard.
constexpr int kLiteralsOfSubject = 48;

enum class LastingFailure : uint8_t { kLinks, kLinkWithoutDetours, kLostShard };

// `type` is "query" or "update". The node gives up before the client of the checks does.
http::Request LinksRequest(std::string_view type, std::string text) {
  return {.method = "POST",
          .path = "/sparql",
          .query = "timeout=3000",
          .headers = {{"content-type", StrCat("application/sparql-", type)},
                      {"accept", "text/csv, */*;q=0.1"}},
          .body = std::move(text)};
}

// The writes to one shard through one node.
struct WritePath {
  NodeId node;
  ShardId shard;
  std::string address, subject;
  std::vector<uint64_t> acknowledged;
};

// Gives the subject of each path one new number after the other.
class PathWriters : public Program {
 public:
  PathWriters(Env& env, std::vector<WritePath>* paths) : env_(env) {
    for (WritePath& path : *paths) {
      clients_.push_back(
          std::make_unique<http::HttpClient>(env, path.address, http::ClientOptions{}));
      Write(clients_.back().get(), &path);
    }
  }

 private:
  void Write(http::HttpClient* client, WritePath* path) {
    const uint64_t number = next_++;
    auto answered = [this, client, path, number](const StatusOr<http::Response>& response) {
      if (response.ok() && response->status == 200) path->acknowledged.push_back(number);
      env_.executor().RunAfter(kLinksWritePause, [this, client, path] { Write(client, path); });
    };
    const std::string text = StrCat("INSERT DATA { ", path->subject, " <urn:n> ", number, " }");
    client->Send(LinksRequest("update", text), {.timeout = kLinksWriteTimeout}, answered);
  }

  Env& env_;
  uint64_t next_ = 1;
  std::vector<std::unique_ptr<http::HttpClient>> clients_;
};

ClusterOptions DrawLinksCluster(LastingFailure failure, Random& random, bool sealed) {
  ClusterOptions options{.nodes = kLinksNodes,
                         .shards = static_cast<uint32_t>(random.Between(3, 5))};
  options.replica = Settings(&ServerSettings()).ReplicaOptions();
  options.spares = 0;
  options.sealed = sealed;
  options.detours = failure != LastingFailure::kLinkWithoutDetours;
  if (failure != LastingFailure::kLinks || !random.OneIn(4)) {
    options.elastic = {.replicas = 3, .report_interval = milliseconds(300)};
  } else if (random.OneIn(2)) {
    options.shards = 1;
  }
  return options;
}

LastingFailure DrawLastingFailure(Random& random) {
  if (random.OneIn(3)) return LastingFailure::kLostShard;
  return random.OneIn(4) ? LastingFailure::kLinkWithoutDetours : LastingFailure::kLinks;
}

class LinksRun : public RunClock {
 public:
  explicit LinksRun(const RunOptions& options)
      : world_(options.seed, {.print_logs = options.print_logs, .print_level = options.log_level}),
        random_(world_.random("sim/links")),
        failure_(DrawLastingFailure(random_)),
        cluster_(&world_,
                 DrawLinksCluster(failure_, random_, world_.random("sim/sealed").OneIn(2))),
        client_(&world_) {}

  RunReport Run() {
    Status status;
    for (const auto step :
         {&LinksRun::Found, &LinksRun::Fail, &LinksRun::JudgeService, &LinksRun::JudgeVerdicts,
          &LinksRun::JudgeLostShard, &LinksRun::JudgeMove, &LinksRun::JudgeReads}) {
      if (status.ok()) status = (this->*step)();
    }
    size_t writes = 0;
    for (const WritePath& path : paths_) writes += path.acknowledged.size();
    return {.events = world_.events(),
            .sim_ns = world_.now_ns(),
            .hash = world_.hash(),
            .description = description_,
            .operations = StrCat("ok ", writes),
            .marks = SimMarks(),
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
      QR_RETURN_IF_ERROR(RunFor(kLinksSlice));
    }
    return OkStatus();
  }

 private:
  NodeId Draw(const std::vector<NodeId>& nodes) { return nodes[random_.Below(nodes.size())]; }
  const node::Shards& shards() const { return cluster_.node(served_.front())->shards(); }
  bool Says(std::string_view text) const {
    return client_.answer().find(text) != std::string::npos;
  }
  Status Ask(NodeId node, http::Request request) {
    return client_.Send(*this, cluster_.address(node), std::move(request), kLinksRequestTimeout);
  }
  Status Post(std::string path, std::string query) {
    return Ask(served_.front(),
               {.method = "POST", .path = std::move(path), .query = std::move(query)});
  }

  // Returns an IRI in angle brackets that begins with `stem` and lies in the shard.
  std::string SubjectIn(ShardId shard, std::string stem) const {
    while (shards().part(shards().map().Of(rdf::Term::Iri(stem))).id != shard) stem += "x";
    return StrCat("<", stem, ">");
  }

  void Break(NodeId a, NodeId b, bool both_ways) {
    world_.network().Cut(a, b);
    if (both_ways) world_.network().Cut(b, a);
    StrAppend(&description_, "; link ", a, both_ways ? "-" : ">", b, " breaks");
  }
  void BreakAnyLinkOf(NodeId a) {
    std::vector<NodeId> others = served_;
    std::erase(others, a);
    const NodeId b = Draw(others);
    const bool both_ways = !random_.OneIn(3), outwards = random_.OneIn(2);
    Break(outwards ? a : b, outwards ? b : a, both_ways);
  }

  Status Found() {
    served_ = cluster_.ids();
    cluster_.StartAll();
    QR_RETURN_IF_ERROR(Await(kProgressBound, "the cluster is not founded", [this] {
      const raft::Raft* const system = cluster_.RaftOf(cluster_.Leader(), node::kSystemGroup);
      return system != nullptr && system->configuration().voters().size() == kLinksNodes &&
             (!cluster_.elastic() || cluster_.CheckPlaced(served_).ok());
    }));
    description_ =
        StrCat(cluster_.elastic() ? "elastic, " : "classic, ", cluster_.shards(), " shards");
    if (cluster_.elastic())
      QR_RETURN_IF_ERROR(Post("/balance/pause", "kind=size&kind=load&kind=merge"));
    // After a long pause the groups sleep.
    return RunFor(milliseconds(random_.Between(1000, 4000)));
  }

  // Returns the shards that have no majority without the two nodes.
  std::set<ShardId> ShardsLostWith(NodeId a, NodeId b) const {
    std::set<ShardId> lost;
    for (const placement::ShardRow& row : shards().directory().shards) {
      if (row.HasVoter(a) && row.HasVoter(b)) lost.insert(row.id);
    }
    return lost;
  }

  Status LoseShard() {
    NodeId a, b;
    for (int draws = 0; a == b || lost_.empty() || lost_.size() == shards().size(); ++draws) {
      if (draws == kLinksDrawsMax) return Internal("progress: no shard can be lost by itself");
      a = Draw(served_);
      b = Draw(served_);
      lost_ = ShardsLostWith(a, b);
    }
    std::erase_if(served_, [&](NodeId node) { return node == a || node == b; });
    for (const node::Shards::Part& part : shards().all()) {
      if (!lost_.contains(part.id)) described_ = SubjectIn(part.id, "urn:described");
    }
    std::string text = StrCat("INSERT DATA { ", described_, " <urn:p> 0");
    for (int i = 1; i < kLiteralsOfSubject; ++i) StrAppend(&text, ", \"text ", i, "\"");
    QR_RETURN_IF_ERROR(Ask(served_.front(), LinksRequest("update", text + " }")));
    if (!client_.succeeded()) return Internal("progress: a write is refused: ", client_.answer());
    for (const NodeId node : {a, b}) cluster_.process(node).Crash(CrashKind::kPower);
    StrAppend(&description_, "; nodes ", a, " and ", b, " crash");
    if (random_.OneIn(2)) BreakAnyLinkOf(Draw(served_));
    return OkStatus();
  }

  Status Fail() {
    if (failure_ == LastingFailure::kLostShard) return LoseShard();
    const NodeId oracle = cluster_.Leader();
    std::vector<NodeId> leaders;
    for (const node::Shards::Part& part : shards().all()) {
      const NodeId leader = cluster_.Leader(part.shard->group());
      if (leader != oracle && leader != NodeId{}) leaders.push_back(leader);
    }
    if (failure_ == LastingFailure::kLinkWithoutDetours) {
      if (leaders.empty()) return OkStatus();
      const NodeId leader = Draw(leaders);
      Break(oracle, leader, /*both_ways=*/true);
      description_ += ", and nodes take no detours";
      std::erase_if(served_, [&](NodeId node) { return node == oracle || node == leader; });
      return OkStatus();
    }
    int64_t links = random_.Between(1, kBrokenLinksMax);
    if (!leaders.empty() && random_.OneIn(2)) {
      Break(oracle, Draw(leaders), /*both_ways=*/true);
      --links;
    }
    for (; links > 0; --links)
      BreakAnyLinkOf(random_.OneIn(2) && oracle != NodeId{} ? oracle : Draw(served_));
    return OkStatus();
  }

  Status JudgeService() {
    for (const NodeId node : served_) {
      for (const node::Shards::Part& part : shards().all()) {
        if (lost_.contains(part.id)) continue;
        paths_.push_back(
            {node, part.id, cluster_.address(node), SubjectIn(part.id, StrCat("urn:", node))});
      }
    }
    Process& writers = world_.AddProcess(kLinksWritersId, "writers", [this](Env& env) {
      return std::make_unique<PathWriters>(env, &paths_);
    });
    writers.Start();
    for (int window = 1; window <= kServiceWindows; ++window) {
      std::vector<size_t> before(paths_.size());
      for (size_t i = 0; i < paths_.size(); ++i) before[i] = paths_[i].acknowledged.size();
      QR_RETURN_IF_ERROR(RunFor(kServiceBound));
      for (size_t i = 0; i < paths_.size(); ++i) {
        if (paths_[i].acknowledged.size() > before[i]) continue;
        return Internal("progress: shard ", paths_[i].shard,
                        " has a connected majority, and takes no write through node ",
                        paths_[i].node, " in period ", window, " after the failure");
      }
    }
    writers.Crash(CrashKind::kKill);
    return OkStatus();
  }

  Status JudgeVerdicts() {
    if (!cluster_.elastic()) return OkStatus();
    QR_RETURN_IF_ERROR(Ask(Draw(served_), {.method = "GET", .path = "/balance"}));
    if (!client_.succeeded()) return Internal("progress: no balance status: ", client_.answer());
    const size_t called_lost =
        nlohmann::json::parse(client_.answer()).at("shards_without_majority");
    if (called_lost != lost_.size())
      return Internal("verdicts: ", lost_.size(), " shards are lost, and ", called_lost,
                      " are called so");
    const placement::Directory directory = shards().directory();
    for (const placement::ShardRow& row : directory.shards) {
      QR_RETURN_IF_ERROR(Post(StrCat("/shards/", row.id, "/recover"), "dry-run=true"));
      if (client_.succeeded() != lost_.contains(row.id))
        return Internal("verdicts: the recovery of shard ", row.id,
                        " is misjudged: ", client_.answer());
    }
    return OkStatus();
  }

  Status CheckNothingIsLocked() {
    QR_RETURN_IF_ERROR(RunFor(seconds(1)));
    for (const NodeId node : served_) {
      for (const node::Shards::Part& part : cluster_.node(node)->shards().all()) {
        if (lost_.contains(part.id) || !part.shard->leads()) continue;
        if (part.shard->state().transactions().has_prepared())
          return Internal("progress: an update has left locks in the healthy shard ", part.id);
      }
    }
    return OkStatus();
  }

  Status JudgeLostShard() {
    if (lost_.empty()) return OkStatus();
    const ShardId lost = *lost_.begin();
    const std::string both = StrCat("INSERT DATA { ", described_, " <urn:q> 1 . ",
                                    SubjectIn(lost, "urn:lost"), " <urn:q> 1 }");
    const std::string healthy = StrCat("DELETE { ", described_, " ?p ?o . ?o ?q ?r } WHERE { ",
                                       described_, " ?p ?o OPTIONAL { ?o ?q ?r } }");
    for (const NodeId node : served_) {
      QR_RETURN_IF_ERROR(Ask(node, LinksRequest("update", both)));
      if (!Says("nothing was done") || !Says(StrCat("shard ", lost)))
        return Internal("answers: an update of the lost shard ", lost, " gets: ", client_.answer());
      QR_RETURN_IF_ERROR(CheckNothingIsLocked());
      // A node reads all shards that it holds before it knows which of them the update needs.
      const auto holds = [&](const placement::ShardRow& row) {
        return lost_.contains(row.id) && row.HasVoter(node);
      };
      const bool may_refuse = std::ranges::any_of(shards().directory().shards, holds);
      QR_RETURN_IF_ERROR(Ask(node, LinksRequest("update", healthy)));
      QR_RETURN_IF_ERROR(CheckNothingIsLocked());
      if (!client_.succeeded() && !(may_refuse && Says("nothing was done")))
        return Internal("progress: an update of a healthy shard gets: ", client_.answer());
    }
    return OkStatus();
  }

  Status JudgeMove() {
    if (!cluster_.elastic() || failure_ != LastingFailure::kLinks) return OkStatus();
    for (const placement::ShardRow& row : shards().directory().shards) {
      const NodeId leader = cluster_.Leader(row.group);
      const auto target = std::ranges::find_if(served_, [&](NodeId node) {
        return leader != NodeId{} && !row.HasVoter(node) &&
               !world_.network().Reachable(leader, node);
      });
      if (target == served_.end() || row.move) continue;
      StrAppend(&description_, "; shard ", row.id, " moves to node ", *target);
      const auto moved = [this, position = shards().PositionOf(row.id), to = *target] {
        const placement::ShardRow& now = shards().directory().shards[position];
        return now.HasVoter(to) && !now.move;
      };
      QR_RETURN_IF_ERROR(Post(StrCat("/shards/", row.id, "/move"),
                              StrCat("from=", Draw(row.voters), "&to=", *target)));
      if (!client_.succeeded()) return Internal("progress: a move is refused: ", client_.answer());
      return Await(kProgressBound, "a move across a broken link does not end", moved);
    }
    return OkStatus();
  }

  Status JudgeReads() {
    for (const WritePath& path : paths_) {
      const NodeId reader = Draw(served_);
      QR_RETURN_IF_ERROR(Ask(
          reader, LinksRequest("query", StrCat("SELECT ?n { ", path.subject, " <urn:n> ?n }"))));
      if (!client_.succeeded())
        return Internal("progress: node ", reader, " cannot read shard ", path.shard, ": ",
                        client_.answer());
      const std::vector<std::string> rows = CsvRows(client_.answer());
      for (const uint64_t number : path.acknowledged) {
        if (std::ranges::count(rows, StrCat(number)) != 1)
          return Internal("acknowledged write lost: node ", reader, " lacks update ", number);
      }
    }
    return OkStatus();
  }

  // The writers refer to these, so they must outlive the world.
  std::vector<WritePath> paths_;
  World world_;
  Random& random_;
  const LastingFailure failure_;
  Cluster cluster_;
  OperatorClient client_;
  std::string description_;
  // The nodes through which every shard with a majority must serve.
  std::vector<NodeId> served_;
  std::set<ShardId> lost_;
  // A subject of a healthy shard that has many literals.
  std::string described_;
};

}  // namespace

RunReport RunLinksScenario(const RunOptions& options) {
  SetActiveMutants(options.mutants);
  ResetSimPoints(nullptr);
  return LinksRun(options).Run();
}

}  // namespace quadraft::sim
