#include "sim/sites/site_world.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <optional>
#include <utility>

#include "net/http/client.h"
#include "sim/checkers/replica_checker.h"
#include "sim/cluster/server_set.h"

namespace quadraft::sim::sites {
namespace {

// The machines of site k have the numbers from k * kMachinesPerSite + 1 on.
constexpr uint64_t kMachinesPerSite = 10;
constexpr NodeId kSitesClientId{1000};
constexpr uint32_t kHubReplicas = 3;
// Connections that were on their way to the old life are refused within this time.
constexpr Duration kBetweenLives = milliseconds(20);

std::string HttpAddressOfMachine(NodeId machine) { return StrCat("10.0.0.", machine, ":8001"); }

bool IsNodeAtRest(node::Node& node) {
  const replica::ReplicaHost& replicas = node.replicas();
  for (const GroupId group : replicas.groups()) {
    if (replicas.raft(group).leader() == NodeId{} ||
        replicas.applied_index(group) != replicas.last_index(group))
      return false;
  }
  for (const node::Shards::Part& part : node.shards().all()) {
    if (part.shard->is_local() && part.shard->state().transactions().has_prepared()) return false;
  }
  return std::ranges::none_of(node.shards().directory().shards,
                              [](const auto& row) { return row.move || row.cut; });
}

}  // namespace

// Each request has a connection of its own.
class SiteWorld::Client {
 public:
  explicit Client(Env& env) : env_(env) {}
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;
  ~Client() { ending_ = true; }

  void Send(std::string address, http::Request request, Done done) {
    const uint64_t number = next_++;
    auto answered = [this, number, done = std::move(done)](StatusOr<http::Response> response) {
      if (ending_) return;
      if (!response.ok()) response = http::Response{0, {}, Message(response.status())};
      done(*response);
      connections_.erase(number);
    };
    connections_[number] =
        std::make_unique<http::HttpClient>(env_, std::move(address), http::ClientOptions{});
    connections_[number]->Send(std::move(request), {.timeout = kAnswerBound}, std::move(answered));
  }

 private:
  Env& env_;
  bool ending_ = false;
  uint64_t next_ = 0;
  std::map<uint64_t, std::unique_ptr<http::HttpClient>> connections_;
};

SiteWorld::SiteWorld(uint64_t seed, std::vector<SiteShape> shapes, const WorldOptions& options)
    : shapes_(std::move(shapes)),
      present_(shapes_.size()),
      world_(seed, options),
      random_(world_.random("sim/sites/client")) {
  for (Site site = 0; site < size(); ++site) {
    QR_CHECK(shapes_[site].nodes < kMachinesPerSite);
    for (const NodeId id : NodesOf(site)) {
      Process& process = world_.AddProcess(
          id, StrCat("n", id), [this, site, id](Env& env) { return Launch(env, site, id); });
      process.set_peer_address(ServerSet::PeerAddress(id));
      process.SetWallOffset(shapes_[site].clock_offset);
    }
  }
  Process& client =
      world_.AddProcess(kSitesClientId, "client", [](Env&) { return std::make_unique<Program>(); });
  client.Start();
  world_.RunFor(Duration(1));
  client_ = std::make_shared<Client>(*client.env());
  world_.AddHook([this](const EventRecord& event) { AfterEvent(event); });
}

std::vector<NodeId> SiteWorld::NodesOf(Site site) const {
  std::vector<NodeId> nodes;
  for (uint64_t i = 1; i <= shapes_[site].nodes; ++i)
    nodes.emplace_back(site * kMachinesPerSite + i);
  return nodes;
}

node::Node* SiteWorld::node(NodeId id) {
  auto* const program = static_cast<ProgramOf<node::Node>*>(world_.process(id).program());
  return program != nullptr && program->value.started() ? &program->value : nullptr;
}

std::string SiteWorld::UrlOf(Site site, Site from) const {
  const std::vector<NodeId> nodes = NodesOf(site);
  return StrCat("http://", HttpAddressOfMachine(nodes[from % nodes.size()]));
}

const SiteLife* SiteWorld::life(Site site) const {
  return present_[site] != nullptr && present_[site]->begun ? present_[site] : nullptr;
}

std::unique_ptr<Program> SiteWorld::Launch(Env& env, Site site, NodeId id) {
  const SiteShape& shape = shapes_[site];
  node::NodeOptions options;
  options.id = shape.nodes == 1 ? kLoneNodeId : id;
  options.voters = shape.nodes == 1 ? std::vector{kLoneNodeId} : NodesOf(site);
  // A folder that was restored or copied has its own number of shards.
  if (shape.nodes > 1 || (shape.shards > 1 && present_[site]->descent == Descent::kEmpty))
    options.shards = shape.shards;
  if (shape.nodes > 1) options.placement.replicas = kHubReplicas;
  options.http_address = HttpAddressOfMachine(id);
  options.peer_address = ServerSet::PeerAddress(options.id);
  options.kv = store::KvOptions::Small();
  options.on_fatal = [this, id](const Status& why) {
    Fail(Annotate(why, StrCat("node ", id, " stopped itself")));
  };
  if (shape.configure != nullptr) shape.configure(&options);
  for (const NodeId peer : NodesOf(site))
    env.network().SetAddress(peer, ServerSet::PeerAddress(peer));
  auto program = std::make_unique<ProgramOf<node::Node>>(env, std::move(options));
  Fail(Annotate(program->value.Start(), StrCat("node ", id, " does not start")));
  return program;
}

ShardHistory::RaftOf SiteWorld::Rafts() {
  return [this](NodeId id, GroupId group) -> const raft::Raft* {
    node::Node* const server = node(id);
    if (server == nullptr || server->replicas().waiting()) return nullptr;
    return server->replicas().HasGroup(group) ? &server->replicas().raft(group) : nullptr;
  };
}

void SiteWorld::AfterEvent(const EventRecord& event) {
  const Site site = event.node.value() / kMachinesPerSite;
  if (site < size() && present_[site] != nullptr && present_[site]->history != nullptr)
    Fail(present_[site]->history->AfterEvent(event));
}

SiteLife& SiteWorld::AddLife(Site site, Descent descent, const LifeMoment& origin) {
  const auto since_start = world_.now() - shapes_[site].clock_offset;
  const int64_t now_us = world_.process(kSitesClientId).env()->WallNow().unix_us;
  auto life = std::make_unique<SiteLife>();
  life->label = StrCat("site ", site, " in life ", lives_.size());
  life->wall_start_us = now_us - std::chrono::floor<std::chrono::microseconds>(since_start).count();
  life->descent = descent;
  life->origin = origin;
  return *(present_[site] = lives_.emplace_back(std::move(life)).get());
}

void SiteWorld::GiveUp(Site site) {
  if (present_[site] == nullptr) return;
  // A start that is under way must not outlast the life.
  world_.RunFor(Duration(0));
  for (const NodeId id : NodesOf(site)) world_.process(id).Crash(CrashKind::kPower);
  present_[site] = nullptr;
  world_.RunFor(kBetweenLives);
}

Status SiteWorld::Found(Site site, const LifeMoment& origin) {
  GiveUp(site);
  const bool restores = origin.life != nullptr, elastic = shapes_[site].nodes > 1;
  SiteLife& life = AddLife(site, restores ? Descent::kRestored : Descent::kEmpty, origin);
  std::vector<GroupId> groups = {node::kSystemGroup};
  // The second group of a classic cluster is its meta group.
  for (uint64_t i = 1; !elastic && i < shapes_[site].shards; ++i) groups.emplace_back(i + 2);
  life.history = std::make_unique<ShardHistory>(Rafts(), groups);
  for (const NodeId id : NodesOf(site)) {
    world_.process(id).disk().Wipe();
    world_.process(id).Start();
  }
  QR_RETURN_IF_ERROR(Await("a site is not founded", [&] {
    return IsAtRest(site) && node(NodesOf(site).back())->shards().elastic() == elastic;
  }));
  if (!restores) life.Begin(world_);
  return OkStatus();
}

Status SiteWorld::StartFrom(Site site, const SiteFolder& folder, Descent descent) {
  GiveUp(site);
  SiteLife& life = AddLife(site, descent, folder.moment);
  const NodeId id = NodesOf(site).front();
  world_.process(id).disk().Restore(folder.image);
  // The history can only begin at rest, and must not miss a round.
  ChangeAllLinks(site, &SimNetwork::Cut);
  world_.process(id).Start();
  QR_RETURN_IF_ERROR(Await("a site does not start", [&] { return IsAtRest(site); }));
  ChangeAllLinks(site, &SimNetwork::Heal);
  node::Shards& shards = node(id)->shards();
  std::vector<GroupId> groups;
  groups.reserve(shards.size());
  for (size_t i = 0; i < shards.size(); ++i) groups.push_back(shards[i].group());
  life.history = std::make_unique<ShardHistory>(Rafts(), groups);
  oracle::Dataset internal;
  QR_ASSIGN_OR_RETURN(oracle::Dataset data, ReadDataset(*node(id), &internal));
  for (const rdf::Quad& quad : internal.Quads()) data.Insert(quad);
  life.history->Succeed(*life.history, std::move(data));
  for (size_t i = 0; i < shards.size(); ++i)
    life.history->StartAfter(i, shards[i].state().applied_index(),
                             shards[i].state().transactions());
  life.Begin(world_);
  return OkStatus();
}

StatusOr<SiteFolder> SiteWorld::CopyFolder(Site site) {
  QR_RETURN_IF_ERROR(Await("a site does not come to rest", [&] { return IsAtRest(site); }));
  return SiteFolder{world_.process(NodesOf(site).front()).disk().TakeImage(),
                    {.life = life(site), .time = world_.now()}};
}

bool SiteWorld::IsAtRest(Site site) {
  return std::ranges::all_of(
      NodesOf(site), [this](NodeId id) { return node(id) != nullptr && IsNodeAtRest(*node(id)); });
}

void SiteWorld::ChangeLinks(Site from, Site to, void (SimNetwork::*change)(NodeId, NodeId)) {
  for (const NodeId one : NodesOf(from)) {
    for (const NodeId other : NodesOf(to)) (world_.network().*change)(one, other);
  }
}

void SiteWorld::ChangeAllLinks(Site site, void (SimNetwork::*change)(NodeId, NodeId)) {
  for (Site other = 0; other < size(); ++other) {
    if (other == site) continue;
    ChangeLinks(site, other, change);
    ChangeLinks(other, site, change);
  }
}

void SiteWorld::Send(Site site, http::Request request, Done done) {
  const std::vector<NodeId> nodes = NodesOf(site);
  client_->Send(HttpAddressOfMachine(nodes[random_.Below(nodes.size())]), std::move(request),
                std::move(done));
}

StatusOr<http::Response> SiteWorld::Call(Site site, http::Request request) {
  const auto answer = std::make_shared<std::optional<http::Response>>();
  Send(site, std::move(request), [answer](const http::Response& response) { *answer = response; });
  QR_RETURN_IF_ERROR(Await("a request has no end", [&answer] { return answer->has_value(); }));
  return answer->value_or(http::Response());
}

StatusOr<http::Response> SiteWorld::Insist(
    Site site, const http::Request& request,
    const std::function<bool(const http::Response&)>& accepts) {
  const Duration end = world_.now() + kInsistBound;
  while (true) {
    QR_ASSIGN_OR_RETURN(http::Response response, Call(site, request));
    if (response.status / 100 == 2 && (accepts == nullptr || accepts(response))) return response;
    if (world_.now() >= end || response.status == 400) {
      return Internal("progress: ", request.path, " fails: site ", site, " answers ",
                      response.status, " ", response.body);
    }
    QR_RETURN_IF_ERROR(RunFor(kRetryPause));
  }
}

Status SiteWorld::RunFor(Duration duration) {
  world_.RunFor(duration);
  return violation_;
}

Status SiteWorld::Await(std::string_view what, const std::function<bool()>& condition) {
  const Duration end = world_.now() + kInsistBound;
  while (!condition()) {
    if (world_.now() >= end) return Internal("progress: ", what);
    QR_RETURN_IF_ERROR(RunFor(milliseconds(1)));
  }
  return violation_;
}

}  // namespace quadraft::sim::sites
