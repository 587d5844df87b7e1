// Runs the steps of a plan (join_plan.h) on one choice of sites. It leaves the steps that need no
// sites to its caller.
//
//   attempt.Advance({});
//   while (attempt.state() == kRunning)
//     attempt.Advance(co_await link.Ask(attempt.TakeQuestions()));
//
// Successive steps form a pipeline if each reads the one before it in slices. The last of them
// pulls: a step is resumed only when its consumer has used up the slice before.
//
// Nothing of an attempt counts unless all of it succeeds, because other sites would have other
// partitions. The class waits for nothing, and runs on workers.
#ifndef QUADRAFT_SPARQL_DISTRIBUTED_JOIN_ATTEMPT_H_
#define QUADRAFT_SPARQL_DISTRIBUTED_JOIN_ATTEMPT_H_

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "sparql/distributed/join_plan.h"
#include "sparql/distributed/late_texts.h"
#include "sparql/distributed/page_cursor.h"
#include "sparql/distributed/sorted_runs.h"
#include "sparql/distributed/step_output.h"

namespace quadraft::sparql {

// What all attempts of a join share. The pointers must outlive them.
struct JoinTask {
  // Returns the rows of all tables of the query, whether they are filled or not.
  double ExpectedRows() const;

  const GatherOptions* options = nullptr;
  // These have the memory and the terms of the asking node's tables.
  ExecContext* budget = nullptr;
  GatheredTerms* terms = nullptr;
  // See PlanDistributedJoin.
  Query query;
  // These ascending shards can have rows for the query's unfilled stages.
  std::vector<size_t> shards;
  // If this is null, the attempt plans without estimates, and so runs all steps itself.
  std::function<JoinPlan(size_t sites, std::span<const StepResult> finished)> plan;
};

class JoinAttempt {
 public:
  enum class State : uint8_t {
    kRunning,
    kFinished,
    // A site has failed, and another attempt may succeed.
    kLost,
    // The sites have reached a limit.
    kDeclined,
    // The plan is provisional, or the caller must run the next step and add its result.
    kWaits,
  };

  // `nodes` has the node for each shard of the task, and `join` is from ShardSource::BeginJoin.
  JoinAttempt(const JoinTask& task, const std::vector<uint64_t>& nodes, uint64_t join);

  // Takes the answers to the last questions, and adds to *counts. An error ends the query.
  Status Advance(const std::vector<ShardMessage>& replies, GatherCounts* counts);
  std::vector<ShardMessage> TakeQuestions() { return std::exchange(questions_, {}); }
  State state() const { return state_; }
  // These two are valid until the next call of Advance.
  const JoinPlan& plan() const { return plan_; }
  const JoinStep& next_step() const { return plan_.steps[results_.size()]; }
  void AddResult(StepResult result);
  bool has_used_sites() const { return has_used_sites_; }
  bool is_eager() const { return eager_; }
  // Calls StageTable::MeasureSkew for all tables.
  Status MeasureSkew() const;

  // Replaces the pattern and the variables of the residual query. The attempt must have finished.
  void TakeResidual(Query* query);
  // If this is not null, the answer is its merge, and the residual query must not run.
  std::unique_ptr<SortedRuns> TakeSortedRuns() { return std::move(sorted_); }
  // Returns the attempt's lines in a plan, which has a child for each step at the sites.
  const ReportedOperator& report() const { return report_; }

 private:
  // The state of a step that has begun.
  struct StepRun {
    // The present output has these rows in each partition, by node, and these bytes, by site.
    std::map<uint64_t, std::vector<uint64_t>> rows;
    std::vector<uint64_t> bytes;
    std::unique_ptr<StepOutput> uploaded;
    uint64_t pause_bytes = kNeverPauses;
    // Some site has paused.
    bool paused = false;
    // The next step reads this one in slices.
    bool streams = false;
    // The consumer has got the present output.
    bool is_read = false;
    bool has_enough = false;
    std::vector<uint64_t> late_columns;
    // These have each site's totals for the plan.
    std::vector<Exchange::Unit> sites;
  };

  Status Continue(const std::vector<ShardMessage>& replies, GatherCounts* counts);
  void Stop(State state, std::string_view why);
  void ShowProgress() const;

  // These follow the sites' replies for the active step. If they ask nothing, a new step begins.
  Status ContinueShuffling(GatherCounts* counts);
  Status ContinueCollecting(GatherCounts* counts);
  bool ReadsSlices(size_t step) const { return step > 0 && runs_[step - 1].streams; }
  bool HasMore(size_t step) const;
  Status Pull(size_t step, GatherCounts* counts);

  void Replan();
  void LimitSteps();
  uint64_t RepeatedBytes(size_t step) const;
  bool PaysToStream(size_t step) const;
  Status BeginStep(GatherCounts* counts);
  void ChooseLateColumns(size_t number);
  std::shared_ptr<StageTable> NewTable(size_t step) const;
  Status Upload(const JoinStep& step);

  Status AskSites(size_t step, StepRequest::Action action, GatherCounts* counts);
  StepRequest NextRequest(size_t number, StepRequest::Action action);
  std::vector<uint64_t> KeptSteps() const;
  RowRouting RoutingOf(const JoinStep& step) const;
  StatusOr<StepInput> InputOf(const PlannedTable& table, size_t site, GatherCounts* counts);
  Status TakeReply(const ShardMessage& message, GatherCounts* counts);
  Status TakeRows(size_t site, StepReply reply, GatherCounts* counts);
  void Ask(size_t site, std::string question);

  const JoinTask& task_;
  const GatherOptions& options_;
  std::vector<std::shared_ptr<ShardSource::Site>> sites_;
  std::vector<RowRouting::Owner> owners_;
  size_t page_bytes_ = 0;
  uint64_t slice_bytes_ = 0, step_rows_max_ = UINT64_MAX;
  // Tests set this, so that a few rows stream, are grouped early, and leave their texts behind.
  bool eager_ = false;

  State state_ = State::kRunning;
  bool has_used_sites_ = false;
  JoinPlan plan_;
  // These have one element for each step that has begun.
  std::vector<StepResult> results_;
  std::vector<StepRun> runs_;
  // The open questions are for this step.
  size_t active_ = 0;
  std::vector<uint64_t> sequences_;
  // While a step is collected, these follow the sites that have more rows.
  std::map<size_t, PageCursor> cursors_;
  // These variables have tickets in place of their values.
  std::vector<Var> late_;
  std::unique_ptr<LateTexts> late_texts_;
  std::unique_ptr<SortedRuns> sorted_;
  std::vector<ShardMessage> questions_;
  ReportedOperator report_;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_DISTRIBUTED_JOIN_ATTEMPT_H_
