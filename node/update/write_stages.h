// The stages of every write (write_stage.h), and the reasons for their order:
//
//   1. stored names   All later stages, the locks and the log know graphs by these.
//   2. dots           They turn the writes to mergeable graphs into what is really written.
//   3. used graphs    The audit log must not count what a validation reads as the user's doing.
//   4. shapes         They judge the final writes.
//   5. keys           They follow the final writes, which no later stage encodes again.
//   6. room           The disk refuses only what would otherwise be committed now.
#ifndef QUADRAFT_NODE_UPDATE_WRITE_STAGES_H_
#define QUADRAFT_NODE_UPDATE_WRITE_STAGES_H_

#include <memory>
#include <vector>

#include "node/update/mutations.h"
#include "node/update/write_stage.h"

namespace quadraft::node {

// `parts` and `dots` must outlive the stages.
std::vector<std::shared_ptr<WriteStage>> MakeWriteStages(const Mutations::Parts& parts,
                                                         DotWrites& dots,
                                                         std::shared_ptr<WriteStage> shapes);

// Does for a dry run what the stages would do to `done`, whose graphs keep their own names. Apply
// cannot serve here, because it needs an attempt and may change records. `commits` is false for an
// update inside a transaction.
Task<StatusOr<Evaluated>> RehearseStages(UpdateEvaluation& evaluation, ChangePtr change,
                                         const DatasetView& dataset, Evaluated done, bool commits,
                                         MonotonicTime deadline);

// Returns an error if `writes` add data to a disk that is nearly full.
Status CheckRoomFor(const txn::WriteSet& writes, const Mutations::Parts& parts);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_UPDATE_WRITE_STAGES_H_
