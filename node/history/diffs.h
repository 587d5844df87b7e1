// Answers GET /diff: the net difference between two moments, as an RDF Patch that turns the dataset
// at `from` into the dataset at `to`.
//
// The toggles come from the reader of changes, and are sent as fast as the client takes them. A
// diff has only the graphs that its user may read now. If it fails after its first bytes, the
// connection breaks, and the patch lacks its final TC. Use this on the event loop only.
#ifndef QUADRAFT_NODE_HISTORY_DIFFS_H_
#define QUADRAFT_NODE_HISTORY_DIFFS_H_

#include <cstddef>
#include <cstdint>
#include <list>
#include <memory>
#include <string>
#include <vector>

#include "core/base/task.h"
#include "core/env/env.h"
#include "net/http/server.h"
#include "node/auth/access.h"
#include "node/backup/version_holds.h"
#include "node/base/service.h"
#include "node/history/diff_request.h"
#include "node/shard/shards.h"
#include "node/txn/changes.h"
#include "sparql/exec/memory_pool.h"

namespace quadraft::node {

class Diffs : public Service {
 public:
  static constexpr size_t kRunningMax = 32;
  // A patch up to this size is sent whole, so that any error still has its own status.
  static constexpr size_t kWholeBytesMax = 1u << 20;
  // A diff that has run for this long holds its versions, as a backup does.
  static constexpr Duration kHoldAfter = seconds(5);

  // The references must outlive this object.
  struct Parts {
    Env& env;
    Shards& shards;
    Changes& changes;
    VersionHolds& holds;
    Access& access;
    // The compressors count in this pool.
    std::shared_ptr<sparql::MemoryPool> memory;
  };
  explicit Diffs(Parts parts) : parts_(std::move(parts)) {}

  // Always answers through `writer`. `accept` decides the form of errors.
  Task<void> Serve(DiffRequest request, PrincipalPtr by, std::string accept, bool head_only,
                   http::ResponseWriter writer);

  // A running diff may have erased terms in its buffers and files, so it is broken off.
  void ForgetErased() override;
  void AddGauges(std::vector<Gauge>* out) const override;

 private:
  struct End;
  struct Patch;
  struct Running;

  Task<Status> Answer(Running& diff);
  Task<Status> Resolve(Running& diff);
  StatusOr<End> EndAt(const sparql::Moment& moment, Timestamp now) const;
  // Adds the next toggles to the patch, or its last row.
  Task<Status> ReadMore(Running& diff, ChangeStream* stream);
  Task<Status> Send(Running& diff);
  Status CheckMayGoOn(const Running& diff);

  const Parts parts_;
  std::list<Running*> running_;
  uint64_t served_ = 0, rows_ = 0;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_HISTORY_DIFFS_H_
