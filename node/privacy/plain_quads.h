// Erases users' terms from the internal graphs whose rows say Holder::kPlainQuads
// (node/cluster/state_kinds.h), by deleting every quad that names one.
#ifndef QUADRAFT_NODE_PRIVACY_PLAIN_QUADS_H_
#define QUADRAFT_NODE_PRIVACY_PLAIN_QUADS_H_

#include "node/feature/term_holder.h"

namespace quadraft::node {

class PlainQuads : public TermHolder {
 public:
  Holder holder() const override { return Holder::kPlainQuads; }
  Task<Status> AddToErasure(ErasureAttempt& attempt) override;
};

Task<Status> EraseFromRestoredPlainQuads(RestoredDataset& dataset);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_PRIVACY_PLAIN_QUADS_H_
