// A view of a short list of quads, which it keeps in memory.
#ifndef QUADRAFT_SPARQL_UPDATE_VIEW_OF_QUADS_H_
#define QUADRAFT_SPARQL_UPDATE_VIEW_OF_QUADS_H_

#include <memory>
#include <span>

#include "core/rdf/term.h"
#include "store/read/read_view.h"

namespace quadraft::sparql {

// The list may have a quad twice. The view numbers the terms in the order of their first use.
StatusOr<std::shared_ptr<const store::ReadView>> ViewOfQuads(std::span<const rdf::Quad> quads,
                                                             Timestamp timestamp);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_UPDATE_VIEW_OF_QUADS_H_
