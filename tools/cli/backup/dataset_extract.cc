#include "tools/cli/backup/dataset_extract.h"

#include <cstdint>
#include <optional>

#include "core/base/strings.h"
#include "core/rdf/dataset_graph.h"
#include "core/rdf/internal_graph.h"
#include "core/txn/write_set.h"
#include "node/batched/state.h"
#include "node/cluster/cluster_metadata.h"
#include "node/cluster/dataset_records.h"
#include "node/indexes/index_records.h"
#include "sparql/shacl/commit/shapes_root.h"

namespace quadraft::cli {
namespace {

Status MissingDataset(const txn::RecordTable& records, std::string_view name) {
  std::string names(rdf::kFirstDataset);
  node::VisitRecords(
      records, node::kDatasetRecords,
      [&names](std::string_view other, const std::string&) { StrAppend(&names, ", ", other); });
  return NotFound("the backup has no dataset ", name, " at that moment, only ", names,
                  "; --number and --to-time choose an earlier moment");
}

// The backup of an earlier release may have ordinary graphs with any of these names.
bool IsRefusedInNewDataset(const rdf::Term& graph) {
  return rdf::IsMergeableGraph(graph) || rdf::IsReservedGraphName(graph) ||
         rdf::HasDatasetPrefix(graph);
}

}  // namespace

StatusOr<DatasetOutline> OutlineOfDataset(const txn::RecordTable& records, std::string_view name) {
  DatasetOutline outline;
  std::string prefixes(node::kPrefixRecords);
  if (name != rdf::kFirstDataset) {
    const std::optional<node::DatasetRecord> record = node::FindDataset(records, name);
    if (!record) return MissingDataset(records, name);
    outline.id = record->id;
    outline.entailment = record->entailment;
    prefixes = StrCat(node::kDatasetPrefixRecords, record->id, "/");
  }
  node::VisitRecords(records, prefixes, [&](std::string_view prefix, const std::string& iri) {
    outline.prefixes.emplace(prefix, iri);
  });
  const node::IndexRecords stored(records, outline.id);
  if (!stored.unreadable().empty()) {
    return DataLoss("this program cannot read the definition of the index ",
                    stored.unreadable().front());
  }
  for (const node::StoredIndex& index : stored.indexes())
    outline.indexes.push_back(index.definition);
  return outline;
}

void DatasetQuads::OmitErasedGraphs(privacy::ErasureList list, std::string_view copy) {
  std::erase_if(list, [copy](const privacy::Erasure& erasure) {
    const privacy::DatasetLimit limit = privacy::LimitOf(erasure);
    return limit && limit->name != copy;
  });
  erased_ = privacy::ErasedTerms(list);
}

StatusOr<txn::WriteSetBuilder> DatasetQuads::Take(std::string_view write_set) {
  QR_ASSIGN_OR_RETURN(const txn::WriteSetParts parts, txn::ParseWriteSet(write_set));
  txn::WriteSetBuilder data;
  const std::string batched = rdf::EncodeTerm(node::batched::GraphOf(id_));
  // These describe the graph of the previous quad. Without a target, its quads are left out.
  std::optional<uint32_t> graph;
  std::string own_name;
  txn::WriteSetBuilder* target = nullptr;
  for (const txn::WriteSetParts::Numbers& quad : parts.inserts) {
    if (std::exchange(graph, quad[3]) != quad[3]) {
      QR_ASSIGN_OR_RETURN(const rdf::Term stored, rdf::DecodeTerm(parts.terms[quad[3]]));
      rdf::Term own = rdf::OwnGraphName(stored);
      target = sparql::shacl::IsShapesRoot(own) ? &shapes_ : &data;
      if (rdf::IsInternalGraph(stored) || rdf::DatasetOfGraph(stored) != id_) target = nullptr;
      if (target != nullptr && IsRefusedInNewDataset(own)) {
        own = rdf::Term::Iri(StrCat(kRestoredGraphPrefix, own.value));
        if (erased_.Contains(own)) target = nullptr;
        has_renamed_ = has_renamed_ || target != nullptr;
      }
      own_name = rdf::EncodeTerm(own);
    }
    if (parts.terms[quad[3]] == batched) {
      QR_ASSIGN_OR_RETURN(const rdf::Term object, rdf::DecodeTerm(parts.terms[quad[2]]));
      if (node::batched::SaysHalfDone(object.value)) ++half_done_updates_;
    }
    if (target == nullptr) continue;
    target->Insert(
        {target->AddEncodedTerm(parts.terms[quad[0]]), target->AddEncodedTerm(parts.terms[quad[1]]),
         target->AddEncodedTerm(parts.terms[quad[2]]), target->AddEncodedTerm(own_name)});
  }
  if (shapes_.encoded_bytes_max() > kShapesBytesMax) {
    return ResourceExhausted("the shapes graph has more than ", kShapesBytesMax,
                             " bytes, and does not fit into one request");
  }
  return data;
}

}  // namespace quadraft::cli
