#include "jepsen/real/elastic_run.h"

#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <thread>
#include <utility>

#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "jepsen/real/reshape.h"
#include "jepsen/real/session_workload.h"

namespace quadraft::jepsen {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr int kFounders = 3, kAllNodes = 6, kCopies = 3;
constexpr milliseconds kStagePoll{50}, kOperatorInterval{300};
constexpr seconds kBaselineTime{2}, kQuietTime{3}, kStageTimeout{180};
constexpr int kQuietRestartsMax = 5;
// While a zone is lost, the clients must get so many answers. They touch every shard on the way.
constexpr size_t kAnswersWithoutZone = 200;
constexpr int64_t kQuadsPerLoad = 5000;
// The placer counts a smaller shard as this large.
constexpr int64_t kShardBytesMin = 1 << 20;

// The nodes that hold each shard, and its size.
struct Placement {
  std::map<int64_t, std::vector<int64_t>> voters;
  std::map<int64_t, int64_t> bytes;
  int64_t open_transactions = 0;

  // Returns the bytes on each node that holds a shard.
  std::map<int64_t, int64_t> NodeBytes() const {
    std::map<int64_t, int64_t> sums;
    for (const auto& [shard, nodes] : voters) {
      for (const int64_t node : nodes) sums[node] += bytes.at(shard);
    }
    return sums;
  }
};

class ElasticRun {
 public:
  ElasticRun(const RunOptions& options, std::ostream& out)
      : options_(options), out_(out), random_(options.seed, "nemesis") {}

  Status All();

 private:
  // Returns OK once a stage has reached its goal, and otherwise what is missing.
  using Goal = std::function<Status()>;

  Status StartFounders();
  Status Stages();
  // Polls `goal`, with faults if `hurts`, and prints what the clients saw meanwhile.
  Status RunStage(std::string_view name, bool hurts, const Goal& goal);
  Status AdvanceFaults();
  Status Grow();
  Status UpgradeNodes(int first, int last);
  Status Upgrade();
  Status BeginRandomMove();
  Status ReshapeAtRandom();
  // Waits until no shard has moved for kQuietTime, and returns where the shards lie.
  StatusOr<Placement> AwaitRest();
  Status Settle();
  Status LoseZone();
  Status Shrink();
  Status DecommissionFounders();
  Status CheckEveryNode();

  StatusOr<Value> Ask(const http::Request& request) {
    return AskAsOperator(*cluster_, random_, request);
  }
  Status Post(std::string path, std::string query) {
    return PostAsOperator(*cluster_, random_, std::move(path), std::move(query));
  }
  StatusOr<Placement> ReadPlacement();
  // Returns OK if the cluster has so many nodes, and the placer has nothing left to do.
  Status IsBalanced(int64_t nodes);
  void UpdateClientPorts();
  static Goal TimePassed(RealClock::duration time);

  const RunOptions& options_;
  std::ostream& out_;
  Random random_;
  std::unique_ptr<Cluster> cluster_;
  ClientPool pool_;
  SessionWorkload workload_{pool_, options_.seed, options_.interactive};
  // The nodes to which the clients send their requests.
  std::set<int> client_nodes_;
  bool expects_errors_ = !options_.nemeses.empty();
  NemesisDeck deck_{options_.nemeses};
  bool fault_active_ = false;
  RealClock::time_point next_fault_change_;
  std::map<std::string_view, int> injected_;
};

StatusOr<Placement> ElasticRun::ReadPlacement() {
  QR_ASSIGN_OR_RETURN(const Value shards, Ask(GetRequest("/shards")));
  Placement placement;
  for (const Value& row : shards.items()) {
    const int64_t shard = NumberIn(row, "shard");
    for (const Value& node : ItemsIn(row, "voters"))
      placement.voters[shard].push_back(node.as_int());
    placement.bytes[shard] = std::max(NumberIn(row, "bytes"), kShardBytesMin);
    placement.open_transactions += NumberIn(row, "open_transactions");
  }
  if (placement.voters.empty()) return Unavailable("/shards lists no shard");
  return placement;
}

Status ElasticRun::IsBalanced(int64_t nodes) {
  QR_ASSIGN_OR_RETURN(const Value balance, Ask(GetRequest("/balance")));
  const Value* const balanced = balance.Find("balanced");
  if (balanced != nullptr && balanced->as_bool() && NumberIn(balance, "nodes") == nodes)
    return OkStatus();
  return Unavailable("the cluster is not balanced over ", nodes, " nodes: ", balance.ToString());
}

void ElasticRun::UpdateClientPorts() {
  std::vector<uint16_t> ports;
  ports.reserve(client_nodes_.size());
  for (const int node : client_nodes_) ports.push_back(cluster_->http_port(node));
  pool_.SetPorts(std::move(ports));
}

ElasticRun::Goal ElasticRun::TimePassed(RealClock::duration time) {
  return [end = RealClock::now() + time] {
    return RealClock::now() >= end ? OkStatus() : Unavailable("the time has not passed");
  };
}

Status ElasticRun::AdvanceFaults() {
  if (options_.nemeses.empty() || RealClock::now() < next_fault_change_) return OkStatus();
  if (fault_active_) {
    QR_RETURN_IF_ERROR(cluster_->Heal());
    workload_.Note("heal");
  } else {
    const NemesisRow& fault = deck_.Draw(random_);
    ++injected_[fault.name];
    workload_.Note(std::string(fault.name));
    fault.inject(*cluster_, random_);
  }
  fault_active_ = !fault_active_;
  next_fault_change_ = RealClock::now() + milliseconds(random_.Between(300, 1500));
  return OkStatus();
}

Status ElasticRun::RunStage(std::string_view name, bool hurts, const Goal& goal) {
  const RealClock::time_point begun = RealClock::now();
  workload_.Note(std::string(name));
  next_fault_change_ = begun + milliseconds(random_.Between(100, 500));
  for (Status reached = goal(); !reached.ok(); reached = goal()) {
    if (absl::IsDataLoss(reached)) return reached;
    if (RealClock::now() > begun + options_.duration + kStageTimeout)
      return DeadlineExceeded(name, ": the stage does not end: ", Message(reached));
    QR_RETURN_IF_ERROR(cluster_->CheckAlive());
    QR_RETURN_IF_ERROR(workload_.error());
    if (hurts) QR_RETURN_IF_ERROR(AdvanceFaults());
    std::this_thread::sleep_for(kStagePoll);
  }
  if (std::exchange(fault_active_, false)) QR_RETURN_IF_ERROR(cluster_->Heal());
  const ClientStatistics seen = pool_.TakeStatistics();
  const std::chrono::duration<double> took = RealClock::now() - begun;
  out_ << absl::StrFormat("%s: %.1f s, %s", std::string(name), took.count(), seen.Summary()) << '\n'
       << std::flush;
  if (seen.errors == 0 || expects_errors_) return OkStatus();
  return DataLoss("clients saw errors without any fault:\n  ",
                  absl::StrJoin(seen.examples, "\n  "));
}

Status ElasticRun::StartFounders() {
  QR_ASSIGN_OR_RETURN(cluster_, Cluster::Create({.binary = options_.binary,
                                                 .folder = options_.folder,
                                                 .nodes = kAllNodes,
                                                 .shards = options_.shards,
                                                 .replicas = kCopies,
                                                 .joiners = kAllNodes - kFounders}));
  for (int node = 1; node <= kAllNodes; ++node) cluster_->SetBinary(node, options_.upgrade_from);
  QR_RETURN_IF_ERROR(cluster_->Heal());
  QR_RETURN_IF_ERROR(cluster_->WaitUntilReady(options_.recovery_max));
  for (int node = 1; node <= kFounders; ++node) client_nodes_.insert(node);
  UpdateClientPorts();
  SessionClient loader(pool_, Random(options_.seed, "loader"));
  for (int64_t first = 0; first < options_.quads; first += kQuadsPerLoad) {
    std::string text = "INSERT DATA { GRAPH <urn:ballast> {\n";
    for (int64_t i = first; i < std::min(options_.quads, first + kQuadsPerLoad); ++i)
      StrAppend(&text, "<urn:ballast:", i / 4, "> <urn:weighs> '", random_.Next(), "' .\n");
    QR_RETURN_IF_ERROR(loader.Update(text + "} }"));
  }
  QR_RETURN_IF_ERROR(workload_.Start());
  pool_.TakeStatistics();
  out_ << "start: " << kFounders << " nodes with " << options_.shards << " shards and "
       << options_.quads << " quads, in " << options_.folder << '\n';
  return OkStatus();
}

// The clients use a new node as soon as it is ready, as they would behind a load balancer.
Status ElasticRun::Grow() {
  for (int node = kFounders + 1; node <= kAllNodes; ++node) {
    cluster_->SetInService(node, true);
    QR_RETURN_IF_ERROR(cluster_->Start(node));
  }
  return RunStage("3 nodes become 6", true, [this] {
    for (const int node : cluster_->responsive_nodes()) {
      if (client_nodes_.contains(node)) continue;
      HttpClient client(cluster_->http_port(node));
      const auto ready = client.Send(GetRequest("/readyz"), kOperatorTimeout);
      if (ready.ok() && ready->status == 200) {
        client_nodes_.insert(node);
        UpdateClientPorts();
      } else {
        // The request is refused if the node is a member already.
        Post("/members", StrCat("add=", node, "@", cluster_->peer_address(node))).IgnoreError();
      }
    }
    if (std::ssize(client_nodes_) < kAllNodes) return Unavailable("a new node is not ready");
    return IsBalanced(kAllNodes);
  });
}

// A kill is harder on the clients than the graceful stop that an operator would use.
Status ElasticRun::UpgradeNodes(int first, int last) {
  const bool expected_errors = std::exchange(expects_errors_, true);
  for (int node = first; node <= last; ++node) {
    cluster_->Kill(node);
    cluster_->SetBinary(node, options_.binary);
    QR_RETURN_IF_ERROR(cluster_->Start(node));
    QR_RETURN_IF_ERROR(cluster_->WaitUntilReady(options_.recovery_max));
    QR_RETURN_IF_ERROR(
        RunStage(StrCat("node ", node, " is upgraded"), false, TimePassed(kBaselineTime / 2)));
  }
  expects_errors_ = expected_errors;
  return OkStatus();
}

Status ElasticRun::Upgrade() {
  QR_RETURN_IF_ERROR(UpgradeNodes(1, kFounders));
  QR_RETURN_IF_ERROR(ReshapeAtRandom());
  QR_RETURN_IF_ERROR(cluster_->WaitUntilReady(options_.recovery_max));
  QR_RETURN_IF_ERROR(UpgradeNodes(kFounders + 1, kAllNodes));
  return RunStage("the upgrade is finalized", false, [this] { return Post("/upgrade", ""); });
}

// Most of these moves put two copies into one zone, so the placer answers with moves of its own.
Status ElasticRun::BeginRandomMove() {
  QR_ASSIGN_OR_RETURN(const Placement placement, ReadPlacement());
  const auto& [shard, voters] =
      *std::next(placement.voters.begin(), random_.Between(0, std::ssize(placement.voters) - 1));
  const int64_t from = voters[random_.Below(voters.size())], to = random_.Between(1, kAllNodes);
  return Post(StrCat("/shards/", shard, "/move"), StrCat("from=", from, "&to=", to));
}

Status ElasticRun::ReshapeAtRandom() {
  RealClock::time_point next_change;
  int moves = 0, splits = 0, merges = 0;
  const Goal time_passed = TimePassed(options_.duration);
  QR_RETURN_IF_ERROR(RunStage("an operator moves, splits and merges shards", true, [&]() -> Status {
    if (RealClock::now() < next_change) return time_passed();
    if (moves > splits + merges) {
      QR_ASSIGN_OR_RETURN(const BegunCut cut, BeginRandomCut(*cluster_, random_));
      ++(cut.is_split ? splits : merges);
    } else {
      QR_RETURN_IF_ERROR(BeginRandomMove());
      ++moves;
    }
    next_change = RealClock::now() + kOperatorInterval;
    return time_passed();
  }));
  out_ << "  the operator began " << moves << " moves, " << splits << " splits and " << merges
       << " merges\n";
  return OkStatus();
}

// The clients' rate depends on the machine, and the placer rightly moves a shard when the measured
// load shifts. The quiet time therefore begins anew after a move, but only a few times.
StatusOr<Placement> ElasticRun::AwaitRest() {
  QR_ASSIGN_OR_RETURN(Placement settled, ReadPlacement());
  Goal quiet_time_passed = TimePassed(kQuietTime);
  int restarts = 0;
  bool moved = false;
  QR_RETURN_IF_ERROR(RunStage("nothing moves", false, [&]() -> Status {
    if (moved) QR_RETURN_IF_ERROR(IsBalanced(kAllNodes));
    QR_ASSIGN_OR_RETURN(Placement now, ReadPlacement());
    if (std::exchange(moved, false)) {
      settled = std::move(now);
      quiet_time_passed = TimePassed(kQuietTime);
    } else if (now.voters != settled.voters) {
      if (++restarts > kQuietRestartsMax) return DataLoss("shards keep moving after the faults");
      moved = true;
      return Unavailable("a shard has moved");
    }
    return quiet_time_passed();
  }));
  return settled;
}

Status ElasticRun::Settle() {
  QR_RETURN_IF_ERROR(
      RunStage("the placer settles", false, [this] { return IsBalanced(kAllNodes); }));
  QR_ASSIGN_OR_RETURN(const Placement settled, AwaitRest());
  const auto by_bytes = [](const auto& a, const auto& b) { return a.second < b.second; };
  const std::map<int64_t, int64_t> sizes = settled.NodeBytes();
  const auto [least, most] = std::minmax_element(sizes.begin(), sizes.end(), by_bytes);
  const int64_t shard =
      std::max_element(settled.bytes.begin(), settled.bytes.end(), by_bytes)->second;
  out_ << "  " << sizes.size() << " nodes hold " << least->second << " to " << most->second
       << " bytes, and the largest shard has " << shard << '\n';
  if (std::ssize(sizes) == kAllNodes && most->second - least->second <= 2 * shard)
    return OkStatus();
  return DataLoss("the nodes' sizes are not within two shards of each other");
}

Status ElasticRun::LoseZone() {
  const int zone = Cluster::ZoneOf(cluster_->Leader().value_or(1));
  const bool expected_errors = std::exchange(expects_errors_, true);
  for (int node = 1; node <= kAllNodes; ++node) {
    if (Cluster::ZoneOf(node) != zone) continue;
    client_nodes_.erase(node);
    UpdateClientPorts();
    cluster_->Kill(node);
  }
  QR_RETURN_IF_ERROR(RunStage("the system leader's zone is lost", false, [this] {
    return pool_.answers() >= kAnswersWithoutZone ? OkStatus() : Unavailable("too few answers");
  }));
  QR_RETURN_IF_ERROR(cluster_->Heal());
  QR_RETURN_IF_ERROR(cluster_->WaitUntilReady(options_.recovery_max));
  for (int node = 1; node <= kAllNodes; ++node) client_nodes_.insert(node);
  UpdateClientPorts();
  expects_errors_ = expected_errors;
  return RunStage("the zone is back", false, [this] { return IsBalanced(kAllNodes); });
}

// The clients use a founder until it holds no shard, and it is stopped once it has left.
Status ElasticRun::DecommissionFounders() {
  QR_ASSIGN_OR_RETURN(const Value page, Ask(GetRequest("/nodes")));
  std::map<int64_t, Value> rows;
  for (const Value& row : ItemsIn(page, "nodes")) rows[NumberIn(row, "node")] = row;
  for (int node = 1; node <= kFounders; ++node) {
    const auto row = rows.find(node);
    if (row == rows.end() || NumberIn(row->second, "replicas") == 0) client_nodes_.erase(node);
    UpdateClientPorts();
    if (row == rows.end()) {
      cluster_->SetInService(node, false);
    } else if (const Value* marked = row->second.Find("decommissioning"); !marked->as_bool()) {
      QR_RETURN_IF_ERROR(Post(StrCat("/nodes/", node, "/decommission"), ""));
    }
  }
  if (std::ssize(rows) > kAllNodes - kFounders)
    return Unavailable("founders remain: ", page.ToString());
  return IsBalanced(kAllNodes - kFounders);
}

Status ElasticRun::Shrink() {
  QR_RETURN_IF_ERROR(RunStage("6 nodes become 3", true, [this] { return DecommissionFounders(); }));
  for (int node = 1; node <= kFounders; ++node) cluster_->Kill(node);
  return RunStage("the 3 new nodes alone", false, TimePassed(kBaselineTime / 2));
}

Status ElasticRun::CheckEveryNode() {
  SessionClient reader(pool_, Random(options_.seed, "reader"));
  for (const int node : client_nodes_) {
    pool_.SetPorts({cluster_->http_port(node)});
    QR_RETURN_IF_ERROR(Annotate(workload_.CheckFinalState(reader), StrCat("at node ", node)));
    QR_ASSIGN_OR_RETURN(
        const SessionClient::Rows count,
        reader.Select("SELECT (COUNT(*) AS ?n) { GRAPH <urn:ballast> { ?s ?p ?o } }"));
    if (count != SessionClient::Rows{{StrCat(options_.quads)}})
      return DataLoss("node ", node, " does not count the ", options_.quads, " loaded quads");
  }
  const RealClock::time_point deadline = RealClock::now() + options_.recovery_max;
  for (auto now = ReadPlacement(); !now.ok() || now->open_transactions > 0; now = ReadPlacement()) {
    if (RealClock::now() > deadline) return DataLoss("transactions still hold locks");
    std::this_thread::sleep_for(kStagePoll);
  }
  out_ << "end: every node has each acknowledged update exactly once, and no lock is left\n";
  return cluster_->CheckAlive();
}

Status ElasticRun::Stages() {
  QR_RETURN_IF_ERROR(RunStage("before any move", false, TimePassed(kBaselineTime)));
  QR_RETURN_IF_ERROR(Grow());
  if (!options_.upgrade_from.empty()) QR_RETURN_IF_ERROR(Upgrade());
  QR_RETURN_IF_ERROR(ReshapeAtRandom());
  QR_RETURN_IF_ERROR(Settle());
  QR_RETURN_IF_ERROR(LoseZone());
  return Shrink();
}

Status ElasticRun::All() {
  QR_RETURN_IF_ERROR(StartFounders());
  Status status = Stages();
  // A client waits for its answer, so the nodes must run even if a stage has failed.
  status.Update(cluster_->Heal());
  status.Update(workload_.Stop());
  out_ << "faults:" << (injected_.empty() ? " none" : "");
  for (const auto& [name, count] : injected_) out_ << " " << name << " " << count;
  out_ << '\n';
  if (status.ok()) status = CheckEveryNode();
  status.Update(workload_.JudgeHistories(options_.folder, out_));
  return status;
}

}  // namespace

Status RunElastic(const RunOptions& options, std::ostream& out) {
  return ElasticRun(options, out).All();
}

}  // namespace quadraft::jepsen
