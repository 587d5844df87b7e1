// Joins the kinds of indexes: text, places and vectors.
#ifndef QUADRAFT_CORE_SEARCH_KINDS_H_
#define QUADRAFT_CORE_SEARCH_KINDS_H_

#include <memory>

#include "core/search/companion.h"

namespace quadraft::search {

std::shared_ptr<const Indexer> NewIndexer(const IndexDefinition& definition);

}  // namespace quadraft::search

#endif  // QUADRAFT_CORE_SEARCH_KINDS_H_
