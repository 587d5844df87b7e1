#include "sparql/gather/coverage.h"

#include <algorithm>

#include "core/base/mutant.h"
#include "sparql/gather/id_patterns.h"

namespace quadraft::sparql {
namespace {

constexpr uint32_t kShapes = 16;
// The memory that an entry of one of the tables takes, roughly.
constexpr size_t kBytesPerEntry = 96;
// The misses of a run may take this part of the memory, and a whole predicate the other.
constexpr size_t kMissesShare = 8, kPredicateShare = 4;
// With FastPaths::eager, the short paths of tests also fetch whole predicates.
constexpr int kEagerRoundsPerPredicate = 4;
// Narrower levels, such as those of a node's ancestors, mostly end within a few cheap rounds.
constexpr uint64_t kWideLevelRequests = 16;
// The first part of a pattern has this many rows of all shards, and at least the other of each.
constexpr uint64_t kFirstPartRows = 2 * store::kBatchRows, kFirstPartRowsMin = 16;

uint32_t ShapeOf(const IdQuad& pattern) {
  uint32_t shape = 0;
  for (size_t i = 0; i < pattern.size(); ++i) shape |= pattern[i] != store::kNoTerm ? 1u << i : 0;
  return shape;
}

// Returns the pattern with only those of its terms that the shape has.
IdQuad InShape(IdQuad pattern, uint32_t shape) {
  for (size_t i = 0; i < pattern.size(); ++i) {
    if ((shape & (1u << i)) == 0) pattern[i] = store::kNoTerm;
  }
  return pattern;
}

IdQuad WholePredicateOf(const IdQuad& pattern) {
  return InShape(pattern, 1u << kPredicateAt | 1u << kGraphAt);
}

}  // namespace

Coverage::Coverage(ExecContext* context, size_t remote_shards)
    : remote_shards_(remote_shards),
      memory_bytes_max_(context->limits().memory_bytes_max),
      estimate_only_(context->limits().estimate_only),
      rounds_per_predicate_(context->limits().fast_paths.eager ? kEagerRoundsPerPredicate
                                                               : kRoundsPerPredicate),
      charge_(context),
      round_charge_(context),
      misses_max_(kFirstMissesMax) {}

bool Coverage::Has(const IdQuad& pattern) const {
  const uint32_t bound = ShapeOf(pattern);
  for (uint32_t shape = 0; shape < kShapes; ++shape) {
    const bool possible = (shapes_ & (1u << shape)) != 0 && (shape & ~bound) == 0;
    if (possible && complete_.contains(InShape(pattern, shape))) return true;
  }
  return remote_shards_ == 0;
}

void Coverage::BeginRun() {
  misses_.clear();
  rows_of_run_ = rows_since_miss_ = missed_searches_ = 0;
  is_level_ = lacks_estimates_ = false;
  round_charge_.Set(0).IgnoreError();
}

void Coverage::BeginLevel() {
  BeginRun();
  is_level_ = true;
}

size_t Coverage::RequestsFor(const IdQuad& pattern) const {
  return pattern[kSubjectAt] != store::kNoTerm ? 1 : remote_shards_;
}

void Coverage::Note(ShardOperation operation, const IdQuad& pattern, uint64_t rows) {
  if (misses_.size() >= misses_max_) return;
  if (estimate_only_ && operation != ShardOperation::kEstimate) return;
  uint64_t& wanted = misses_[{operation, pattern}];
  wanted = std::max(wanted, rows);
  lacks_estimates_ = lacks_estimates_ || operation == ShardOperation::kEstimate;
}

bool Coverage::missed() const {
  return misses() > 0 && !(rounds_ > 0 && QR_MUTANT("run-with-miss-counts"));
}

Status Coverage::CountRows(size_t rows) {
  rows_of_run_ += rows;
  if (!missed()) return OkStatus();
  rows_since_miss_ += rows;
  // A plan that was made without its estimates might ask for far too much.
  if (lacks_estimates_ || misses_.size() >= misses_max_ ||
      rows_since_miss_ > kRowsPerMiss * misses_max_) {
    return Aborted("the run needs quads of other nodes before it can go on");
  }
  return OkStatus();
}

uint64_t Coverage::NextPartRows(const IdQuad& pattern, uint64_t rows) const {
  if (rows == kAllRows || is_level_) return rows;
  if (const auto part = parts_.find(pattern); part != parts_.end()) {
    const uint64_t last = part->second.rows_max;
    return last > kAllRows / kPartGrowth ? kAllRows : last * kPartGrowth;
  }
  if (rows < store::kBatchRows) return std::max<uint64_t>(rows, 1);
  return std::max(kFirstPartRowsMin, kFirstPartRows / RequestsFor(pattern));
}

uint64_t Coverage::PredicateQuadsMax() const {
  return memory_bytes_max_ / kPredicateShare / kBytesPerFetchedQuad;
}

// A path would otherwise take one round for each of its steps. The shards get a limit on their
// rows, so that a wrong estimate costs no more than the memory that is set aside for the predicate.
StatusOr<std::vector<Miss>> Coverage::Widen(
    const std::function<uint64_t(const IdQuad&)>& estimate) {
  std::map<IdQuad, uint64_t> requests;
  for (const auto& [key, rows] : misses_) {
    const IdQuad wide = WholePredicateOf(key.second);
    if (key.first == ShardOperation::kQuads && wide != key.second)
      requests[wide] += RequestsFor(key.second);
  }
  const uint64_t fitting = PredicateQuadsMax();
  std::vector<Miss> whole;
  for (const auto& [wide, count] : requests) {
    Lookups& lookups = lookups_[wide];
    if (lookups.cost == 0) QR_RETURN_IF_ERROR(charge_.Add(kBytesPerEntry));
    // A frontier that narrows is near its end, so the whole predicate would save few rounds.
    const bool narrows = count < std::exchange(lookups.last_requests, count) && is_level_;
    lookups.cost += (narrows ? 0 : kQuadsPerRound) + kQuadsPerRequest * count;
    if (!is_level_) ++lookups.runs;
    const int64_t rounds =
        is_level_ ? static_cast<int64_t>(lookups.cost / kQuadsPerRound) : lookups.runs;
    const bool early = rounds + 1 < rounds_per_predicate_;
    // The predicates of eager tests are so small that no search would get to its second level.
    const bool is_wide = is_level_ && count >= kWideLevelRequests &&
                         rounds_per_predicate_ != kEagerRoundsPerPredicate;
    if (early && !is_wide) continue;
    const uint64_t expected = estimate(wide);
    if (expected == 0 && early) continue;
    // The estimate travels with the lookups of the round before.
    if (expected == 0 && !std::exchange(lookups.estimated, true)) {
      misses_.try_emplace({ShardOperation::kEstimate, wide}, kAllRows);
      continue;
    }
    if (!is_wide && rounds < rounds_per_predicate_) continue;
    if (expected > fitting || (is_level_ && expected > lookups.cost)) continue;
    if (misses_.contains({ShardOperation::kQuads, wide}) || IsPartOfAnotherMiss(wide)) continue;
    const uint64_t allowed = std::min(fitting, kPartGrowth * std::max(expected, lookups.cost));
    const Rests* const rests = RestsOf(wide);
    const uint64_t rows = (allowed - std::min(allowed, lookups.fetched)) /
                          (rests == nullptr ? remote_shards_ : rests->size());
    if (rows >= kFirstPartRowsMin) whole.push_back({ShardOperation::kQuads, wide, rows});
  }
  return whole;
}

bool Coverage::IsPartOfAnotherMiss(const IdQuad& pattern) const {
  const uint32_t bound = ShapeOf(pattern);
  for (uint32_t shape = 0; shape < bound; ++shape) {
    if ((shape & ~bound) != 0) continue;
    const auto wider = misses_.find({ShardOperation::kQuads, InShape(pattern, shape)});
    if (wider != misses_.end() && wider->second == kAllRows) return true;
  }
  return false;
}

StatusOr<std::vector<Miss>> Coverage::TakeMisses(
    const std::function<uint64_t(const IdQuad&)>& estimate) {
  QR_ASSIGN_OR_RETURN(std::vector<Miss> misses, Widen(estimate));
  // A search asks again for the lookups that the predicate turns out not to cover.
  if (is_level_ && !misses.empty()) {
    absl::erase_if(misses_, [&misses](const auto& one) {
      return std::ranges::count(misses, WholePredicateOf(one.first.second), &Miss::pattern) > 0;
    });
  }
  QR_RETURN_IF_ERROR(round_charge_.Set(misses_.size() * kBytesPerEntry));
  for (const auto& [key, rows] : misses_) {
    const auto& [operation, pattern] = key;
    if (operation != ShardOperation::kQuads) {
      misses.push_back({operation, pattern, kAllRows});
    } else if (!IsPartOfAnotherMiss(pattern)) {
      misses.push_back({operation, pattern, NextPartRows(pattern, rows)});
    }
  }
  misses_.clear();
  missed_searches_ = 0;
  ++rounds_;
  const size_t most =
      std::clamp(memory_bytes_max_ / kMissesShare / kBytesPerEntry, kFirstMissesMax, kMissesMax);
  misses_max_ = std::min(misses_max_ * kMissesGrowth, most);
  return misses;
}

const Coverage::Rests* Coverage::RestsOf(const IdQuad& pattern) const {
  const auto part = parts_.find(pattern);
  return part == parts_.end() ? nullptr : &part->second.rests;
}

Status Coverage::SetRest(const Miss& miss, size_t shard, const std::optional<ShardCursor>& rest) {
  if (rest) {
    const bool added = parts_[miss.pattern].rests.insert_or_assign(shard, *rest).second;
    return added ? charge_.Add(2 * kBytesPerEntry) : OkStatus();
  }
  if (const auto part = parts_.find(miss.pattern); part != parts_.end()) {
    part->second.rests.erase(shard);
  }
  return OkStatus();
}

void Coverage::CountFetched(const Miss& miss, uint64_t quads) {
  if (const auto whole = lookups_.find(miss.pattern); whole != lookups_.end())
    whole->second.fetched += quads;
}

Status Coverage::Settle(const Miss& miss) {
  has_graphs_ = has_graphs_ || miss.operation == ShardOperation::kGraphs;
  if (miss.operation != ShardOperation::kQuads) return OkStatus();
  if (const auto part = parts_.find(miss.pattern); part != parts_.end()) {
    part->second.rows_max = miss.rows_max;
    if (!part->second.rests.empty()) return OkStatus();
    parts_.erase(part);
  }
  complete_.insert(miss.pattern);
  shapes_ |= 1u << ShapeOf(miss.pattern);
  return charge_.Add(kBytesPerEntry);
}

}  // namespace quadraft::sparql
