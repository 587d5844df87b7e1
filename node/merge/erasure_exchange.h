// Compares the erasures of two sites, and carries them from one to the other (site_erasures.h).
#ifndef QUADRAFT_NODE_MERGE_ERASURE_EXCHANGE_H_
#define QUADRAFT_NODE_MERGE_ERASURE_EXCHANGE_H_

#include <string>
#include <vector>

#include "core/privacy/erasure_list.h"
#include "node/merge/endpoint.h"

namespace quadraft::node::merging {

// The ids are sorted.
using ErasureIds = std::vector<Hash128>;
Task<StatusOr<ErasureIds>> ErasureIdsOf(Endpoint& site);
ErasureIds IdsMissingFrom(const ErasureIds& all, const ErasureIds& known);

Task<StatusOr<privacy::ErasureList>> FetchErasures(Endpoint& site, ErasureIds ids);
// Gives `to` those erasures of `from`.
Task<Status> PassErasures(Endpoint& from, ErasureIds ids, Endpoint& to);

// Returns the encoded `dots` without those that name an erased term. Any thread may call this.
StatusOr<std::string> WithoutErased(const std::string& dots, const merge::Definition& definition,
                                    const privacy::ErasedTerms& erased);

}  // namespace quadraft::node::merging

#endif  // QUADRAFT_NODE_MERGE_ERASURE_EXCHANGE_H_
