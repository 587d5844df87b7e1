#include "sparql/planner/path_estimates.h"

#include <algorithm>
#include <cmath>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "sparql/algebra/path_steps.h"
#include "sparql/planner/ordered_plans.h"

namespace quadraft::sparql {
namespace {

// A GRAPH loop plans its pattern for each graph, so a query makes only so many estimates.
constexpr size_t kPathEstimatesMax = 16;
// With more steps than these, a trial could not even follow three levels.
constexpr size_t kEstimatedStepsMax = 8;
// A trial follows every node at first, which covers the ancestors in most hierarchies. It then
// follows kTrialWidth nodes of each level, and ends after about a tenth of a millisecond.
constexpr size_t kExactTrialNodes = 16, kTrialWidth = 4, kTrialLookUpsMax = 96;
// A trial reads so many edges of a node, and asks the index how many more there are.
constexpr size_t kTrialEdgesPerNode = 64;

// A step of a path, as a pattern without subject and object.
struct StepPattern {
  QuadPattern quad;
  bool forward;
};

// A node that stands for `weight` nodes of its level.
struct SampledNode {
  TermId id;
  double weight;
};

struct TrialResult {
  double nodes = 0;   // The start counts, too.
  bool exact = true;  // The trial has followed every node.
  bool ended = true;  // The trial has come to the last level.
};

QuadPattern OnlyGraphsOf(QuadPattern quad) {
  for (const size_t position : {0, 1, 2}) quad.slots[position] = QuadSlot{};
  return quad;
}

// A negated property set is taken to match every predicate.
StatusOr<std::vector<StepPattern>> PatternsOfSteps(ExecContext* context, const QuadPattern& ends,
                                                   const std::vector<PathStep>& steps) {
  std::vector<StepPattern> patterns;
  for (const PathStep& step : steps) {
    QuadPattern quad = OnlyGraphsOf(ends);
    if (step.predicate != nullptr) {
      QR_ASSIGN_OR_RETURN(quad.slots[1].id, context->IdOf(*step.predicate));
      if (store::TagOf(quad.slots[1].id) == store::IdTag::kLocal) continue;
    }
    patterns.push_back({std::move(quad), step.forward});
  }
  return patterns;
}

// Appends a sample of the nodes that are one edge of `quad` away from `node`.
Status SampleNeighbours(const store::ReadView& view, QuadPattern quad, bool forward,
                        SampledNode node, std::vector<SampledNode>* out) {
  if (store::TagOf(node.id) == store::IdTag::kLocal) return OkStatus();
  quad.slots[forward ? 0 : 2].id = node.id;
  store::ScanSpec spec = SpecFor(quad, UsablePermutations(quad)[0]);
  spec.first_rows = kTrialEdgesPerNode;
  store::ColumnBatch batch;
  QR_ASSIGN_OR_RETURN(size_t rows, view.Scan(spec)->Next(&batch));
  if (rows >= kTrialEdgesPerNode) {
    rows = kTrialEdgesPerNode;
    QR_ASSIGN_OR_RETURN(const uint64_t all, view.EstimateRows(spec));
    node.weight *= std::max(1.0, static_cast<double>(all) / static_cast<double>(rows));
  }
  const auto positions = store::PermutationColumns(spec.permutation);
  const auto id_at = [&](store::Position position, size_t row) {
    const auto key =
        static_cast<size_t>(std::ranges::find(positions, position) - positions.begin());
    return key < spec.prefix.size() ? spec.prefix[key]
                                    : batch.columns[key - spec.prefix.size()][row];
  };
  for (size_t row = 0; row < rows; ++row) {
    const TermId graph = id_at(store::Position::kGraph, row);
    if (quad.graphs != nullptr && !std::ranges::binary_search(*quad.graphs, graph)) continue;
    const TermId end = id_at(forward ? store::Position::kObject : store::Position::kSubject, row);
    out->push_back({end, node.weight});
  }
  return OkStatus();
}

// Picks up to kTrialWidth nodes that lie evenly apart by weight, and shares `total` among them.
std::vector<SampledNode> ThinOutLevel(const std::vector<SampledNode>& level, double total) {
  const double share = total / kTrialWidth;
  std::vector<SampledNode> kept;
  double passed = share / 2;
  for (const SampledNode& node : level) {
    passed += node.weight;
    const double weight = std::floor(passed / share) * share;
    if (weight > 0) kept.push_back({node.id, weight});
    passed -= weight;
  }
  return kept;
}

// Searches from `start` along the path, or against it. With `once` it takes only one step.
StatusOr<TrialResult> RunTrial(ExecContext* context, const std::vector<StepPattern>& steps,
                               TermId start, bool forward, bool once) {
  TrialResult result{.nodes = 1};
  absl::flat_hash_set<uint64_t> seen = {start.value()};  // Never iterated.
  std::vector<SampledNode> level = {{start, 1}};
  for (size_t look_ups = 0; !level.empty();) {
    QR_RETURN_IF_ERROR(context->CheckInterrupted());
    look_ups += level.size() * steps.size();
    if (look_ups > kTrialLookUpsMax) return TrialResult{result.nodes, false, false};
    std::vector<SampledNode> next;
    for (const SampledNode& node : level) {
      for (const StepPattern& step : steps) {
        QR_RETURN_IF_ERROR(
            SampleNeighbours(context->view(), step.quad, step.forward == forward, node, &next));
      }
    }
    level.clear();
    double total = 0;
    for (const SampledNode& node : next) {
      if (!seen.insert(node.id.value()).second) continue;
      level.push_back(node);
      total += node.weight;
    }
    result.nodes += total;
    if (seen.size() > kExactTrialNodes && level.size() > kTrialWidth) {
      level = ThinOutLevel(level, total);
      result.exact = false;
    }
    if (once) break;
  }
  return result;
}

// Sets the edges and the nodes of *counts.
Status CountEdges(IndexCounts* index, const std::vector<StepPattern>& steps, PathCounts* counts) {
  constexpr Var kFrom{0}, kTo{1};
  counts->edges = 0;
  counts->nodes = {0, 0};
  for (StepPattern step : steps) {
    step.quad.slots[step.forward ? 0 : 2].var = kFrom;
    step.quad.slots[step.forward ? 2 : 0].var = kTo;
    QR_ASSIGN_OR_RETURN(const QuadCounts quads, index->Of(step.quad, {kFrom, kTo}));
    const PlanPtr scan = MakeScan(step.quad, UsablePermutations(step.quad)[0], quads);
    counts->edges += scan->rows;
    counts->nodes[0] += DistinctOf(*scan, kFrom);
    counts->nodes[1] += DistinctOf(*scan, kTo);
  }
  for (double& nodes : counts->nodes) nodes = std::max(nodes, 1.0);
  return OkStatus();
}

// Takes the edges for a hierarchy whose levels shrink by the ratio of the nodes at the two ends, so
// that each edge makes one pair for each level. Where they hardly shrink, the depth is a guess.
double PairsOfClosure(const PathCounts& counts) {
  const auto [few, many] = std::minmax(counts.nodes[0], counts.nodes[1]);
  double depth = 1;
  for (double level = few; level > 1 && depth < kGuessedReach; level *= few / many) ++depth;
  return std::min(counts.edges * depth, few * many);
}

StatusOr<PathCounts> CountPath(ExecContext* context, IndexCounts* index, const QuadPattern& ends,
                               const Path& path, const std::vector<StepPattern>& steps) {
  PathCounts counts;
  const TermId subject = ends.slots[0].id, object = ends.slots[2].id;
  // There is at most one solution, and the search finds the cheaper direction by itself.
  if (subject != kNoTerm && object != kNoTerm) return counts;
  const bool once = path.kind == PathKind::kZeroOrOne;
  const double own = MayHaveLengthZero(path) ? 1 : 0;
  const size_t from = subject != kNoTerm ? 0 : 1;
  std::optional<TrialResult> trial;
  if (const TermId start = from == 0 ? subject : object; start != kNoTerm) {
    QR_ASSIGN_OR_RETURN(trial, RunTrial(context, steps, start, from == 0, once));
    counts.reach[from] = std::max(1.0, trial->nodes - 1 + own);
    // So small a closure is cheap in any plan.
    if (trial->exact) return counts;
  } else if (own > 0) {
    const QuadPattern all = OnlyGraphsOf(ends);
    QR_ASSIGN_OR_RETURN(const uint64_t rows, index->Rows(SpecFor(all, UsablePermutations(all)[0])));
    counts.zero_length_pairs = static_cast<double>(rows);
  }
  QR_RETURN_IF_ERROR(CountEdges(index, steps, &counts));
  counts.pairs = once ? counts.edges : PairsOfClosure(counts);
  for (const size_t end : {0, 1})
    counts.reach[end] = std::max(1.0, counts.pairs / counts.nodes[end] + own);
  if (trial) {
    // After a trial that was cut short, the geometric mean of the bounds errs by the least factor.
    const double most = counts.edges + 1, found = std::min(trial->nodes, most);
    counts.reach[from] = trial->ended ? found : std::sqrt(found * most);
  }
  return counts;
}

}  // namespace

StatusOr<const PathCounts*> PathEstimator::Estimate(ExecContext* context, IndexCounts* index,
                                                    const QuadPattern& ends, const Path& path) {
  const std::array constants = {ends.slots[0].id, ends.slots[2].id, ends.slots[3].id};
  for (const Known& known : known_) {
    if (known.path == &path && known.constants == constants) return &known.counts;
  }
  if (known_.size() >= kPathEstimatesMax) return nullptr;
  const std::vector<PathStep> steps = AllStepsOf(path, /*forward=*/true);
  if (steps.size() > kEstimatedStepsMax) return nullptr;
  QR_ASSIGN_OR_RETURN(const auto patterns, PatternsOfSteps(context, ends, steps));
  QR_ASSIGN_OR_RETURN(PathCounts counts, CountPath(context, index, ends, path, patterns));
  counts.by_column = PlansByColumn(*context);
  known_.push_back({&path, constants, counts});
  return &known_.back().counts;
}

StatusOr<bool> PathEstimator::FindsNode(const store::ReadView& view, const QuadPattern& ends,
                                        TermId term) {
  std::vector<SampledNode> neighbours;
  for (const bool forward : {true, false}) {
    QR_RETURN_IF_ERROR(SampleNeighbours(view, OnlyGraphsOf(ends), forward, {term, 1}, &neighbours));
    if (!neighbours.empty()) return true;
  }
  return false;
}

}  // namespace quadraft::sparql
