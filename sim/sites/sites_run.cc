#include "sim/sites/sites_run.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/mutant.h"
#include "core/base/sim_points.h"
#include "core/shard/testing.h"
#include "sim/sites/site_backups.h"
#include "sim/sites/site_load.h"

namespace quadraft::sim {
namespace sites {
namespace {

// The cluster and three lone nodes are the members. The spare machine runs clones.
constexpr Site kHub = 0, kMembers = 4, kSpare = 4;
constexpr int64_t kClockOffsetMsMax = 2000;
// A site with a short history keeps the versions of one second, or of this many entries.
constexpr uint64_t kShortRetention = 48;
// Twins that sync with one peer in turn are noticed within this many turns.
constexpr int kTwinTurnsMax = 4;
constexpr int kLastMeetingsMax = 5;
constexpr std::string_view kSmallBatches = "small-merge-batch";

std::vector<SiteShape> DrawShapes(Random random) {
  std::vector<SiteShape> shapes(kMembers + 1);
  for (SiteShape& shape : shapes) {
    shape.shards = random.OneIn(6) ? 2 : 1;
    if (random.OneIn(2))
      shape.clock_offset = milliseconds(random.Between(-kClockOffsetMsMax, kClockOffsetMsMax));
    const bool forgets = random.OneIn(4);
    const size_t partitioner = random.OneIn(3) ? random.Below(kPartitionerKinds) : 0;
    shape.configure = [forgets, partitioner](node::NodeOptions* options) {
      if (options->placement.replicas > 0)
        options->placement.partitioner = ExamplePartitioner(partitioner);
      if (!forgets) return;
      options->settings["history"] = {{"1"}, "--history"};
      options->state.retention = options->state.retention_of_few = kShortRetention;
    };
  }
  shapes[kHub].nodes = random.OneIn(4) ? 4 : 3;
  shapes[kHub].shards = static_cast<uint32_t>(random.Between(1, 3));
  return shapes;
}

// The first links form a chain or a star, in which each site joins an earlier one. One more link
// may close a cycle.
std::vector<Link> DrawLinks(Random random) {
  std::vector<Site> order;
  for (Site site = 0; site < kMembers; ++site)
    order.insert(order.begin() + random.Between(0, std::ssize(order)), site);
  const bool star = random.OneIn(2);
  std::vector<Link> links;
  for (size_t i = 1; i < order.size(); ++i) links.push_back({order[i], order[star ? 0 : i - 1]});
  if (random.OneIn(2)) links.push_back({order[1], order.back(), 0, random.OneIn(2)});
  for (Link& link : links) {
    if (random.OneIn(3)) link.every_ms = random.Between(300, 3000);
  }
  return links;
}

std::vector<std::string> DrawGraphs(Random random) {
  std::vector<std::string> graphs = {"urn:quadraft:merge:a"};
  if (random.OneIn(4)) graphs.emplace_back("urn:quadraft:merge:b");
  return graphs;
}

class SitesRun {
 public:
  explicit SitesRun(const RunOptions& options)
      : sites_(options.seed, DrawShapes(Random(options.seed, "sim/sites/shapes")),
               {.print_logs = options.print_logs, .print_level = options.log_level}),
        random_(sites_.world().random("sim/sites/run")),
        links_(DrawLinks(Random(options.seed, "sim/sites/links"))),
        users_(&sites_, DrawGraphs(Random(options.seed, "sim/sites/graphs"))),
        load_(&sites_, &users_, &tally_, links_),
        small_batches_(random_.OneIn(2)) {}
  SitesRun(const SitesRun&) = delete;
  SitesRun& operator=(const SitesRun&) = delete;
  ~SitesRun() { ResetSimPoints(nullptr); }

  RunReport Run() {
    Status status = Found();
    for (int64_t left = random_.Between(1, 2); status.ok() && left > 0; --left)
      status = Intervene();
    if (status.ok()) status = Converge();
    // A wrong transaction explains more than the lack of progress that it has caused.
    if (Status checked = status.ok() ? status : users_.Check(!small_batches_); !checked.ok())
      status = std::move(checked);
    return Report(status);
  }

 private:
  RunReport Report(const Status& status) {
    size_t outcomes[3] = {};
    for (const Update& update : users_.updates()) ++outcomes[static_cast<size_t>(update.outcome)];
    const World& world = sites_.world();
    Tally marks = SimMarks();
    marks["sites-properties-in-doubt"] = users_.properties_in_doubt();
    return {
        .events = world.events(),
        .sim_ns = world.now_ns(),
        .hash = world.hash(),
        .description = description_,
        .operations = StrCat("ok ", outcomes[1], ", fail ", outcomes[2], ", unknown ", outcomes[0]),
        .faults = tally_,
        .points = SimFirings(),
        .marks = std::move(marks),
        .violation = std::string(Message(status))};
  }

  void Note(const std::string& what, Site site) {
    ++tally_[what];
    StrAppend(&description_, "; ", what, " of site ", site, " at ",
              FormatDuration(sites_.world().now()));
  }

  void SwitchPointsOn() {
    ResetSimPoints([this, others = random_.OneIn(3)](std::string_view point, int percent) {
      Random& random = sites_.world().random(StrCat("sim/maybe/", point));
      if (point == kSmallBatches) return small_batches_ && !random.OneIn(4);
      return others && !converging_ && random.Below(100) < static_cast<uint64_t>(percent);
    });
  }

  Status Found() {
    SwitchPointsOn();
    description_ = StrCat(sites_.NodesOf(kHub).size(), " nodes at site 0; links");
    for (Site site = 0; site < kMembers; ++site) QR_RETURN_IF_ERROR(sites_.Found(site));
    QR_RETURN_IF_ERROR(users_.Create(links_.front().peer));
    for (const Link& link : links_) {
      StrAppend(&description_, " ", link.site, link.pull_only ? "<" : "-", link.peer,
                link.every_ms == 0 ? "" : StrCat("/", link.every_ms, "ms"));
      QR_RETURN_IF_ERROR(users_.Join(link));
    }
    return Work(20, 40);
  }

  // Returns when the steps have begun, so the next command meets the last of them.
  Status Work(int64_t steps_min, int64_t steps_max) {
    load_.Add(random_.Between(steps_min, steps_max));
    return sites_.Await("the load stalls", [this] { return load_.has_begun_all(); });
  }

  // Afterwards every member has heard of all that any of them had before.
  Status Meet() {
    for (size_t i = kMembers - 1; i > 0; --i) QR_RETURN_IF_ERROR(users_.Sync(links_[i - 1]));
    for (size_t i = 1; i < kMembers - 1; ++i) QR_RETURN_IF_ERROR(users_.Sync(links_[i]));
    return OkStatus();
  }

  // Returns a link of the chain or star that has the site at one end.
  const Link& LinkOf(Site site) const {
    const auto own = std::ranges::find(links_, site, &Link::site);
    return own == links_.end() ? links_.front() : *own;
  }
  Site NeighbourOf(Site site) const {
    return LinkOf(site).site == site ? LinkOf(site).peer : LinkOf(site).site;
  }

  Status Intervene() {
    // A site that only pulls cannot pass an erasure on, and so gets the erased subject back.
    if (!links_.back().pull_only && random_.OneIn(5))
      QR_RETURN_IF_ERROR(EraseAt(random_.Below(kMembers)));
    const uint64_t kind = random_.Below(10);
    const Site member = random_.Below(kMembers), lone = 1 + random_.Below(kMembers - 1);
    QR_RETURN_IF_ERROR(kind < 4    ? RestoreSite(member)
                       : kind < 8  ? Clone(lone, random_.OneIn(2) ? lone : kSpare, kind < 6)
                       : kind == 8 ? RecoverSite(lone)
                                   : RejoinSite(member, NeighbourOf(member)));
    return Work(10, 20);
  }

  Status EraseAt(Site site) {
    Note("erasure", site);
    QR_RETURN_IF_ERROR(users_.Erase(site));
    return Work(0, 15);
  }

  Status RejoinSite(Site site, Site peer) {
    Note("rejoin", site);
    load_.Add(random_.Between(0, 6));
    return users_.Rejoin(site, peer);
  }

  Status RestoreSite(Site site) {
    QR_ASSIGN_OR_RETURN(const SiteBackup backup, BackUp(sites_, site));
    QR_RETURN_IF_ERROR(Work(5, 20));
    Note(site == kHub ? "restore-cluster" : "restore", site);
    QR_RETURN_IF_ERROR(Restore(sites_, site, backup, random_.OneIn(3) ? 2 : 1));
    QR_RETURN_IF_ERROR(Work(0, 6));
    // Once it takes a write to every graph, the site has its new names.
    return WriteEveryGraph(site);
  }

  Status WriteEveryGraph(Site site) {
    std::vector<Edit> edits;
    for (const std::string& graph : users_.graphs())
      edits.push_back({Edit::Kind::kInsert, graph, {{"urn:operator"}, 1}});
    return users_.Write(site, edits);
  }

  Status RecoverSite(Site site) {
    QR_ASSIGN_OR_RETURN(const SiteFolder folder, sites_.CopyFolder(site));
    QR_RETURN_IF_ERROR(Work(5, 20));
    Note("recovery", site);
    QR_RETURN_IF_ERROR(Recover(sites_, site, folder));
    QR_RETURN_IF_ERROR(Work(5, 10));
    QR_ASSIGN_OR_RETURN(const size_t stopped, users_.CountIn(site, "stopped"));
    if (stopped != users_.graphs().size())
      return Internal("stopped sites: a recovered site goes on: site ", site);
    return RejoinSite(site, NeighbourOf(site));
  }

  // Starts a copy of the original's folder at `site`, which may be the original's own machine. With
  // `noticed`, every member first hears of a later write of the original.
  Status Clone(Site original, Site site, bool noticed) {
    load_.Confine({original, site});
    QR_RETURN_IF_ERROR(sites_.Await("an update has no end", [&] {
      return !load_.is_writing(original) && sites_.IsAtRest(original);
    }));
    QR_ASSIGN_OR_RETURN(const SiteFolder folder, sites_.CopyFolder(original));
    if (noticed) {
      QR_RETURN_IF_ERROR(WriteEveryGraph(original));
      QR_RETURN_IF_ERROR(Meet());
      load_.Confine({});
    }
    QR_RETURN_IF_ERROR(Work(5, 15));
    Note(StrCat(site == original ? "set-back" : "clone", noticed ? "" : "-unnoticed"), original);
    QR_RETURN_IF_ERROR(
        sites_.StartFrom(site, folder, noticed ? Descent::kOutdated : Descent::kTwin));
    const Site peer = NeighbourOf(original);
    const Link link = site == original ? LinkOf(original) : Link{site, peer};
    // The clone may reach the peer at another node than the original does.
    if (site != original) QR_RETURN_IF_ERROR(JoinUnlessStopped(link));
    QR_RETURN_IF_ERROR(Work(5, 15));
    if (noticed) QR_RETURN_IF_ERROR(AwaitStop(site, link));
    if (!noticed && site != original) QR_RETURN_IF_ERROR(AwaitStopOfTwin(original, link));
    QR_RETURN_IF_ERROR(RejoinSite(site, peer));
    if (!noticed && site != original) QR_RETURN_IF_ERROR(RejoinSite(original, peer));
    load_.Confine({});
    return site == original ? OkStatus() : LeaveAndGiveUp(site);
  }

  // A scheduled round that the clone has inherited may stop it before it joins.
  Status JoinUnlessStopped(const Link& link) {
    Status joined = users_.Join(link);
    if (joined.ok()) return joined;
    QR_ASSIGN_OR_RETURN(const size_t stopped, users_.CountIn(link.site, "stopped"));
    return stopped > 0 ? OkStatus() : joined;
  }

  // Syncs over the link until that succeeds, or until one of `watched` has stopped that many
  // graphs. Returns true in the second case.
  StatusOr<bool> SyncUnlessStopped(const Link& link, const std::vector<Site>& watched,
                                   size_t graphs) {
    const Duration end = sites_.world().now() + SiteWorld::kInsistBound;
    while (sites_.world().now() < end) {
      QR_ASSIGN_OR_RETURN(const bool synced, users_.TrySync(link));
      if (synced) return false;
      for (const Site site : watched) {
        QR_ASSIGN_OR_RETURN(const size_t stopped, users_.CountIn(site, "stopped"));
        if (stopped >= graphs) return true;
      }
      QR_RETURN_IF_ERROR(sites_.RunFor(SiteWorld::kRetryPause));
    }
    return Internal("progress: a clone neither syncs nor stops: site ", link.site);
  }

  Status AwaitStop(Site clone, const Link& link) {
    QR_ASSIGN_OR_RETURN(const bool stopped,
                        SyncUnlessStopped(link, {clone}, users_.graphs().size()));
    return stopped ? OkStatus() : Internal("stopped sites: a clone syncs: site ", clone);
  }

  // Both twins write, and then sync with the same peer in turn.
  Status AwaitStopOfTwin(Site original, const Link& of_clone) {
    const std::vector<Site> twins = {original, of_clone.site};
    const Edit edit{Edit::Kind::kInsert,
                    users_.graphs().front(),
                    {{std::string(SiteLoad::kConfinedSubject)}, 1}};
    for (int turn = 0; turn < kTwinTurnsMax; ++turn) {
      QR_RETURN_IF_ERROR(users_.Write(twins[turn % 2], {edit}));
      QR_ASSIGN_OR_RETURN(const bool stopped,
                          SyncUnlessStopped(turn % 2 == 0 ? LinkOf(original) : of_clone, twins, 1));
      if (stopped) return OkStatus();
    }
    return Internal("stopped sites: twins go on side by side: site ", original);
  }

  Status LeaveAndGiveUp(Site site) {
    QR_RETURN_IF_ERROR(Work(3, 10));
    QR_RETURN_IF_ERROR(
        sites_.Await("an update has no end", [&] { return !load_.is_writing(site); }));
    Note("leave", site);
    QR_RETURN_IF_ERROR(users_.Leave(site));
    sites_.GiveUp(site);
    return OkStatus();
  }

  size_t CountCommittedUpdates() const {
    size_t updates = 0;
    for (const auto& life : sites_.lives()) updates += life->updates;
    return updates;
  }

  Status Converge() {
    QR_RETURN_IF_ERROR(sites_.Await("the load has no end", [this] { return load_.is_idle(); }));
    converging_ = true;
    std::vector<Site> members;
    for (Site site = 0; site < kMembers; ++site) {
      members.push_back(site);
      QR_RETURN_IF_ERROR(
          sites_.Await("a site does not come to rest", [&] { return sites_.IsAtRest(site); }));
    }
    // An update whose outcome is unknown may still commit, and a restored site repeat an erasure.
    for (int meeting = 0; meeting < kLastMeetingsMax; ++meeting) {
      const size_t updates = CountCommittedUpdates();
      QR_RETURN_IF_ERROR(Meet());
      const Status converged = users_.CheckConverged(members, !small_batches_);
      if (updates == CountCommittedUpdates()) return converged;
    }
    return Internal("progress: updates commit long after their clients have given up");
  }

  SiteWorld sites_;
  Random& random_;
  const std::vector<Link> links_;
  Tally tally_;
  SiteUsers users_;
  SiteLoad load_;
  const bool small_batches_;
  bool converging_ = false;
  std::string description_;
};

}  // namespace
}  // namespace sites

RunReport RunSitesScenario(const RunOptions& options) {
  SetActiveMutants(options.mutants);
  ResetSimPoints(nullptr);
  return sites::SitesRun(options).Run();
}

}  // namespace quadraft::sim
