#include "sparql/distributed/join_attempt.h"

#include <algorithm>
#include <numeric>

#include "core/base/mutant.h"
#include "core/base/sim_points.h"
#include "sparql/algebra/clone.h"
#include "sparql/algebra/print.h"
#include "sparql/algebra/walk.h"
#include "sparql/distributed/central_evaluation.h"
#include "sparql/distributed/join_report.h"
#include "sparql/distributed/step_inputs.h"
#include "sparql/fragment/fragment_limits.h"

namespace quadraft::sparql {
namespace {

// A node has one open page for each site, and those take this part of the query's memory.
constexpr size_t kOpenPagesShare = 64;
constexpr size_t kJoinPageBytesMin = 1u << 10;
// With FastPaths::eager, a few rows fill a page.
constexpr size_t kEagerJoinPageBytes = 24;
// A step with so many times the rows of all inputs is given up, since a central join moves each
// input only once. Estimates of few rows are too uncertain for that.
constexpr double kStepGrowthMax = 4, kUncheckedStepRows = 65'536, kCentralRowBytes = 48;
// A request must fit into one message between nodes, even with several uploaded tables.
constexpr size_t kStepRequestBytesMax = 32u << 20;
// A site's slice has at most these bytes, and this part of the query's memory.
constexpr uint64_t kSliceBytesMax = 4u << 20, kSliceShare = 32;
// If a few rows may be enough, the first slice is this small. Each next one is so many times
// larger.
constexpr uint64_t kFirstSliceBytes = 2u << 10, kSliceGrowth = 4;
// Texts stay at their sites if at most this share of a step's rows should reach the asking node.
constexpr double kLateTextShareMax = 0.25;

uint64_t SumOfCounts(const std::vector<uint64_t>& counts) {
  return std::accumulate(counts.begin(), counts.end(), uint64_t{0});
}

Status TooLargeForRequest() {
  return ResourceExhausted("the rows of the asking node do not fit into a request");
}

uint32_t FirstBucketOf(const ShardSource& shards, size_t shard) {
  uint32_t low = 0;
  for (uint32_t high = kShardBucketCount; low < high;) {
    const uint32_t middle = (low + high) / 2;
    if (shards.ShardOfBucket(middle) < shard) {
      low = middle + 1;
    } else {
      high = middle;
    }
  }
  return low;
}

}  // namespace

double JoinTask::ExpectedRows() const {
  double rows = 0;
  for (const Pattern* const slot : ValuesIn(query.pattern.get()))
    rows += slot->table != nullptr ? slot->table->ExpectedRows() : 0;
  return rows;
}

// A row whose subject lies in no shard of the task has no partner, so any site may get it.
JoinAttempt::JoinAttempt(const JoinTask& task, const std::vector<uint64_t>& nodes, uint64_t join)
    : task_(task), options_(*task.options) {
  std::map<uint64_t, size_t> site_of_node;
  for (size_t i = 0; i < nodes.size(); ++i) {
    const auto [site, added] = site_of_node.try_emplace(nodes[i], sites_.size());
    if (added)
      sites_.push_back(
          std::make_shared<ShardSource::Site>(ShardSource::Site{.node = nodes[i], .join = join}));
    sites_[site->second]->shards.push_back(task.shards[i]);
    owners_.push_back({i == 0 ? 0 : FirstBucketOf(*options_.shards, task.shards[i]), site->second});
  }
  const QueryLimits& limits = task.budget->limits();
  const size_t sites = std::max<size_t>(1, sites_.size());
  page_bytes_ = limits.fast_paths.eager
                    ? kEagerJoinPageBytes
                    : std::clamp(limits.memory_bytes_max / kOpenPagesShare / sites,
                                 kJoinPageBytesMin, kFragmentPageBytesMax);
  slice_bytes_ =
      std::clamp(limits.memory_bytes_max / kSliceShare, kFirstSliceBytes, kSliceBytesMax);
  eager_ = limits.fast_paths.eager || SIM_MAYBE("small-join-distributed");
  sequences_.resize(sites_.size());
  report_ = {.name = "distributed join",
             .details = StrCat("on ", sites_.size(), sites_.size() == 1 ? " node" : " nodes")};
}

void JoinAttempt::Stop(State state, std::string_view why) {
  state_ = state;
  StrAppend(&report_.details, ", given up: ", why);
}

Status JoinAttempt::Advance(const std::vector<ShardMessage>& replies, GatherCounts* counts) {
  if (state_ == State::kWaits) state_ = State::kRunning;
  Status status = Continue(replies, counts);
  // Under skew, or with rows that multiply, the asking node may need less room than a site.
  if (absl::IsResourceExhausted(status))
    Stop(State::kDeclined, Message(std::exchange(status, OkStatus())));
  if (state_ == State::kRunning) ShowProgress();
  if (state_ == State::kRunning || state_ == State::kWaits || !has_used_sites_) return status;
  if (options_.limits.estimate_only) {
    MarkAsEstimated(&report_);
  } else {
    ++(state_ == State::kFinished ? counts->joins : counts->failed_joins);
    for (size_t step = 0; step < runs_.size(); ++step)
      ReportSites(runs_[step].sites, step, &report_);
  }
  std::erase_if(report_.children, [](const ReportedOperator& line) { return line.name.empty(); });
  return status;
}

void JoinAttempt::AddResult(StepResult result) {
  results_.push_back(std::move(result));
  runs_.emplace_back();
  report_.children.emplace_back();
}

Status JoinAttempt::MeasureSkew() const {
  for (const StepResult& result : results_) {
    if (result.table != nullptr) QR_RETURN_IF_ERROR(result.table->MeasureSkew());
  }
  return OkStatus();
}

void JoinAttempt::ShowProgress() const {
  QueryProgress* const progress = options_.limits.progress;
  if (progress == nullptr) return;
  uint64_t done = 0, expected = 0;
  for (size_t step = 0; step < plan_.steps.size(); ++step) {
    if (!plan_.steps[step].needs_sites()) continue;
    const uint64_t rows = step < runs_.size() ? report_.children[step].rows : 0;
    const bool ended = step < active_ && !HasMore(step);
    done += rows;
    expected += ended ? rows : std::max(rows + 1, WholeEstimate(plan_.steps[step].expected.rows));
  }
  progress->scan_rows_expected = expected;
  progress->scan_rows_done = done;
}

Status JoinAttempt::Continue(const std::vector<ShardMessage>& replies, GatherCounts* counts) {
  for (const ShardMessage& reply : replies) {
    QR_RETURN_IF_ERROR(TakeReply(reply, counts));
    if (state_ != State::kRunning) return OkStatus();
  }
  if (!replies.empty() && report_.children[active_].rows > step_rows_max_)
    return ResourceExhausted("a step has more than ", step_rows_max_, " rows");
  std::erase_if(cursors_, [](const auto& one) { return one.second.ended(); });
  for (const auto& [site, cursor] : cursors_) Ask(site, EncodePagesRequest(cursor.request));
  if (!replies.empty() && questions_.empty()) {
    const bool collects = plan_.steps[active_].kind == JoinStep::Kind::kCollect;
    QR_RETURN_IF_ERROR(collects ? ContinueCollecting(counts) : ContinueShuffling(counts));
  }
  while (questions_.empty() && state_ == State::kRunning) QR_RETURN_IF_ERROR(BeginStep(counts));
  return OkStatus();
}

bool JoinAttempt::HasMore(size_t step) const {
  return runs_[step].paused || (ReadsSlices(step) && HasMore(step - 1));
}

// A step gets the next slice of its input only when it is done with the last one.
Status JoinAttempt::Pull(size_t step, GatherCounts* counts) {
  while (!runs_[step].paused) --step;
  return AskSites(step, StepRequest::Action::kResume, counts);
}

Status JoinAttempt::ContinueShuffling(GatherCounts* counts) {
  StepRun& run = runs_[active_];
  const bool more = HasMore(active_);
  const bool has_slice =
      run.paused || (run.pause_bytes < slice_bytes_ && SumOfCounts(run.bytes) > 0);
  if (more && !has_slice) return Pull(active_, counts);
  if (run.streams) return AskSites(active_ + 1, StepRequest::Action::kBegin, counts);
  StepResult& result = results_.back();
  result = {static_cast<double>(report_.children.back().rows),
            static_cast<double>(SumOfCounts(run.bytes))};
  if (!more) return OkStatus();
  // The step is taken to be half done at most. If it streams, all later plans assume this size.
  const double growth =
      std::max(2.0, plan_.steps[active_].expected.rows / std::max(1.0, result.rows));
  result = {result.rows * growth, result.bytes * growth};
  Replan();
  run.streams = PaysToStream(active_);
  if (run.streams) {
    report_.children.back().details += ", in slices";
    return OkStatus();
  }
  run.pause_bytes = kNeverPauses;
  return Pull(active_, counts);
}

Status JoinAttempt::ContinueCollecting(GatherCounts* counts) {
  std::shared_ptr<StageTable>& table = results_.back().table;
  if (late_texts_ == nullptr) {
    runs_.back().is_read = true;
    if (!runs_.back().has_enough && HasMore(active_)) return Pull(active_, counts);
    QR_RETURN_IF_ERROR(table->Finish());
    results_.back().rows = static_cast<double>(table->rows());
    std::vector<size_t> columns;
    for (size_t column = 0; const Var variable : plan_.steps[active_].columns) {
      if (std::erase(late_, variable) > 0) columns.push_back(column);
      ++column;
    }
    if (columns.empty()) return OkStatus();
    const std::shared_ptr<StageTable> tickets = std::exchange(table, NewTable(active_));
    late_texts_ =
        std::make_unique<LateTexts>(tickets, table.get(), std::move(columns), sites_.size());
  }
  QR_ASSIGN_OR_RETURN(const bool waits, late_texts_->Advance());
  if (waits) return AskSites(active_, StepRequest::Action::kTexts, counts);
  late_texts_ = nullptr;
  return table->Finish();
}

void JoinAttempt::Replan() {
  plan_ = task_.plan != nullptr
              ? task_.plan(sites_.size(), results_)
              : PlanDistributedJoin(task_.query, {options_.shards->partitioner(), sites_.size(),
                                                  options_.joins, results_, eager_});
}

// The next step fetches its other inputs again for each slice.
uint64_t JoinAttempt::RepeatedBytes(size_t step) const {
  double bytes = 0;
  for (const PlannedTable* const input : InputsOf(plan_.steps[step + 1])) {
    if (input->step != step)
      bytes +=
          results_[input->step].bytes / static_cast<double>(input->broadcast ? 1 : sites_.size());
  }
  return static_cast<uint64_t>(bytes);
}

bool JoinAttempt::PaysToStream(size_t step) const {
  return CanStream(plan_, step) && RepeatedBytes(step) <= slice_bytes_ / 2;
}

std::shared_ptr<StageTable> JoinAttempt::NewTable(size_t step) const {
  return std::make_shared<StageTable>(task_.budget, plan_.steps[step].columns.size(), "joined rows",
                                      StrCat("of step ", step + 1));
}

// There is no limit if a central join would not fit.
void JoinAttempt::LimitSteps() {
  const double rows = plan_.input_rows + task_.ExpectedRows();
  if (rows * kCentralRowBytes < static_cast<double>(task_.budget->limits().memory_bytes_max))
    step_rows_max_ = WholeEstimate(std::max(kUncheckedStepRows, kStepGrowthMax * rows));
}

Status JoinAttempt::BeginStep(GatherCounts* counts) {
  QR_RETURN_IF_ERROR(task_.budget->CheckInterrupted());
  Replan();
  const size_t number = results_.size();
  if (number == plan_.steps.size()) state_ = State::kFinished;
  if (plan_.is_provisional || (number < plan_.steps.size() && !next_step().needs_sites()))
    state_ = State::kWaits;
  if (state_ != State::kRunning) return OkStatus();
  has_used_sites_ = true;
  if (options_.joins == JoinStrategy::kByCost) LimitSteps();

  const JoinStep& step = plan_.steps[number];
  ReportedOperator& line =
      report_.children.emplace_back(ReportOfStep(step, number, plan_.variables));
  line.expected_cost = line.expected_rows;
  report_.expected_cost = report_.expected_rows += line.expected_rows;
  StepRun& run = runs_.emplace_back();
  StepResult& result = results_.emplace_back();
  const bool collects = step.kind == JoinStep::Kind::kCollect;
  if (collects) result.table = NewTable(number);
  if (step.kind == JoinStep::Kind::kShuffle) ChooseLateColumns(number);
  if (options_.limits.estimate_only) {
    result.rows = step.expected.rows;
    if (collects) result.table->Pretend(step.expected);
    return OkStatus();
  }
  if (step.kind == JoinStep::Kind::kUpload) return Upload(step);
  if (!step.sorted_by.empty())
    sorted_ = std::make_unique<SortedRuns>(task_.budget, step, sites_.size());
  if (collects || PaysToStream(number)) {
    run.pause_bytes = eager_ ? kEagerJoinPageBytes : slice_bytes_;
    if (!eager_ && !collects && MayStopEarly(plan_, number))
      run.pause_bytes = std::max(kFirstSliceBytes, RepeatedBytes(number));
  }
  for (const auto& site : sites_) {
    Exchange::Unit& unit = run.sites.emplace_back();
    unit.report = {options_.shards->IdOf(site->shards.front()), site->node};
    for (size_t i = 1; i < site->shards.size(); ++i)
      unit.further_shards.push_back(options_.shards->IdOf(site->shards[i]));
  }
  counts->units += task_.shards.size();
  return AskSites(number, StepRequest::Action::kBegin, counts);
}

// A column can get tickets only in the first step that has it, since that one reads its quads.
void JoinAttempt::ChooseLateColumns(size_t number) {
  const JoinStep& step = plan_.steps[number];
  if (MergeableOrderOf(task_.query) != nullptr) return;
  VarSet passive = PassiveVariables(task_.query);
  // The planner sorts the rows of a page by all of their variables.
  for (const JoinStep& other : plan_.steps) {
    AnyPattern(*other.pattern, [&passive](const Pattern& part) {
      for (const OrderKey& key : part.order) std::erase(passive, key.expression->variable);
      return false;
    });
  }
  for (size_t column = 0; column < step.columns.size(); ++column) {
    const Var variable = step.columns[column];
    const auto has = [variable](const JoinStep& other) {
      return Contains(other.columns, variable);
    };
    const auto collects = [&has](const JoinStep& other) {
      return other.kind == JoinStep::Kind::kCollect && has(other);
    };
    const auto last = std::ranges::find_if(plan_.steps, collects);
    if (!Contains(passive, variable) || &*std::ranges::find_if(plan_.steps, has) != &step ||
        last == plan_.steps.end() ||
        (!eager_ && last->expected.rows > kLateTextShareMax * step.expected.rows))
      continue;
    late_.push_back(variable);
    runs_[number].late_columns.push_back(column);
    StrAppend(&report_.children[number].details, ", without the texts of ?",
              plan_.variables[variable.index]);
  }
}

RowRouting JoinAttempt::RoutingOf(const JoinStep& step) const {
  RowRouting routing{.by_ids = options_.shards->SitesExchangeIds()};
  if (step.kind == JoinStep::Kind::kCollect) return routing;
  routing.partitions = sites_.size();
  routing.family = step.placement.family.value_or(0);
  if (step.placement.family) routing.owners = owners_;
  for (const Var key : step.placement.keys)
    routing.key_columns.push_back(std::ranges::find(step.columns, key) - step.columns.begin());
  return routing;
}

Status JoinAttempt::Upload(const JoinStep& step) {
  CentralEvaluation evaluation(*options_.shards, *task_.budget, task_.terms);
  QR_RETURN_IF_ERROR(evaluation.Open(*step.pattern, plan_.variables, step.columns));
  QR_ASSIGN_OR_RETURN(auto output,
                      evaluation.Partition(RoutingOf(step), page_bytes_, kStepRequestBytesMax));
  if (output == nullptr) return TooLargeForRequest();
  const uint64_t rows = SumOfCounts(output->rows());
  results_.back() = {static_cast<double>(rows), static_cast<double>(output->bytes())};
  report_.children.back().rows = rows;
  runs_.back().uploaded = std::move(output);
  return OkStatus();
}

StatusOr<StepInput> JoinAttempt::InputOf(const PlannedTable& table, size_t site,
                                         GatherCounts* counts) {
  const bool whole = table.broadcast || QR_MUTANT("partition-read-by-all-sites");
  const auto rows_for_site = [&](const std::vector<uint64_t>& rows) {
    return whole ? SumOfCounts(rows) : rows[site];
  };
  StepInput input{.request = {.step = table.step}};
  if (!whole) input.request.partition = site;
  const StepRun& output = runs_[table.step];
  for (const auto& [node, rows] : output.rows) {
    if (const uint64_t count = rows_for_site(rows)) input.sources.push_back({node, count});
  }
  if (output.uploaded == nullptr) return input;
  counts->rows += rows_for_site(output.uploaded->rows());
  // If this leaves pages out, AskSites refuses the request for its size.
  QR_ASSIGN_OR_RETURN(input.pages, output.uploaded->Read(input.request, kStepRequestBytesMax));
  return input;
}

std::vector<uint64_t> JoinAttempt::KeptSteps() const {
  size_t step = runs_.size() - 1;
  while (ReadsSlices(step)) --step;
  std::vector<uint64_t> kept = {runs_.size() - 1};
  for (; step < plan_.steps.size(); ++step) {
    for (const PlannedTable* const input : InputsOf(plan_.steps[step])) kept.push_back(input->step);
  }
  return kept;
}

StepRequest JoinAttempt::NextRequest(size_t number, StepRequest::Action action) {
  const JoinStep& step = plan_.steps[number];
  StepRun& run = runs_[number];
  const bool collects = step.kind == JoinStep::Kind::kCollect,
             drops = std::exchange(run.is_read, false);
  if (drops) {
    run.rows.clear();
    run.bytes.clear();
    run.pause_bytes = std::min(slice_bytes_, run.pause_bytes * kSliceGrowth);
  }
  run.bytes.resize(sites_.size());
  run.paused = false;
  StepRequest request{
      .action = action,
      .step = number,
      .drops_output = drops,
      .pause_bytes = run.pause_bytes,
      .works_ahead = (run.streams || collects) && (eager_ || run.pause_bytes == slice_bytes_),
      .late_columns = run.late_columns,
      .routing = RoutingOf(step),
      .kept_steps = KeptSteps(),
      .rows_max = step_rows_max_,
      .collects = collects};
  if (action != StepRequest::Action::kBegin) return request;
  if (ReadsSlices(number)) runs_[number - 1].is_read = true;
  const Fragment fragment{.variables = plan_.variables,
                          .dataset = task_.query.dataset,
                          .grants = options_.grants,
                          .pattern = ClonePattern(*step.pattern),
                          .columns = step.columns,
                          .now = options_.limits.now};
  request.fragment_request = EncodeFragmentRequest(
      RequestWithin(task_.budget->limits(), EncodeFragment(fragment), page_bytes_));
  return request;
}

Status JoinAttempt::AskSites(size_t step, StepRequest::Action action, GatherCounts* counts) {
  active_ = step;
  StepRequest request = NextRequest(step, action);
  std::vector<Pattern*> slots;
  if (action == StepRequest::Action::kBegin) slots = ValuesIn(plan_.steps[step].pattern.get());
  MemoryCharge charge(task_.budget);
  for (size_t site = 0; site < sites_.size(); ++site) {
    if (late_texts_ != nullptr) {
      request.tickets = late_texts_->OpenTicketsOf(site);
      if (request.tickets.empty()) continue;
    }
    request.site = site;
    request.sequence = sequences_[site]++;
    request.inputs.clear();
    for (size_t position = 0; position < slots.size(); ++position) {
      const PlannedTable* const table = PlannedTable::Of(*slots[position]);
      if (slots[position]->table == nullptr) continue;
      if (table == nullptr || table->stage != nullptr)
        return Internal("a step of a distributed join reads rows that no site has");
      QR_ASSIGN_OR_RETURN(request.inputs.emplace_back(), InputOf(*table, site, counts));
      request.inputs.back().position = position;
    }
    std::string question = EncodeStepRequest(request);
    if (question.size() >= kStepRequestBytesMax) return TooLargeForRequest();
    QR_RETURN_IF_ERROR(charge.Add(question.size()));
    Ask(site, std::move(question));
  }
  return OkStatus();
}

void JoinAttempt::Ask(size_t site, std::string question) {
  questions_.push_back(
      {.shard = sites_[site]->shards.front(), .bytes = std::move(question), .site = sites_[site]});
}

Status JoinAttempt::TakeReply(const ShardMessage& message, GatherCounts* counts) {
  const ShardSource::Site& site = *message.site;
  if (message.bytes.empty()) {
    if (!QR_MUTANT("failed-join-site-ignored"))
      Stop(State::kLost, StrCat("node ", site.node, " did not answer"));
    return OkStatus();
  }
  const size_t number = std::ranges::find(sites_, message.site) - sites_.begin();
  if (const auto cursor = cursors_.find(number); cursor != cursors_.end())
    return cursor->second.Take(message.bytes);
  QR_ASSIGN_OR_RETURN(const FragmentReply outcome, DecodeFragmentReply(message.bytes));
  if (outcome.kind == FragmentReply::Kind::kFailed) return outcome.error;
  if (outcome.kind == FragmentReply::Kind::kLost) {
    Stop(State::kLost, StrCat("node ", site.node, " could not fetch its rows"));
    return OkStatus();
  }
  if (outcome.skipped_geometry && options_.limits.skipped_geometry != nullptr)
    *options_.limits.skipped_geometry = true;
  QR_ASSIGN_OR_RETURN(StepReply reply, DecodeStepReply(outcome.page));
  Exchange::Unit& unit = runs_[active_].sites[number];
  unit.time += outcome.time;
  if (late_texts_ == nullptr) return TakeRows(number, std::move(reply), counts);
  unit.report.bytes += reply.pages.size();
  return late_texts_->TakePage(number, reply.pages, task_.terms);
}

Status JoinAttempt::TakeRows(size_t site, StepReply reply, GatherCounts* counts) {
  const JoinStep& step = plan_.steps[active_];
  StepRun& run = runs_[active_];
  const uint64_t node = sites_[site]->node;
  const bool collects = step.kind == JoinStep::Kind::kCollect;
  if (reply.rows.size() != (collects ? 1 : sites_.size()))
    return DataLoss("node ", node, " has reported other partitions than the join has");
  const uint64_t rows = SumOfCounts(reply.rows) - SumOfCounts(run.rows[node]);
  const uint64_t total = report_.children[active_].rows += rows;
  run.rows[node] = std::move(reply.rows);
  run.bytes[site] = reply.bytes;
  run.paused = run.paused || (reply.paused && !QR_MUTANT("paused-step-taken-for-finished"));
  run.sites[site].rows += rows;
  run.sites[site].report.bytes += reply.fetched_bytes + (collects ? reply.bytes : 0);
  counts->rows += reply.fetched_rows + (collects ? rows : 0);
  counts->bytes += reply.fetched_bytes;
  if (!collects) return OkStatus();
  results_.back().bytes += static_cast<double>(reply.bytes);
  // Different sites and slices may have equal rows.
  if ((step.distinct_rows ? rows : total) >= step.enough_rows.value_or(kAllRows))
    run.has_enough = true;
  const auto add = [this, site](std::string_view page) {
    return sorted_ != nullptr ? sorted_->AddPage(site, page)
                              : results_.back().table->AddPage(page, task_.terms);
  };
  PageCursor& cursor = cursors_[site] = {{node, rows}, {.step = active_}, add};
  return cursor.Take(reply.pages);
}

void JoinAttempt::TakeResidual(Query* query) {
  query->pattern = std::move(plan_.residual);
  query->variables = std::move(plan_.variables);
}

}  // namespace quadraft::sparql
