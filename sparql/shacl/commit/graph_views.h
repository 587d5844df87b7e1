// Two ways to read a view by the names of its graphs.
#ifndef QUADRAFT_SPARQL_SHACL_COMMIT_GRAPH_VIEWS_H_
#define QUADRAFT_SPARQL_SHACL_COMMIT_GRAPH_VIEWS_H_

#include <functional>
#include <memory>

#include "absl/functional/function_ref.h"
#include "core/txn/write_set.h"
#include "store/read/read_view.h"

namespace quadraft::sparql::shacl {

using GraphTest = std::function<bool(const rdf::Term& graph)>;

// Returns `view` without the quads of the graphs for which `hides` is true. Unlike the view of a
// user's rights, it keeps all ids and estimates, and makes no scans of its own.
std::shared_ptr<const store::ReadView> WithoutGraphs(std::shared_ptr<const store::ReadView> view,
                                                     GraphTest hides);

// Visits the quads that match `pattern`. It must name no subject, and an object only together with
// a predicate.
Status ForEachQuad(const store::ReadView& view, const txn::ReadPattern& pattern,
                   absl::FunctionRef<Status(rdf::Quad)> visit);

}  // namespace quadraft::sparql::shacl

#endif  // QUADRAFT_SPARQL_SHACL_COMMIT_GRAPH_VIEWS_H_
