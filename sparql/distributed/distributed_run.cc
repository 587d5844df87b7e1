#include "sparql/distributed/distributed_run.h"

#include <algorithm>
#include <set>
#include <utility>

#include "core/base/sim_points.h"
#include "sparql/algebra/clone.h"
#include "sparql/algebra/walk.h"
#include "sparql/distributed/join_protocol.h"
#include "sparql/distributed/row_mover.h"
#include "sparql/distributed/step_reads.h"
#include "sparql/fragment/late_optionals.h"
#include "sparql/fragment/locality.h"
#include "sparql/fragment/star_form.h"
#include "sparql/gather/gathered_view.h"
#include "sparql/own_limit.h"

namespace quadraft::sparql {
namespace {

// Fewer rows reach the asking node in the time that a step at the sites takes. The bound is lower
// if they would not fit into the query's memory at kFetchedRowBytes each, or if the partitioner
// keeps most linked rows at their sites.
constexpr size_t kFetchedRowsMax = 8192, kFetchedRowBytes = 512, kFetchedLinkedRowsMax = 256;
// A site of the cover takes about 30 ms for so many rows. With three replicas, a spread over all
// nodes then gives each about 10 ms, which is worth the further requests and moved rows.
constexpr size_t kCoverSiteRowsMax = 500'000;
// A site of the cover also needs this much of the query's memory for each row.
constexpr size_t kSiteRowBytes = 256;
// After so many attempts the plan uses no sites, and each shard fails over on its own.
constexpr int kJoinAttemptsMax = 4;
// The time for a plan with sites grows with the fourth power of its stars.
constexpr size_t kStarsAtSitesMax = 24;

size_t StepsOfPath(const Path& path) {
  size_t steps = 1;
  for (const auto& arg : path.args) steps += StepsOfPath(*arg);
  return steps;
}

// The author of a hint has asked for one particular plan. The table of a procedure has ids that
// only the rounds of its gatherer know.
bool MustGather(const Pattern& pattern) {
  size_t parts = 0;
  return AnyPattern(pattern, [&parts](const Pattern& part) {
    for (const TriplePattern& triple : part.triples)
      parts += triple.path == nullptr ? 1 : StepsOfPath(*triple.path);
    return ++parts > kCutQueryPartsMax || part.hint != JoinHint() || part.call || part.table;
  });
}

void DelayAllOptionals(const Partitioner& partitioner, Pattern* pattern) {
  if (pattern->kind == PatternKind::kGraph || pattern->kind == PatternKind::kService) return;
  for (const OwnedPattern& child : pattern->children) DelayAllOptionals(partitioner, child.get());
  if (pattern->kind == PatternKind::kSlice) DelayOptionals(partitioner, pattern);
}

// Returns the ascending shards that can have quads of the pattern, and counts its stars.
std::vector<size_t> ShardsOfPattern(const ShardSource& shards, const Pattern& pattern,
                                    size_t* stars) {
  std::set<size_t> all;
  AnyPattern(pattern, [&](const Pattern& part) {
    if (part.triples.empty() && part.search == nullptr) return false;
    ++*stars;
    if (all.size() == shards.shard_count()) return false;
    const bool is_star = IsDistributive(shards.partitioner(), part);
    for (const auto& [shard, keys] :
         TargetsOf(shards, is_star ? LocatedStageOf(shards, part) : Stage()))
      all.insert(shard);
    return false;
  });
  return {all.begin(), all.end()};
}

// A limit of the whole node has no such payload, and the client is told to retry.
bool IsOverOwnLimit(const Status& status) {
  return absl::IsResourceExhausted(status) && status.GetPayload(Absl(kHttpStatusPayload));
}

bool HasStep(const JoinPlan& plan, JoinStep::Kind kind) {
  return std::ranges::count(plan.steps, kind, &JoinStep::kind) > 0;
}

bool IsSorted(const Pattern& pattern) {
  return !pattern.order.empty() || (pattern.children.size() == 1 && IsSorted(*pattern.children[0]));
}

}  // namespace

bool PrepareForPlanner(const GatherOptions& options, Query* query) {
  // An entailed quad may follow from those of several shards.
  if (!options.pushes || query->pattern == nullptr || query->entailment != Entailment::kSimple ||
      MustGather(*query->pattern))
    return false;
  const Partitioner& partitioner = options.shards->partitioner();
  query->pattern = ToStarForm(partitioner, std::move(query->pattern), &query->variables);
  DelayAllOptionals(partitioner, query->pattern.get());
  return true;
}

DistributedRun::DistributedRun(std::shared_ptr<Gatherer> gatherer, bool explains)
    : gatherer_(std::move(gatherer)),
      options_(gatherer_->options()),
      budget_(&gatherer_->data().budget),
      explains_(explains),
      join_(options_.shards->BeginJoin()) {
  gatherer_->link().ChooseNodes();
  if (explains) options_.cache = nullptr;
  if (explains) options_.estimates = nullptr;
  if (options_.joins == JoinStrategy::kByCost && SIM_MAYBE("small-join-distributed"))
    options_.joins = JoinStrategy::kOwner;
  if (SIM_MAYBE("query-without-fragments")) options_.pushes = false;
}

DistributedRun::~DistributedRun() = default;

std::shared_ptr<const store::ReadView> DistributedRun::ViewWithoutQuads() const {
  if (!own_terms_) return nullptr;
  return NewTermsView({shared_from_this(), &*own_terms_}, options_.shards->timestamp());
}

void DistributedRun::Describe(ReportedOperator* parent) const {
  parent->children.insert(parent->children.end(), lines_.begin(), lines_.end());
  for (const ReportedOperator& line : lines_) parent->expected_cost += line.expected_cost;
  parent->expected_time = predicted_time_;
}

void DistributedRun::Begin(Query query) {
  const Partitioner& partitioner = options_.shards->partitioner();
  residual_ = std::move(query);
  if (residual_.pattern != nullptr) gatherer_->FollowClosuresOf(*residual_.pattern);
  task_ = {.options = &options_, .budget = budget_, .query = CloneQuery(residual_)};
  // The planner itself gives the rows of an unsorted page their order.
  if (task_.query.pattern != nullptr && IsSorted(*task_.query.pattern))
    breaks_ties_ = BreakTies(partitioner, &task_.query);
  if (!PrepareForPlanner(options_, &task_.query)) {
    status_ = End();
    return;
  }
  task_.plan = [this](size_t sites, std::span<const StepResult> finished) {
    return Plan(sites, finished);
  };
  size_t stars = 0;
  task_.shards = ShardsOfPattern(*options_.shards, *task_.query.pattern, &stars);
  for (const size_t shard : task_.shards) nodes_.push_back(gatherer_->link().nodes()[shard]);
  if (stars > kStarsAtSitesMax || std::ranges::count(nodes_, 0) == std::ssize(nodes_))
    options_.joins = JoinStrategy::kCentral;
  may_distribute_ = options_.joins == JoinStrategy::kByCost;
  estimates_.emplace(options_, &gatherer_->data(), task_.query.dataset,
                     memory_ ? &*memory_ : nullptr);
  need_ = Need::kOtherSites;
  status_ = Advance();
}

Task<Status> DistributedRun::Run() {
  while (true) {
    gatherer_->link().Report(std::exchange(counts_, {}));
    gatherer_->ShowProgress();
    if (!status_.ok() || need_ == Need::kOtherSites) {
      QR_CO_RETURN_IF_ERROR(ChooseOtherSites());
    } else if (need_ == Need::kReplies) {
      std::vector<ShardMessage> questions = std::exchange(messages_, {});
      QR_CO_ASSIGN_OR_RETURN(messages_, co_await gatherer_->link().Ask(std::move(questions)));
    } else if (need_ == Need::kQuads) {
      Gatherer::Work work = [self = shared_from_this()](const GatherRun& run) {
        return self->Gather(run);
      };
      QR_CO_RETURN_IF_ERROR(co_await gatherer_->Evaluate(std::move(work)));
    } else {
      co_return OkStatus();
    }
    quadraft::Closure advance = [self = shared_from_this()] { self->status_ = self->Advance(); };
    co_await RunOffloaded(*options_.executor, std::move(advance));
  }
}

Status DistributedRun::ChooseOtherSites() {
  using State = JoinAttempt::State;
  if (!status_.ok()) {
    if (table_ != nullptr) status_ = NameWhatDoesNotFit(status_, "rows of " + summary_);
    if (!overflow_.ok() && absl::IsResourceExhausted(status_)) return overflow_;
    if (!IsOverOwnLimit(status_) || !may_distribute_) return status_;
    // Estimates miss skew and long texts, so a central join may turn out too large.
    overflow_ = std::exchange(status_, OkStatus());
    lost_attempts_ = 0;
    options_.joins = JoinStrategy::kNeverCentral;
    spreads_ = true;
    // All sites of a shard fail during its election, which the fragments have waited out.
    options_.shards->ForgetFailedSites();
  } else if (attempt_->state() == State::kWaits) {
    spreads_ = true;
  } else if (attempt_->state() == State::kDeclined || ++lost_attempts_ >= kJoinAttemptsMax) {
    options_.joins = JoinStrategy::kCentral;
  }
  nodes_ = options_.shards->ChooseNodes(task_.shards, /*evenly=*/spreads_);
  join_ = options_.shards->BeginJoin();
  need_ = Need::kOtherSites;
  if (overflow_.ok() ||
      (options_.joins == JoinStrategy::kNeverCentral && std::ranges::count(nodes_, 0) == 0))
    return OkStatus();
  if (options_.joins == JoinStrategy::kCentral && lost_attempts_ < kJoinAttemptsMax)
    return overflow_;
  return Unavailable(
      "the join is too large for one node, and the nodes that would share it are failing");
}

void DistributedRun::BeginAttempt() {
  if (attempt_ != nullptr && attempt_->has_used_sites()) lines_.push_back(attempt_->report());
  exchange_.reset();
  closure_.reset();
  table_ = nullptr;
  attempt_ = nullptr;
  messages_.clear();
  own_terms_.reset();
  task_.terms = nullptr;
  if (std::ranges::count(nodes_, 0) > 0) options_.joins = JoinStrategy::kCentral;
  attempt_ = std::make_unique<JoinAttempt>(task_, nodes_, join_);
}

JoinPlan DistributedRun::Plan(size_t sites, std::span<const StepResult> finished) {
  const QueryLimits& limits = budget_->limits();
  const Partitioner& partitioner = options_.shards->partitioner();
  const size_t fetched_rows_max =
      std::min(partitioner.groups_subjects() ? kFetchedLinkedRowsMax : kFetchedRowsMax,
               limits.memory_bytes_max / kFetchedRowBytes);
  // A step that streams relies on the plan of the next one, which a new estimate might change.
  const auto estimate = [this](const Pattern& star) {
    return estimates_.value().Of(star, /*asks=*/!attempt_->has_used_sites());
  };
  JoinPlan plan =
      PlanDistributedJoin(task_.query, {.partitioner = partitioner,
                                        .sites = std::max<size_t>(1, sites),
                                        .strategy = options_.joins,
                                        .finished = finished,
                                        .eager = attempt_->is_eager(),
                                        .estimate = estimate,
                                        .fetched_rows_max = static_cast<double>(fetched_rows_max),
                                        .pretends = limits.estimate_only});
  plan.is_provisional = estimates_.value().has_open();
  if (!finished.empty()) return plan;
  const bool reads_quads = task_.query.form == QueryForm::kDescribe || ReadsQuads(*plan.residual);
  gathers_ = reads_quads || HasStep(plan, JoinStep::Kind::kGather);
  if (plan.is_provisional) return plan;
  // Fewer sites move fewer rows and send fewer requests, so a join begins with the smallest cover.
  const size_t site_rows = std::min(kCoverSiteRowsMax, limits.memory_bytes_max / kSiteRowBytes);
  plan.is_provisional =
      !spreads_ && HasStep(plan, JoinStep::Kind::kCollect) &&
      (limits.fast_paths.eager || plan.site_rows > static_cast<double>(sites * site_rows));
  predicted_time_ = RowMover::TimeOf(plan, sites);
  if (task_.terms == nullptr && !reads_quads && !shares_terms_) {
    own_pages_.emplace(budget_, limits.memory_bytes_max / 2);
    own_terms_.emplace(nullptr, budget_, &*own_pages_);
  }
  task_.terms = own_terms_ ? &*own_terms_ : &gatherer_->data().terms;
  return plan;
}

Status DistributedRun::Advance() {
  using State = JoinAttempt::State;
  if (need_ == Need::kOtherSites) BeginAttempt();
  need_ = Need::kReplies;
  while (true) {
    if (exchange_) QR_RETURN_IF_ERROR(TakeUnits());
    if (exchange_) {
      messages_ = exchange_->Questions();
      return OkStatus();
    }
    if (closure_) QR_RETURN_IF_ERROR(closure_->NextRound(gatherer_->link().nodes(), &exchange_));
    if (exchange_) continue;
    if (table_ != nullptr) QR_RETURN_IF_ERROR(EndStep(attempt_->next_step()));
    QR_RETURN_IF_ERROR(attempt_->Advance(std::exchange(messages_, {}), &counts_));
    const JoinPlan& plan = attempt_->plan();
    if (attempt_->state() == State::kRunning) {
      messages_ = attempt_->TakeQuestions();
      return OkStatus();
    }
    if (attempt_->state() == State::kFinished) return End();
    if (estimates_.value().has_open()) {
      // The edges of a closure have variables of their own.
      std::vector<std::string> variables = plan.variables;
      variables.resize(variables.size() + 2);
      estimates_.value().Ask(std::move(variables), &exchange_);
    } else if (attempt_->state() != State::kWaits || plan.is_provisional) {
      need_ = Need::kOtherSites;
      return OkStatus();
    } else if (!HasStep(plan, JoinStep::Kind::kFetch) && !HasStep(plan, JoinStep::Kind::kClosure) &&
               !HasStep(plan, JoinStep::Kind::kCollect)) {
      // Without tables to join, the rounds of the query itself fetch less and can stop early.
      attempt_ = nullptr;
      return End();
    } else {
      QR_RETURN_IF_ERROR(BeginStep(attempt_->next_step()));
      if (need_ == Need::kQuads) return OkStatus();
    }
  }
}

Status DistributedRun::End() {
  need_ = Need::kNothing;
  if (attempt_ == nullptr) {
    own_terms_.reset();
    gathers_ = true;
    if (residual_.pattern != nullptr && BreakTies(options_.shards->partitioner(), &residual_))
      SortByAllVariables(&residual_);
    return OkStatus();
  }
  for (const std::string& star : attempt_->plan().split_stars)
    lines_.push_back({.name = "split star", .details = star, .estimated = true});
  for (const JoinStep& step : attempt_->plan().steps) {
    if (step.needs_sites()) QR_RETURN_IF_ERROR(RecordReads(task_, *step.pattern));
  }
  const bool has_split = !attempt_->plan().split_stars.empty();
  if (attempt_->has_used_sites()) lines_.push_back(attempt_->report());
  attempt_->TakeResidual(&residual_);
  sorted_ = attempt_->TakeSortedRuns();
  // A planner that took all values to be equally frequent would join the parts of a split star
  // first, and so make the product that the split has avoided.
  if (has_split) QR_RETURN_IF_ERROR(attempt_->MeasureSkew());
  attempt_ = nullptr;
  if (breaks_ties_) SortByAllVariables(&residual_);
  // To resolve a dataset may take a list of the graphs.
  if (own_terms_) residual_.dataset = {};
  return OkStatus();
}

}  // namespace quadraft::sparql
