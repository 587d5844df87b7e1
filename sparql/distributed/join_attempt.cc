#include "sparql/distributed/join_attempt.h"

#include <algorithm>
#include <numeric>

#include "core/base/mutant.h"
#include "sparql/distributed/row_mover.h"
#include "sparql/fragment/fragment_limits.h"
#include "sparql/fragment/summary.h"
#include "sparql/gather/gathered_view.h"

namespace quadraft::sparql {
namespace {

// A node has one open page for each site, and those take this part of the query's memory.
constexpr size_t kOpenPagesShare = 64;
constexpr size_t kJoinPageBytesMin = 1u << 10;
// With FastPaths::eager, a few rows fill a page.
constexpr size_t kEagerJoinPageBytes = 24;
// A step with so many times the rows of all inputs is given up, since a central join moves each
// input only once. Estimates of few rows are too uncertain for that.
constexpr double kStepGrowthMax = 4, kUncheckedStepRows = 65'536;
// A request must fit into one message between nodes, even with several uploaded tables.
constexpr size_t kStepRequestBytesMax = 32u << 20;

uint64_t SumOfRows(const std::vector<uint64_t>& rows) {
  return std::accumulate(rows.begin(), rows.end(), uint64_t{0});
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

ReportedOperator ReportOfStep(const JoinStep& step, size_t number,
                              const std::vector<std::string>& variables) {
  ReportedOperator report{.name = "step",
                          .details = StrCat(number + 1, " ", SummaryOf(*step.pattern, variables)),
                          .expected_rows = static_cast<uint64_t>(step.expected.rows)};
  for (const Pattern* const slot : ValuesIn(step.pattern.get())) {
    if (const PlannedTable* const input = PlannedTable::Of(*slot)) {
      StrAppend(&report.details, input->broadcast ? ", broadcast" : ", rows", " of step ",
                input->step + 1);
    } else if (slot->table != nullptr) {
      ReportedOperator& table = report.children.emplace_back();
      table.rows = table.expected_rows = static_cast<uint64_t>(slot->table->ExpectedRows());
      slot->table->Describe(&table);
      table.details.erase(0, 1);
    }
  }
  if (step.kind == JoinStep::Kind::kUpload) report.details += ", from the asking node";
  if (step.kind == JoinStep::Kind::kCollect) report.details += ", to the asking node";
  if (!step.placement.keys.empty())
    report.details += step.placement.family ? ", to the owners of" : ", hashed by";
  for (const Var key : step.placement.keys) StrAppend(&report.details, " ?", variables[key.index]);
  return report;
}

void MarkAsEstimated(ReportedOperator* report) {
  report->estimated = true;
  for (ReportedOperator& child : report->children) MarkAsEstimated(&child);
}

}  // namespace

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
  page_bytes_ = limits.fast_paths.eager
                    ? kEagerJoinPageBytes
                    : std::clamp(limits.memory_bytes_max / kOpenPagesShare / sites_.size(),
                                 kJoinPageBytesMin, kFragmentPageBytesMax);
  report_ = {.name = "distributed join",
             .details = StrCat("on ", sites_.size(), sites_.size() == 1 ? " node" : " nodes")};
}

void JoinAttempt::Stop(State state, std::string_view why) {
  state_ = state;
  StrAppend(&report_.details, ", given up: ", why);
}

Status JoinAttempt::Advance(const std::vector<ShardMessage>& replies, GatherCounts* counts) {
  Status status = Continue(replies, counts);
  // Under skew, or with rows that multiply, the asking node may need less room than a site.
  if (absl::IsResourceExhausted(status))
    Stop(State::kDeclined, Message(std::exchange(status, OkStatus())));
  if (options_.limits.estimate_only) {
    MarkAsEstimated(&report_);
  } else if (state_ != State::kRunning && !results_.empty()) {
    ++(state_ == State::kFinished ? counts->joins : counts->failed_joins);
  }
  return status;
}

Status JoinAttempt::Continue(const std::vector<ShardMessage>& replies, GatherCounts* counts) {
  for (const ShardMessage& reply : replies) {
    QR_RETURN_IF_ERROR(TakeReply(reply, counts));
    if (state_ != State::kRunning) return OkStatus();
  }
  if (!replies.empty() && results_.back().rows > static_cast<double>(step_rows_max_))
    return ResourceExhausted("a step has more than ", step_rows_max_, " rows");
  std::erase_if(cursors_, [](const auto& one) { return one.second.ended(); });
  for (size_t site = 0; site < sites_.size(); ++site) {
    const auto cursor = cursors_.find(sites_[site]->node);
    if (cursor != cursors_.end()) Ask(site, EncodePagesRequest(cursor->second.request));
  }
  while (questions_.empty() && state_ == State::kRunning) {
    if (!results_.empty() && results_.back().table != nullptr)
      QR_RETURN_IF_ERROR(results_.back().table->Finish());
    QR_RETURN_IF_ERROR(BeginStep(counts));
  }
  return OkStatus();
}

Status JoinAttempt::BeginStep(GatherCounts* counts) {
  QR_RETURN_IF_ERROR(task_.budget->CheckInterrupted());
  plan_ = PlanDistributedJoin(
      task_.query, {options_.shards->partitioner(), sites_.size(), options_.joins, results_});
  const size_t number = results_.size();
  if (number == 0 && options_.joins == JoinStrategy::kByCost) {
    if (plan_.cost >= plan_.central_cost) state_ = State::kDeclined;
    double rows = 0;
    for (const Pattern* const slot : ValuesIn(task_.query.pattern.get()))
      rows += slot->table != nullptr ? slot->table->ExpectedRows() : 0;
    // There is no limit if a central join would not fit.
    if (plan_.central_cost < static_cast<double>(task_.budget->limits().memory_bytes_max))
      step_rows_max_ = static_cast<uint64_t>(std::max(kUncheckedStepRows, kStepGrowthMax * rows));
  }
  if (number == plan_.steps.size()) state_ = State::kFinished;
  if (state_ != State::kRunning) return OkStatus();

  JoinStep& step = plan_.steps[number];
  report_.children.push_back(ReportOfStep(step, number, plan_.variables));
  ReportedOperator& line = report_.children.back();
  line.expected_cost = line.expected_rows;
  report_.expected_cost = report_.expected_rows += line.expected_rows;
  outputs_.emplace_back();
  StepResult& result = results_.emplace_back();
  if (step.kind == JoinStep::Kind::kCollect) {
    result.table = std::make_shared<StageTable>(task_.budget, step.columns.size(), "joined rows",
                                                StrCat("of step ", number + 1));
  }
  if (!options_.limits.estimate_only)
    return step.kind == JoinStep::Kind::kUpload ? Upload(step) : AskSites(&step, counts);
  result.rows = step.expected.rows;
  if (result.table != nullptr) result.table->Pretend(step.expected);
  return OkStatus();
}

RowRouting JoinAttempt::RoutingOf(const JoinStep& step) const {
  if (step.kind == JoinStep::Kind::kCollect) return {};
  RowRouting routing{.partitions = sites_.size(), .family = step.placement.family.value_or(0)};
  if (step.placement.family) routing.owners = owners_;
  for (const Var key : step.placement.keys)
    routing.key_columns.push_back(std::ranges::find(step.columns, key) - step.columns.begin());
  return routing;
}

Status JoinAttempt::Upload(const JoinStep& step) {
  QueryLimits limits = task_.budget->limits();
  SubtractUse(*task_.budget, &limits);
  const auto view =
      NewTermsView({std::shared_ptr<void>(), task_.terms}, options_.shards->timestamp());
  QR_ASSIGN_OR_RETURN(const auto solutions, Solutions::Open(*step.pattern, plan_.variables, {},
                                                            view, limits, step.columns));
  auto output = std::make_unique<StepOutput>(limits, page_bytes_);
  QR_RETURN_IF_ERROR(output->Fill(solutions.get(), step.columns.size(), RoutingOf(step),
                                  options_.shards->partitioner(), step_rows_max_));
  const uint64_t rows = SumOfRows(output->rows());
  results_.back() = {static_cast<double>(rows), static_cast<double>(output->bytes())};
  report_.rows += report_.children.back().rows = rows;
  outputs_.back().uploaded = std::move(output);
  return OkStatus();
}

StatusOr<StepInput> JoinAttempt::InputOf(const PlannedTable& table, size_t site,
                                         GatherCounts* counts) {
  const bool whole = table.broadcast || QR_MUTANT("partition-read-by-all-sites");
  const auto rows_for_site = [&](const std::vector<uint64_t>& rows) {
    return whole ? SumOfRows(rows) : rows[site];
  };
  StepInput input{.request = {.step = table.step}};
  if (!whole) input.request.partition = site;
  const Output& output = outputs_[table.step];
  for (const auto& [node, rows] : output.rows) {
    if (const uint64_t count = rows_for_site(rows)) input.sources.push_back({node, count});
  }
  if (output.uploaded == nullptr) return input;
  counts->rows += rows_for_site(output.uploaded->rows());
  // If this leaves pages out, AskSites refuses the request for its size.
  QR_ASSIGN_OR_RETURN(input.pages, output.uploaded->Read(input.request, kStepRequestBytesMax));
  return input;
}

Status JoinAttempt::AskSites(JoinStep* step, GatherCounts* counts) {
  StepRequest request{.step = results_.size() - 1,
                      .routing = RoutingOf(*step),
                      .rows_max = step_rows_max_,
                      .collects = step->kind == JoinStep::Kind::kCollect};
  for (size_t later = request.step; later < plan_.steps.size(); ++later) {
    for (const Pattern* const slot : ValuesIn(plan_.steps[later].pattern.get())) {
      if (const PlannedTable* const table = PlannedTable::Of(*slot))
        request.kept_steps.push_back(table->step);
    }
  }
  const std::vector<Pattern*> slots = ValuesIn(step->pattern.get());
  const Fragment fragment{.variables = plan_.variables,
                          .dataset = task_.query.dataset,
                          .grants = options_.grants,
                          .pattern = std::move(step->pattern),
                          .columns = step->columns,
                          .now = options_.limits.now};
  request.fragment_request = EncodeFragmentRequest(
      RequestWithin(task_.budget->limits(), EncodeFragment(fragment), page_bytes_));
  MemoryCharge charge(task_.budget);
  for (size_t site = 0; site < sites_.size(); ++site) {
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
    if (question.size() >= kStepRequestBytesMax)
      return ResourceExhausted("the rows of the asking node do not fit into a request");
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
  if (const auto cursor = cursors_.find(site.node); cursor != cursors_.end())
    return cursor->second.Take(message.bytes, task_.terms);
  QR_ASSIGN_OR_RETURN(const FragmentReply outcome, DecodeFragmentReply(message.bytes));
  if (outcome.kind == FragmentReply::Kind::kFailed) return outcome.error;
  if (outcome.kind == FragmentReply::Kind::kLost) {
    Stop(State::kLost, StrCat("node ", site.node, " could not fetch its rows"));
    return OkStatus();
  }
  QR_ASSIGN_OR_RETURN(StepReply reply, DecodeStepReply(outcome.page));
  StepResult& result = results_.back();
  const bool collects = result.table != nullptr;
  if (reply.rows.size() != (collects ? 1 : sites_.size()))
    return DataLoss("node ", site.node, " has reported other partitions than the join has");
  Exchange::Unit unit{.rows = SumOfRows(reply.rows),
                      .time = outcome.time,
                      .report = {options_.shards->IdOf(message.shard), site.node,
                                 reply.fetched_bytes + (collects ? reply.bytes : 0)}};
  for (size_t i = 1; i < site.shards.size(); ++i)
    unit.further_shards.push_back(options_.shards->IdOf(site.shards[i]));
  ReportedOperator& step = report_.children.back();
  step.children.push_back(ReportOfUnit(unit));
  step.rows += unit.rows;
  report_.rows += unit.rows;
  // The sites work at the same time, so a step takes as long as the slowest.
  const Duration longer = std::max(step.time, unit.time) - step.time;
  step.time += longer;
  report_.time += longer;
  counts->units += site.shards.size();
  counts->rows += reply.fetched_rows + (collects ? unit.rows : 0);
  counts->bytes += reply.fetched_bytes;
  result.rows += static_cast<double>(unit.rows);
  result.bytes += static_cast<double>(reply.bytes);
  outputs_.back().rows[site.node] = std::move(reply.rows);
  if (!collects) return OkStatus();
  PageCursor& cursor = cursors_[site.node];
  cursor = {{site.node, unit.rows}, {.step = results_.size() - 1}, result.table.get()};
  return cursor.Take(reply.pages, task_.terms);
}

void JoinAttempt::TakeResidual(Query* query) {
  query->pattern = std::move(plan_.residual);
  query->variables = std::move(plan_.variables);
}

}  // namespace quadraft::sparql
