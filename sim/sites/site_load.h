// What goes on at all sites while the operator of sites_run.h works: clients write, other operators
// sync by hand, and faults come and go.
#ifndef QUADRAFT_SIM_SITES_SITE_LOAD_H_
#define QUADRAFT_SIM_SITES_SITE_LOAD_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "sim/sites/site_users.h"

namespace quadraft::sim::sites {

// Counts what has happened, by name.
using Tally = std::map<std::string, uint64_t>;

class SiteFaults {
 public:
  // The arguments outlive this object, and the world must not run afterwards.
  SiteFaults(SiteWorld* sites, Tally* tally);

  // Begins a drawn fault, which ends by itself.
  void BeginAny();
  // Breaks the link, or crashes one of its ends, at some moment of a round that begins now.
  void BreakRound(const Link& link);
  bool all_ended() const { return lasting_ == 0; }

 private:
  Site AnySite() { return random_.Below(sites_.size()); }
  void EndLater(std::function<void()> end);
  void Partition(Site one, Site other);
  void IsolateNode(Site site);
  void Crash(Site site, bool all_nodes);
  void Reshape(Site site);

  SiteWorld& sites_;
  Tally& tally_;
  Random& random_;
  size_t lasting_ = 0;
};

class SiteLoad {
 public:
  // While a site is confined, its clients write only this subject, and drop no graph.
  static constexpr std::string_view kConfinedSubject = "urn:s0";

  // The arguments outlive this object, and the world must not run afterwards.
  SiteLoad(SiteWorld* sites, SiteUsers* users, Tally* tally, std::vector<Link> links);

  // Begins `steps` more updates, syncs and faults, one after the other with short pauses. The load
  // is counted in steps, so that waiting for a timeout costs little.
  void Add(int64_t steps);
  bool has_begun_all() const { return steps_ == 0; }
  // Returns true once all of them have ended too.
  bool is_idle() const { return steps_ == 0 && under_way_ == 0 && faults_.all_ended(); }
  bool is_writing(Site site) const { return writing_.contains(site); }

  void Confine(std::set<Site> sites) { confined_ = std::move(sites); }

 private:
  void Step();
  void Write(Site site);
  void SyncByHand();
  Update DrawUpdate(bool confined);
  Edit DrawEdit(std::string subject);

  SiteWorld& sites_;
  SiteUsers& users_;
  const std::vector<Link> links_;
  Random& random_;
  SiteFaults faults_;
  const uint64_t subjects_, fault_one_in_;
  int64_t steps_ = 0;
  size_t under_way_ = 0;
  std::multiset<Site> writing_;
  std::set<Site> confined_;
};

}  // namespace quadraft::sim::sites

#endif  // QUADRAFT_SIM_SITES_SITE_LOAD_H_
