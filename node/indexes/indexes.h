// The service for indexes (docs/indexes.md). It keeps the node's catalog equal to the
// cluster's records, and serves the operator's commands for the whole cluster.
//
// The catalog changes in the same step in which the node applies the record. A query takes it after
// its read barrier, so it is as fresh as the accounts that the query is checked against.
#ifndef QUADRAFT_NODE_INDEXES_INDEXES_H_
#define QUADRAFT_NODE_INDEXES_INDEXES_H_

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "node/auth/access.h"
#include "node/base/service.h"
#include "node/feature/feature.h"
#include "node/indexes/index_pages.h"
#include "node/indexes/index_records.h"
#include "node/indexes/index_request.h"
#include "node/indexes/key_builder.h"
#include "node/indexes/local_indexes.h"

namespace quadraft::node {

extern const Feature kIndexFeature;

class Indexes : public Service {
 public:
  // The node asks all members for at most so many lists and verifications at a time.
  static constexpr size_t kSurveysMax = 32;

  // Publishes the catalog that the stored records have.
  explicit Indexes(const FeatureContext& context);

  void Start() override;
  void OnRecordsChanged() override;
  void AddGauges(std::vector<Gauge>* out) const override;
  void AddStatusOfData(JsonObject* status) const override;
  void AddTasks(proto::NodeReport* report) const override;

  // The following return the JSON of their answers, and need a quorum of the system group. A node
  // that does not answer is named in the result, and is no error.

  // Returns PermissionDenied unless `by` may read data or operate the cluster. The figures are left
  // out unless `by` may read all graphs or operate the cluster.
  Task<StatusOr<std::string>> List(PrincipalPtr by, bool with_figures);

  struct Created {
    // This is false if the index existed already, and after a dry run.
    bool is_new = false;
    std::string json;
  };
  // Both return once all nodes that answer use the new catalog. `timeout` bounds the measurement of
  // the mean length. DeadlineExceeded means that the outcome is unknown.
  Task<StatusOr<Created>> Create(IndexRequest request, Duration timeout, bool dry_run,
                                 PrincipalPtr by = nullptr);
  Task<StatusOr<std::string>> Drop(std::string name, bool dry_run, PrincipalPtr by = nullptr);

  // Returns when all nodes have finished, or soon after `wanted` has returned false.
  Task<StatusOr<std::string>> Verify(std::string name, std::function<bool()> wanted,
                                     PrincipalPtr by = nullptr);

 private:
  // Reads the records behind a read barrier.
  Task<StatusOr<IndexRecords>> Read(Duration timeout, PrincipalPtr by = nullptr);
  // Returns the index that fulfils the request already, or nullopt if one may be created.
  StatusOr<std::optional<search::IndexDefinition>> CheckCreation(const IndexRecords& stored,
                                                                 const IndexRequest& request) const;
  // A node whose verification is still running is asked again, for as long as `wanted` is set and
  // returns true. `timeout` bounds each call.
  Task<IndexReply> Ask(proto::IndexesRequest request, Duration timeout,
                       std::function<bool()> wanted, NodeId node);
  // Asks this node and each other member that is no witness.
  Task<IndexReplies> AskAll(proto::IndexesRequest request, Duration timeout,
                            std::function<bool()> wanted);
  Task<IndexReplies> AwaitFollowers();
  Task<StatusOr<IndexReplies>> Survey(proto::IndexesRequest request, Duration timeout,
                                      std::function<bool()> wanted);
  Task<IndexReply> Answer(proto::IndexesRequest request);
  void Follow();

  const FeatureContext& context_;
  LocalIndexes local_;
  KeyBuilder keys_;
  // The records from which `in_use_` was made. They count as none until the upgrade is finalized.
  txn::RecordSummary followed_;
  // These are the search indexes.
  std::vector<StoredIndex> in_use_;
  size_t surveys_ = 0;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_INDEXES_INDEXES_H_
