// The triples of a shapes graph in memory, with the lookups that reading shapes needs. Every list
// that it returns is in the order of the terms, so the order of the input does not matter.
#ifndef QUADRAFT_SPARQL_SHACL_SHAPES_GRAPH_H_
#define QUADRAFT_SPARQL_SHACL_SHAPES_GRAPH_H_

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string_view>
#include <vector>

#include "core/base/status.h"
#include "core/rdf/term.h"
#include "sparql/shacl/reading_budget.h"

namespace quadraft::sparql::shacl {

class ShapesGraph {
 public:
  using Properties = std::map<rdf::Term, std::vector<rdf::Term>>;

  // The graphs of the quads are ignored.
  // The graph is incomplete if `budget` has an error afterwards. Null means the default limits.
  explicit ShapesGraph(std::span<const rdf::Quad> quads, ReadingBudget* budget = nullptr);

  // The readers charge what they copy from the graph. Members does so by itself.
  ReadingBudget& budget() const { return *budget_; }

  const std::map<rdf::Term, Properties>& subjects() const { return subjects_; }
  const Properties& PropertiesOf(const rdf::Term& subject) const;
  std::span<const rdf::Term> Objects(const rdf::Term& subject, const rdf::Term& predicate) const;
  // Returns the SHACL instances of a class, which include those of its subclasses.
  std::set<rdf::Term> InstancesOf(const rdf::Term& type) const;

  // The following methods return InvalidArgument for what SHACL calls ill-formed.
  // Returns null if there is no value.
  StatusOr<const rdf::Term*> AtMostOne(const rdf::Term& subject, const rdf::Term& predicate) const;
  // Returns true only for the value `true`, as SHACL's switches demand.
  StatusOr<bool> IsSwitchedOn(const rdf::Term& subject, const rdf::Term& predicate) const;
  StatusOr<std::vector<rdf::Term>> Members(const rdf::Term& list) const;

 private:
  std::shared_ptr<ReadingBudget> default_budget_;
  ReadingBudget* budget_;
  std::map<rdf::Term, Properties> subjects_;
  const Properties none_;
};

// Returns the error for a value of `predicate` that is not what SHACL expects there.
Status WrongValue(const rdf::Term& predicate, const rdf::Term& value, std::string_view expected);

}  // namespace quadraft::sparql::shacl

#endif  // QUADRAFT_SPARQL_SHACL_SHAPES_GRAPH_H_
