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
#include <vector>

#include "node/api/call.h"
#include "node/feature/internal_quads.h"
#include "node/history/diff_request.h"

namespace quadraft::node {

class Diffs : public Service {
 public:
  static constexpr size_t kRunningMax = 32;
  // A patch up to this size is sent whole, so that any error still has its own status.
  static constexpr size_t kWholeBytesMax = 1u << 20;
  static constexpr Duration kHoldAfter = InternalQuads::kHoldAfter;

  explicit Diffs(const FeatureContext& context) : context_(context) {}

  // Takes the call's writer once the diff has been admitted.
  HttpAnswer Serve(const Call& call);

  // A running diff may have erased terms in its buffers and files, so it is broken off.
  void ForgetErased() override;
  void AddGauges(std::vector<Gauge>* out) const override;

 private:
  struct End;
  struct Patch;
  struct Running;

  Task<Status> Answer(Running& diff);
  Task<Status> Resolve(Running& diff);
  StatusOr<End> EndAt(const Running& diff, const sparql::Moment& moment, Timestamp now) const;
  // Adds the next toggles to the patch, or its last row.
  Task<Status> ReadMore(Running& diff, ChangeStream* stream);
  Task<Status> Send(Running& diff);
  Status CheckMayGoOn(const Running& diff);

  const FeatureContext& context_;
  std::list<Running*> running_;
  uint64_t served_ = 0, rows_ = 0;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_HISTORY_DIFFS_H_
