// The copies of users' terms that mergeable graphs keep in their dots. Under the policies `last`
// and `sum`, a dot may have a triple that its graph does not show. A selection sees such a dot as a
// quad of that graph, so an erasure deletes it like any other.
#ifndef QUADRAFT_NODE_MERGE_MERGEABLE_COPIES_H_
#define QUADRAFT_NODE_MERGE_MERGEABLE_COPIES_H_

#include <optional>
#include <string_view>
#include <vector>

#include "core/privacy/erasure_list.h"
#include "core/txn/write_set.h"
#include "node/feature/term_holder.h"
#include "node/update/mergeable_graphs.h"
#include "store/read/read_view.h"

namespace quadraft::node {

class MergeableCopies : public HiddenQuads {
 public:
  // This object sees no mergeable graph.
  MergeableCopies() = default;
  // If `only_in` is the id of a graph, the selection sees that graph and nothing else. With a
  // `limit`, it sees only the graphs of that dataset. Without one, `only_in` lies in `ds`.
  explicit MergeableCopies(const MergeableGraphs::Map& graphs, std::string_view only_in = {},
                           privacy::DatasetLimit limit = std::nullopt);

  // Returns true if a selection must read dots.
  bool ReadsDots() const { return !read_.empty(); }
  std::vector<txn::ReadPattern> Widen(std::vector<txn::ReadPattern> patterns) const override;
  std::optional<rdf::Quad> Translate(rdf::Quad quad) const override;

  // Returns the writes that delete the selected quads with their dots, in a state that is being
  // restored. `view` shows its internal quads.
  StatusOr<txn::WriteSet> Deletion(std::vector<rdf::Quad> selected,
                                   const store::ReadView& view) const;

 private:
  MergeableGraphs::Map graphs_;
  // These are the graphs whose dots are read.
  std::vector<MergeableGraphs::Ptr> read_;
  bool only_dots_ = false;
  privacy::DatasetLimit limit_;
};

// Adds the entries by which other sites learn of the erasure (shared_erasures.h).
Task<Status> ShareErasure(MergeableGraphs& all, ErasureAttempt& attempt);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_MERGE_MERGEABLE_COPIES_H_
