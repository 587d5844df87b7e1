#include "sparql/shacl/commit/target_nodes.h"

#include <algorithm>
#include <utility>

#include "sparql/exec/procedure_runner.h"
#include "sparql/exec/solutions.h"

namespace quadraft::sparql::shacl {

Status TargetNodes::Select(const Query& query, IdSet* nodes) {
  ExecContext& context = data_.context();
  QR_RETURN_IF_ERROR(data_.observer()->OnQuery(query, {}, {}));
  QR_ASSIGN_OR_RETURN(const auto solutions,
                      Solutions::Open(*query.pattern, query.variables, data_.dataset(),
                                      data_.view(), LimitsWithin(context), query.projection));
  for (Batch batch;;) {
    QR_ASSIGN_OR_RETURN(const size_t rows, solutions->Next(&batch));
    if (rows == 0) return OkStatus();
    QR_RETURN_IF_ERROR(charge_.Add(rows * sizeof(TermId)));
    for (size_t row = 0; row < rows; ++row) {
      if (batch.columns[0][row] == kNoTerm) continue;
      QR_ASSIGN_OR_RETURN(const rdf::Term node, solutions->Lookup(batch.columns[0][row]));
      QR_ASSIGN_OR_RETURN(nodes->emplace_back(), context.IdOf(node));
    }
  }
}

StatusOr<const IdSet*> TargetNodes::Listed() {
  if (listed_) return &*listed_;
  IdSet nodes;
  for (const rdf::Term& node : targets_.nodes) {
    QR_ASSIGN_OR_RETURN(nodes.emplace_back(), data_.IdOf(node));
  }
  for (const Query& query : targets_.queries) QR_RETURN_IF_ERROR(Select(query, &nodes));
  SortAndDeduplicate(&nodes);
  return &listed_.emplace(std::move(nodes));
}

StatusOr<const IdSet*> TargetNodes::All() {
  if (all_) return &*all_;
  QR_ASSIGN_OR_RETURN(const IdSet* const listed, Listed());
  IdSet nodes = *listed;
  const auto add = [&](const StatusOr<IdSet>& more) {
    QR_RETURN_IF_ERROR(more.status());
    nodes.insert(nodes.end(), more->begin(), more->end());
    return charge_.Add(2 * more->size() * sizeof(TermId));
  };
  for (const rdf::Term& type : targets_.classes) {
    for (const rdf::Term& subclass : scope_.hierarchy.at(type))
      QR_RETURN_IF_ERROR(add(data_.DirectInstancesOf(subclass)));
  }
  for (const bool objects : {false, true}) {
    for (const rdf::Term& predicate : objects ? targets_.objects_of : targets_.subjects_of) {
      QR_ASSIGN_OR_RETURN(const TermId id, data_.IdOf(predicate));
      QR_RETURN_IF_ERROR(add(data_.EndsOf(id, objects)));
    }
  }
  SortAndDeduplicate(&nodes);
  return &all_.emplace(std::move(nodes));
}

// The tests that stay with the node's own shard come first.
StatusOr<bool> TargetNodes::Has(TermId node) {
  for (const rdf::Term& type : targets_.classes) {
    QR_ASSIGN_OR_RETURN(const bool is_instance, data_.IsInstance(node, type));
    if (is_instance) return true;
  }
  for (const bool objects : {false, true}) {
    for (const rdf::Term& predicate : objects ? targets_.objects_of : targets_.subjects_of) {
      QR_ASSIGN_OR_RETURN(const TermId id, data_.IdOf(predicate));
      QR_ASSIGN_OR_RETURN(const IdSet ends,
                          objects ? data_.Subjects(id, node) : data_.Objects(node, id));
      if (!ends.empty()) return true;
    }
  }
  QR_ASSIGN_OR_RETURN(const IdSet* const listed, Listed());
  return std::ranges::binary_search(*listed, node);
}

StatusOr<IdSet> TargetNodes::Among(const IdSet& nodes) {
  IdSet targets;
  for (const TermId node : nodes) {
    const auto [known, is_new] = known_.try_emplace(node);
    if (is_new) {
      QR_ASSIGN_OR_RETURN(known->second, Has(node));
    }
    if (known->second) targets.push_back(node);
  }
  return targets;
}

}  // namespace quadraft::sparql::shacl
