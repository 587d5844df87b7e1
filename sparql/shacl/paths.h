// SHACL's property paths (section 2.3.1) in their three forms: RDF, algebra and SPARQL text.
#ifndef QUADRAFT_SPARQL_SHACL_PATHS_H_
#define QUADRAFT_SPARQL_SHACL_PATHS_H_

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "sparql/shacl/shapes.h"
#include "sparql/shacl/shapes_graph.h"

namespace quadraft::sparql::shacl {

// Returns InvalidArgument if `node` is no well-formed path.
StatusOr<std::unique_ptr<Path>> ReadPath(const ShapesGraph& graph, const rdf::Term& node);

// Returns the node of the path, and appends the triples that describe it.
rdf::Term WritePath(const Path& path, const std::function<rdf::Term()>& new_blank,
                    std::vector<rdf::Quad>* triples);

// Returns the path in SPARQL's syntax. `spell` writes an IRI.
std::string PathText(const Path& path, const std::function<std::string(const rdf::Term&)>& spell);

}  // namespace quadraft::sparql::shacl

#endif  // QUADRAFT_SPARQL_SHACL_PATHS_H_
