#include "sim/explore/slips_run.h"

#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/base/mutant.h"
#include "core/base/sim_points.h"
#include "node/node.h"
#include "sim/cluster/server_set.h"
#include "sim/explore/operator_client.h"
#include "sim/workloads/client_workload.h"

namespace quadraft::sim {
namespace {

// Nodes 1 to 3 found the cluster, and node 4 joins it. Node 7 founds another cluster.
constexpr NodeId kSlipsJoiner{4}, kStranger{7};
constexpr uint64_t kSlipsFounders = 3;
constexpr Duration kSlipsTimeout = seconds(10), kSlipsPause = milliseconds(20);
// A node that must stop or be harmed would have done so within this time.
constexpr Duration kSlipShowsWithin = seconds(3);
// The syncs of a returning node take this many times as long, so that it lags for a while.
constexpr int64_t kReturningSlowness = 500;

enum class ClusterKind : uint8_t { kOneShard, kClassic, kElastic };
constexpr std::string_view kClusterKindNames[] = {"one shard", "classic", "elastic"};

std::string HttpAddressOf(NodeId node) { return StrCat("10.0.0.", node, ":8001"); }

http::Request NumbersRequest(std::string_view type, std::string text) {
  return {.method = "POST",
          .path = "/sparql",
          .headers = {{"content-type", StrCat("application/sparql-", type)},
                      {"accept", "text/csv, */*;q=0.1"}},
          .body = std::move(text)};
}

http::Request ReadNumbers() {
  return NumbersRequest("query", "SELECT ?n { ?s <urn:n> ?n } ORDER BY ?n");
}

http::Request InsertNumber(uint64_t number) {
  return NumbersRequest("update",
                        StrCat("INSERT DATA { <urn:s", number, "> <urn:n> ", number, " }"));
}

// What the operator starts a node with.
struct StartFlags {
  // The node is started with --join if this is empty.
  std::vector<NodeId> peers;
  ClusterKind kind = ClusterKind::kOneShard;
};

class SlipsRun : public RunClock {
 public:
  explicit SlipsRun(const RunOptions& options)
      : world_(options.seed, {.print_logs = options.print_logs, .print_level = options.log_level}),
        random_(world_.random("sim/slips")),
        kind_(DrawKind()),
        client_(&world_),
        description_(kClusterKindNames[static_cast<size_t>(kind_)]) {}

  RunReport Run() {
    std::vector<Status (SlipsRun::*)()> steps = {&SlipsRun::AddStranger, &SlipsRun::ChangeFlags,
                                                 &SlipsRun::RestoreOlderCopy};
    Status status = Found();
    while (status.ok() && !steps.empty()) {
      const auto step = steps.begin() + random_.Between(0, std::ssize(steps) - 1);
      status = (this->**step)();
      if (status.ok()) status = WriteAndCompare();
      steps.erase(step);
    }
    if (status.ok()) status = RequireLogins();
    return {.events = world_.events(),
            .sim_ns = world_.now_ns(),
            .hash = world_.hash(),
            .description = description_,
            .operations = StrCat("ok ", numbers_.size()),
            .violation = std::string(Message(status))};
  }

  Status RunFor(Duration duration) override {
    world_.RunFor(duration);
    for (const auto& [node, why] : stopped_) {
      if (node != outdated_) return Annotate(why, StrCat("slips: node ", node, " stopped itself"));
    }
    return OkStatus();
  }

  Status Await(Duration bound, std::string_view what,
               absl::AnyInvocable<bool()> condition) override {
    const Duration end = world_.now() + bound;
    while (!condition()) {
      if (world_.now() >= end) return Internal("progress: ", what);
      QR_RETURN_IF_ERROR(RunFor(milliseconds(1)));
    }
    return OkStatus();
  }

 private:
  ClusterKind DrawKind() { return static_cast<ClusterKind>(random_.Below(3)); }
  NodeId AnyMember() { return members_[random_.Below(members_.size())]; }
  void Note(std::string_view what) { StrAppend(&description_, "; ", what); }

  std::unique_ptr<Program> Launch(Env& env, NodeId id) {
    const StartFlags& flags = flags_[id];
    node::NodeOptions options;
    options.id = id;
    options.voters = flags.peers;
    if (!flags.peers.empty() && flags.kind != ClusterKind::kOneShard) options.shards = 3;
    if (!flags.peers.empty() && flags.kind == ClusterKind::kElastic)
      options.placement.replicas = id == kStranger ? 1 : 3;
    options.http_address = HttpAddressOf(id);
    options.peer_address = ServerSet::PeerAddress(id);
    // As in production, the cluster finalizes itself when it is founded, and so gets its id.
    options.formats_before_upgrade = replica::kWireVersionReleased;
    options.kv = store::KvOptions::Small();
    options.on_fatal = [this, id](const Status& why) { Stop(id, why); };
    for (const NodeId peer : flags.peers)
      env.network().SetAddress(peer, ServerSet::PeerAddress(peer));
    auto program = std::make_unique<ProgramOf<node::Node>>(env, std::move(options));
    if (const Status started = program->value.Start(); !started.ok()) Stop(id, started);
    return program;
  }

  void Stop(NodeId id, const Status& why) {
    stopped_[id] = why;
    world_.process(id).Crash(CrashKind::kKill);
  }

  void AddNode(NodeId id, StartFlags flags) {
    flags_[id] = std::move(flags);
    Process& process =
        world_.AddProcess(id, StrCat("n", id), [this, id](Env& env) { return Launch(env, id); });
    process.set_peer_address(ServerSet::PeerAddress(id));
    process.Start();
  }

  // Repeats the request until it succeeds. With `anywhere` the attempts go to all members in turn.
  Status Insist(NodeId node, const http::Request& request, bool anywhere = false) {
    const Duration end = world_.now() + kProgressBound;
    for (size_t attempt = 0; world_.now() < end; ++attempt) {
      if (anywhere) node = members_[attempt % members_.size()];
      QR_RETURN_IF_ERROR(client_.Send(*this, HttpAddressOf(node), request, kSlipsTimeout));
      if (client_.status() / 100 == 2) return OkStatus();
      // Such a refusal is final.
      if (client_.status() / 100 == 4 && client_.answer().find("ask again") == std::string::npos)
        break;
      QR_RETURN_IF_ERROR(RunFor(kSlipsPause));
    }
    return FailedPrecondition("progress: ", request.path, " fails: ", client_.answer());
  }

  Status AskAnyMember(const http::Request& request) { return Insist({}, request, true); }
  Status ChangeMembers(std::string query) {
    return AskAnyMember({.method = "POST", .path = "/members", .query = std::move(query)});
  }
  Status AddMember(NodeId node) {
    return ChangeMembers(StrCat("add=", node, "@", ServerSet::PeerAddress(node)));
  }
  Status AwaitReady(NodeId node) { return Insist(node, {.method = "GET", .path = "/readyz"}); }

  // The setting makes every member log something, also one that holds no shard.
  Status Write() {
    for (int64_t count = random_.Between(1, 5); count > 0; --count) {
      QR_RETURN_IF_ERROR(AskAnyMember(InsertNumber(numbers_.size())));
      numbers_.push_back(StrCat(numbers_.size()));
    }
    return AskAnyMember({.method = "PUT",
                         .path = "/settings/query-timeout",
                         .body = StrCat(100 + numbers_.size())});
  }

  Status Expect(NodeId node, const std::vector<std::string>& numbers) {
    QR_RETURN_IF_ERROR(Insist(node, ReadNumbers()));
    if (CsvRows(client_.answer()) == numbers) return OkStatus();
    return Internal("slips: wrong data: node ", node, " answers ", client_.answer());
  }

  Status WriteAndCompare() {
    QR_RETURN_IF_ERROR(Write());
    for (const NodeId node : members_) QR_RETURN_IF_ERROR(Expect(node, numbers_));
    return OkStatus();
  }

  Status Found() {
    for (uint64_t id = 1; id <= kSlipsFounders; ++id) members_.emplace_back(id);
    for (const NodeId id : members_) AddNode(id, {members_, kind_});
    AddNode(kSlipsJoiner, {{}, kind_});
    for (const NodeId id : members_) QR_RETURN_IF_ERROR(AwaitReady(id));
    QR_RETURN_IF_ERROR(AddMember(kSlipsJoiner));
    members_.push_back(kSlipsJoiner);
    QR_RETURN_IF_ERROR(AwaitReady(kSlipsJoiner));
    if (kind_ != ClusterKind::kElastic && random_.OneIn(2))
      QR_RETURN_IF_ERROR(ChangeMembers(StrCat("promote=", kSlipsJoiner)));
    return WriteAndCompare();
  }

  Status AddStranger() {
    constexpr uint64_t kOwnNumber = 1'000'000;
    AddNode(kStranger, {{kStranger}, random_.OneIn(4) ? DrawKind() : kind_});
    QR_RETURN_IF_ERROR(Insist(kStranger, InsertNumber(kOwnNumber)));
    QR_RETURN_IF_ERROR(RunFor(milliseconds(500)));
    const bool down = random_.OneIn(2);
    Note(down ? "a stranger is added while it is down" : "a stranger is added");
    Process& stranger = world_.process(kStranger);
    if (down) stranger.Crash();
    const Status added = AddMember(kStranger);
    if (down || !absl::IsFailedPrecondition(added)) QR_RETURN_IF_ERROR(added);
    if (!down && client_.answer().find("another cluster") == std::string::npos)
      return Internal("slips: a node of another cluster is not refused: ", client_.answer());
    stranger.Start();
    QR_RETURN_IF_ERROR(Write());
    QR_RETURN_IF_ERROR(RunFor(kSlipShowsWithin));
    return Expect(kStranger, {StrCat(kOwnNumber)});
  }

  Status ChangeFlags() {
    const NodeId node = random_.OneIn(2) ? kSlipsJoiner : AnyMember();
    const std::vector<NodeId> choices[] = {members_, {node}, {}};
    flags_[node].peers = choices[random_.Below(std::size(choices))];
    Note(StrCat("node ", node, " is restarted with ", flags_[node].peers.size(), " peers"));
    world_.process(node).Crash(random_.OneIn(2) ? CrashKind::kKill : CrashKind::kPower);
    world_.process(node).Start();
    return AwaitReady(node);
  }

  Status RestoreOlderCopy() {
    const NodeId node = AnyMember();
    Process& process = world_.process(node);
    const bool running = random_.OneIn(2);
    Note(StrCat("node ", node, " gets a copy that was taken while it ",
                running ? "ran" : "was down"));
    if (!running) process.Crash(CrashKind::kKill);
    const SimDisk::Image older = process.disk().TakeImage();
    process.Start();
    QR_RETURN_IF_ERROR(WriteAndCompare());
    QR_RETURN_IF_ERROR(RunFor(milliseconds(500)));
    process.Crash(CrashKind::kKill);
    const SimDisk::Image newest = process.disk().TakeImage();
    QR_RETURN_IF_ERROR(RunFor(milliseconds(random_.Between(0, 2000))));
    process.disk().Restore(older);
    outdated_ = node;
    for (int start = 0; start < 2; ++start) {
      process.Start();
      QR_RETURN_IF_ERROR(RunFor(kSlipShowsWithin));
      const Status why = std::exchange(stopped_, {})[node];
      if (!absl::IsDataLoss(why) || Message(why).find("older copy") == std::string::npos)
        return Internal("slips: an older copy is not refused: node ", node, ": ", ToString(why));
    }
    // The operator finds the right folder again.
    outdated_ = NodeId{};
    process.disk().Restore(newest);
    process.Start();
    return AwaitReady(node);
  }

  Status RequireLogins() {
    const NodeId node = AnyMember();
    Note(StrCat("logins are turned on while node ", node, " is down"));
    QR_RETURN_IF_ERROR(AskAnyMember({.method = "PUT",
                                     .path = "/users/root",
                                     .body = R"({"role":"admin","password":"correct horse"})"}));
    QR_RETURN_IF_ERROR(RunFor(seconds(1)));
    Process& process = world_.process(node);
    process.Crash(CrashKind::kKill);
    QR_RETURN_IF_ERROR(RunFor(seconds(1)));
    QR_RETURN_IF_ERROR(
        AskAnyMember({.method = "PUT", .path = "/settings/auth", .body = "required"}));
    process.Start();
    QR_RETURN_IF_ERROR(RunFor(milliseconds(1)));
    process.disk().set_slowness(kReturningSlowness);
    const http::Request request = random_.OneIn(4) ? InsertNumber(0) : ReadNumbers();
    const Status served = Insist(node, request);
    if (served.ok()) return Internal("rights: a returning node serves a request without a login");
    return client_.status() == 401 || client_.status() == 403 ? OkStatus() : served;
  }

  // The nodes use these two, so they outlive the world.
  std::map<NodeId, StartFlags> flags_;
  std::map<NodeId, Status> stopped_;
  World world_;
  Random& random_;
  const ClusterKind kind_;
  OperatorClient client_;
  std::string description_;
  std::vector<NodeId> members_;
  // The acknowledged numbers, as a query returns them.
  std::vector<std::string> numbers_;
  // This node runs on an older copy, and may stop.
  NodeId outdated_;
};

}  // namespace

RunReport RunSlipsScenario(const RunOptions& options) {
  SetActiveMutants(options.mutants);
  ResetSimPoints(nullptr);
  return SlipsRun(options).Run();
}

}  // namespace quadraft::sim
