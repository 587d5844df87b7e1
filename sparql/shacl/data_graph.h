// The data graph of a validation, which is the default graph of a dataset over a view. A triple
// that several merged graphs have counts once.
//
// A method that returns a set of ids returns it in ascending order. All return the errors of the
// view, and stop when the query is cancelled.
#ifndef QUADRAFT_SPARQL_SHACL_DATA_GRAPH_H_
#define QUADRAFT_SPARQL_SHACL_DATA_GRAPH_H_

#include <map>
#include <memory>
#include <set>
#include <span>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/functional/function_ref.h"
#include "sparql/algebra/algebra.h"
#include "sparql/exec/context.h"

namespace quadraft::sparql::shacl {

using IdSet = std::vector<TermId>;

void SortAndDeduplicate(IdSet* ids);

// For each class, this has the class itself and all classes below it.
using ClassHierarchy = std::map<rdf::Term, std::set<rdf::Term>>;

// Learns what a validation reads. An error ends the validation.
class ReadObserver {
 public:
  virtual ~ReadObserver() = default;
  // kNoTerm stands for any term. The scans of terms that no quad has are reported, too.
  virtual Status OnScan(TermId subject, TermId predicate, TermId object) = 0;
  virtual Status OnRows(size_t rows) = 0;
  // The query of a constraint is about to run for these focus nodes and value nodes.
  virtual Status OnQuery(const Query& query, std::span<const TermId> focus,
                         std::span<const TermId> values) = 0;
};

class DataGraph {
 public:
  // `view` must have the ids of `context`. That and `dataset` must outlive the object.
  static StatusOr<std::unique_ptr<DataGraph>> Open(std::shared_ptr<const store::ReadView> view,
                                                   const Dataset& dataset, ExecContext* context);

  const std::shared_ptr<const store::ReadView>& view() const { return view_; }
  const Dataset& dataset() const { return dataset_; }
  ExecContext& context() const { return *context_; }

  // The arguments of these two must outlive the object. With a hierarchy, IsInstance reads no
  // rdfs:subClassOf, and may only be asked for the classes in it.
  void UseHierarchy(const ClassHierarchy* hierarchy) { hierarchy_ = hierarchy; }
  void ReportTo(ReadObserver* observer) { observer_ = observer; }
  ReadObserver* observer() const { return observer_; }

  // Returns the id of a term, which must stay at its address for as long as this object lives.
  StatusOr<TermId> IdOf(const rdf::Term& term);

  StatusOr<bool> IsEmpty();
  StatusOr<IdSet> Objects(TermId subject, TermId predicate);
  StatusOr<IdSet> Subjects(TermId predicate, TermId object);
  // Returns the subjects of all triples with the predicate, or their objects.
  StatusOr<IdSet> EndsOf(TermId predicate, bool objects);
  // Returns the predicates and the objects of a subject's triples.
  StatusOr<std::vector<std::pair<TermId, TermId>>> PropertiesOf(TermId subject);
  // Returns the nodes that `path` leads to from any of `nodes`, or backwards with `inverse`.
  StatusOr<IdSet> Follow(const Path& path, const IdSet& nodes, bool inverse = false);

  // Returns the class and all classes below it. The result lives as long as this object.
  StatusOr<const IdSet*> SubclassesOf(TermId type);
  // `type` must stay at its address, as for IdOf.
  StatusOr<bool> IsInstance(TermId node, const rdf::Term& type);
  // Returns the nodes that have exactly this type.
  StatusOr<IdSet> DirectInstancesOf(const rdf::Term& type);

 private:
  struct Walk;
  using RowVisitor = absl::FunctionRef<size_t(TermId first, TermId second)>;

  DataGraph(std::shared_ptr<const store::ReadView> view, const Dataset& dataset,
            ExecContext* context)
      : view_(std::move(view)), dataset_(dataset), context_(context), charge_(context) {}

  bool Includes(TermId graph) const;
  // Scans the triples that begin with `prefix` in the order SPO, or POS with `by_predicate`. The
  // visitor gets the next two columns, of which the second may be the graph. It returns how many
  // ids it holds by now, and those count against the query's memory.
  Status Scan(bool by_predicate, std::vector<TermId> prefix, RowVisitor visit);
  StatusOr<IdSet> Step(TermId predicate, const IdSet& nodes, bool inverse);
  // Leaves out the nodes that the same repetition has returned before in this walk.
  StatusOr<IdSet> Continue(Walk* walk, const Path& path, const IdSet& nodes, bool inverse);
  // Returns the new nodes that one or more applications of `step` reach.
  static StatusOr<IdSet> Reach(Walk* walk, const Path* repetition, IdSet nodes,
                               absl::FunctionRef<StatusOr<IdSet>(const IdSet&)> step);

  const std::shared_ptr<const store::ReadView> view_;
  const Dataset& dataset_;
  ExecContext* const context_;
  MemoryCharge charge_;
  const ClassHierarchy* hierarchy_ = nullptr;
  ReadObserver* observer_ = nullptr;
  // The data graph merges the listed graphs, and all named graphs if the flag is set.
  IdSet graphs_;
  bool has_all_named_ = false;
  TermId type_, subclass_of_;
  absl::flat_hash_map<const rdf::Term*, TermId> ids_;  // It is never iterated.
  std::map<TermId, IdSet> subclasses_;
  store::ColumnBatch batch_;
};

}  // namespace quadraft::sparql::shacl

#endif  // QUADRAFT_SPARQL_SHACL_DATA_GRAPH_H_
