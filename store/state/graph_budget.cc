// What the states of one store share, so that many replicas on a node take little more memory than
// a few, and what each of them takes on disk.
//
// There is one cache of blocks. Recent rows and characteristic sets are limited for each state, and
// all states together get kFullBudgets times those limits.
#include <algorithm>
#include <utility>
#include <vector>

#include "store/state/graph_state.h"

namespace quadraft::store {
namespace {

constexpr size_t kFullBudgets = 8;
constexpr size_t kCachedSetGraphsMin = 2;
// LevelDB moves what is in memory into tables at any time, so a measurement is repeated.
constexpr Duration kMeasurementAge = seconds(10);
// The usual size of a row in all permutations, for rows that are in no table yet.
constexpr uint64_t kUnmeasuredRowBytes = uint64_t{10} * kPermutationCount;

bool IsRecent(const std::optional<MonotonicTime>& measured, MonotonicTime now) {
  return measured && now - *measured < kMeasurementAge;
}

uint64_t BytesOfKind(const KvStore& kv, char kind) {
  return kv.ApproximateBytes(std::string(1, kind), std::string(1, static_cast<char>(kind + 1)));
}

uint64_t MeasureRun(const KvStore& kv, const StoredRun& run) {
  uint64_t bytes = kv.ApproximateBytes(RunPrefix(kBlockKind, run.space, run.id),
                                       RunPrefix(kBlockKind, run.space, run.id + 1));
  if (bytes == 0) bytes = run.rows * kUnmeasuredRowBytes;
  for (const auto& fences : run.fences) bytes += fences.size() * sizeof(KeyIds);
  return bytes + run.filter.words().size_bytes();
}

uint64_t MeasureDictionary(const KvStore& kv) {
  uint64_t bytes = 0;
  for (const char kind : {kTermBlockKind, kTermKind, kFingerprintKind})
    bytes += BytesOfKind(kv, kind);
  for (const char kind : {kBlockKind, kFilterKind}) {
    bytes += kv.ApproximateBytes(SpacePrefix(kind, kDictionarySpace),
                                 SpacePrefix(kind, kDictionarySpace + 1));
  }
  return bytes;
}

}  // namespace

struct GraphState::Budget {
  void DivideSetCaches() const {
    for (GraphState* const state : states) {
      const size_t share = kFullBudgets * kCachedSetGraphs / states.size();
      state->sets_->SetLimit(std::clamp(share, kCachedSetGraphsMin, kCachedSetGraphs));
    }
  }

  std::vector<GraphState*> states;  // In the order in which they were opened.
  const std::shared_ptr<BlockCache> blocks = std::make_shared<BlockCache>();
  MeasuredBytes dictionary;
};

Status GraphState::JoinBudget() {
  const auto make = []() -> StatusOr<std::shared_ptr<Budget>> {
    return std::make_shared<Budget>();
  };
  QR_ASSIGN_OR_RETURN(budget_, kv_.Shared<Budget>(make));
  blocks_ = budget_->blocks;
  budget_->states.push_back(this);
  budget_->DivideSetCaches();
  return OkStatus();
}

GraphState::~GraphState() {
  if (budget_ == nullptr) return;
  std::erase(budget_->states, this);
  budget_->DivideSetCaches();
}

bool GraphState::IsOpen(GroupId group) const {
  return std::ranges::any_of(budget_->states,
                             [group](const GraphState* state) { return state->group_ == group; });
}

bool GraphState::ReportsSharedCache() const { return budget_->states.front() == this; }

// The state with the most recent rows folds, which need not be the one that has just written. Rows
// that are being folded do not count, because they are about to leave memory.
void GraphState::FoldForBudget() {
  if (budget_->states.size() <= kFullBudgets) return;
  size_t rows = 0, most = 0;
  GraphState* largest = nullptr;
  for (GraphState* const state : budget_->states) {
    const size_t own = state->index_->recent_rows();
    rows += own;
    if (own <= most || state->fold_ || !state->failed_.ok()) continue;
    most = own;
    largest = state;
  }
  const size_t rows_for_each = rows / kFullBudgets;
  // While the large states are folding, a fold of a small one would only add a tiny run.
  if (largest == nullptr || rows_for_each < options_.index.recent_rows_max ||
      2 * most < rows / budget_->states.size()) {
    return;
  }
  if (const Status begun = largest->BeginFold(); !begun.ok()) {
    largest->failed_ = Annotate(begun, StrCat("group ", largest->group_));
    return;
  }
  largest->ScheduleFold();
}

uint64_t GraphState::stored_bytes() const {
  const MonotonicTime now = kv_.env().clock().Now();
  const std::shared_ptr<const RunSet> runs = index_->runs();
  uint64_t bytes = DictionaryShare();
  for (const auto& run : runs->recent) bytes += run->size() * kUnmeasuredRowBytes;
  auto known = std::exchange(run_bytes_, {});
  for (const auto& run : runs->stored) {
    const std::pair key(run->space, run->id);
    MeasuredBytes measured = known[key];
    if (!IsRecent(measured.at, now)) measured = {MeasureRun(kv_, *run), now};
    run_bytes_.emplace(key, measured);
    bytes += measured.bytes;
  }
  return bytes;
}

uint64_t GraphState::DictionaryShare() const {
  if (meta_.quad_count == 0) return 0;
  const MonotonicTime now = kv_.env().clock().Now();
  MeasuredBytes& dictionary = budget_->dictionary;
  if (!IsRecent(dictionary.at, now)) dictionary = {MeasureDictionary(kv_), now};
  uint64_t quads = 0;
  for (const GraphState* const state : budget_->states) quads += state->meta_.quad_count;
  const double share = static_cast<double>(meta_.quad_count) / static_cast<double>(quads);
  return static_cast<uint64_t>(share * static_cast<double>(dictionary.bytes));
}

}  // namespace quadraft::store
