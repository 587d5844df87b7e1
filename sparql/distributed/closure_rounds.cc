#include "sparql/distributed/closure_rounds.h"

#include <algorithm>
#include <numeric>

#include "core/base/mutant.h"
#include "sparql/algebra/clone.h"
#include "sparql/distributed/join_keys.h"
#include "sparql/distributed/step_reads.h"
#include "sparql/gather/gatherer.h"
#include "sparql/own_limit.h"

namespace quadraft::sparql {
namespace {

// A round costs as much as so many edges, and a key as much as so many.
constexpr double kEdgesPerRound = 512, kEdgesPerKey = 2;
// Most hierarchies end within so many levels, so the rounds count only from then on.
constexpr uint64_t kFreeRounds = 8;
// All edges are fetched only if they fit into the query's memory at this size, with their terms.
constexpr double kFetchedEdgeBytes = 512;
// Estimates miss skew, so a shard sends at most so many times the expected edges at once.
constexpr double kEdgeExcessMax = 4;
constexpr size_t kRoundKeysMax = 32'768;
constexpr size_t kSearchNodeBytes = 48, kSearchEdgeBytes = 24;

}  // namespace

ClosureRounds::ClosureRounds(const JoinTask& task, const JoinStep& step)
    : task_(task),
      step_(step),
      path_(RepeatedStep::Of(task.options->shards->partitioner(), *step.pattern, step.forward)
                .value()),
      is_routed_(StageOf(task.options->shards->partitioner(), *path_.edges).center ==
                 RepeatedStep::kFrom),
      charge_(task.budget),
      all_edges_(step.rows_without_keys) {}

StatusOr<uint32_t> ClosureRounds::NumberOf(TermId id) {
  const auto [number, added] = ids_.Add(id);
  if (!added) return number;
  nodes_.emplace_back();
  QR_RETURN_IF_ERROR(charge_.Add(kSearchNodeBytes));
  return number;
}

Status ClosureRounds::Begin() {
  if (const auto* const end = std::get_if<rdf::Term>(&path_.end)) {
    QR_ASSIGN_OR_RETURN(end_, task_.terms->Intern(*end, /*assumed=*/true));
  }
  if (const auto* const start = std::get_if<rdf::Term>(&path_.start)) {
    QR_ASSIGN_OR_RETURN(const TermId id, task_.terms->Intern(*start, /*assumed=*/true));
    QR_RETURN_IF_ERROR(NumberOf(id).status());
  }
  Batch batch;
  for (const auto& [variable, source] : step_.keys) {
    for (const auto& [table, column] : source.columns) {
      for (size_t number = 0; number < table->batch_count(); ++number) {
        QR_RETURN_IF_ERROR(task_.budget->CheckInterrupted());
        QR_RETURN_IF_ERROR(table->ReadBatch(number, &batch));
        for (const TermId id : batch.columns[column]) QR_RETURN_IF_ERROR(NumberOf(id).status());
      }
    }
  }
  starts_ = nodes_.size();
  return OkStatus();
}

// With a single start, each known node is one that it reaches.
bool ClosureRounds::HasEnough() const {
  if (starts_ != 1 || path_.start == path_.end) return false;
  if (!end_) return nodes_.size() > step_.enough_rows.value_or(kAllRows);
  const std::optional<uint32_t> end = ids_.Find(*end_);
  return end && nodes_[*end].is_reached;
}

bool ClosureRounds::MayStopEarly() const { return step_.enough_rows || (end_ && starts_ == 1); }

uint64_t ClosureRounds::UnitEdgesMax() const {
  const bool eager = task_.budget->limits().fast_paths.eager;
  return static_cast<uint64_t>(eager ? all_edges_ / 2 + 1
                                     : kEdgeExcessMax * (all_edges_ + kEdgesPerRound));
}

bool ClosureRounds::PaysToFetchAll(size_t frontier) const {
  const QueryLimits& limits = task_.budget->limits();
  // The predicates of eager tests are so small that no search would take a single level.
  if (limits.fast_paths.eager) return rounds_ == 2;
  if (MayStopEarly() && rounds_ < kFreeRounds) return false;
  const auto paid_rounds = static_cast<double>(rounds_ < kFreeRounds ? 1 : rounds_);
  return all_edges_ * kFetchedEdgeBytes <= static_cast<double>(limits.memory_bytes_max) &&
         all_edges_ <= kEdgesPerRound * paid_rounds + kEdgesPerKey * static_cast<double>(frontier);
}

Status ClosureRounds::NextRound(std::span<const uint64_t> nodes,
                                std::optional<Exchange>* exchange) {
  if (rows_) QR_RETURN_IF_ERROR(TakeRows());
  while (next_ < nodes_.size() && nodes_[next_].is_expanded) ++next_;
  if (round_ == Round::kLevel && next_ < nodes_.size() && !HasEnough()) {
    if (rounds_ >= Gatherer::kRoundsMax) {
      return OverOwnLimit("a path has taken ", rounds_,
                          " rounds and needs more; shorten it, or raise --query-memory-mb so "
                          "that its predicates fit into memory");
    }
    if (!PaysToFetchAll(nodes_.size() - next_)) return AskLevel(nodes, exchange);
    round_ = Round::kAllEdges;
    return Ask({}, nodes, exchange);
  }
  if (round_ != Round::kStartTest) next_ = 0;
  round_ = Round::kStartTest;
  return path_.start_test == nullptr ? OkStatus() : AskLevel(nodes, exchange);
}

// Asks about the next nodes of the frontier, or about the next starts that need the test.
Status ClosureRounds::AskLevel(std::span<const uint64_t> nodes, std::optional<Exchange>* exchange) {
  const bool tests = round_ == Round::kStartTest;
  for (size_t keys_max = kRoundKeysMax;; keys_max /= 2) {
    std::vector<TermId> keys;
    size_t end = next_;
    for (; end < (tests ? starts_ : nodes_.size()) && keys.size() < keys_max; ++end) {
      if (!(tests ? nodes_[end].is_in_graph : nodes_[end].is_expanded))
        keys.push_back(ids_.keys()[end]);
    }
    if (keys.size() > 1 && QR_MUTANT("frontier-dropped")) keys.pop_back();
    const Status asked = keys.empty() ? OkStatus() : Ask(keys, nodes, exchange);
    if (absl::IsResourceExhausted(asked) && keys.size() > 1) continue;
    next_ = end;
    return asked;
  }
}

Status ClosureRounds::Ask(const std::vector<TermId>& keys, std::span<const uint64_t> nodes,
                          std::optional<Exchange>* exchange) {
  const GatherOptions& options = *task_.options;
  const bool tests = round_ == Round::kStartTest;
  Fragment fragment{.variables = {"from", "to", "predicate"},
                    .dataset = task_.query.dataset,
                    .grants = options.grants,
                    .pattern = ClonePattern(tests ? *path_.start_test : *path_.edges),
                    .columns = {RepeatedStep::kFrom}};
  if (!tests) fragment.columns.push_back(RepeatedStep::kTo);
  const Stage stage = tests ? Stage() : StageOf(options.shards->partitioner(), *path_.edges);
  FragmentTargets targets = TargetsOf(*options.shards, stage);
  if (keys.empty()) {
    fragment.pattern = NewPattern(PatternKind::kSlice, std::move(fragment.pattern));
    fragment.pattern->limit = UnitEdgesMax();
    QR_RETURN_IF_ERROR(RecordReads(task_, *fragment.pattern));
  } else {
    StageTable table(task_.budget, 1, "", "");
    QR_RETURN_IF_ERROR(table.AddBatch({.columns = {keys}, .rows = keys.size()}));
    QR_RETURN_IF_ERROR(table.Finish());
    const KeySource source{{{&table, 0}}, static_cast<double>(keys.size())};
    QR_RETURN_IF_ERROR(JoinKeys(*options.shards, *task_.terms, task_.budget, nodes)
                           .List(source, !tests && is_routed_, stage.family.value_or(0), &targets));
    QR_RETURN_IF_ERROR(
        RecordReads(task_, *fragment.pattern, {.keys = {{RepeatedStep::kFrom, source}}}));
    fragment.key_column = 0;
  }
  // Edges that lie with their ends must be asked of all shards, so to follow them saves rounds only
  // if linked subjects lie together. A search that may stop early, or must know what it has read,
  // goes level by level.
  fragment.follows_edges = round_ == Round::kLevel && options.shards->SitesExchangeIds() &&
                           (is_routed_ || options.shards->partitioner().groups_subjects()) &&
                           !MayStopEarly() && !RecordsReads(options);
  ++rounds_;
  rows_.emplace(task_.budget, fragment.columns.size(), "", "");
  exchange->emplace(options, task_.budget, fragment, targets, /*stops_early=*/false, nodes);
  return OkStatus();
}

Status ClosureRounds::AddUnit(const Exchange::Unit& unit) {
  Exchange::Unit& total = units_[unit.report.id];
  total = {.rows = total.rows + unit.rows,
           .time = total.time + unit.time,
           .report = {.id = unit.report.id,
                      .node = unit.report.node,
                      .bytes = total.report.bytes + unit.report.bytes,
                      .retries = total.report.retries + unit.report.retries},
           .further_shards = unit.further_shards};
  is_cut_ = is_cut_ || (round_ == Round::kAllEdges && unit.rows >= UnitEdgesMax());
  return is_cut_ ? OkStatus() : rows_.value().AddUnit(unit, task_.terms);
}

Status ClosureRounds::TakeRows() {
  const bool tests = round_ == Round::kStartTest;
  if (std::exchange(is_cut_, false)) {
    round_ = Round::kLevel;
    all_edges_ = kEdgeExcessMax * static_cast<double>(UnitEdgesMax());
    rows_.reset();
    return OkStatus();
  }
  StageTable& rows = rows_.value();
  QR_RETURN_IF_ERROR(rows.Finish());
  Batch batch;
  for (size_t number = 0; number < rows.batch_count(); ++number) {
    QR_RETURN_IF_ERROR(rows.ReadBatch(number, &batch));
    QR_RETURN_IF_ERROR(charge_.Add(tests ? 0 : batch.rows * kSearchEdgeBytes));
    for (size_t row = 0; row < batch.rows; ++row) {
      QR_ASSIGN_OR_RETURN(const uint32_t from, NumberOf(batch.columns[0][row]));
      nodes_[from].is_in_graph = true;
      if (tests) continue;
      QR_ASSIGN_OR_RETURN(const uint32_t to, NumberOf(batch.columns[1][row]));
      nodes_[from].is_expanded = is_routed_;
      nodes_[to].is_in_graph = nodes_[to].is_reached = true;
      edges_.emplace_back(from, to);
    }
  }
  rows_.reset();
  return OkStatus();
}

Status ClosureRounds::Finish(StageTable* table) {
  for (const auto& [shard, unit] : units_) table->AddLine(ReportOfUnit(unit));
  // The edges of a node keep their order, so that a deeper search begins with the same solutions.
  std::ranges::stable_sort(edges_, {}, &std::pair<uint32_t, uint32_t>::first);
  first_edges_.assign(nodes_.size() + 1, 0);
  for (const auto& [from, to] : edges_) ++first_edges_[from + 1];
  std::partial_sum(first_edges_.begin(), first_edges_.end(), first_edges_.begin());
  reached_from_.assign(nodes_.size(), 0);
  solutions_.Reset(step_.columns.size());
  for (uint32_t start = 0; start < starts_; ++start)
    QR_RETURN_IF_ERROR(AddSolutionsOf(start, table));
  return table->AddBatch(solutions_);
}

Status ClosureRounds::AddSolutionsOf(uint32_t start, StageTable* table) {
  QR_RETURN_IF_ERROR(task_.budget->CheckInterrupted());
  if (path_.matches_no_edge && (path_.start_test == nullptr || nodes_[start].is_in_graph)) {
    reached_from_[start] = start + 1;
    QR_RETURN_IF_ERROR(AddSolution(start, start, table));
  }
  std::vector<uint32_t> queue = {start};
  for (size_t next = 0; next < queue.size(); ++next) {
    for (size_t edge = first_edges_[queue[next]]; edge < first_edges_[queue[next] + 1]; ++edge) {
      const uint32_t to = edges_[edge].second;
      if (std::exchange(reached_from_[to], start + 1) == start + 1) continue;
      queue.push_back(to);
      QR_RETURN_IF_ERROR(AddSolution(start, to, table));
    }
  }
  return OkStatus();
}

Status ClosureRounds::AddSolution(uint32_t start, uint32_t end, StageTable* table) {
  const TermId from = ids_.keys()[start], to = ids_.keys()[end];
  if (end_ ? to != *end_ : path_.start == path_.end && to != from) return OkStatus();
  for (size_t column = 0; column < step_.columns.size(); ++column) {
    const Var* const variable = std::get_if<Var>(&path_.start);
    const bool is_start = variable != nullptr && *variable == step_.columns[column];
    solutions_.columns[column].push_back(is_start ? from : to);
  }
  if (++solutions_.rows < kBatchRows) return OkStatus();
  QR_RETURN_IF_ERROR(table->AddBatch(solutions_));
  solutions_.Reset(step_.columns.size());
  return task_.budget->CheckInterrupted();
}

}  // namespace quadraft::sparql
