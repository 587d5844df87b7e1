// Answers a SELECT with an event stream: first its rows, and then the rows that came and went.
//
// After each event the client has exactly the answer at that event's timestamp. The query runs
// again at a round's timestamp when a change has matched what its last run read. It needs no
// history, so a recovery, a change of rights or a gap only makes it run again.
#ifndef QUADRAFT_NODE_FEED_LIVE_QUERY_H_
#define QUADRAFT_NODE_FEED_LIVE_QUERY_H_

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "node/feed/consumer.h"
#include "node/feed/live_answer.h"

namespace quadraft::node {

struct QueryRequest;

class LiveQuery : public Consumer {
 public:
  // After a run the query rests this many times as long, so it takes at most a tenth of a core.
  static constexpr int kRestFactor = 9;
  // A run takes at most this many snapshots when versions are gone or a shard fails.
  static constexpr int kSnapshotsMax = 3;

  LiveQuery(Context context, sparql::Query query, const QueryRequest& request,
            http::ResponseWriter writer);

  ~LiveQuery() override;

  bool is_query() const override { return true; }
  void ForgetErased(Timestamp through) override;

 private:
  // What a worker makes of one run.
  struct Outcome {
    std::shared_ptr<LiveAnswer> answer;
    std::string event;
  };

  Task<Status> Run() override;
  void End(const Status& why) override;
  // Returns true if the dataset was recreated, or the query's settings have changed, since Adopt.
  bool IsOutdated() const;
  // Subscribes to what the query reads in the present dataset, and moves to the present.
  Task<Status> Adopt();
  Task<Status> Follow(RoundPtr round);
  Task<StatusOr<bool>> IsTouchedBy(RoundPtr round);
  bool Reads(const rdf::Quad& quad, const RequestScope& scope) const;
  // Runs the query at `position_` or later, and sends what has changed.
  Task<Status> Refresh();
  Task<StatusOr<Outcome>> Evaluate();
  // Replaces `answer_`, whose memory counts towards that of the node's queries.
  Status Keep(std::shared_ptr<const LiveAnswer> answer);

  std::shared_ptr<const sparql::Query> query_;
  const std::string text_;
  // This is null if the query does not depend on the settings.
  const std::shared_ptr<class QueryReading> reading_;
  // The subscription has the stored graph names of this dataset.
  std::string dataset_id_;
  const std::string accept_;
  // Each run has the time that the request allows.
  const Duration timeout_;
  // The request has a parameter that a live query cannot take.
  const bool has_other_options_;
  // The client's answer, or null if the next event must have all rows.
  std::shared_ptr<const LiveAnswer> answer_;
  size_t answer_bytes_ = 0;
  // Its scope stands for the read grants of the last run. Unless `stale_` is set, `answer_` is the
  // answer at this cursor.
  Cursor position_;
  bool stale_ = true;
  // The catalog of the last run. A search may have another answer under another one.
  std::shared_ptr<const search::IndexCatalog> indexes_;
  // The timestamp of the last run.
  Timestamp answered_at_;
  MonotonicTime next_run_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_FEED_LIVE_QUERY_H_
