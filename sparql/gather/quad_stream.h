// All quads that match a pattern, shard by shard and page by page, with the local shards first.
// Its memory does not grow with the dataset, so exports and backups use it.
//
//   QuadStream stream(options, QuadSelection());
//   while (true) {
//     QR_CO_ASSIGN_OR_RETURN(const std::vector<rdf::Quad> quads, co_await stream.Next());
//     if (quads.empty()) break;
//   }
//
// Each quad comes exactly once. After a failover the next replica begins its shard anew and in
// another order, so the stream remembers the fingerprints of what it has returned of that shard.
#ifndef QUADRAFT_SPARQL_GATHER_QUAD_STREAM_H_
#define QUADRAFT_SPARQL_GATHER_QUAD_STREAM_H_

#include <cstddef>
#include <memory>
#include <vector>

#include "core/base/task.h"
#include "core/rdf/term.h"
#include "sparql/gather/shard_link.h"

namespace quadraft::sparql {

class QuadStream {
 public:
  // The most fingerprints that are remembered, as far as the read's memory allows. A failover later
  // in a shard ends the stream with an error.
  static constexpr size_t kRememberedMax = size_t{1} << 22;
  // The first pages of this many shards are fetched together, since most may have no more.
  static constexpr size_t kShardsAhead = 8;

  // A caller that needs only the first quads sets `page_rows_max`, which does not change the order.
  QuadStream(GatherOptions options, QuadSelection selection, uint64_t page_rows_max = kAllRows);

  // Returns the next page, which is empty only at the end. Call it on the event loop, and not again
  // after an error.
  Task<StatusOr<std::vector<rdf::Quad>>> Next();

 private:
  class StreamState;

  ShardLink link_;
  // Workers share this.
  const std::shared_ptr<StreamState> state_;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_GATHER_QUAD_STREAM_H_
