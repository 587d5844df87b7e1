#include "sparql/exec/closure.h"

#include <algorithm>
#include <utility>

#include "core/base/mutant.h"
#include "sparql/exec/path.h"

namespace quadraft::sparql {
namespace {

// A turn of a PairSearch may always follow so many edges, since a look-up reads a batch anyway.
constexpr uint64_t kTurnWorkMin = kBatchRows, kEagerTurnWorkMin = 1;
// The forward search does so much work first. That is about thirty nodes, which mostly answers a
// question about a node's ancestors without a look at the other node's many descendants.
constexpr uint64_t kForwardHeadStart = 512;
// One search is enough for an answer, so the backward one stops at this part of the memory.
constexpr size_t kBackwardMemoryShare = 8;
// A CycleSearch charges whole pages. The depth of its stacks depends on the order of the ids, on
// which hidden graphs have an effect, so a plan should not show their exact size.
constexpr size_t kCyclePageBytes = 4096;

}  // namespace

StatusOr<bool> ClosureSearch::Expand() {
  if (!begun_) {
    if (path_.kind == PathKind::kOneOrMore ||
        (path_.kind == PathKind::kZeroOrMore && QR_MUTANT("path-misses-zero-length"))) {
      QR_RETURN_IF_ERROR(evaluator_->Reach(*path_.args[0], start_, forward_, &reached_));
    } else {
      QR_RETURN_IF_ERROR(reached_.Insert(&start_).status());
    }
    begun_ = true;
    return true;
  }
  if (complete()) return false;
  // The parts double, so a caller that stops early pays for at most twice the nodes that it needs.
  const size_t count =
      std::min({reached_.size() - expanded_, expanded_ + 1, evaluator_->frontier_nodes_max()});
  QR_RETURN_IF_ERROR(evaluator_->ReachFromFrontier(*path_.args[0], {reached_.key(expanded_), count},
                                                   forward_, &reached_));
  expanded_ += count;
  return true;
}

StatusOr<TermId> ClosureSearch::Next() {
  while (told_ == reached_.size()) {
    QR_ASSIGN_OR_RETURN(const bool more, Expand());
    if (!more) return kNoTerm;
  }
  return *reached_.key(told_++);
}

StatusOr<bool> ClosureSearch::Has(TermId node) {
  while (!reached_.Find(&node)) {
    QR_ASSIGN_OR_RETURN(const bool more, Expand());
    if (!more) return false;
  }
  return true;
}

StatusOr<bool> PairSearch::Connects(TermId subject, TermId object) {
  const std::array ends = {subject, object};
  for (const size_t side : {0, 1}) {
    if (searches_[side] && searches_[side]->start() == ends[side]) continue;
    searches_[side].emplace(context_, evaluator_, path_, ends[side], side == 0);
    met_ = false;
  }
  while (!met_) {
    for (const size_t side : {0, 1}) {
      if (searches_[side]->reached().Find(&ends[1 - side])) return true;
      if (searches_[side]->complete()) return false;
    }
    QR_ASSIGN_OR_RETURN(met_, TakeTurn());
  }
  return true;
}

StatusOr<bool> PairSearch::TakeTurn() {
  const QueryLimits& limits = context_->limits();
  const bool fits =
      searches_[1]->reached().bytes() < limits.memory_bytes_max / kBackwardMemoryShare;
  const uint64_t head_start = limits.fast_paths.eager ? 0 : kForwardHeadStart;
  const size_t side = fits && work_[1] + head_start < work_[0] ? 1 : 0;
  const KeySet &own = searches_[side]->reached(), &other = searches_[1 - side]->reached();
  const size_t known = own.size();
  // The limit keeps a node with very many edges from holding up the other direction. The work of
  // an aborted turn counts, so the limit grows until the turn succeeds.
  PathWork& work = evaluator_->work();
  work = {.limit = (limits.fast_paths.eager ? kEagerTurnWorkMin : kTurnWorkMin) +
                   std::max(work_[0], work_[1])};
  const Status status = searches_[side]->Expand().status();
  const PathWork turn = std::exchange(work, {});
  if (!turn.over_limit()) QR_RETURN_IF_ERROR(status);
  work_[side] += turn.done;
  // One step from each end would make two.
  if (path_.kind == PathKind::kZeroOrOne) return false;
  for (size_t i = known; i < own.size(); ++i) {
    if (other.Find(own.key(i))) return true;
    QR_RETURN_IF_ERROR(context_->CountWork(sizeof(TermId)));
  }
  return false;
}

StatusOr<bool> CycleSearch::Has(TermId node) {
  uint32_t number = nodes_.NumberOf(&node);
  while (number == kNoRow && !frames_.empty()) {  // An earlier question was answered half-way.
    QR_RETURN_IF_ERROR(Step());
    number = nodes_.NumberOf(&node);
  }
  if (number == kNoRow) {
    QR_ASSIGN_OR_RETURN(const KeySet::Place place, nodes_.Insert(&node));
    number = place.number;
    QR_RETURN_IF_ERROR(Enter(number));
  }
  while (states_[number].on_stack && !states_[number].on_cycle) QR_RETURN_IF_ERROR(Step());
  return states_[number].on_cycle;
}

Status CycleSearch::Enter(uint32_t number) {
  QR_RETURN_IF_ERROR(context_->CheckInterrupted());
  KeySet next(context_, 1);
  QR_RETURN_IF_ERROR(evaluator_->Reach(*path_.args[0], *nodes_.key(number), true, &next));
  states_.push_back({.low = number});
  stack_.push_back(number);
  frames_.push_back({number, steps_.size(), steps_.size()});
  for (size_t i = 0; i < next.size(); ++i) steps_.push_back(*next.key(i));
  const size_t bytes = states_.capacity() * sizeof(Node) + stack_.capacity() * sizeof(uint32_t) +
                       frames_.capacity() * sizeof(Frame) + steps_.capacity() * sizeof(TermId);
  return charge_.Set((bytes / kCyclePageBytes + 1) * kCyclePageBytes);
}

Status CycleSearch::Step() {
  Frame& frame = frames_.back();
  if (frame.next == steps_.size()) {
    Leave();
    return OkStatus();
  }
  const TermId next = steps_[frame.next++];
  QR_ASSIGN_OR_RETURN(const KeySet::Place place, nodes_.Insert(&next));
  if (place.added) return Enter(place.number);
  Node &from = states_[frame.node], &to = states_[place.number];
  if (!to.on_stack) return OkStatus();
  // What is on the stack leads to the node that is being looked at, and so this step closes a
  // cycle.
  from.low = std::min(from.low, place.number);
  from.on_cycle = to.on_cycle = true;
  return OkStatus();
}

void CycleSearch::Leave() {
  const Frame frame = frames_.back();
  frames_.pop_back();
  steps_.resize(frame.begin);
  const uint32_t low = states_[frame.node].low;
  if (!frames_.empty()) {
    uint32_t& before = states_[frames_.back().node].low;
    before = std::min(before, low);
  }
  if (low != frame.node) return;
  const bool many = stack_.back() != frame.node;
  for (bool more = true; more;) {
    Node& node = states_[stack_.back()];
    more = stack_.back() != frame.node;
    node.on_stack = false;
    node.on_cycle = node.on_cycle || many;
    stack_.pop_back();
  }
}

}  // namespace quadraft::sparql
