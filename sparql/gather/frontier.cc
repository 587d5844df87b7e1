#include "sparql/gather/frontier.h"

#include <algorithm>
#include <map>
#include <optional>

#include "sparql/gather/gathered_view.h"
#include "sparql/gather/id_patterns.h"

namespace quadraft::sparql {
namespace {

// A visit has 40 bytes in the queue, and as many in a hash set that may be half empty.
constexpr size_t kBytesPerVisit = 120;
// A level may fill this part of the free memory, which leaves room for the run.
constexpr size_t kLevelShare = 4;
// Each request may return at least this many quads, so that most nodes need only one.
constexpr uint64_t kQuadsPerRequestMin = 4;
// A closure is expected to have this many levels that are as wide as its first one.
constexpr uint64_t kExpectedLevels = 4;
// A round that asks fewer shards than these is cheaper in proportion.
constexpr uint64_t kShardsOfFullRound = 4;
// The fetch of a whole predicate stops at this multiple of what the lookups were expected to cost.
constexpr uint64_t kWholeFetchExcess = 4;

}  // namespace

// The view needs no grants, because the local views and the remote shards already hide graphs.
Frontier::Frontier(std::shared_ptr<GatheredData> data, std::vector<ClosureStep> steps)
    : data_(std::move(data)),
      view_(NewGatheredView(data_, std::nullopt)),
      steps_(std::move(steps)),
      charge_(&data_->budget) {}

Status Frontier::BeginAt(std::span<const TermId> nodes, TermId graph, uint64_t allowance) {
  cost_max_ = cost_ + allowance;
  if (!steps_.empty()) outcome_ = Outcome::kReachedAll;
  // The predicates of eager tests are so small that no search would take a single level.
  choosing_ = !data_->budget.limits().fast_paths.eager;
  return Proceed(ReachStarts(nodes, graph));
}

Status Frontier::ReachStarts(std::span<const TermId> nodes, TermId graph) {
  QR_RETURN_IF_ERROR(ResolveSteps());
  for (size_t step = 0; step < steps_.size(); ++step) {
    if (!steps_[step].first) continue;
    QR_RETURN_IF_ERROR(data_->budget.CheckInterrupted());
    for (const TermId node : nodes) QR_RETURN_IF_ERROR(Reach({LookupOf(step, node, graph), step}));
  }
  return OkStatus();
}

Status Frontier::Advance(const std::vector<Miss>& fetched, uint64_t quads) {
  Status status = searching() ? OkStatus() : Begin(fetched);
  if (searching()) cost_ += Coverage::kQuadsPerRound + quads;
  return Proceed(std::move(status));
}

Status Frontier::Proceed(Status status) {
  if (status.ok() && searching()) {
    data_->coverage.BeginLevel();
    if (std::exchange(choosing_, false) && NoteWholePredicates()) return OkStatus();
    status = FollowEdges();
    if (status.ok() && NoteLevel()) return OkStatus();
  }
  if (searching() || !status.ok() || cost_ >= cost_max_) outcome_ = Outcome::kGaveUp;
  if (searching()) cost_ = std::max(cost_, cost_max_);
  queue_.clear();
  visited_ = {};
  QR_RETURN_IF_ERROR(charge_.Set(0));
  // The query may still fit into the memory without the search.
  return absl::IsResourceExhausted(status) ? OkStatus() : status;
}

bool Frontier::NoteWholePredicates() {
  Coverage& coverage = data_->coverage;
  uint64_t requests = 0;
  for (const auto& [lookup, step] : queue_) requests += coverage.RequestsFor(lookup);
  const bool goes_on =
      std::ranges::any_of(steps_, [](const ClosureStep& step) { return !step.next.empty(); });
  const uint64_t round =
      Coverage::kQuadsPerRound * std::min(requests, kShardsOfFullRound) / kShardsOfFullRound;
  const uint64_t lookups_cost =
      (goes_on ? kExpectedLevels : 1) * (round + Coverage::kQuadsPerRequest * requests);

  std::map<IdQuad, std::optional<uint64_t>> predicates;
  for (size_t step = 0; step < steps_.size(); ++step) {
    const IdQuad whole = LookupOf(step, kNoTerm, queue_.front().first[kGraphAt]);
    if (!coverage.Has(whole)) predicates[whole] = data_->ExpectedRemoteRows(whole);
  }
  uint64_t quads = 0;
  for (const auto& [whole, rows] : predicates) {
    quads += rows.value_or(0);
    if (rows) continue;
    if (lookups_cost < Coverage::kRoundsPerPredicate * Coverage::kQuadsPerRound) return false;
    coverage.Note(ShardOperation::kEstimate, whole, kAllRows);
    choosing_ = true;
  }
  if (choosing_) return true;
  if (quads > std::min(lookups_cost, coverage.PredicateQuadsMax())) return false;
  for (const auto& [whole, rows] : predicates) {
    const uint64_t allowed = std::min(kWholeFetchExcess * lookups_cost,
                                      coverage.PredicateQuadsMax() / predicates.size());
    coverage.Note(ShardOperation::kQuads, whole, 1 + allowed / coverage.RequestsFor(whole));
  }
  return !predicates.empty();
}

Status Frontier::ResolveSteps() {
  while (ids_.size() < steps_.size()) {
    const ClosureStep& step = steps_[ids_.size()];
    StepIds ids;
    if (step.predicate) {
      QR_ASSIGN_OR_RETURN(ids.predicate, data_->terms.Intern(*step.predicate, /*assumed=*/true));
    }
    for (const rdf::Term& iri : step.excluded) {
      QR_ASSIGN_OR_RETURN(ids.excluded.emplace_back(), data_->terms.Intern(iri, /*assumed=*/true));
    }
    ids_.push_back(std::move(ids));
  }
  return OkStatus();
}

Status Frontier::Begin(const std::vector<Miss>& fetched) {
  QR_RETURN_IF_ERROR(ResolveSteps());
  uint64_t proven = cost_ + data_->coverage.rows_of_run();
  if (data_->budget.limits().fast_paths.eager) proven += Coverage::kQuadsPerRound;
  cost_max_ = cost_ + kAllowanceGrowth * std::min(proven, kUnlimited);
  for (const Miss& miss : fetched) {
    if (miss.operation != ShardOperation::kQuads || miss.rows_max != kAllRows) continue;
    for (size_t step = 0; step < steps_.size(); ++step) {
      const TermId node = miss.pattern[steps_[step].forward ? kSubjectAt : kObjectAt];
      if (node != kNoTerm && miss.pattern == LookupOf(step, node, miss.pattern[kGraphAt]))
        QR_RETURN_IF_ERROR(Reach({miss.pattern, step}));
    }
  }
  return OkStatus();
}

IdQuad Frontier::LookupOf(size_t step, TermId node, TermId graph) const {
  IdQuad lookup = {kNoTerm, ids_[step].predicate, kNoTerm, graph};
  lookup[steps_[step].forward ? kSubjectAt : kObjectAt] = node;
  return lookup;
}

Status Frontier::Reach(const Visit& visit) {
  if (!visited_.insert(visit).second) return OkStatus();
  queue_.push_back(visit);
  return charge_.Add(kBytesPerVisit);
}

bool Frontier::HasWholeClosure(const Visit& visit) const {
  const auto& [lookup, step] = visit;
  for (size_t other = steps_[step].begin; other < steps_[step].end; ++other) {
    if (!data_->coverage.Has(LookupOf(other, kNoTerm, lookup[kGraphAt]))) return false;
  }
  return true;
}

Status Frontier::FollowEdges() {
  std::deque<Visit> remote;
  for (; !queue_.empty(); queue_.pop_front()) {
    if (++cost_ >= cost_max_) return OkStatus();
    QR_RETURN_IF_ERROR(data_->budget.CheckInterrupted());
    const Visit visit = queue_.front();
    if (HasWholeClosure(visit)) {
      outcome_ = Outcome::kFetchedWhole;
      continue;
    }
    QR_ASSIGN_OR_RETURN(const bool at_hand, IsAtHand(*data_, visit.first));
    if (at_hand) {
      QR_RETURN_IF_ERROR(Expand(visit));
    } else {
      remote.push_back(visit);
    }
  }
  queue_ = std::move(remote);
  return OkStatus();
}

Status Frontier::Expand(const Visit& visit) {
  const auto& [lookup, step] = visit;
  const store::ScanSpec spec = ScanOfPattern(lookup);
  const auto scan = view_->Scan(spec);
  store::ColumnBatch batch;
  while (cost_ < cost_max_) {
    QR_ASSIGN_OR_RETURN(const size_t rows, scan->Next(&batch));
    if (rows == 0) break;
    cost_ += rows;
    for (size_t row = 0; row < rows; ++row) {
      IdQuad edge = lookup;
      for (size_t i = spec.prefix.size(); i < edge.size(); ++i)
        edge[PositionOfColumn(spec.permutation, i)] = batch.columns[i - spec.prefix.size()][row];
      if (std::ranges::count(ids_[step].excluded, edge[kPredicateAt]) > 0) continue;
      const TermId node = edge[steps_[step].forward ? kObjectAt : kSubjectAt];
      for (const size_t next : steps_[step].next)
        QR_RETURN_IF_ERROR(Reach({LookupOf(next, node, lookup[kGraphAt]), next}));
    }
  }
  return OkStatus();
}

// The lookups share the quads that the level may fetch. A node with more edges than its share stays
// in the queue, and the next round goes on where this one has stopped.
bool Frontier::NoteLevel() {
  if (cost_ + Coverage::kQuadsPerRound >= cost_max_) return false;
  const size_t free_bytes = data_->budget.limits().memory_bytes_max - data_->budget.used_bytes();
  const uint64_t quads = std::min<uint64_t>(
      cost_max_ - cost_, free_bytes / kLevelShare / Coverage::kBytesPerFetchedQuad);
  Coverage& coverage = data_->coverage;
  uint64_t requests = 0;
  size_t lookups = 0;
  for (; lookups < queue_.size(); ++lookups) {
    const uint64_t more = requests + coverage.RequestsFor(queue_[lookups].first);
    if (more * kQuadsPerRequestMin > quads) break;
    requests = more;
  }
  for (size_t i = 0; i < lookups; ++i)
    coverage.Note(ShardOperation::kQuads, queue_[i].first, quads / requests);
  cost_ += requests;
  return coverage.misses() > 0;
}

}  // namespace quadraft::sparql
