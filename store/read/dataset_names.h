// Translates between the ids of a dataset's stored graphs and the ids of their own names
// (core/rdf/dataset_graph.h).
//
// The dictionary has a graph's own name only if some quad has it as a term. Any other name gets an
// alias, which is an id that means nothing outside this object. Any thread may call the methods, as
// far as the dictionary allows that.
#ifndef QUADRAFT_STORE_READ_DATASET_NAMES_H_
#define QUADRAFT_STORE_READ_DATASET_NAMES_H_

#include <memory>
#include <mutex>  // lint: allow determinism: the threads of one query share a view
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "core/base/status.h"
#include "core/rdf/term.h"
#include "store/read/read_view.h"
#include "store/read/term_id.h"

namespace quadraft::store {

class DatasetNames {
 public:
  // Only Find and Lookup of `dictionary` are used.
  DatasetNames(std::shared_ptr<const ReadView> dictionary, std::string dataset)
      : dictionary_(std::move(dictionary)), dataset_(std::move(dataset)) {}

  const std::string& dataset() const { return dataset_; }
  // The graphs of the first dataset have their own names in the store.
  bool renames() const { return !dataset_.empty(); }
  static bool IsAlias(TermId id);

  // These two are those of the dictionary, with the aliases added.
  StatusOr<std::optional<TermId>> Find(const rdf::Term& term);
  StatusOr<rdf::Term> Lookup(TermId id);

  // `stored` must be a graph of this dataset.
  StatusOr<TermId> OwnId(TermId stored);
  // Returns kNoTerm if the dataset cannot have a quad in that graph.
  StatusOr<TermId> StoredId(TermId own);

 private:
  const std::shared_ptr<const ReadView> dictionary_;
  const std::string dataset_;
  std::mutex mutex_;
  // These grow by one entry for each graph that a read meets. None is ever iterated.
  absl::flat_hash_map<TermId, TermId> own_ids_, stored_ids_;
  absl::flat_hash_map<std::string, TermId> aliases_;
  // These are the terms of the aliases, by number.
  std::vector<rdf::Term> aliased_;
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_READ_DATASET_NAMES_H_
