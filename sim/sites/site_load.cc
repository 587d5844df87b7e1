#include "sim/sites/site_load.h"

#include <algorithm>
#include <utility>

namespace quadraft::sim::sites {
namespace {

constexpr int64_t kSiteFaultMsMin = 20, kSiteFaultMsMax = 600;
// A round between sites takes up to about this long.
constexpr int64_t kRoundUs = 40'000;
// Half of the steps follow within a millisecond, so that updates meet each other and the rounds.
constexpr int64_t kShortPauseUs = 1000, kLongPauseUs = 60'000;
constexpr size_t kHubShardsMax = 5;
constexpr int64_t kValueMax = 2, kEditsMax = 4;

}  // namespace

SiteFaults::SiteFaults(SiteWorld* sites, Tally* tally)
    : sites_(*sites), tally_(*tally), random_(sites->world().random("sim/sites/faults")) {}

void SiteFaults::EndLater(std::function<void()> end) {
  ++lasting_;
  sites_.world().After(milliseconds(random_.Between(kSiteFaultMsMin, kSiteFaultMsMax)),
                       [this, end = std::move(end)] {
                         end();
                         --lasting_;
                       });
}

void SiteFaults::BeginAny() {
  const Site site = AnySite();
  const uint64_t kind = random_.Below(6);
  if (kind < 2)
    return Partition(site, (site + 1 + random_.Below(sites_.size() - 1)) % sites_.size());
  if (kind == 2) return Crash(site, /*all_nodes=*/random_.OneIn(3));
  for (Site cluster = 0; cluster < sites_.size(); ++cluster) {
    if (sites_.NodesOf(cluster).size() == 1 || sites_.life(cluster) == nullptr) continue;
    kind == 3 ? IsolateNode(cluster) : Reshape(cluster);
  }
}

void SiteFaults::Partition(Site one, Site other) {
  ++tally_["partition"];
  const auto change = [=, this, both = !random_.OneIn(3)](auto how) {
    sites_.ChangeLinks(one, other, how);
    if (both) sites_.ChangeLinks(other, one, how);
  };
  change(&SimNetwork::Cut);
  EndLater([change] { change(&SimNetwork::Heal); });
}

void SiteFaults::IsolateNode(Site site) {
  ++tally_["isolation"];
  const std::vector<NodeId> nodes = sites_.NodesOf(site);
  const auto change = [this, nodes, node = nodes[random_.Below(nodes.size())]](auto how) {
    for (const NodeId other : nodes) {
      if (other == node) continue;
      (sites_.world().network().*how)(node, other);
      (sites_.world().network().*how)(other, node);
    }
  };
  change(&SimNetwork::Cut);
  EndLater([change] { change(&SimNetwork::Heal); });
}

void SiteFaults::Crash(Site site, bool all_nodes) {
  const SiteLife* const life = sites_.life(site);
  std::vector<NodeId> nodes = sites_.NodesOf(site);
  if (!all_nodes) nodes = {nodes[random_.Below(nodes.size())]};
  for (const NodeId node : nodes) {
    Process& process = sites_.world().process(node);
    if (life == nullptr || !process.running()) continue;
    ++tally_["crash"];
    process.Crash(random_.OneIn(2) ? CrashKind::kPower : CrashKind::kKill);
    EndLater([this, site, life, &process] {
      if (sites_.life(site) == life) process.Start();
    });
  }
}

void SiteFaults::Reshape(Site site) {
  node::Node* const node = sites_.node(sites_.NodesOf(site).front());
  if (node == nullptr || node->shards().directory().shards.empty()) return;
  const std::vector<placement::ShardRow>& rows = node->shards().directory().shards;
  const bool splits = rows.size() == 1 || (rows.size() < kHubShardsMax && random_.OneIn(2));
  const size_t first = random_.Below(splits ? rows.size() : rows.size() - 1);
  http::Request request{"POST", StrCat("/shards/", rows[first].id, splits ? "/split" : "/merge")};
  if (!splits) request.query = StrCat("with=", rows[first + 1].id);
  ++lasting_;
  sites_.Send(site, std::move(request), [this](const http::Response&) { --lasting_; });
}

void SiteFaults::BreakRound(const Link& link) {
  ++lasting_;
  sites_.world().After(microseconds(random_.Between(0, kRoundUs)), [this, link] {
    --lasting_;
    if (random_.OneIn(3)) return Crash(random_.OneIn(2) ? link.site : link.peer, false);
    for (const NodeId one : sites_.NodesOf(link.site)) {
      for (const NodeId other : sites_.NodesOf(link.peer)) {
        if (sites_.world().network().ResetConnections(one, other) > 0) ++tally_["connection-reset"];
      }
    }
  });
}

SiteLoad::SiteLoad(SiteWorld* sites, SiteUsers* users, Tally* tally, std::vector<Link> links)
    : sites_(*sites),
      users_(*users),
      links_(std::move(links)),
      random_(sites->world().random("sim/sites/load")),
      faults_(sites, tally),
      subjects_(2 + random_.Below(5)),
      fault_one_in_(8 + random_.Below(16)) {}

void SiteLoad::Add(int64_t steps) {
  if (std::exchange(steps_, steps_ + steps) == 0 && steps > 0)
    sites_.world().After(Duration(0), [this] { Step(); });
}

void SiteLoad::Step() {
  if (random_.OneIn(fault_one_in_)) {
    faults_.BeginAny();
  } else if (random_.OneIn(5)) {
    SyncByHand();
  } else {
    Write(random_.Below(sites_.size()));
  }
  if (--steps_ == 0) return;
  const int64_t pause_max_us = random_.OneIn(2) ? kShortPauseUs : kLongPauseUs;
  sites_.world().After(microseconds(random_.Between(0, pause_max_us)), [this] { Step(); });
}

void SiteLoad::SyncByHand() {
  const Link& link = links_[random_.Below(links_.size())];
  if (sites_.life(link.site) == nullptr) return;
  ++under_way_;
  users_.BeginSync(link, [this](bool) { --under_way_; });
  if (random_.OneIn(4)) faults_.BreakRound(link);
}

void SiteLoad::Write(Site site) {
  if (sites_.life(site) == nullptr) return;
  ++under_way_;
  writing_.insert(site);
  Update update = DrawUpdate(confined_.contains(site));
  users_.BeginUpdate(site, std::move(update), random_.OneIn(5), [this, site](bool) {
    --under_way_;
    writing_.erase(writing_.find(site));
  });
}

Edit SiteLoad::DrawEdit(std::string subject) {
  using Kind = Edit::Kind;
  constexpr Kind kKinds[] = {Kind::kInsert, Kind::kInsert, Kind::kInsert,
                             Kind::kDelete, Kind::kClear,  Kind::kReplace};
  Edit edit;
  edit.graph = users_.graphs()[random_.Below(users_.graphs().size())];
  edit.fact.property = {std::move(subject), static_cast<Predicate>(random_.Below(3))};
  const bool sums = edit.fact.property.predicate == Predicate::kSum;
  edit.kind = sums && random_.OneIn(3) ? Kind::kAdd : kKinds[random_.Below(std::size(kKinds))];
  edit.fact.value = random_.Between(sums ? -kValueMax : 1, kValueMax);
  return edit;
}

Update SiteLoad::DrawUpdate(bool confined) {
  if (random_.OneIn(12)) return {Update::Kind::kOrdinary};
  if (random_.OneIn(20)) return {Update::Kind::kDropAll};
  Update update{random_.OneIn(40) ? Update::Kind::kMixed : Update::Kind::kMergeable};
  const bool drops = !confined && random_.OneIn(25);
  if (drops) update.edits.push_back({Edit::Kind::kDrop, DrawEdit("").graph});
  std::set<std::pair<std::string, Property>> written;
  for (int64_t left = random_.OneIn(2) ? !drops : random_.Between(2, kEditsMax); left > 0; --left) {
    Edit edit = DrawEdit(confined ? std::string(kConfinedSubject)
                                  : StrCat("urn:s", random_.Below(subjects_)));
    if (drops) edit.kind = Edit::Kind::kReplace;
    if (written.emplace(edit.graph, edit.fact.property).second)
      update.edits.push_back(std::move(edit));
  }
  return update;
}

}  // namespace quadraft::sim::sites
