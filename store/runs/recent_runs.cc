// Sorts changes into recent runs, and merges those (store/runs/quad_index.h).
#include <algorithm>
#include <iterator>
#include <utility>

#include "core/base/mutant.h"
#include "core/base/sim_points.h"
#include "store/runs/orders.h"
#include "store/runs/quad_index.h"
#include "store/runs/radix_sort.h"

namespace quadraft::store {
namespace {

// A recent run takes in its predecessor until that is this many times as large.
constexpr size_t kRecentRatio = 3;
// Comparisons sort fewer changes faster.
constexpr size_t kRadixSortedFrom = 256;

[[gnu::always_inline]] inline bool RowBelow(const Row& a, const Row& b) {
  return SameIds(a.ids, b.ids) ? a.at < b.at : IdsBelow(a.ids, b.ids);
}

std::vector<Row>& RowsIn(RecentRun* run, Permutation order) {
  return run->rows[static_cast<size_t>(order)];
}

void SortByComparison(const std::vector<QuadChange>& changes, RecentRun* run) {
  for (int i = 0; i < kOrderCount; ++i) {
    const auto order = static_cast<Permutation>(i);
    if (!run->Holds(order)) continue;
    std::vector<Row>& rows = RowsIn(run, order);
    rows.reserve(changes.size());
    for (const QuadChange& change : changes)
      rows.push_back({KeyOf(change.quad, order), change.at.value()});
    std::sort(rows.begin(), rows.end(), [](const Row& a, const Row& b) { return RowBelow(a, b); });
  }
}

// A stable sort by one column leads from SPO to OSP and PSO, from OSP to POS, and from each of
// these to its order with the graph in front.
void SortByRadix(const std::vector<QuadChange>& changes, RecentRun* run) {
  constexpr size_t kS = 0, kP = 1, kO = 2, kG = 3, kAt = 4;
  std::array<std::vector<uint64_t>, kAt + 1> columns;
  for (std::vector<uint64_t>& column : columns) column.resize(changes.size());
  for (size_t i = 0; i < changes.size(); ++i) {
    for (size_t column = 0; column < kAt; ++column)
      columns[column][i] = changes[i].quad[column].value();
    columns[kAt][i] = changes[i].at.value();
  }
  const auto sorted_by = [&](size_t column, std::vector<uint32_t> numbers) {
    StableSortByKey(columns[column], &numbers);
    return numbers;
  };
  const auto fill = [&](Permutation order, const std::vector<uint32_t>& numbers) {
    std::vector<Row>& rows = RowsIn(run, order);
    rows.reserve(numbers.size());
    for (const uint32_t i : numbers)
      rows.push_back({KeyOf(changes[i].quad, order), changes[i].at.value()});
  };
  const auto keep = [&](Permutation graph_last, const std::vector<uint32_t>& numbers) {
    if (run->graph != 0) return fill(WithGraphFirst(graph_last), numbers);
    fill(graph_last, numbers);
    fill(WithGraphFirst(graph_last), sorted_by(kG, numbers));
  };
  std::vector<uint32_t> spo = RowNumbers(changes.size());
  for (const size_t column : {kAt, kG, kO, kP, kS}) StableSortByKey(columns[column], &spo);
  const std::vector<uint32_t> osp = sorted_by(kO, spo);
  keep(Permutation::kSpog, spo);
  keep(Permutation::kOspg, osp);
  keep(Permutation::kPosg, sorted_by(kP, osp));
  keep(Permutation::kPsog, sorted_by(kP, spo));
}

std::shared_ptr<RecentRun> Sorted(const std::vector<QuadChange>& changes, uint64_t graph) {
  auto run = std::make_shared<RecentRun>();
  run->graph = graph;
  run->newest = 0;
  for (const QuadChange& change : changes) run->newest = std::max(run->newest, change.at.value());
  if (changes.size() >= kRadixSortedFrom || (changes.size() > 2 && SIM_MAYBE("small-radix-sort"))) {
    SortByRadix(changes, run.get());
  } else {
    SortByComparison(changes, run.get());
  }
  if (QR_MUTANT("change-misses-permutation")) RowsIn(run.get(), Permutation::kGosp).pop_back();
  return run;
}

// Returns the rows of `run` in `order`. They are put into `derived` if the run does not hold them.
const std::vector<Row>& RowsOf(const RecentRun& run, Permutation order, std::vector<Row>* derived) {
  if (run.Holds(order)) return run.rows[static_cast<size_t>(order)];
  *derived = run.rows[static_cast<size_t>(WithGraphFirst(order))];
  for (Row& row : *derived) row.ids = GraphToEnd(row.ids);
  return *derived;
}

std::shared_ptr<const RecentRun> Merged(const RecentRun& a, const RecentRun& b) {
  auto out = std::make_shared<RecentRun>();
  out->graph = a.graph == b.graph ? a.graph : 0;
  out->newest = std::max(a.newest, b.newest);
  std::vector<Row> derived_a, derived_b;
  for (int i = 0; i < kOrderCount; ++i) {
    const auto order = static_cast<Permutation>(i);
    if (!out->Holds(order)) continue;
    const std::vector<Row>& of_a = RowsOf(a, order, &derived_a);
    const std::vector<Row>& of_b = RowsOf(b, order, &derived_b);
    std::vector<Row>& rows = RowsIn(out.get(), order);
    rows.resize(of_a.size() + of_b.size());
    std::merge(of_a.begin(), of_a.end(), of_b.begin(), of_b.end(), rows.begin(),
               [](const Row& x, const Row& y) { return RowBelow(x, y); });
  }
  return out;
}

}  // namespace

std::shared_ptr<const RecentRun> RunOf(const std::vector<QuadChange>& changes) {
  return Sorted(changes, 0);
}

std::shared_ptr<const RecentRun> CompactRunOf(const std::vector<QuadChange>& changes) {
  constexpr auto kGraph = static_cast<size_t>(Position::kGraph);
  const TermId graph = changes.front().quad[kGraph];
  const bool one_graph = std::ranges::all_of(
      changes, [graph](const QuadChange& change) { return change.quad[kGraph] == graph; });
  return Sorted(changes, one_graph ? graph.value() : 0);
}

void AddRecent(std::shared_ptr<const RecentRun> run, RecentRuns* runs) {
  const bool internal = IsInternal(*run);
  auto end = internal ? std::ranges::find_if_not(
                            *runs, [](const auto& other) { return IsInternal(*other); })
                      : runs->end();
  while (end != runs->begin()) {
    const RecentRun& last = **std::prev(end);
    if (last.size() >= kRecentRatio * run->size() ||
        last.size() + run->size() > kRecentRowsTogether || IsInternal(last) != internal)
      break;
    if (last.graph != run->graph && run->graph != 0 && run->size() >= kBulkRunRows) break;
    run = Merged(last, *run);
    end = runs->erase(std::prev(end));
  }
  runs->insert(end, std::move(run));
}

void AddRecentChanges(const std::vector<QuadChange>& changes, RecentRuns* runs) {
  const auto is_internal = [](const QuadChange& change) {
    return IsInternalGraphId(change.quad[static_cast<size_t>(Position::kGraph)]);
  };
  if (std::ranges::none_of(changes, is_internal)) return AddRecent(CompactRunOf(changes), runs);
  std::vector<QuadChange> internal, of_users;
  std::ranges::partition_copy(changes, std::back_inserter(internal), std::back_inserter(of_users),
                              is_internal);
  AddRecent(CompactRunOf(internal), runs);
  if (!of_users.empty()) AddRecent(CompactRunOf(of_users), runs);
}

}  // namespace quadraft::store
