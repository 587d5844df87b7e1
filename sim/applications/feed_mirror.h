// The copy that one consumer of the change feed keeps, and what it checks at every cursor:
//
// - The copy equals the committed dataset at the cursor's timestamp, within its filter and rights.
// - Changes come once each, in order, and each continues the cursor before it.
// - A change has only rows that change the copy.
#ifndef QUADRAFT_SIM_APPLICATIONS_FEED_MIRROR_H_
#define QUADRAFT_SIM_APPLICATIONS_FEED_MIRROR_H_

#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/rdf/patch.h"
#include "net/http/event_stream.h"
#include "node/feed/cursor.h"
#include "node/feed/filter.h"
#include "sim/checkers/history.h"

namespace quadraft::sim {

inline constexpr int kFeedGraphs = 3;
inline constexpr unsigned kAllFeedGraphs = (1u << kFeedGraphs) - 1;
std::string FeedGraph(int number);

// Returns the quads that a read at `at` sees of what is committed so far.
oracle::Dataset CommittedAt(const History& history, Timestamp at);

// What the mirrors know of the cluster.
struct FeedTruth {
  const History* history = nullptr;
  // The graphs that the consumers' user may read, as a bit for each, after each change of its
  // grants. The last change may still be under way. It is empty in a cluster without logins.
  std::vector<unsigned> readable;
};

// An update puts the number of finished changes of rights into its integer objects, as this many
// times that number and a rest.
inline constexpr int kFeedValuesPerVersion = 3;

class FeedMirror {
 public:
  // `parameter` and `value` are the filter, or empty. `truth` must outlive the mirror.
  FeedMirror(const FeedTruth& truth, std::string_view parameter, std::string_view value);

  // Returns the parameters for the filter, and the one for the position.
  const std::string& filter_query() const { return filter_query_; }
  std::string StartQuery() const;
  // Returns the last id that an EventSource would have adopted, or an empty string.
  const std::string& last_id() const { return last_id_; }
  const std::optional<node::Cursor>& cursor() const { return cursor_; }

  // An error of these is a violation.
  Status TakePage(std::string_view patch);
  Status TakeEvent(const http::ServerEvent& event);
  Status TakeReset(std::string_view reason);
  void OnNewStream() { parts_.clear(); }
  // The cluster was restored or recovered, so the next answer must be a reset.
  void OnNewCluster() { must_reset_ = cursor_.has_value(); }

  int changes() const { return changes_; }
  int resets() const { return resets_; }

 private:
  Status TakePatch(std::string_view patch);
  Status Apply(const std::vector<rdf::PatchRow>& rows, unsigned graphs);
  // Returns the graphs that a cursor's scope stands for.
  StatusOr<unsigned> GraphsOf(const node::Cursor& cursor) const;
  Status Reach(const node::Cursor& cursor);

  const FeedTruth& truth_;
  node::FeedFilter filter_;
  std::string filter_query_;
  std::set<rdf::Quad> quads_;
  // The copy is the dataset at this cursor. A stream may have broken before it sent that as an id.
  std::optional<node::Cursor> cursor_;
  std::string last_id_;
  std::string parts_;
  bool must_reset_ = false;
  int changes_ = 0, resets_ = 0;
};

}  // namespace quadraft::sim

#endif  // QUADRAFT_SIM_APPLICATIONS_FEED_MIRROR_H_
