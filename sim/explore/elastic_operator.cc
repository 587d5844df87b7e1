#include "sim/explore/elastic_operator.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/str_join.h"
#include "core/base/task.h"
#include "net/http/client.h"

namespace quadraft::sim {
namespace {

constexpr NodeId kElasticOperatorId{2002};
constexpr Duration kOperatorInterval = milliseconds(50), kOperatorTimeout = seconds(1);
// So many servers stay, so that the system group can lose one.
constexpr size_t kServersMin = 3;

http::Request RequestOf(std::string method, std::string path, std::string query = {}) {
  return {.method = std::move(method), .path = std::move(path), .query = std::move(query)};
}

std::string ListOf(const std::vector<NodeId>& nodes) {
  return absl::StrJoin(nodes, " ", [](std::string* out, NodeId node) { StrAppend(out, node); });
}

}  // namespace

// Each request has a connection of its own, so that none waits for another.
class ElasticOperator::Client : public Program {
 public:
  Client(Env& env, ElasticOperator* owner) : env_(env), owner_(*owner) {}

  void Send(std::string address, http::Request request, std::function<void()> done) {
    tasks_.Spawn(Exchange(std::move(address), std::move(request), std::move(done)));
  }

 private:
  Task<void> Exchange(std::string address, http::Request request, std::function<void()> done) {
    const std::vector<std::string>& logins = owner_.options_.authorizations;
    const size_t login = owner_.authorization_;
    if (!logins.empty()) request.headers.emplace_back("authorization", logins[login]);
    const std::string what = StrCat(request.method, " ", request.path, "?", request.query);
    http::HttpClient client(env_, std::move(address), http::ClientOptions{});
    auto send = [&](auto answered) {
      http::SendOptions options;
      options.timeout = kOperatorTimeout;
      client.Send(std::move(request), std::move(options), std::move(answered));
    };
    const auto response = co_await Callback<StatusOr<http::Response>>(std::move(send));
    if (!response.ok() || response->status != 200) {
      owner_.last_refusal_ =
          StrCat(what, ": ", response.ok() ? response->body : Message(response.status()));
      env_.Log(LogLevel::kInfo, owner_.last_refusal_);
    }
    if (response.ok() && response->status == 401 && !logins.empty())
      owner_.authorization_ = (login + 1) % logins.size();
    done();
  }

  Env& env_;
  ElasticOperator& owner_;
  TaskScope tasks_;
};

ElasticOperator::ElasticOperator(World* world, Cluster* cluster, Options options)
    : world_(*world),
      cluster_(*cluster),
      options_(std::move(options)),
      random_(world->random("sim/elastic-operator")),
      process_(world->AddProcess(kElasticOperatorId, "elastic-operator", [this](Env& env) {
        return std::make_unique<Client>(env, this);
      })) {}

ElasticOperator::~ElasticOperator() { process_.Crash(CrashKind::kKill); }

void ElasticOperator::Start() {
  process_.Start();
  TickLater();
}

void ElasticOperator::Ask(NodeId to, http::Request request, std::function<void()> done) {
  world_.Schedule(Duration(0), EventKind::kPost, world_.index_of(kElasticOperatorId), 0,
                  [this, to, request = std::move(request), done = std::move(done)]() mutable {
                    static_cast<Client*>(process_.program())
                        ->Send(cluster_.address(to), std::move(request), std::move(done));
                  });
}

NodeId ElasticOperator::AnyServer() {
  const NodeId leader = cluster_.Leader();
  if (leader != NodeId{} && random_.OneIn(2)) return leader;
  return cluster_.ids()[random_.Below(cluster_.ids().size())];
}

const placement::Directory& ElasticOperator::directory() {
  for (const NodeId id : cluster_.ids()) {
    node::Node* const node = cluster_.node(id);
    if (node == nullptr || !node->shards().elastic()) continue;
    if (node->state().applied_index() <= directory_index_) continue;
    directory_index_ = node->state().applied_index();
    directory_ = node->shards().directory();
  }
  return directory_;
}

ShardPlace ElasticOperator::Find(size_t shard) {
  const placement::ShardRow& row = directory().shards[shard];
  ShardPlace place{
      .leader = cluster_.Leader(row.group), .voters = row.voters, .moving = row.move.has_value()};
  for (const auto& [id, node] : directory_.nodes) {
    if (node.locality.weight > 0 && !node.decommissioning && !row.NeedsReplicaOn(id))
      place.targets.push_back(id);
  }
  return place;
}

bool ElasticOperator::HasReplica(NodeId node, size_t shard) {
  return cluster_.RaftOf(node, directory_.shards[shard].group) != nullptr;
}

uint64_t ElasticOperator::StepOf(NodeId id) {
  node::Node* const node = cluster_.node(id);
  if (node == nullptr) return 0;
  const replica::ReplicaHost& replicas = node->replicas();
  uint64_t step = node->state().records().summary().digest.low;
  const auto add = [&step](uint64_t number) { step = step * 1'000'003 + number; };
  for (const GroupId group : replicas.groups()) {
    const raft::Raft& raft = replicas.raft(group);
    add(group.value());
    add(raft.configuration_index().value());
    add(uint64_t{raft.configuration_index() <= raft.commit()});
    add(uint64_t{replicas.applied_index(group) == LogIndex{}});
    if (group == meta::MetaData::kMetaGroup) add(raft.log().last_index().value());
  }
  const raft::Log& log = replicas.raft(node::kSystemGroup).log();
  if (log.size() > 0) {
    const raft::Entry& last = log.at(log.last_index());
    if (last.payload != nullptr && txn::IsRecordChanges(*last.payload)) add(last.index.value());
  }
  return step | 1;
}

void ElasticOperator::Move(size_t shard, NodeId from, NodeId to) {
  Ask(AnyServer(), RequestOf("POST", StrCat("/shards/", directory_.shards[shard].id, "/move"),
                             StrCat("from=", from, "&to=", to)));
}

void ElasticOperator::CancelMove(size_t shard) {
  const std::optional<placement::Move>& move = directory_.shards[shard].move;
  if (move) Ask(AnyServer(), RequestOf("DELETE", StrCat("/balance/moves/", move->id)));
}

void ElasticOperator::Admit(NodeId node) {
  joining_.insert(node);
  cluster_.servers().Add(node);
  cluster_.process(node).Start();
  options_.servers_changed();
}

NodeId ElasticOperator::Join() {
  if (CountShards() == 0 || joins_ == options_.joins_max) return {};
  const NodeId node = cluster_.servers().TakeSpare();
  if (node == NodeId{}) return {};
  ++joins_;
  Admit(node);
  return node;
}

size_t ElasticOperator::CountHolders() const {
  return static_cast<size_t>(std::ranges::count_if(cluster_.Intact(), [this](NodeId node) {
    return !leaving_.contains(node) && cluster_.LocalityOf(node).weight > 0;
  }));
}

NodeId ElasticOperator::Decommission(Random& random) {
  const NodeId node = cluster_.ids()[random.Below(cluster_.ids().size())];
  if (CountShards() == 0 || joining_.contains(node) || !leaving_.insert(node).second) return {};
  const bool enough = CountHolders() >= cluster_.elastic_options().replicas &&
                      cluster_.ids().size() >= leaving_.size() + kServersMin;
  if (!enough) leaving_.erase(node);
  return enough ? node : NodeId{};
}

bool ElasticOperator::Replace(NodeId lost, NodeId spare) {
  const bool known = std::ranges::binary_search(cluster_.ids(), spare) || gone_.contains(spare);
  if (!known) Admit(spare);
  if (!gone_.contains(lost)) leaving_.insert(lost);
  return gone_.contains(lost) && !joining_.contains(spare) && !leaving_.contains(spare);
}

void ElasticOperator::TickLater() {
  world_.After(kOperatorInterval, [this] {
    if (!cluster_.elastic()) return;
    Tick();
    TickLater();
  });
}

void ElasticOperator::Tick() {
  FollowMembers();
  // A disk may have broken since a decommission began.
  for (const NodeId node : cluster_.Intact()) {
    if (CountHolders() < cluster_.elastic_options().replicas) leaving_.erase(node);
  }
  if (!asking_) AskForNextChange();
}

void ElasticOperator::FollowMembers() {
  const raft::Raft* const leader = cluster_.RaftOf(cluster_.Leader(), node::kSystemGroup);
  if (CountShards() == 0 || leader == nullptr) return;
  const LogIndex index = leader->configuration_index();
  if (index > leader->commit() || index < members_index_) return;
  members_index_ = index;
  members_ = leader->configuration();
  std::erase_if(joining_, [this](NodeId node) {
    return members_.IsMember(node) && directory_.nodes.contains(node);
  });
  for (const NodeId node : std::vector(cluster_.ids())) {
    if (members_.IsMember(node) || joining_.contains(node)) continue;
    leaving_.erase(node);
    gone_.insert(node);
    cluster_.servers().Remove(node);
    cluster_.process(node).Retire();
    cluster_.process(node).Crash(CrashKind::kKill);
    options_.servers_changed();
  }
}

// A request that came late may have undone an earlier one, so all nodes are compared each time.
void ElasticOperator::AskForNextChange() {
  const auto ask = [this](NodeId to, http::Request request) {
    asking_ = true;
    Ask(to, std::move(request), [this] { asking_ = false; });
  };
  const ElasticOptions& elastic = cluster_.elastic_options();
  if (CountShards() == 0) {
    if (elastic.grows && world_.now() >= options_.grow_at)
      ask(AnyServer(), RequestOf("POST", "/cluster/grow", StrCat("replicas=", elastic.replicas)));
    return;
  }
  const NodeId leader = cluster_.Leader();
  if (leader == NodeId{}) return;
  for (const NodeId node : joining_) {
    if (!members_.IsMember(node))
      return ask(leader, RequestOf("POST", "/members",
                                   StrCat("add=", node, "@", ServerSet::PeerAddress(node))));
  }
  for (const auto& [node, row] : directory_.nodes) {
    const bool leaves = leaving_.contains(node) || gone_.contains(node);
    if (row.decommissioning == leaves) continue;
    return ask(AnyServer(),
               RequestOf(leaves ? "POST" : "DELETE", StrCat("/nodes/", node, "/decommission")));
  }
}

bool ElasticOperator::Done() {
  FollowMembers();
  const auto stays = [this](const auto& entry) {
    return !entry.second.decommissioning && !gone_.contains(entry.first);
  };
  return CountShards() > 0 && joining_.empty() && leaving_.empty() && !asking_ &&
         std::ranges::all_of(directory_.nodes, stays);
}

Status ElasticOperator::Finish(RunClock& clock) {
  Status done = clock.Await(kProgressBound,
                            "the cluster does not grow, or a node does not join or leave", [this] {
                              for (const NodeId node : cluster_.ids()) {
                                cluster_.process(node).Resume();
                                cluster_.process(node).Start();
                              }
                              return Done();
                            });
  if (done.ok() || !Message(done).starts_with("progress")) return done;
  return Internal(Message(done), ". The last refusal was ", last_refusal_);
}

std::string ElasticOperator::Describe() {
  std::string out = StrCat("system group ", raft::Describe(members_), "\n");
  for (const placement::ShardRow& row : directory().shards) {
    StrAppend(&out, "shard ", row.id, " group ", row.group, " voters ", ListOf(row.voters),
              " learners ", ListOf(row.learners), " at ", row.configuration_index);
    if (row.move) {
      StrAppend(&out, " move ", row.move->id, " from ", row.move->from, " to ", row.move->to,
                row.move->cancelled ? " cancelled" : "");
    }
    out += "\n";
    for (const NodeId id : cluster_.ids()) {
      const raft::Raft* const raft = cluster_.RaftOf(id, row.group);
      if (raft == nullptr) continue;
      StrAppend(&out, "  n", id, " ", raft::RoleName(raft->role()), " term ", raft->term(),
                " commit ", raft->commit(), " applied ",
                cluster_.node(id)->replicas().applied_index(row.group), " log ",
                raft->log().snapshot_index(), "+", raft->log().size(), " voters ",
                ListOf(raft->configuration().voters()), " at ", raft->configuration_index(), "\n");
    }
  }
  return out;
}

}  // namespace quadraft::sim
