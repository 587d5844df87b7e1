// This node's part of the indexes. It tells the store which companions to keep
// (store/companions/companion_keeper.h), reads their progress, and runs verifications.
#ifndef QUADRAFT_NODE_INDEXES_LOCAL_INDEXES_H_
#define QUADRAFT_NODE_INDEXES_LOCAL_INDEXES_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/proto/indexes.pb.h"
#include "core/rdf/dataset_state.h"
#include "core/search/companion.h"
#include "node/feature/context.h"
#include "node/indexes/index_records.h"
#include "store/companions/companion_keeper.h"

namespace quadraft::node {

// Returns a name that no index of another dataset has. LocalIndexes::Verify takes it.
inline std::string QualifiedIndexName(std::string_view dataset, std::string_view name) {
  return rdf::KeyInDataset(dataset, name);
}

class LocalIndexes {
 public:
  // Verify waits this long for a result before it answers that the job is running.
  static constexpr Duration kVerificationWait = milliseconds(500);
  // The node remembers so many verifications.
  static constexpr size_t kJobsMax = 128;

  // `context` outlives this object.
  explicit LocalIndexes(const FeatureContext& context);
  LocalIndexes(const LocalIndexes&) = delete;
  LocalIndexes& operator=(const LocalIndexes&) = delete;

  void Start();
  void Use(const std::vector<StoredIndex>& indexes);

  // Returns the figures of the indexes in the order in which Use got them.
  std::vector<proto::IndexFigures> Figures() const;
  // Begins to verify an index if `job` is zero, and otherwise looks at that job.
  Task<StatusOr<proto::IndexVerification>> Verify(std::string name, uint64_t job);

 private:
  struct Entry {
    uint64_t number = 0;
    std::shared_ptr<const search::Indexer> indexer;
    std::string qualified_name;
  };
  struct Job;

  void TellKeeperAfterReplay();
  void TellKeeper();
  StatusOr<std::shared_ptr<Job>> BeginJob(const std::string& name);
  StatusOr<std::shared_ptr<Job>> FindJob(uint64_t id) const;

  const FeatureContext& context_;
  // This is null on a witness.
  const std::shared_ptr<store::CompanionKeeper> keeper_;
  std::vector<Entry> entries_;
  // The end of the system group's log at the start, until the node has applied it. An earlier state
  // may lack an index whose companions are stored, and the keeper would drop them.
  std::optional<LogIndex> replays_until_;
  // The oldest job comes first.
  std::deque<std::shared_ptr<Job>> jobs_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_INDEXES_LOCAL_INDEXES_H_
