// The entity tags of graphs, and conditions on them (sparql/protocol/preconditions.h).
//
// A tag is computed from a graph's content, as the sum of the fingerprints of its quads. So it is
// the same on every node and after every restart, changes only with the graph, and need not be
// stored. Computing it takes as long as sending the graph, so that is done only up to
// kTaggedQuadsMax quads. A larger graph gets the tag of the whole dataset, which the state
// maintains. That tag also changes when another graph does, so a condition may fail needlessly, but
// never holds in error.
#ifndef QUADRAFT_NODE_SHARD_CONTENT_TAG_H_
#define QUADRAFT_NODE_SHARD_CONTENT_TAG_H_

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/auth/rights.h"
#include "core/base/hash.h"
#include "core/base/status.h"
#include "core/env/time.h"
#include "core/http/message.h"
#include "core/proto/rpc.pb.h"
#include "core/rdf/term.h"
#include "core/txn/write_set.h"
#include "sparql/gather/shard_source.h"
#include "sparql/protocol/preconditions.h"
#include "store/read/read_view.h"
#include "store/state/graph_state.h"

namespace quadraft::node {

inline constexpr uint64_t kTaggedQuadsMax = 10'000;
// The corresponding limit on the total size of those quads' terms.
inline constexpr uint64_t kTaggedBytesMax = 16u << 20;

// What some reads know about their moment beyond its timestamp. Use it on the event loop only.
struct ReadMoment {
  // A read without a closed timestamp raises this to the newest write of each remote shard that it
  // opens.
  Timestamp highest;
  // The time of the mark that stood for the time which the client named (node/txn/marks.h).
  std::optional<WallTime> mark;
};

// Adds Quadraft-Timestamp and Quadraft-Mark for an answer that was read at `at`. `moment` may be
// null.
void AddMomentHeaders(Timestamp at, const ReadMoment* moment, http::Headers* headers);

// A view of the dataset at one index, with everything that a tag is computed from. It may be handed
// to an Offload worker.
struct DatasetView {
  std::shared_ptr<const store::ReadView> view;
  // The digest of all quads.
  Hash128 digest;
  uint64_t quads = 0;
  // If this is false, `quads` is only an estimate for the view, and no content has this digest.
  bool exact = true;
  // The rights of the user for whom the view was taken, or null if everything is allowed
  // (node/auth/access.h).
  std::shared_ptr<const auth::Rights> rights = nullptr;
  // This is set in place of `view` if the reader may need a shard that lies on other nodes. The
  // reader then gathers (sparql/gather), and applies `rights` to each gathered view.
  std::shared_ptr<sparql::ShardSource> shards = nullptr;
  // The counts of sessions and of their outcomes, in an exact view of a stamped cluster.
  uint64_t sessions = 0, outcomes = 0;
  // If this is false, a replica behind `shards` runs an older program, and may only send quads.
  bool allows_fragments = true;
  // The highest timestamp that the view may reflect. ReadSnapshots sets it.
  Timestamp at;
  // This is null for most reads.
  std::shared_ptr<const ReadMoment> moment = nullptr;
  // If this is false, such a replica cannot search either. A transaction leaves it true.
  bool allows_searches = true;
  // This is the exact digest of a local `view` before rights were applied. Only Queries sets it.
  std::optional<Hash128> version = std::nullopt;
  // The node has exchanged so many bytes with others to copy quads or the entries of key indexes.
  uint64_t copied_bytes = 0;
  static DatasetView Of(const store::GraphState& state) {
    return {state.LatestView(), state.content_digest(), state.quad_count()};
  }
};

struct ContentTag {
  // The tag has 32 hexadecimal digits.
  std::string text;
  // True if there is at least one quad.
  bool exists = false;
  // Matches the quads whose insertion or deletion changes the tag.
  txn::ReadPattern depends;
};
// Returns the tag of `graph`, or of the whole dataset for nullopt. It reads up to kTaggedQuadsMax
// quads.
StatusOr<ContentTag> TagOf(const DatasetView& content, const std::optional<rdf::Term>& graph);

// Computes the tag of a graph that holds exactly the added quads, for a caller that has just
// written them.
class TagOfQuads {
 public:
  // Each quad must be added only once.
  void Add(const rdf::Quad& quad, const Hash128& fingerprint);
  // Returns the tag, or "" if only the state knows it. `whole_dataset` is true if the dataset has
  // no other quads.
  std::string Text(bool whole_dataset) const;

 private:
  Hash128 digest_;
  uint64_t quads_ = 0, bytes_ = 0;
};

// Returns the ETag of a representation, which is "<tag>.<format>" in quotes. The response to a
// write has no representation, so its ETag has no format. It is still valid in conditions.
std::string EntityTag(std::string_view tag, std::string_view format);

// Returns the conditions' part of the fingerprint that ties a session's sequence number to its
// request.
uint64_t FingerprintOf(const sparql::Preconditions& conditions);

// Returns the condition on `graph`, or on the whole dataset for nullopt.
proto::Condition ConditionOf(const sparql::Preconditions& conditions,
                             const std::optional<rdf::Term>& graph);

// Returns true if the condition may need the digest or the count of the whole dataset. One that
// only asks whether a graph exists does not, and a single quad of that graph decides it.
bool NeedsDigest(const proto::Condition& condition);
// Returns FailedPrecondition if the condition does not hold. `*reads` gets the patterns of the
// quads that decided the result. An empty condition always holds.
Status CheckCondition(const proto::Condition& condition, const DatasetView& content,
                      std::vector<txn::ReadPattern>* reads);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_SHARD_CONTENT_TAG_H_
