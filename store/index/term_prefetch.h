// Has the disk fetch the blocks of many terms at a time, before the dictionary reads them one by
// one (docs/adr/0048).
#ifndef QUADRAFT_STORE_INDEX_TERM_PREFETCH_H_
#define QUADRAFT_STORE_INDEX_TERM_PREFETCH_H_

#include <span>
#include <string>
#include <vector>

#include "store/read/term_id.h"

namespace quadraft::store {

// Returns the ascending keys of the blocks in which a dense store has these terms. It returns none
// if they are few, or so close together that the kernel's read-ahead serves them better.
std::vector<std::string> ScatteredTermBlocks(std::span<const TermId> ids);

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_INDEX_TERM_PREFETCH_H_
