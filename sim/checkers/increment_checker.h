// Takes increments of a stamped cluster throughout a run, from a process of its own, and checks at
// the end that restores at drawn moments equal the history of the run.
//
//   IncrementChecker backups(&world, &cluster, {.pause_max = milliseconds(200)});
//   backups.Start();
//   backups.TakeLastFrom(address);    // Once the faults are over. Then wait for done().
//   QR_RETURN_IF_ERROR(backups.Check(history));
//
// It asks any node, breaks some streams off and resumes them elsewhere. If the cluster begins with
// one classic shard, the chain begins with a backup of that. The pieces pass through a backup
// location, which is sealed if the cluster is.
#ifndef QUADRAFT_SIM_CHECKERS_INCREMENT_CHECKER_H_
#define QUADRAFT_SIM_CHECKERS_INCREMENT_CHECKER_H_

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "sim/checkers/history.h"
#include "sim/cluster/cluster.h"
#include "store/backup/chain_reader.h"
#include "store/backup/increment_maker.h"

namespace quadraft::sim {

class IncrementChecker {
 public:
  struct Options {
    // The longest pause between two requests.
    Duration pause_max{0};
    // The fingerprint of the nodes' dictionaries.
    store::ChainReader::FingerprintOf fingerprint = &Fingerprint;
    // This is empty in a cluster without logins.
    std::string authorization = {};
  };

  // Adds a process to `world`. Both outlive this object, which outlives the world's last event.
  IncrementChecker(World* world, const Cluster* cluster, Options options);
  IncrementChecker(const IncrementChecker&) = delete;
  IncrementChecker& operator=(const IncrementChecker&) = delete;
  ~IncrementChecker();

  void Start() { process_.Start(); }
  // Takes one more increment from the node at `address`, and then no more.
  void TakeLastFrom(std::string address) { last_from_ = std::move(address); }
  bool has_links() const { return !links_.empty(); }
  bool done() const { return done_; }
  // `history` is a ShardHistory.
  Status Check(const History& history) const;

  // The snapshot chunks of one moment. An empty chunk comes before those whose quads may replace
  // earlier ones.
  struct Moment {
    Timestamp at;
    std::vector<std::string> chunks;
    // The records come from their versions (node/restore/record_versions.h).
    bool has_exact_records = false;
  };
  // Returns a drawn moment or the newest one, and NotFound if there is none.
  StatusOr<Moment> ReadMoment(Random& random, bool newest) const;

 private:
  class Client;
  struct Link {
    // The records of all pieces.
    std::string records;
    store::IncrementProgress progress;
    Timestamp until() const { return Timestamp(progress.stream.index.value()); }
  };

  Status CheckHeads(const History& history) const;
  // Reads the links up to `last` as of `at`.
  StatusOr<Moment> ReadChain(size_t last, Timestamp at) const;

  World& world_;
  const Cluster& cluster_;
  const Options options_;
  Process& process_;
  std::vector<Link> links_;
  std::optional<std::string> last_from_;
  bool done_ = false;
  // This is not OK if a node has sent something that is no backup.
  Status violation_;
};

}  // namespace quadraft::sim

#endif  // QUADRAFT_SIM_CHECKERS_INCREMENT_CHECKER_H_
