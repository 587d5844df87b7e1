// What the verdicts of a set of shapes depend on, as far as the shapes alone tell.
#ifndef QUADRAFT_SPARQL_SHACL_COMMIT_DEPENDENCIES_H_
#define QUADRAFT_SPARQL_SHACL_COMMIT_DEPENDENCIES_H_

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "core/txn/write_set.h"
#include "sparql/shacl/shapes.h"

namespace quadraft::sparql::shacl {

struct QueryReads {
  // In a star, every triple pattern has the focus node as its subject, or the value node.
  enum class Star : uint8_t { kNone, kOnFocus, kOnValue };
  Star star = Star::kNone;
  // These name no graph.
  std::vector<txn::ReadPattern> patterns;
};

struct Dependencies {
  static Dependencies Of(const Shapes& shapes);

  // Returns false if no triple with this predicate can change a verdict or a target.
  bool Has(const rdf::Term& predicate) const {
    return on_any_predicate || predicates.contains(predicate.value);
  }

  std::set<std::string, std::less<>> predicates;
  // A closed shape sets this, and so does a query with a variable as its predicate.
  bool on_any_predicate = false;
  // These are the classes of targets and of sh:class.
  std::set<rdf::Term> classes;
  // This has the queries of all constraints and targets. It is never iterated.
  std::map<const Query*, QueryReads> queries;
};

}  // namespace quadraft::sparql::shacl

#endif  // QUADRAFT_SPARQL_SHACL_COMMIT_DEPENDENCIES_H_
