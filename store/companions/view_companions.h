// Implements ReadView::CompanionsOf for a view of runs.
#ifndef QUADRAFT_STORE_COMPANIONS_VIEW_COMPANIONS_H_
#define QUADRAFT_STORE_COMPANIONS_VIEW_COMPANIONS_H_

#include <memory>

#include "store/read/companion_request.h"

namespace quadraft::store {

class BlockCache;
class Dictionary;
class KvSnapshot;
struct CompanionCatalog;
struct RunSet;

// The runs, the snapshot and the catalog were taken in one turn of the loop. All of this outlives
// the companions that are made of it.
struct CompanionSource {
  const ReadView& view;
  const RunSet& runs;
  const KvSnapshot& snapshot;
  const Dictionary& dictionary;
  BlockCache& blocks;
  // It is null if the store knows no index.
  const CompanionCatalog* catalog;
};

// Appends the stored companions of the runs, the cached ones of the recent runs, and one for the
// scanned literals of all other runs. It leaves out a stored companion that *out has already.
Status AppendCompanions(const CompanionSource& source, const CompanionRequest& request,
                        search::Companions* out);

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_COMPANIONS_VIEW_COMPANIONS_H_
