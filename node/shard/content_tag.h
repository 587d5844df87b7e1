// The entity tags of graphs, and conditions on them (sparql/protocol/preconditions.h).
//
// A tag is made of what a graph holds: the sum of the fingerprints of its quads. So it is the same
// on every node and after every restart, changes with the graph and with nothing else, and nobody
// has to store it. Reading a graph for it takes as long as sending the graph, hence that is done
// for up to kTaggedQuadsMax quads. The tag of a larger one is that of the whole dataset, which the
// state keeps: it also changes when another graph does, so a condition may fail without need, but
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
#include "core/proto/rpc.pb.h"
#include "core/rdf/term.h"
#include "core/txn/write_set.h"
#include "sparql/protocol/preconditions.h"
#include "store/read/read_view.h"
#include "store/state/graph_state.h"

namespace quadraft::node {

inline constexpr uint64_t kTaggedQuadsMax = 10'000;
inline constexpr uint64_t kTaggedBytesMax = 16u << 20;  // Of their terms.

// All that a tag is made of, at one index. May be handed to an Offload worker.
struct DatasetView {
  std::shared_ptr<const store::ReadView> view;
  Hash128 digest;  // Of all quads.
  uint64_t quads = 0;
  // If this is false, `quads` is only an estimate for the view, and no content has this digest.
  bool exact = true;
  // Of whoever it was read for; null: everything is allowed (node/auth/access.h).
  std::shared_ptr<const auth::Rights> rights = nullptr;
  static DatasetView Of(const store::GraphState& state) {
    return {state.LatestView(), state.content_digest(), state.quad_count()};
  }
};

struct ContentTag {
  std::string text;          // 32 hexadecimal digits.
  bool exists = false;       // There is a quad.
  txn::ReadPattern depends;  // Quads that change the tag when they come or go.
};
// Of a graph, or with nullopt of the whole dataset. Reads up to kTaggedQuadsMax quads.
StatusOr<ContentTag> TagOf(const DatasetView& content, const std::optional<rdf::Term>& graph);

// The tag of a graph that holds these quads and no others, for who has just written them.
class TagOfQuads {
 public:
  void Add(const rdf::Quad& quad, const Hash128& fingerprint);  // Each once.
  // Empty: only the state knows it. `whole_dataset`: they are all that there is.
  std::string Text(bool whole_dataset) const;

 private:
  Hash128 digest_;
  uint64_t quads_ = 0, bytes_ = 0;
};

// The ETag of a representation, "<tag>.<format>" in quotes. After a write, of which there is none,
// without a format: good for conditions.
std::string EntityTag(std::string_view tag, std::string_view format);

// For what a sequence of a session stands for.
uint64_t FingerprintOf(const sparql::Preconditions& conditions);

// For `graph`, or with nullopt the whole dataset.
proto::Condition ConditionOf(const sparql::Preconditions& conditions,
                             const std::optional<rdf::Term>& graph);

// FailedPrecondition: it does not hold, which the quads that match *reads decided. No condition
// always holds.
Status CheckCondition(const proto::Condition& condition, const DatasetView& content,
                      std::vector<txn::ReadPattern>* reads);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_SHARD_CONTENT_TAG_H_
