// Runs the steps of a distributed join (join_plan.h) on one choice of sites.
//
//   attempt.Advance({});
//   while (attempt.state() == kRunning)
//     attempt.Advance(co_await link.Ask(attempt.TakeQuestions()));
//
// Nothing of an attempt counts unless all of it succeeds, because other sites would have other
// partitions. The class waits for nothing, and runs on workers.
#ifndef QUADRAFT_SPARQL_DISTRIBUTED_JOIN_ATTEMPT_H_
#define QUADRAFT_SPARQL_DISTRIBUTED_JOIN_ATTEMPT_H_

#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "sparql/distributed/join_plan.h"
#include "sparql/distributed/page_cursor.h"
#include "sparql/distributed/step_output.h"

namespace quadraft::sparql {

// What all attempts of a join share. The pointers must outlive them.
struct JoinTask {
  const GatherOptions* options = nullptr;
  // These have the memory and the terms of the asking node's tables.
  ExecContext* budget = nullptr;
  GatheredTerms* terms = nullptr;
  // See PlanDistributedJoin.
  Query query;
  // These ascending shards can have rows for the query's unfilled stages.
  std::vector<size_t> shards;
};

class JoinAttempt {
 public:
  enum class State : uint8_t {
    kRunning,
    kFinished,
    // A site has failed, and another attempt may succeed.
    kLost,
    // A central join is cheaper, or the sites have reached a limit.
    kDeclined,
  };

  // `nodes` has the node for each shard of the task, and `join` is from ShardSource::BeginJoin.
  JoinAttempt(const JoinTask& task, const std::vector<uint64_t>& nodes, uint64_t join);

  // Takes the answers to the last questions, and adds to *counts. An error ends the query.
  Status Advance(const std::vector<ShardMessage>& replies, GatherCounts* counts);
  std::vector<ShardMessage> TakeQuestions() { return std::exchange(questions_, {}); }
  State state() const { return state_; }

  // Replaces the pattern and the variables of the residual query. The attempt must have finished.
  void TakeResidual(Query* query);
  // Returns the attempt's lines in a plan. It has no children if no step has begun.
  const ReportedOperator& report() const { return report_; }

 private:
  // Says where the rows of a step are.
  struct Output {
    // These are the rows of each partition, by the node that has them.
    std::map<uint64_t, std::vector<uint64_t>> rows;
    std::unique_ptr<StepOutput> uploaded;
  };

  Status Continue(const std::vector<ShardMessage>& replies, GatherCounts* counts);
  void Stop(State state, std::string_view why);
  Status BeginStep(GatherCounts* counts);
  Status Upload(const JoinStep& step);
  Status AskSites(JoinStep* step, GatherCounts* counts);
  RowRouting RoutingOf(const JoinStep& step) const;
  StatusOr<StepInput> InputOf(const PlannedTable& table, size_t site, GatherCounts* counts);
  Status TakeReply(const ShardMessage& message, GatherCounts* counts);
  void Ask(size_t site, std::string question);

  const JoinTask& task_;
  const GatherOptions& options_;
  std::vector<std::shared_ptr<ShardSource::Site>> sites_;
  std::vector<RowRouting::Owner> owners_;
  size_t page_bytes_ = 0;
  uint64_t step_rows_max_ = UINT64_MAX;

  State state_ = State::kRunning;
  JoinPlan plan_;
  // These have one element for each step that has begun.
  std::vector<StepResult> results_;
  std::vector<Output> outputs_;
  // While a step is collected, these follow the sites that have more rows, by node.
  std::map<uint64_t, PageCursor> cursors_;
  std::vector<ShardMessage> questions_;
  ReportedOperator report_;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_DISTRIBUTED_JOIN_ATTEMPT_H_
