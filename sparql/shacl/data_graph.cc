#include "sparql/shacl/data_graph.h"

#include <algorithm>

#include "absl/container/flat_hash_set.h"
#include "core/base/check.h"
#include "sparql/algebra/graph_sets.h"
#include "sparql/shacl/vocabulary.h"

namespace quadraft::sparql::shacl {
namespace {

constexpr size_t kBytesPerReachedNode = 48;
// A scan costs as much as going over so many bytes, besides its rows.
constexpr size_t kWorkPerScan = 256;

bool MayBeSubject(TermId id) {
  return store::TagOf(id) == store::IdTag::kIri || store::TagOf(id) == store::IdTag::kBlank;
}

}  // namespace

void SortAndDeduplicate(IdSet* ids) {
  if (!std::ranges::is_sorted(*ids)) std::ranges::sort(*ids);
  ids->erase(std::unique(ids->begin(), ids->end()), ids->end());
}

StatusOr<std::unique_ptr<DataGraph>> DataGraph::Open(std::shared_ptr<const store::ReadView> view,
                                                     const Dataset& dataset, ExecContext* context) {
  std::unique_ptr<DataGraph> data(new DataGraph(std::move(view), dataset, context));
  QR_ASSIGN_OR_RETURN(data->type_, context->IdOf(Rdf("type")));
  QR_ASSIGN_OR_RETURN(data->subclass_of_, context->IdOf(Rdfs("subClassOf")));
  data->has_all_named_ = dataset.MergesAll();
  if (!dataset.set) data->graphs_ = {store::kDefaultGraphId};
  for (const rdf::Term& graph : dataset.default_graphs) {
    if (IsMergedNamedGraphs(graph)) {
      data->has_all_named_ = true;
    } else {
      QR_ASSIGN_OR_RETURN(data->graphs_.emplace_back(), context->IdOf(graph));
    }
  }
  SortAndDeduplicate(&data->graphs_);
  return data;
}

StatusOr<TermId> DataGraph::IdOf(const rdf::Term& term) {
  TermId& id = ids_[&term];
  if (id == store::kNoTerm) {
    QR_ASSIGN_OR_RETURN(id, context_->IdOf(term));
  }
  return id;
}

bool DataGraph::Includes(TermId graph) const {
  return (has_all_named_ && graph != store::kDefaultGraphId) ||
         std::ranges::binary_search(graphs_, graph);
}

Status DataGraph::Scan(bool by_predicate, std::vector<TermId> prefix, RowVisitor visit) {
  using store::Permutation;
  if (observer_ != nullptr) {
    const TermId first = prefix.front(), second = prefix.size() > 1 ? prefix[1] : kNoTerm;
    QR_RETURN_IF_ERROR(by_predicate ? observer_->OnScan(kNoTerm, first, second)
                                    : observer_->OnScan(first, second, kNoTerm));
  }
  const bool is_one_graph = graphs_.size() == 1 && !has_all_named_;
  store::ScanSpec spec{.permutation = by_predicate ? Permutation::kPosg : Permutation::kSpog,
                       .prefix = std::move(prefix)};
  if (is_one_graph) {
    spec.permutation = by_predicate ? Permutation::kGpos : Permutation::kGspo;
    spec.prefix.insert(spec.prefix.begin(), graphs_.front());
  }
  // No quad has a term that only this query knows.
  if (std::ranges::count(spec.prefix, store::IdTag::kLocal, store::TagOf) > 0) return OkStatus();
  const auto scan = view_->Scan(spec);
  MemoryCharge charge(context_);
  for (size_t held = 0;;) {
    QR_ASSIGN_OR_RETURN(const size_t rows, scan->Next(&batch_));
    QR_RETURN_IF_ERROR(context_->CountWork(kWorkPerScan + rows * sizeof(TermId)));
    if (rows == 0) return OkStatus();
    if (observer_ != nullptr) QR_RETURN_IF_ERROR(observer_->OnRows(rows));
    if (rows == store::kBatchRows)
      QR_RETURN_IF_ERROR(charge.Set((held + rows) * 2 * sizeof(TermId)));
    const auto& columns = batch_.columns;
    for (size_t row = 0; row < rows; ++row) {
      if (is_one_graph || Includes(columns.back()[row]))
        held = visit(columns[0][row], columns[std::min<size_t>(1, columns.size() - 1)][row]);
    }
  }
}

StatusOr<bool> DataGraph::IsEmpty() {
  QR_CHECK(!has_all_named_) << "only listed graphs can be missing";
  for (const TermId graph : graphs_) {
    if (store::TagOf(graph) == store::IdTag::kLocal) continue;
    const auto scan = view_->Scan({.permutation = store::Permutation::kGspo,
                                   .prefix = {graph},
                                   .first_rows = 1,
                                   .need = store::ScanNeed::kAnyRows});
    QR_ASSIGN_OR_RETURN(const size_t rows, scan->Next(&batch_));
    if (rows > 0) return false;
  }
  return true;
}

StatusOr<IdSet> DataGraph::Objects(TermId subject, TermId predicate) {
  return Step(predicate, {subject}, /*inverse=*/false);
}

StatusOr<IdSet> DataGraph::Subjects(TermId predicate, TermId object) {
  return Step(predicate, {object}, /*inverse=*/true);
}

StatusOr<IdSet> DataGraph::EndsOf(TermId predicate, bool objects) {
  IdSet ends;
  // A node may have many such triples, so duplicates go whenever the list has doubled.
  size_t limit = store::kBatchRows;
  QR_RETURN_IF_ERROR(Scan(/*by_predicate=*/true, {predicate}, [&](TermId object, TermId subject) {
    ends.push_back(objects ? object : subject);
    if (ends.size() == limit) {
      SortAndDeduplicate(&ends);
      limit = std::max(limit, 2 * ends.size());
    }
    return ends.size();
  }));
  SortAndDeduplicate(&ends);
  return ends;
}

StatusOr<std::vector<std::pair<TermId, TermId>>> DataGraph::PropertiesOf(TermId subject) {
  std::vector<std::pair<TermId, TermId>> properties;
  if (!MayBeSubject(subject)) return properties;
  QR_RETURN_IF_ERROR(Scan(/*by_predicate=*/false, {subject}, [&](TermId predicate, TermId object) {
    properties.emplace_back(predicate, object);
    return 2 * properties.size();
  }));
  properties.erase(std::unique(properties.begin(), properties.end()), properties.end());
  return properties;
}

StatusOr<IdSet> DataGraph::Step(TermId predicate, const IdSet& nodes, bool inverse) {
  IdSet reached;
  const auto add = [&reached](TermId node, TermId) {
    reached.push_back(node);
    return reached.size();
  };
  for (const TermId node : nodes) {
    if (inverse) {
      QR_RETURN_IF_ERROR(Scan(/*by_predicate=*/true, {predicate, node}, add));
    } else if (MayBeSubject(node)) {
      QR_RETURN_IF_ERROR(Scan(/*by_predicate=*/false, {node, predicate}, add));
    }
  }
  SortAndDeduplicate(&reached);
  return reached;
}

// The rest of a path is the same whenever one of its repetitions reaches a node, so it is followed
// only the first time. Otherwise each level of nested repetitions would double the work.
struct DataGraph::Walk {
  MemoryCharge charge;
  absl::flat_hash_set<std::pair<const Path*, TermId>> seen;  // It is never iterated.
};

StatusOr<IdSet> DataGraph::Reach(Walk* walk, const Path* repetition, IdSet nodes,
                                 absl::FunctionRef<StatusOr<IdSet>(const IdSet&)> step) {
  IdSet reached;
  while (!nodes.empty()) {
    QR_ASSIGN_OR_RETURN(nodes, step(nodes));
    std::erase_if(nodes, [&](TermId node) { return !walk->seen.emplace(repetition, node).second; });
    reached.insert(reached.end(), nodes.begin(), nodes.end());
    QR_RETURN_IF_ERROR(walk->charge.Set(walk->seen.size() * kBytesPerReachedNode));
  }
  std::ranges::sort(reached);
  return reached;
}

StatusOr<IdSet> DataGraph::Follow(const Path& path, const IdSet& nodes, bool inverse) {
  Walk walk{MemoryCharge(context_)};
  return Continue(&walk, path, nodes, inverse);
}

StatusOr<IdSet> DataGraph::Continue(Walk* walk, const Path& path, const IdSet& nodes,
                                    bool inverse) {
  if (path.kind == PathKind::kLink) {
    QR_ASSIGN_OR_RETURN(const TermId predicate, IdOf(path.iri));
    return Step(predicate, nodes, inverse);
  }
  if (path.kind == PathKind::kInverse) return Continue(walk, *path.args[0], nodes, !inverse);
  IdSet reached;
  if (path.kind == PathKind::kSequence) {
    reached = nodes;
    for (size_t i = 0; i < path.args.size() && !reached.empty(); ++i) {
      const Path& part = *path.args[inverse ? path.args.size() - 1 - i : i];
      QR_ASSIGN_OR_RETURN(reached, Continue(walk, part, reached, inverse));
    }
    return reached;
  }
  if (path.kind == PathKind::kZeroOrMore || path.kind == PathKind::kZeroOrOne) reached = nodes;
  const bool repeats = path.kind == PathKind::kZeroOrMore || path.kind == PathKind::kOneOrMore;
  for (const auto& part : path.args) {
    const auto step = [&](const IdSet& from) { return Continue(walk, *part, from, inverse); };
    QR_ASSIGN_OR_RETURN(const IdSet more, repeats ? Reach(walk, &path, nodes, step) : step(nodes));
    reached.insert(reached.end(), more.begin(), more.end());
  }
  SortAndDeduplicate(&reached);
  return reached;
}

StatusOr<const IdSet*> DataGraph::SubclassesOf(TermId type) {
  if (const auto known = subclasses_.find(type); known != subclasses_.end()) return &known->second;
  Walk walk{MemoryCharge(context_)};
  QR_ASSIGN_OR_RETURN(IdSet classes, Reach(&walk, nullptr, {type}, [this](const IdSet& above) {
                        return Step(subclass_of_, above, /*inverse=*/true);
                      }));
  classes.push_back(type);
  SortAndDeduplicate(&classes);
  QR_RETURN_IF_ERROR(charge_.Add(classes.capacity() * sizeof(TermId)));
  return &(subclasses_[type] = std::move(classes));
}

StatusOr<bool> DataGraph::IsInstance(TermId node, const rdf::Term& type) {
  QR_ASSIGN_OR_RETURN(const IdSet types, Objects(node, type_));
  if (hierarchy_ != nullptr) {
    const std::set<rdf::Term>& classes = hierarchy_->at(type);
    for (const TermId one : types) {
      QR_ASSIGN_OR_RETURN(const rdf::Term* const term, context_->TermOf(one));
      if (classes.contains(*term)) return true;
    }
    return false;
  }
  QR_ASSIGN_OR_RETURN(const TermId id, IdOf(type));
  QR_ASSIGN_OR_RETURN(const IdSet* const classes, SubclassesOf(id));
  return std::ranges::any_of(
      types, [classes](TermId one) { return std::ranges::binary_search(*classes, one); });
}

StatusOr<IdSet> DataGraph::DirectInstancesOf(const rdf::Term& type) {
  QR_ASSIGN_OR_RETURN(const TermId id, context_->IdOf(type));
  return Subjects(type_, id);
}

}  // namespace quadraft::sparql::shacl
