// Reads and commits quads for a feature, without a user. They are mostly those of its internal
// graphs (core/rdf/internal_graph.h), and their graphs always have the stored names.
//
//   const InternalQuads quads(context);
//   QR_CO_ASSIGN_OR_RETURN(commit.snapshot, co_await quads.Now());
//   QR_CO_ASSIGN_OR_RETURN(commit.internal_writes.deletes,
//                          co_await quads.Read(pattern, commit.snapshot, kQuadsMax));
//   QR_CO_ASSIGN_OR_RETURN(const Timestamp committed, co_await quads.Commit(commit));
//
// Reads have the errors of ChangeStream::Next, and commits those of Mutations::Run. The object has
// no state, but must outlive its tasks. Use it on the event loop only.
#ifndef QUADRAFT_NODE_FEATURE_INTERNAL_QUADS_H_
#define QUADRAFT_NODE_FEATURE_INTERNAL_QUADS_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "node/feature/context.h"
#include "node/txn/changes.h"
#include "node/update/optimistic_commit.h"

namespace quadraft::node {

// These return the request for all quads at `at` that match a pattern.
inline ChangesRequest QuadsAt(std::vector<txn::ReadPattern> patterns, Timestamp at) {
  return {.until = at, .from_nothing = true, .patterns = std::move(patterns)};
}
inline ChangesRequest QuadsAt(const txn::ReadPattern& pattern, Timestamp at) {
  return QuadsAt(std::vector<txn::ReadPattern>(1, pattern), at);
}

class InternalQuads {
 public:
  // A read that has run for this long holds its versions, as a backup does.
  static constexpr Duration kHoldAfter = seconds(5);
  static constexpr int kPresentReadsMax = 8;

  explicit InternalQuads(const FeatureContext& context, Duration commit_timeout = seconds(30))
      : context_(context), commit_timeout_(commit_timeout) {}

  // Returns a timestamp that covers every update that was acknowledged before the call.
  Task<StatusOr<Timestamp>> Now() const;
  // Calls `read` with such a timestamp. A compaction may end that timestamp's history during the
  // read, which is then repeated with a later one, up to kPresentReadsMax times.
  Task<Status> ReadPresent(std::function<Task<Status>(Timestamp)> read) const;

  // Returns a stream that holds its versions. A request without patterns gives an empty one.
  std::unique_ptr<ChangeStream> Stream(ChangesRequest request) const;
  // Passes that stream on in batches, until `visit` fails or returns false. Returns true if `visit`
  // has accepted all toggles.
  using BatchVisitor = std::function<Task<StatusOr<bool>>(std::vector<Toggle> batch)>;
  Task<StatusOr<bool>> VisitBatches(ChangesRequest request, BatchVisitor visit) const;
  // Passes on its quads, and stops at the first error.
  using Visitor = std::function<Status(const rdf::Quad& quad)>;
  Task<Status> Visit(ChangesRequest request, Visitor visit) const;
  // Both return ResourceExhausted if more than `quads_max` quads match. The second reads in the way
  // of ReadPresent.
  Task<StatusOr<std::vector<rdf::Quad>>> Read(txn::ReadPattern pattern, Timestamp at,
                                              size_t quads_max) const;
  Task<StatusOr<std::vector<rdf::Quad>>> ReadNow(txn::ReadPattern pattern, size_t quads_max) const;

  // Returns the commit's timestamp. IsChangedRead recognizes a conflict, whose message names a quad
  // and must therefore not reach a client.
  Task<StatusOr<Timestamp>> Commit(const OptimisticCommit& commit) const;
  // Serves a caller that adds to MutationOf(commit), or that needs the whole response.
  Task<StatusOr<proto::MutationResponse>> Run(proto::MutationRequest request) const;

  struct Deletion {
    // Each part is a copy of this commit with at most `part_quads` deletes.
    OptimisticCommit commit;
    size_t part_quads = 2048;
    // If this is set, only the quads that it accepts are deleted.
    std::function<bool(const rdf::Quad&)> only;
    // If this is set, it is called before each part, and its error ends the deletion.
    std::function<Status()> before_part;
    // If this is set, each part adds the number of users' quads that it has deleted.
    uint64_t* deleted = nullptr;
  };
  // Deletes the quads of `request`, be they internal or not. An error may leave some of them.
  Task<Status> DeleteInParts(ChangesRequest request, Deletion deletion) const;
  // Reads the requests in turn, and lets them share parts. Only a single pattern uses an index.
  Task<Status> DeleteInParts(std::vector<ChangesRequest> requests, Deletion deletion) const;

 private:
  const FeatureContext& context_;
  const Duration commit_timeout_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_FEATURE_INTERNAL_QUADS_H_
