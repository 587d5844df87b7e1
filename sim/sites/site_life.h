// The life of a site lasts from its first start on a folder until it is given up. This class
// follows the Raft logs of one life, so it knows each transaction without asking the site, and
// without closing any timestamp.
#ifndef QUADRAFT_SIM_SITES_SITE_LIFE_H_
#define QUADRAFT_SIM_SITES_SITE_LIFE_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "sim/checkers/shard_history.h"
#include "sim/sites/copy_history.h"

namespace quadraft::sim::sites {

struct SiteLife;

// A moment of a life, given by a timestamp or by the time of the world.
struct LifeMoment {
  const SiteLife* life = nullptr;
  uint64_t timestamp = UINT64_MAX;
  Duration time = Duration::max();
};

struct SiteLife {
  // Takes what `history` has now as the first data, and records every later transaction.
  void Begin(const World& world);

  std::string label;
  int64_t wall_start_us = 0;
  Descent descent = Descent::kEmpty;
  LifeMoment origin = {};
  std::unique_ptr<ShardHistory> history = nullptr;
  // This is absent until Begin.
  std::optional<Duration> begun = std::nullopt;
  std::vector<rdf::Quad> first_quads = {};
  // This has the time of each transaction, by its version in `history`.
  std::map<LogIndex, Duration> commits = {};
  // The number of those that are updates of mergeable graphs, or erasures.
  size_t updates = 0;
};
using SiteLives = std::vector<std::unique_ptr<SiteLife>>;

// Checks that every acknowledged update of a mergeable graph is committed, none twice and no
// refused one, and that DROP ALL leaves no ordinary quad. The number of an update is its position.
Status CheckUpdates(const SiteLives& lives, const std::vector<Update>& updates);

// All copies of one graph, as the lives' transactions have left them.
class GraphCopies {
 public:
  // CheckUpdates must have passed.
  static StatusOr<GraphCopies> Read(const SiteLives& lives, const std::vector<Update>& updates,
                                    const std::string& graph);

  const std::vector<CopyHistory>& all() const { return copies_; }
  // Returns the last state by that moment, or nullopt if the site had no copy then.
  std::optional<CopyPosition> At(const LifeMoment& moment) const;

 private:
  class Reader;
  struct Owner {
    const SiteLife* life = nullptr;
    // This has the timestamp and the time at which the site began to remove the copy.
    std::optional<CopyState> end = std::nullopt;
  };

  std::vector<CopyHistory> copies_;
  std::vector<Owner> owners_;
  // All names under which a vector was stored.
  std::set<uint64_t> names_;
};

}  // namespace quadraft::sim::sites

#endif  // QUADRAFT_SIM_SITES_SITE_LIFE_H_
