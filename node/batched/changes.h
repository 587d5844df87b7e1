// Computes the changes of one operation of an update in bounded memory. Its WHERE part runs as a
// query, because the answer of a query streams whether the shards are local or remote.
//
//   QR_ASSIGN_OR_RETURN(sparql::UpdateOperation modify, AsModification(std::move(operation)));
//   ChangeBatcher batcher(std::move(modify), blank_prefix, quads_max);
//   auto run = StartQuery(batcher.TakeQuery(), view, sparql::kEncodedRows, limits);
//   ... batcher.Feed(piece, run->done()) ... batcher.NextBatch() ...
#ifndef QUADRAFT_NODE_BATCHED_CHANGES_H_
#define QUADRAFT_NODE_BATCHED_CHANGES_H_

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/txn/write_set.h"
#include "sparql/algebra/algebra.h"
#include "sparql/update/templates.h"

namespace quadraft::node::batched {

// Returns the operation in the form DELETE INSERT WHERE, or InvalidArgument if it has none. ADD,
// COPY and MOVE keep `silent`, and have a `source` if they must do nothing without insertions.
StatusOr<sparql::UpdateOperation> AsModification(sparql::UpdateOperation operation);

class ChangeBatcher {
 public:
  // A batch ends at `quads_max` quads, or earlier if they are long.
  ChangeBatcher(sparql::UpdateOperation modification, std::string blank_prefix, size_t quads_max);
  ChangeBatcher(const ChangeBatcher&) = delete;
  ChangeBatcher& operator=(const ChangeBatcher&) = delete;

  sparql::Query TakeQuery();
  // Takes the next piece of that query's answer.
  void Feed(std::string_view piece, bool is_last);
  // Returns only deletes or only inserts. The result is empty if the batcher needs another piece,
  // or if the last one is used up.
  StatusOr<txn::WriteSet> NextBatch();

 private:
  struct OpenBatch {
    std::vector<rdf::Quad> quads;
    size_t bytes = 0;
  };
  Status AddRow(std::string_view row);
  bool IsFull(const OpenBatch& batch) const;

  sparql::UpdateOperation operation_;
  const size_t quads_max_;
  const std::vector<sparql::Var> columns_;
  sparql::Templates delete_templates_, insert_templates_;
  std::string rows_;
  std::string_view unread_;
  bool has_all_rows_ = false;
  // These are the terms of the row at hand, by variable.
  std::vector<std::optional<rdf::Term>> bindings_;
  OpenBatch deletes_, inserts_;
};

}  // namespace quadraft::node::batched

#endif  // QUADRAFT_NODE_BATCHED_CHANGES_H_
