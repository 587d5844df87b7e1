#include "sparql/exec/path.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/base/mutant.h"
#include "sparql/exec/fetching_view.h"

namespace quadraft::sparql {

namespace {

constexpr uint32_t kAnyVar =
    UINT32_MAX;  // Variables of the evaluator's own scans, seen by nobody else.
constexpr Var kNodeVar{kAnyVar}, kOtherVar{kAnyVar - 1};

// The sorted copy of a frontier then takes 64 KiB, which is too little to be charged.
constexpr size_t kFrontierNodesMax = 8192;

// Returns true if every row of the plan binds `var` to a subject or an object in the graphs of `ends`.
bool BindsToNode(const Plan& plan, Var var, const QuadPattern& ends) {
  const auto in_child = [&](size_t child) { return BindsToNode(*plan.children[child], var, ends); };
  const QuadPattern& quad = plan.quad;
  const bool in_quad = (quad.slots[0].var == var || quad.slots[2].var == var) && !quad.slots[3].var &&
                       quad.slots[3].id == ends.slots[3].id && quad.graphs == ends.graphs && quad.merge_graphs == ends.merge_graphs;
  switch (plan.kind) {
    case PlanKind::kScan: return in_quad;
    case PlanKind::kIndexJoin: return (in_quad && !plan.optional) || in_child(0);
    case PlanKind::kMergeJoin:
    case PlanKind::kHashJoin:
    case PlanKind::kBindJoin: return in_child(0) || (!plan.optional && in_child(1));
    case PlanKind::kFilter:
    case PlanKind::kSort:
    case PlanKind::kPath:
    case PlanKind::kParallel: return in_child(0);
    default: return false;
  }
}

}  // namespace

PathEvaluator::PathEvaluator(ExecContext* context, const QuadPattern& graph)
    : context_(context), graph_(graph), frontier_nodes_max_(context->view().is_gathered() ? 1 : kFrontierNodesMax) {}

StatusOr<PathEdges*> PathEvaluator::EdgesOf(const PathStep& step) {
  PathEdges*& known = step_edges_[step.predicate != nullptr ? static_cast<const void*>(step.predicate) : step.excluded];
  if (known != nullptr) return known;
  QuadPattern quad = graph_;
  if (step.predicate != nullptr) {
    QR_ASSIGN_OR_RETURN(quad.slots[1].id, context_->IdOf(*step.predicate));
    for (const auto& edges : edges_) {
      if (edges->predicate() == quad.slots[1].id) return known = edges.get();
    }
  } else {
    auto ids = std::make_shared<std::vector<TermId>>();
    for (const rdf::Term& iri : *step.excluded) {
      QR_ASSIGN_OR_RETURN(const TermId id, context_->IdOf(iri));
      ids->push_back(id);
    }
    std::sort(ids->begin(), ids->end());
    quad.excluded_predicates = std::move(ids);
  }
  return known = edges_.emplace_back(std::make_shared<PathEdges>(context_, quad)).get();
}

void PathEvaluator::DropEdges() {
  step_edges_.clear();
  edges_.clear();
}

Status PathEvaluator::AllNodes(KeySet* out) {
  QuadPattern quad = graph_;
  quad.slots[0].var = kNodeVar;
  quad.slots[2].var = kOtherVar;
  QuadSource source(context_, quad, BestPermutation(quad));
  Batch batch;
  while (true) {
    QR_RETURN_IF_ERROR(context_->CheckInterrupted());
    QR_ASSIGN_OR_RETURN(const size_t rows, source.Next(&batch));
    if (rows == 0) return OkStatus();
    for (const auto& column : batch.columns) {
      for (size_t row = 0; row < rows; ++row)
        QR_RETURN_IF_ERROR(out->Insert(&column[row]).status());
    }
  }
}

Status PathEvaluator::Starts(const Path& path, KeySet* out) {
  if (MayHaveLengthZero(path)) return AllNodes(out);
  const std::vector<PathStep> first = FirstStepsOf(path);
  // A gathered view fetches the graph in one round, but would take a round for each later step.
  if (context_->view().is_gathered()) {
    const bool negated = std::any_of(first.begin(), first.end(), [](const PathStep& step) { return step.predicate == nullptr; });
    if (negated || first.size() < AllStepsOf(path, /*forward=*/true).size()) return AllNodes(out);
  }
  for (const PathStep& step : first) {
    QR_ASSIGN_OR_RETURN(PathEdges* const edges, EdgesOf(step));
    QR_RETURN_IF_ERROR(edges->AddStarts(step.forward, out));
  }
  return OkStatus();
}

StatusOr<bool> PathEvaluator::IsNode(TermId term) {
  if (store::TagOf(term) == store::IdTag::kLocal) return false;
  if (std::any_of(edges_.begin(), edges_.end(), [term](const auto& edges) { return edges->IsListed(term); })) return true;
  QR_RETURN_IF_ERROR(context_->CheckInterrupted());
  for (const size_t position : {size_t{0}, size_t{2}}) {
    QuadPattern quad = graph_;
    quad.slots[position].id = term;
    quad.slots[2 - position].var = kOtherVar;
    QuadSource source(context_, quad, BestPermutation(quad), store::ScanNeed::kAnyRows);
    Batch batch;
    QR_ASSIGN_OR_RETURN(const size_t rows, source.Next(&batch));
    if (rows > 0) return true;
  }
  return false;
}

Status PathEvaluator::Step(const PathStep& step, std::span<const TermId> starts, KeySet* out) {
  QR_ASSIGN_OR_RETURN(PathEdges* const edges, EdgesOf(step));
  return edges->Follow(starts, step.forward, &work_, out);
}

Status PathEvaluator::Reach(const Path& path, TermId start, bool forward, KeySet* out) {
  return ReachFromSorted(path, {&start, 1}, forward, out);
}

Status PathEvaluator::ReachFromFrontier(const Path& path, std::span<const TermId> starts, bool forward, KeySet* out) {
  if (starts.size() == 1) return Reach(path, starts[0], forward, out);
  std::vector<TermId> sorted(starts.begin(), starts.end());
  if (!std::is_sorted(sorted.begin(), sorted.end())) std::sort(sorted.begin(), sorted.end());
  return ReachFromSorted(path, sorted, forward, out);
}

Status PathEvaluator::ReachFromSorted(const Path& path, std::span<const TermId> starts, bool forward, KeySet* out) {
  switch (path.kind) {
    case PathKind::kLink:
      return Step({.predicate = &path.iri, .forward = forward}, starts, out);
    case PathKind::kInverse:
      return ReachFromSorted(*path.args[0], starts, !forward, out);
    case PathKind::kSequence:
      return ReachSequence(path, starts, forward, out);
    case PathKind::kAlternative:
      for (const auto& arg : path.args) QR_RETURN_IF_ERROR(ReachFromSorted(*arg, starts, forward, out));
      return OkStatus();
    case PathKind::kZeroOrOne:
    case PathKind::kZeroOrMore:
    case PathKind::kOneOrMore:
      for (const TermId start : starts) QR_RETURN_IF_ERROR(ReachClosure(path, start, forward, out));
      return OkStatus();
    case PathKind::kNegatedSet:
      for (const PathStep& step : AllStepsOf(path, forward)) QR_RETURN_IF_ERROR(Step(step, starts, out));
      return OkStatus();
  }
  return Internal("unknown path kind");
}

Status PathEvaluator::ReachSequence(const Path& path, std::span<const TermId> starts, bool forward, KeySet* out) {
  std::unique_ptr<KeySet> current;
  std::span<const TermId> nodes = starts;
  for (size_t i = 0; i < path.args.size() && !nodes.empty(); ++i) {
    // Between two steps stands a variable. A start that is no node of the graph can only have led to itself, and a step along an
    // edge drops it anyway.
    if (i > 0 && nodes.size() == 1 && nodes[0] == starts[0] && MayHaveLengthZero(path)) {
      QR_ASSIGN_OR_RETURN(const bool node, IsNode(nodes[0]));
      if (!node) break;
    }
    const Path& step = *path.args[forward ? i : path.args.size() - 1 - i];
    const bool last = i + 1 == path.args.size();
    auto next = std::make_unique<KeySet>(context_, 1);
    for (size_t n = 0; n < nodes.size(); n += frontier_nodes_max_) {
      const auto part = nodes.subspan(n, std::min(frontier_nodes_max_, nodes.size() - n));
      QR_RETURN_IF_ERROR(ReachFromFrontier(step, part, forward, last ? out : next.get()));
    }
    current = std::move(next);
    nodes = {current->key(0), current->size()};
  }
  return OkStatus();
}

Status PathEvaluator::ReachClosure(const Path& path, TermId start, bool forward, KeySet* out) {
  ClosureSearch search(context_, this, path, start, forward);
  while (true) {
    QR_ASSIGN_OR_RETURN(const TermId node, search.Next());
    if (node == kNoTerm) return OkStatus();
    QR_RETURN_IF_ERROR(out->Insert(&node).status());
  }
}

PathOperator::PathOperator(ExecContext* context, const Plan& plan, OperatorPtr left)
    : Operator(context, plan.vars),
      left_(std::move(left)),
      quad_(plan.quad),
      path_(plan.path),
      evaluator_(context, [&plan] {
        QuadPattern graph = plan.quad;
        for (const size_t position : {0, 1, 2}) graph.slots[position] = QuadSlot{};
        return graph;
      }()),
      gathered_(context->view().is_gathered()) {
  for (const int end : {0, 1}) {
    const QuadSlot& slot = quad_.slots[end == 0 ? 0 : 2];
    left_columns_[end] = slot.var ? ColumnOf(left_->vars(), *slot.var) : -1;
    output_columns_[end] = slot.var ? ColumnOf(vars(), *slot.var) : -1;
    checks_start_[end] =
        left_columns_[end] >= 0 && MayHaveLengthZero(*path_) && !BindsToNode(*plan.children[0], *slot.var, quad_);
  }
}

TermId PathOperator::EndOf(size_t end) const {
  if (left_columns_[end] >= 0)
    return left_batch_.columns[static_cast<size_t>(left_columns_[end])][left_row_];
  return quad_.slots[end == 0 ? 0 : 2].id;
}

StatusOr<bool> PathOperator::NextLeftRow() {
  if (started_) ++left_row_;
  if (!started_ || left_row_ >= left_batch_.rows) {
    QR_ASSIGN_OR_RETURN(const size_t rows, left_->Next(&left_batch_));
    if (rows == 0) return false;
    left_row_ = 0;
    started_ = true;
  }
  const TermId subject = EndOf(0), object = EndOf(1);
  from_all_ = subject == kNoTerm && object == kNoTerm;
  forward_ = subject != kNoTerm || from_all_;
  start_ = 0;
  if (from_all_ && !starts_) {
    starts_.emplace(&context(), 1);
    const FetchingView* const fetching = FetchingView::Of(context().view());
    const size_t misses = fetching == nullptr ? 0 : fetching->misses();
    QR_RETURN_IF_ERROR(evaluator_.Starts(*path_, &*starts_));
    // The run does not count, and the next round brings all edges, so searches would find no further misses.
    if (fetching != nullptr && fetching->misses() > misses) starts_.emplace(&context(), 1);
  }
  QR_RETURN_IF_ERROR(Search());
  return true;
}

StatusOr<bool> PathOperator::StartsNowhere() {
  const size_t end = forward_ ? 0 : 1;
  if (from_all_ || !checks_start_[end]) return false;
  const TermId start = EndOf(end), other = quad_.slots[end == 0 ? 2 : 0].id;
  // Any other constant can only be reached along edges, which the start then has.
  if (other != kNoTerm) return false;
  // The search needs the first step anyway, while IsNode would fetch all quads of the start. If the step misses, a later run decides.
  if (const FetchingView* const fetching = FetchingView::Of(context().view())) {
    const size_t misses = fetching->misses();
    KeySet next(&context(), 1);
    QR_RETURN_IF_ERROR(evaluator_.Reach(*path_->args[0], start, forward_, &next));
    if (next.size() > (next.Find(&start) ? 1u : 0u) || fetching->misses() > misses) return false;
  }
  QR_ASSIGN_OR_RETURN(const bool node, evaluator_.IsNode(start));
  return !node;
}

bool PathOperator::AsksForPair() const {
  const TermId subject = EndOf(0), object = EndOf(1);
  if (gathered_ || subject == kNoTerm || object == kNoTerm) return false;
  // Two variables with one value need it to be a node, and LeadsBack serves all such rows by one search.
  return subject != object || left_columns_[0] < 0 || left_columns_[1] < 0;
}

Status PathOperator::Search() {
  searching_ = false;
  if (AsksForPair()) {
    if (!pairs_) pairs_.emplace(&context(), &evaluator_, *path_);
    QR_ASSIGN_OR_RETURN(connected_, pairs_->Connects(EndOf(0), EndOf(1)));
    return OkStatus();
  }
  if (from_all_ && start_ >= starts_->size()) return OkStatus();
  const TermId start = from_all_ ? *starts_->key(start_) : EndOf(forward_ ? 0 : 1);
  // What an earlier row has found from the same start serves this one, too.
  if (search_ && search_->start() == start && search_->forward() == forward_) {
    search_->Rewind();
    searching_ = true;
    return OkStatus();
  }
  QR_ASSIGN_OR_RETURN(const bool nowhere, StartsNowhere());
  if (nowhere) return OkStatus();
  searching_ = true;
  search_.emplace(&context(), &evaluator_, *path_, start, forward_);
  return OkStatus();
}

StatusOr<bool> PathOperator::LeadsBack(TermId start) {
  if (path_->kind != PathKind::kOneOrMore) return true;
  if (!cycles_) cycles_.emplace(&context(), &evaluator_, *path_);
  return cycles_->Has(start);
}

StatusOr<TermId> PathOperator::NextEnd() {
  const TermId start = search_->start();
  const TermId wanted = output_columns_[0] >= 0 && output_columns_[0] == output_columns_[1] ? start
                        : from_all_                                                         ? kNoTerm
                                                                                            : EndOf(forward_ ? 1 : 0);
  if (wanted == kNoTerm) return search_->Next();
  searching_ = false;
  QR_ASSIGN_OR_RETURN(const bool found, wanted == start ? LeadsBack(start) : search_->Has(wanted));
  return found ? wanted : kNoTerm;
}

void PathOperator::Emit(TermId subject, TermId object, Batch* out) {
  for (size_t c = 0; c < out->columns.size(); ++c) {
    out->columns[c].push_back(c < left_batch_.columns.size() ? left_batch_.columns[c][left_row_]
                                                             : kNoTerm);
  }
  if (output_columns_[0] >= 0)
    out->columns[static_cast<size_t>(output_columns_[0])].back() = subject;
  if (output_columns_[1] >= 0)
    out->columns[static_cast<size_t>(output_columns_[1])].back() = object;
  ++out->rows;
}

Status PathOperator::Produce(Batch* out) {
  if (ended_) return OkStatus();
  if (!started_) {
    QR_ASSIGN_OR_RETURN(const bool more, NextLeftRow());
    if (!more) return OkStatus();
  }
  while (out->rows < rows_wanted_) {
    if (std::exchange(connected_, false)) {
      Emit(EndOf(0), EndOf(1), out);
      continue;
    }
    if (searching_) {
      const TermId start = search_->start();
      QR_ASSIGN_OR_RETURN(const TermId end, NextEnd());
      if (end == kNoTerm) {
        searching_ = false;
      } else {
        Emit(forward_ ? start : end, forward_ ? end : start, out);
      }
      continue;
    }
    if (from_all_ && ++start_ < starts_->size()) {
      QR_RETURN_IF_ERROR(context().CheckInterrupted());
      QR_RETURN_IF_ERROR(Search());
      continue;
    }
    QR_ASSIGN_OR_RETURN(const bool more, NextLeftRow());
    if (!more) {
      ended_ = true;
      pairs_.reset();
      evaluator_.DropEdges();
      return OkStatus();
    }
  }
  rows_wanted_ = std::min(rows_wanted_ * kPathBatchGrowth, kBatchRows);
  return OkStatus();
}

}  // namespace quadraft::sparql
