#include "store/state/store_budget.h"

#include <algorithm>
#include <vector>

#include "store/companions/companion_keeper.h"
#include "store/state/term_collector.h"

namespace quadraft::store {
namespace {

constexpr size_t kFullBudgets = 8;
constexpr size_t kCachedSetGraphsMin = 2;
// LevelDB moves what is in memory into tables at any time, so a measurement is repeated.
constexpr Duration kMeasurementAge = seconds(10);
// The dictionary is measured earlier if the weight of its terms has grown by this part.
constexpr uint64_t kMeasuredGrowthPart = 8;
// The usual size of a row in all permutations, for rows that are in no table yet.
constexpr uint64_t kUnmeasuredRowBytes = uint64_t{10} * kPermutationCount;
constexpr uint64_t kUnmeasuredDenseRowBytes = 8;
// What a quad adds to the weight for the IRIs that it brings.
constexpr uint64_t kIriBytesPerQuad = 8;

uint64_t UnmeasuredBytes(uint64_t rows, bool dense) {
  return rows * (dense ? kUnmeasuredDenseRowBytes : kUnmeasuredRowBytes);
}

bool IsRecent(const std::optional<MonotonicTime>& measured, MonotonicTime now) {
  return measured && now - *measured < kMeasurementAge;
}

uint64_t BytesOfKind(const KvStore& kv, char kind) {
  return kv.ApproximateBytes(std::string(1, kind), std::string(1, static_cast<char>(kind + 1)));
}

uint64_t MeasureRun(const KvStore& kv, const StoredRun& run) {
  if (run.share != nullptr) {
    const double part = static_cast<double>(run.rows) / static_cast<double>(run.whole().rows);
    return static_cast<uint64_t>(part * static_cast<double>(MeasureRun(kv, run.whole())));
  }
  uint64_t bytes = 0;
  for (const char kind : {kBlockKind, kFilterKind, kFencesKind}) {
    bytes += kv.ApproximateBytes(RunPrefix(kind, run.space, run.id),
                                 RunPrefix(kind, run.space, run.id + 1));
  }
  return bytes > 0 ? bytes : UnmeasuredBytes(run.rows, run.packed);
}

uint64_t MeasureDictionary(const KvStore& kv) {
  uint64_t bytes = 0;
  for (const char kind : {kPackedTermsKind, kTermBlockKind, kTermKind, kFingerprintKind})
    bytes += BytesOfKind(kv, kind);
  for (const char kind : {kBlockKind, kFilterKind}) {
    for (const SpaceId space : {kDictionarySpace, kDenseDictionarySpace})
      bytes += kv.ApproximateBytes(SpacePrefix(kind, space), SpacePrefix(kind, space + 1));
  }
  return bytes;
}

}  // namespace

struct StoreBudget::Budget {
  void DivideSetCaches() const {
    for (StoreBudget* const state : states) {
      const size_t share = kFullBudgets * kCachedSetGraphs / states.size();
      state->sets_->SetLimit(std::clamp(share, kCachedSetGraphsMin, kCachedSetGraphs));
    }
  }

  std::vector<StoreBudget*> states;  // In the order in which they were opened.
  std::shared_ptr<BlockCache> blocks;
  MeasuredBytes dictionary;
  // The sum of the states' term weights when the dictionary was measured.
  uint64_t measured_weight = 0;
};

Status StoreBudget::Join(GraphState* state) {
  const auto make = [this]() -> StatusOr<std::shared_ptr<Budget>> {
    return std::make_shared<Budget>(
        Budget{.blocks = std::make_shared<BlockCache>(parts_.kv.cache())});
  };
  QR_ASSIGN_OR_RETURN(budget_, parts_.kv.Shared<Budget>(make));
  blocks_ = budget_->blocks;
  budget_->states.push_back(this);
  budget_->DivideSetCaches();
  QR_ASSIGN_OR_RETURN(collector_, TermCollector::Of(parts_.kv, parts_.terms));
  collector_->Join(state);
  companions_ = CompanionKeeper::Of(parts_.kv);
  return companions_->Join(state, {.runs = [this] { return parts_.index->user_runs(); },
                                   .dictionary = [this] { return parts_.terms->dictionary(); }});
}

void StoreBudget::Leave(GraphState* state) {
  if (collector_ != nullptr) collector_->Leave(state);
  if (companions_ != nullptr) companions_->Leave(state);
  if (budget_ == nullptr) return;
  std::erase(budget_->states, this);
  budget_->DivideSetCaches();
}

bool StoreBudget::IsOpen(GroupId group) const {
  return std::ranges::any_of(
      budget_->states, [group](const StoreBudget* state) { return state->parts_.group == group; });
}

bool StoreBudget::ReportsSharedCache() const {
  return !budget_->states.empty() && budget_->states.front() == this;
}

// The state with the most recent rows folds, which need not be the one that has just written. Rows
// that are being folded do not count, because they are about to leave memory.
void StoreBudget::FoldIfExceeded() {
  if (budget_->states.size() <= kFullBudgets) return;
  size_t rows = 0, most = 0;
  StoreBudget* largest = nullptr;
  for (StoreBudget* const state : budget_->states) {
    const size_t own = state->parts_.index->recent_rows();
    rows += own;
    if (own <= most || !state->parts_.can_fold()) continue;
    most = own;
    largest = state;
  }
  const size_t rows_for_each = rows / kFullBudgets;
  // While the large states are folding, a fold of a small one would only add a tiny run.
  if (largest == nullptr || rows_for_each < parts_.recent_rows_max ||
      2 * most < rows / budget_->states.size()) {
    return;
  }
  largest->parts_.start_fold();
}

uint64_t StoreBudget::stored_bytes() const {
  const MonotonicTime now = parts_.kv.env().clock().Now();
  const std::shared_ptr<const RunSet> runs = parts_.index->runs();
  uint64_t bytes = term_bytes();
  for (const auto& run : runs->recent)
    bytes += UnmeasuredBytes(run->size(), parts_.terms->dictionary()->layout() == Layout::kDense);
  auto known = std::exchange(run_bytes_, {});
  for (const auto& run : runs->stored) {
    const std::pair key(run->space, run->id);
    MeasuredBytes measured = known[key];
    if (!IsRecent(measured.at, now)) measured = {MeasureRun(parts_.kv, *run), now};
    run_bytes_.emplace(key, measured);
    bytes += measured.bytes;
  }
  return bytes;
}

uint64_t StoreBudget::term_weight() const {
  return parts_.meta.literal_bytes + parts_.meta.quad_count * kIriBytesPerQuad;
}

// Terms that are in no table yet count with their uncompressed size.
uint64_t StoreBudget::term_bytes() const {
  if (parts_.meta.quad_count == 0) return 0;
  const MonotonicTime now = parts_.kv.env().clock().Now();
  MeasuredBytes& dictionary = budget_->dictionary;
  uint64_t all = 0;
  for (const StoreBudget* const state : budget_->states) all += state->term_weight();
  uint64_t& measured = budget_->measured_weight;
  if (!IsRecent(dictionary.at, now) || all > measured + measured / kMeasuredGrowthPart) {
    dictionary = {MeasureDictionary(parts_.kv) + parts_.terms->recent_bytes(), now};
    measured = all;
  }
  const double share = static_cast<double>(term_weight()) / static_cast<double>(all);
  return static_cast<uint64_t>(share * static_cast<double>(dictionary.bytes));
}

void StoreBudget::NoteDroppedRows(uint64_t more) {
  if (collector_ != nullptr) collector_->NoteDroppedRows(more + parts_.index->TakeDroppedRows());
}

}  // namespace quadraft::store
