// A new elastic cluster in a world of its own, into which a moment of the run is restored.
// restore.cc judges the restore, and recovery.cc the loss of a shard afterwards.
#ifndef QUADRAFT_SIM_EVERYTHING_RESTORE_H_
#define QUADRAFT_SIM_EVERYTHING_RESTORE_H_

#include <functional>
#include <map>
#include <string>

#include "node/testing/elastic_cluster.h"
#include "node/testing/privacy_bed.h"
#include "sim/checkers/increment_checker.h"
#include "sim/everything/judge.h"

namespace quadraft::sim::everything {

// What the admin has kept from the old cluster. Either may be empty.
struct Keepsakes {
  std::string cursor, ledger_origin;
};

class RestoredCluster {
 public:
  // The system group of a `replicated` cluster outlives the majority of a shard.
  RestoredCluster(uint64_t seed, bool replicated, std::string ledger_path)
      : cluster_(seed,
                 {.nodes = replicated ? 5 : 2, .shards = 2, .replicas = replicated ? 3u : 1u}),
        ledger_path_(std::move(ledger_path)) {}

  Status CheckRestore(const IncrementChecker::Moment& moment, const Judge& judge,
                      const MetadataLog& metadata, const Keepsakes& kept);
  // Erases a subject and writes another while one replica of their shard is down, loses the other
  // two, and recovers the shard from the replica that has missed this. This follows CheckRestore.
  Status CheckRecovery(Random& random);

 private:
  Status Fill(const IncrementChecker::Moment& moment, privacy::ErasureList erasures);
  Status CheckDatasets();
  Status CheckIsNew(const Keepsakes& kept);
  Status RecoverShards();
  Status CheckLedgerHasStarted();
  bool RepetitionAwaitsOperator();
  // Lets time pass until `step` succeeds, and otherwise returns its last error.
  Status Eventually(const std::function<Status()>& step);
  http::Response Ask(const std::string& method, const std::string& target,
                     const std::string& body = {});

  node::ElasticCluster cluster_;
  const std::string ledger_path_;
  node::PrivacyBed bed_{&cluster_};
  // The quads of each dataset, by its name.
  std::map<std::string, oracle::Dataset> expected_;
};

}  // namespace quadraft::sim::everything

#endif  // QUADRAFT_SIM_EVERYTHING_RESTORE_H_
