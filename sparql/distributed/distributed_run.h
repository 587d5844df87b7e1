// Runs the plan of a query over remote shards (join_plan.h), until only its residual query is left.
//
//   const auto run = std::make_shared<DistributedRun>(gatherer);   // On the event loop.
//   run->Begin(std::move(query));                                  // On a worker.
//   QR_CO_RETURN_IF_ERROR(co_await run->Run());
//   StartQuery(CloneQuery(run->residual()), ...);
//
// The asking node runs its own steps, and a JoinAttempt those of the sites. The plan begins anew
// only after a failure: on other sites if one is lost, without sites if they reach a limit, and
// with all joins at the sites if the asking node does.
#ifndef QUADRAFT_SPARQL_DISTRIBUTED_DISTRIBUTED_RUN_H_
#define QUADRAFT_SPARQL_DISTRIBUTED_DISTRIBUTED_RUN_H_

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/base/task.h"
#include "sparql/distributed/closure_rounds.h"
#include "sparql/distributed/join_attempt.h"
#include "sparql/distributed/star_estimates.h"
#include "sparql/distributed/step_reads.h"
#include "sparql/gather/gatherer.h"

namespace quadraft::sparql {

// Rewrites a query into the form that the planner takes. Returns false, and leaves the query as it
// is, if it must gather all that it reads.
bool PrepareForPlanner(const GatherOptions& options, Query* query);

class DistributedRun : public std::enable_shared_from_this<DistributedRun> {
 public:
  // With `explains`, no cache is used, so that the plan shows the shards' work, and does not tell
  // whether a hidden graph was written.
  explicit DistributedRun(std::shared_ptr<Gatherer> gatherer, bool explains = false);
  ~DistributedRun();

  // `memory` corrects the estimates and learns from the rows. Call this before Begin.
  void LearnIn(const ShapeMemory& memory) { memory_ = memory; }
  // Makes the tables use the gatherer's ids, even if the residual query reads no quads.
  void ShareTerms() { shares_terms_ = true; }
  // Plans the query, and goes on until it needs the shards.
  void Begin(Query query);
  // After Begin, this returns true if the query will gather quads.
  bool gathers() const { return gathers_; }
  Task<Status> Run();

  // Its copies must not outlive this object.
  const Query& residual() const { return residual_; }
  // If this is not null, sites have sorted the answer, and the residual query must not run.
  SortedRuns* sorted_runs() const { return sorted_.get(); }
  // If the residual query reads no quads, this returns the view that it must run over. Otherwise it
  // returns null, and the query runs in the gatherer's rounds.
  std::shared_ptr<const store::ReadView> ViewWithoutQuads() const;
  // Adds the predicted time, and the lines of a plan that the residual query does not have.
  void Describe(ReportedOperator* parent) const;

 private:
  // Says what the event loop must do for the next call of Advance.
  enum class Need : uint8_t { kNothing, kReplies, kQuads, kOtherSites };

  Status ChooseOtherSites();

  // These run on a worker. Advance takes the replies in messages_, and sets need_.
  Status Advance();
  void BeginAttempt();
  JoinPlan Plan(size_t sites, std::span<const StepResult> finished);
  Status TakeUnits();
  Status BeginStep(const JoinStep& step);
  Status BeginFetch(const JoinStep& step);
  Status Evaluate(const JoinStep& step);
  Status Gather(const GatherRun& run);
  Status EndStep(const JoinStep& step);
  Status NumberValues(const JoinStep& step);
  Status End();
  void NewTable(const JoinStep& step, std::string name, std::string_view details = "");

  // This comes first, because the other members give memory back to it.
  const std::shared_ptr<Gatherer> gatherer_;
  GatherOptions options_;
  ExecContext* const budget_;
  const bool explains_;
  std::optional<ShapeMemory> memory_;
  // Without quads to join with, terms need not be looked up in the node's dictionary.
  std::optional<PageStore> own_pages_;
  std::optional<GatheredTerms> own_terms_;
  // Until the plan has ended, this is the query as it was given.
  Query residual_;
  bool gathers_ = true, breaks_ties_ = false, shares_terms_ = false;
  JoinTask task_;
  std::optional<StarEstimates> estimates_;

  // The next attempt has these nodes for the shards of the task, and this number.
  std::vector<uint64_t> nodes_;
  uint64_t join_ = 0;
  bool spreads_ = false, may_distribute_ = false;
  int lost_attempts_ = 0;
  // This is the error with which the asking node has reached a limit, if it has.
  Status overflow_;
  std::unique_ptr<JoinAttempt> attempt_;

  // These belong to the step that the asking node runs.
  std::shared_ptr<StageTable> table_;
  std::optional<ClosureRounds> closure_;
  std::optional<Exchange> exchange_;
  std::string summary_;
  bool has_keys_ = false;
  ReadBounds reads_;
  double rows_given_up_ = 0;

  Need need_ = Need::kNothing;
  std::vector<ShardMessage> messages_;
  GatherCounts counts_;
  Status status_;
  std::unique_ptr<SortedRuns> sorted_;
  std::vector<ReportedOperator> lines_;
  std::optional<Duration> predicted_time_;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_DISTRIBUTED_DISTRIBUTED_RUN_H_
