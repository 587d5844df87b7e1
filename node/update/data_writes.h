// The net effect of the parts of an update that has only INSERT DATA and DELETE DATA. It keeps each
// term once, so a quad takes about a tenth of the memory that it has in the algebra.
#ifndef QUADRAFT_NODE_UPDATE_DATA_WRITES_H_
#define QUADRAFT_NODE_UPDATE_DATA_WRITES_H_

#include <cstddef>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "core/rdf/read_budget.h"
#include "core/txn/write_set_builder.h"

namespace quadraft::node {

class DataWrites {
 public:
  DataWrites(size_t text_bytes, const rdf::ReadLimits& limits) : budget_(text_bytes, limits) {}

  Status Add(const txn::WriteSet& part) {
    for (const bool inserted : {false, true}) {
      for (const rdf::Quad& quad : inserted ? part.inserts : part.deletes) {
        const Numbers numbers = builder_.AddTerms(quad);
        if (is_inserted_.insert_or_assign(numbers, inserted).second) quads_.push_back(numbers);
        QR_RETURN_IF_ERROR(budget_.CountWritten(quad, quads_.size(), builder_.term_count(),
                                                builder_.memory_bytes()));
      }
    }
    return OkStatus();
  }

  std::string Encode() && {
    for (const Numbers& quad : quads_) {
      if (is_inserted_[quad]) {
        builder_.Insert(quad);
      } else {
        builder_.Delete(quad);
      }
    }
    return builder_.Encode();
  }

 private:
  using Numbers = txn::WriteSetBuilder::Numbers;

  rdf::ReadBudget budget_;
  txn::WriteSetBuilder builder_;
  // These are in the order of their first mention.
  std::vector<Numbers> quads_;
  absl::flat_hash_map<Numbers, bool> is_inserted_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_UPDATE_DATA_WRITES_H_
