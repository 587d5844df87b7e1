// Several sites of real nodes in one simulated world, with one client that reaches all of them.
//
//   SiteWorld sites(/*seed=*/1, {{.nodes = 3, .shards = 2}, {}, {}});
//   QR_RETURN_IF_ERROR(sites.Found(0));
//   QR_ASSIGN_OR_RETURN(const http::Response page, sites.Insist(0, {"GET", "/merges"}));
//
// A site is a set of machines with fixed addresses. It has one life (site_life.h) at a time.
#ifndef QUADRAFT_SIM_SITES_SITE_WORLD_H_
#define QUADRAFT_SIM_SITES_SITE_WORLD_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "core/http/message.h"
#include "node/node.h"
#include "sim/sites/site_life.h"
#include "sim/world/world.h"

namespace quadraft::sim::sites {

// The position of a site among the shapes.
using Site = size_t;

struct SiteShape {
  // A site with several nodes is an elastic cluster.
  uint64_t nodes = 1;
  // This counts when the site is founded. A lone node with several has classic shards.
  uint32_t shards = 1;
  Duration clock_offset{0};
  // This has the last word on the options of each node.
  std::function<void(node::NodeOptions*)> configure = nullptr;
};

// A copy of a lone node's folder.
struct SiteFolder {
  SimDisk::Image image;
  LifeMoment moment;
};

class SiteWorld {
 public:
  // A round may wait for several timeouts of the product, of up to 30 seconds each.
  static constexpr Duration kAnswerBound = seconds(150), kInsistBound = seconds(300);
  static constexpr Duration kRetryPause = milliseconds(200);
  // Every lone node has this id, so its folder runs on any machine. No machine has that number.
  static constexpr NodeId kLoneNodeId{999};

  SiteWorld(uint64_t seed, std::vector<SiteShape> shapes, const WorldOptions& options = {});

  World& world() { return world_; }
  size_t size() const { return shapes_.size(); }
  std::vector<NodeId> NodesOf(Site site) const;
  // Returns null while the node is down.
  node::Node* node(NodeId id);
  // Returns the URL at which the site `from` reaches `site`.
  std::string UrlOf(Site site, Site from) const;
  const SiteLives& lives() const { return lives_; }
  // Returns null unless the site has a life that has begun.
  const SiteLife* life(Site site) const;

  // Each of these three ends the site's life, if it has one. The first starts an empty cluster.
  // With an `origin` the caller restores that backup into it, and then calls Begin.
  Status Found(Site site, const LifeMoment& origin = {});
  Status StartFrom(Site site, const SiteFolder& folder, Descent descent);
  void GiveUp(Site site);
  void Begin(Site site) { present_[site]->Begin(world_); }
  // Waits until the lone node is at rest, so that its disk has exactly the committed transactions.
  StatusOr<SiteFolder> CopyFolder(Site site);

  // Returns true if all nodes run and have applied their logs, and no lock, move or cut is left.
  bool IsAtRest(Site site);
  // Cuts or heals the links from the nodes of one site to those of another.
  void ChangeLinks(Site from, Site to, void (SimNetwork::*change)(NodeId, NodeId));

  // A response has the status zero if none came, and its body then says why.
  using Done = std::function<void(const http::Response&)>;
  // These three ask a drawn node. Insist repeats the request until `accepts` is true for a response
  // with a status of 2xx.
  void Send(Site site, http::Request request, Done done);
  StatusOr<http::Response> Call(Site site, http::Request request);
  StatusOr<http::Response> Insist(Site site, const http::Request& request,
                                  const std::function<bool(const http::Response&)>& accepts = {});

  // Both let time pass, and return the first violation that Fail has got.
  Status RunFor(Duration duration);
  Status Await(std::string_view what, const std::function<bool()>& condition);
  void Fail(const Status& violation) { violation_.Update(violation); }

 private:
  std::unique_ptr<Program> Launch(Env& env, Site site, NodeId id);
  SiteLife& AddLife(Site site, Descent descent, const LifeMoment& origin);
  ShardHistory::RaftOf Rafts();
  void AfterEvent(const EventRecord& event);
  void ChangeAllLinks(Site site, void (SimNetwork::*change)(NodeId, NodeId));

  // The nodes and the client use these, so they outlive the world.
  const std::vector<SiteShape> shapes_;
  SiteLives lives_;
  std::vector<SiteLife*> present_;
  Status violation_;
  World world_;
  Random& random_;
  // It uses a process of the world, and so must end first.
  class Client;
  std::shared_ptr<Client> client_;
};

}  // namespace quadraft::sim::sites

#endif  // QUADRAFT_SIM_SITES_SITE_WORLD_H_
