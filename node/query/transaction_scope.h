// How the code that serves a request reaches the transaction that the request belongs to
// (node/interactive). The response writer carries it, so it passes through every protocol's
// handler.
//
//   if (const auto transaction = TransactionOf(writer))
//     dataset = co_await transaction->Read(PatternsReadBy(query), freshness, deadline, false);
#ifndef QUADRAFT_NODE_QUERY_TRANSACTION_SCOPE_H_
#define QUADRAFT_NODE_QUERY_TRANSACTION_SCOPE_H_

#include <memory>
#include <utility>
#include <vector>

#include "core/base/task.h"
#include "core/proto/rpc.pb.h"
#include "net/http/server.h"
#include "node/query/queries.h"
#include "sparql/gather/layered_shards.h"

namespace quadraft::node {

// The caller must have finished with all results when it ends the response.
class TransactionScope : public http::RequestScope {
 public:
  // Returns the transaction's snapshot under its own writes, as far as the request's user may read
  // it. Only the quads that match `patterns` are right. The transaction records what the caller
  // scans of them. For `opens_all`, see ReadRequest.
  virtual Task<StatusOr<DatasetView>> Read(std::vector<txn::ReadPattern> patterns,
                                           Freshness freshness, MonotonicTime deadline,
                                           bool opens_all) = 0;
  // Adds an update to the transaction.
  virtual Task<Status> Write(proto::MutationRequest request, MonotonicTime deadline) = 0;
  // Returns the HTTP status with which the request's protocol accepts a write.
  virtual int written_status() const = 0;
};

// Returns null for a request outside a transaction.
inline std::shared_ptr<TransactionScope> TransactionOf(http::ResponseWriter& writer) {
  return std::dynamic_pointer_cast<TransactionScope>(writer.notes().scope);
}

// Returns true if the shards of `dataset` may count or stream their quads by themselves. Otherwise
// the reader has to scan a view (RunOverDataset).
inline bool HasPlainRemoteShards(const DatasetView& dataset) {
  return dataset.shards != nullptr && sparql::LayeredShards::Of(dataset.shards.get()) == nullptr;
}

// Does Queries::ReadAndUse, or the same in `transaction` unless that is null. `use` must look only
// at the quads that match `patterns`.
template <typename T>
Task<StatusOr<T>> ReadAndUseIn(std::shared_ptr<TransactionScope> transaction, Queries& queries,
                               std::vector<txn::ReadPattern> patterns, Freshness freshness,
                               MonotonicTime deadline, PrincipalPtr by, bool opens_all,
                               Queries::DatasetUse<T> use) {
  if (transaction == nullptr) {
    co_return co_await queries.ReadAndUse<T>(freshness, deadline, std::move(by), opens_all,
                                             std::move(use));
  }
  for (int snapshots = 1;; ++snapshots) {
    QR_CO_ASSIGN_OR_RETURN(DatasetView dataset,
                           co_await transaction->Read(patterns, freshness, deadline, opens_all));
    StatusOr<T> result = co_await use(std::move(dataset));
    if (!sparql::IsShardFailure(result.status()) || snapshots == Queries::kSnapshotsMax)
      co_return result;
  }
}

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_QUERY_TRANSACTION_SCOPE_H_
