// Every query, from its parsed form to the last byte of the answer (docs/life_of_a_query.md): waits until a read here is
// linearizable, takes an immutable view, and steps the engine off the loop, piece by piece, as fast as the client reads.
//
//   tasks.Spawn(queries.Serve(std::move(query), {.format = ResultFormat::kJson, .deadline = d}, std::move(writer)));
#ifndef QUADRAFT_NODE_QUERY_QUERIES_H_
#define QUADRAFT_NODE_QUERY_QUERIES_H_

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "core/base/task.h"
#include "core/env/env.h"
#include "net/http/server.h"
#include "node/auth/access.h"
#include "node/base/metrics.h"
#include "node/query/admission_queue.h"
#include "node/query/dataset_work.h"
#include "node/query/key_indexes.h"
#include "node/query/query_resources.h"
#include "node/query/remote.h"
#include "node/query/slow_queries.h"
#include "node/shard/shards.h"
#include "node/txn/read_snapshots.h"
#include "sparql/engine.h"
#include "sparql/protocol/protocol.h"
#include "sparql/workload/shape_table.h"

namespace quadraft::node {

struct QueryRequest {
  sparql::ResultFormat format = sparql::ResultFormat::kJson;
  MonotonicTime deadline = MonotonicTime::max();
  Freshness freshness;
  bool not_found_when_empty = false;  // Graph Store GET of a graph that does not exist.
  bool head_only = false;
  PrincipalPtr by;                              // For whom it is asked.
  std::string accept;                 // Of the request, for the form of errors.
  std::string text;                   // For those who look at what is running.
  std::optional<sparql::ExplainForm> explain;
  std::shared_ptr<const store::ReadView> view;  // Taken by the caller with Read; null: one as fresh as said.
  std::string content_type;                     // The name that the client has for the format; empty: our own.
  // The caller sets this in place of `view` if the dataset that it has read has remote shards.
  std::optional<DatasetView> gathered;
  // If this is true, `explain` shows the planner's estimates and the query is not run.
  bool estimate = false;
  http::CodingChoice coding;
  // This is set only for a query that asks where subjects lie.
  std::shared_ptr<const sparql::PlaceOfSubject> places;
  // This decides the form of errors (sparql/protocol/vendor_errors.h).
  sparql::Vendor vendor = sparql::Vendor::kNone;
  // The answer begins with this text, such as the prefix declarations of a Turtle document.
  std::string preamble;
  // The planner must not learn from rows that need other rights than those on graphs.
  bool learns = true;
  // The timestamp of `view` or `gathered`, for the header Quadraft-Timestamp.
  Timestamp at;
  // This is set if the query was parsed from `text` under the settings of that moment.
  std::shared_ptr<class QueryReading> reading = nullptr;
};

// Returns the advice for a query whose time is over.
std::string MoreTimeAdvice(sparql::Vendor vendor);

class Queries {
 public:
  static constexpr size_t kRunningMax = 512;  // The default of the setting max-queries.
  static constexpr size_t kLookupsMax = 512;  // Beyond that, of those that are over at once.
  static constexpr size_t kShownTextBytesMax = 4096;
  // A read takes at most this many snapshots when remote shards fail before its first byte is sent.
  static constexpr int kSnapshotsMax = 3;

  Queries(Env& env, ReadSnapshots& snapshots, Remote& remote, Metrics& metrics, QueryResources resources);

  // Answers through `writer`, always. An error after the answer has begun breaks it off visibly.
  Task<void> Serve(sparql::Query query, QueryRequest request, http::ResponseWriter writer);

  // Lists a query for as long as `forward` has another node run it. Cancel sets the flag.
  using Forward = std::function<Task<Status>(const std::atomic<bool>& cancelled)>;
  Task<Status> ListWhile(const QueryRequest& request, Forward forward);

  // The dataset as fresh as that, as far as `by` may read it; or why it is not to be had in time.
  // For `opens_all`, see ReadRequest.
  Task<StatusOr<DatasetView>> Read(Freshness freshness, MonotonicTime deadline, PrincipalPtr by, bool opens_all = false);
  // The same for a reader that looks only at `read_set`, and needs the timestamp of its snapshot.
  Task<StatusOr<DatasetView>> ReadPart(std::vector<txn::ReadPattern> read_set, Freshness freshness, MonotonicTime deadline,
                                       PrincipalPtr by, bool opens_all = false);

  template <typename T>
  using DatasetUse = std::function<Task<StatusOr<T>>(DatasetView)>;
  // Returns what `use` makes of the result of Read. It begins anew if a remote shard fails.
  template <typename T>
  Task<StatusOr<T>> ReadAndUse(Freshness freshness, MonotonicTime deadline, PrincipalPtr by, bool opens_all, DatasetUse<T> use) {
    for (int snapshots = 1;; ++snapshots) {
      QR_CO_ASSIGN_OR_RETURN(DatasetView dataset, co_await Read(freshness, deadline, by, opens_all));
      StatusOr<T> result = co_await use(std::move(dataset));
      if (!BeginsAnew(result.status(), snapshots, deadline)) co_return result;
    }
  }
  // As RunOverDataset, within the limits of a query by the user of `dataset`.
  template <typename T>
  Task<StatusOr<T>> RunOver(const DatasetView& dataset, MonotonicTime deadline, DatasetWork<T> work) {
    return RunOverDataset<T>(env_, &metrics_, dataset, LimitsOver(dataset, deadline), std::move(work));
  }
  // Returns the options for counting or streaming the remote shards of `dataset`.
  sparql::GatherOptions GatherOptionsFor(const DatasetView& dataset, MonotonicTime deadline) {
    return GatherOptionsOf(env_, &metrics_, dataset, LimitsOver(dataset, deadline));
  }

  // Takes over the members of `resources` that change with the catalog of indexes.
  void FollowIndexes(const QueryResources& resources) {
    resources_.indexes = resources.indexes;
    resources_.has_older_nodes = resources.has_older_nodes;
    resources_.plan_memories = resources.plan_memories;
  }

  size_t running() const { return running_.size(); }
  // What is running, oldest first: [{"id": 7, "ms": 1250, "rows": ..., "memory_bytes": ..., "spilled_bytes": ..., "progress": 0.42, "user": "alice", "query": "..."}, ...]
  // Without `with_counts`, rows, bytes and progress are left out, as in SlowQueries::Json.
  std::string Json(bool with_counts = true) const;
  // Returns the elements of that array.
  std::vector<ListedQuery> List(bool with_counts) const;
  struct Longest {
    uint64_t id = 0;
    // This does not include the time in which the query has waited for its client to read.
    Duration worked{0};
    uint64_t memory_bytes = 0;
    std::string user;
  };
  // Returns the running query that has worked for the longest time, with the id zero if none runs.
  Longest LongestRunning() const;
  Metrics& metrics() { return metrics_; }
  SlowQueries& slow() { return slow_; }
  sparql::ShapeTable& shapes() { return shapes_; }
  // False: no such query runs. It ends at its next look, whatever it does or waits for, with Cancelled.
  bool Cancel(uint64_t id);

 private:
  struct Running {
    MonotonicTime started;
    std::string text;
    std::string user;  // Empty: nobody had to log in.
    Remote::Flag cancelled = std::make_shared<std::atomic<bool>>(false);
    std::shared_ptr<sparql::QueryProgress> progress = std::make_shared<sparql::QueryProgress>();
    std::shared_ptr<Wakeup> wakeup;
    bool by_operator = false;  // Who cancelled it.
    // How long it has waited for its client to read, and since when it does so now.
    Duration waited{0};
    std::optional<MonotonicTime> waits_since;
  };
  struct Step;
  struct Answering;

  // After its end, however that came. `took`: without waiting for the client.
  Task<void> NoteSlow(Duration took, const Running& running, std::string_view outcome, std::shared_ptr<Step> step);
  void CountRead(sparql::Consistency consistency);
  size_t RunningOf(const std::string& user) const;
  // InvalidArgument: more than whoever asks may have. What is cut off is never taken for a whole answer.
  Status CheckRows(const Answering& answering) const;
  sparql::QueryLimits Limits(const QueryRequest& request, const Running& running);
  sparql::QueryLimits LimitsOver(const DatasetView& dataset, MonotonicTime deadline);
  // Returns true if a read that has taken so many snapshots and ended with `status` takes another.
  bool BeginsAnew(const Status& status, int snapshots, MonotonicTime deadline) const;
  // Takes a snapshot within `limits`, and restricts it to what `by` may read. With `query`, the
  // result is only good for that query.
  Task<StatusOr<DatasetView>> ReadFor(PrincipalPtr by, Freshness freshness, const sparql::QueryLimits& limits, std::shared_ptr<Wakeup> wakeup,
                                      std::vector<txn::ReadPattern> read_set, bool opens_all, bool only_view,
                                      const sparql::Query* query = nullptr, std::vector<txn::ReadPattern> selective = {},
                                      KeyLookupsAt key_lookups = nullptr);
  // Returns null unless the query, which reads `patterns`, may use key indexes. It must outlive the result.
  KeyLookupsAt KeyLookupsOf(const sparql::Query& query, const QueryRequest& request, const std::vector<txn::ReadPattern>& patterns);
  // These consume `query`, except AnswerServices, which replaces its SERVICE patterns by their results.
  Task<Status> Answer(sparql::Query& query, bool lookup, Answering& answering);
  // Takes a snapshot and makes the first piece, whose error is in the step.
  Task<Status> Evaluate(sparql::Query& query, bool lookup, size_t* piece_bytes, Answering& answering);
  // These three are all that Evaluate knows of features. The first begins to take the snapshot, and
  // the second adapts the query's limits and notes to it. The third also serves a caller's snapshot.
  Task<StatusOr<DatasetView>> SnapshotFor(const sparql::Query& query, bool lookup, Answering& answering);
  void NoteSnapshot(const sparql::Query& query, const DatasetView& content, bool plans, Answering& answering);
  void CompleteLimits(const DatasetView& content, sparql::QueryLimits* limits) const;
  Task<Status> BeginGathered(sparql::Query query, const DatasetView& dataset, size_t piece_bytes, Answering& answering);
  Task<void> AwaitTurn(Answering& answering);
  Task<Status> AnswerServices(sparql::Query& query, std::shared_ptr<const store::ReadView> view, Answering& answering);
  Task<void> Begin(sparql::Query& query, std::shared_ptr<const store::ReadView> view, size_t piece_bytes, Answering& answering);
  Task<void> AppendOffLoop(size_t bytes, Answering& answering);
  Task<Status> Stream(size_t piece_bytes, Answering& answering);
  Task<Status> WaitForClient(Answering& answering);

  Env& env_;
  ReadSnapshots& snapshots_;
  KeyIndexes key_indexes_{snapshots_.shards()};
  Remote& remote_;
  Metrics& metrics_;
  QueryResources resources_;
  Random& random_;
  AdmissionQueue turns_;
  SlowQueries slow_;
  sparql::ShapeTable shapes_;
  std::map<uint64_t, Running> running_;  // By id, in order of arrival.
  uint64_t last_id_ = 0;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_QUERY_QUERIES_H_
