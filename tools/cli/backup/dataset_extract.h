// Picks one dataset out of the state of a whole cluster, as a backup has it.
//
//   QR_ASSIGN_OR_RETURN(const DatasetOutline books, OutlineOfDataset(state.records(), "books"));
//   DatasetQuads quads(books.id);
//   QR_ASSIGN_OR_RETURN(const txn::WriteSetBuilder data, quads.Take(write_set));
//   ... finally, quads.shapes() ...
#ifndef QUADRAFT_TOOLS_CLI_BACKUP_DATASET_EXTRACT_H_
#define QUADRAFT_TOOLS_CLI_BACKUP_DATASET_EXTRACT_H_

#include <cstddef>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/status.h"
#include "core/privacy/erasure_list.h"
#include "core/search/definition.h"
#include "core/txn/records.h"
#include "core/txn/write_set_builder.h"

namespace quadraft::cli {

// What a dataset has besides its quads.
struct DatasetOutline {
  // This is empty for `ds`.
  std::string id;
  // This is empty if the cluster's setting applies.
  std::string entailment;
  std::map<std::string, std::string> prefixes;
  std::vector<search::IndexDefinition> indexes;
};

// Returns NotFound, with the names of the datasets, if there is none of this name. Returns DataLoss
// if the definition of one of its indexes cannot be read.
StatusOr<DatasetOutline> OutlineOfDataset(const txn::RecordTable& records, std::string_view name);

// A copy cannot have a graph with a reserved name, and is no site of a mergeable graph. It gets an
// ordinary graph instead, whose name is this prefix followed by the reserved name.
inline constexpr std::string_view kRestoredGraphPrefix = "urn:quadraft:restored:";

class DatasetQuads {
 public:
  // The shapes must fit into one request, because a part of them may be ill-formed.
  static constexpr size_t kShapesBytesMax = 60u << 20;

  explicit DatasetQuads(std::string id) : id_(std::move(id)) {}

  // Leaves out the renamed graphs that `list` has erased in a dataset named `copy`, or in all
  // datasets. The backup has them under their reserved names, which no such erasure matches.
  void OmitErasedGraphs(privacy::ErasureList list, std::string_view copy);

  // Returns the inserts of an encoded write set that belong to the dataset, under the graph names
  // that they have there. Those of the shapes graph are added to shapes() instead. Internal graphs
  // are left out. Returns ResourceExhausted once the shapes exceed kShapesBytesMax.
  StatusOr<txn::WriteSetBuilder> Take(std::string_view write_set);
  const txn::WriteSetBuilder& shapes() const { return shapes_; }
  bool has_renamed() const { return has_renamed_; }
  // Returns how many batched updates of the dataset had committed a part of their batches.
  size_t half_done_updates() const { return half_done_updates_; }

 private:
  const std::string id_;
  privacy::ErasedTerms erased_{privacy::ErasureList()};
  txn::WriteSetBuilder shapes_;
  size_t half_done_updates_ = 0;
  bool has_renamed_ = false;
};

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_BACKUP_DATASET_EXTRACT_H_
