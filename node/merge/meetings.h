// When this site last completed a round with each peer and each visitor, from which `merge status`
// derives their lag. A meeting is a quad of the site's state, so every node knows it, also after a
// restart. Rounds may come far more often than that is worth a commit, so a node stores a meeting
// only now and then, and keeps the newer one in memory.
#ifndef QUADRAFT_NODE_MERGE_MEETINGS_H_
#define QUADRAFT_NODE_MERGE_MEETINGS_H_

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "node/merge/site_store.h"

namespace quadraft::node::merging {

class Meetings {
 public:
  static constexpr Duration kStoreEvery = seconds(10);

  explicit Meetings(const FeatureContext& context) : context_(context) {}

  // `news` names a peer by its URL or a visitor by its site, and has the times that have changed. A
  // new error, the end of one, and `at_once` are stored without delay. A failure to store is
  // ignored.
  Task<void> Note(GraphPtr graph, proto::MergeMeeting news, bool at_once);
  Task<StatusOr<std::vector<proto::MergeMeeting>>> List(GraphPtr graph);
  // Returns NotFound if the site has no such visitor.
  Task<Status> ForgetVisitor(GraphPtr graph, merge::SiteName visitor);
  // Returns only what this node has in memory, or null.
  const proto::MergeMeeting* Recent(const MergeableGraph& graph, const std::string& url) const;

 private:
  struct Known {
    proto::MergeMeeting meeting;
    MonotonicTime store_from;
  };

  Task<Status> Store(GraphPtr graph, proto::MergeMeeting meeting);

  const FeatureContext& context_;
  // The key is the subject of the meeting's quad.
  std::map<std::string, Known> known_;
};

}  // namespace quadraft::node::merging

#endif  // QUADRAFT_NODE_MERGE_MEETINGS_H_
