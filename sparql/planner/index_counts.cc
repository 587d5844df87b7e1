#include "sparql/planner/index_counts.h"

#include <algorithm>

#include "sparql/planner/plan_nodes.h"

namespace quadraft::sparql {

namespace {

// Looked up to estimate how many subjects a predicate has.
constexpr size_t kSubjectSamples = 8;
constexpr uint64_t kUnknown = UINT64_MAX;

}  // namespace

IndexCounts::Key IndexCounts::KeyOf(Question question, const store::ScanSpec& spec) {
  Key key{static_cast<uint64_t>(question) << 8 | static_cast<uint64_t>(spec.permutation)};
  for (size_t i = 0; i < spec.prefix.size(); ++i) key[i + 1] = spec.prefix[i].value();
  return key;
}

uint64_t IndexCounts::Remember(const Key& key, uint64_t count) {
  if (known_.size() >= kIndexCountsMax) known_.clear();
  return known_[key] = count;
}

StatusOr<uint64_t> IndexCounts::Rows(const store::ScanSpec& spec) {
  const Key key = KeyOf(Question::kRows, spec);
  const auto found = known_.find(key);
  if (found != known_.end()) return found->second;
  QR_ASSIGN_OR_RETURN(const uint64_t rows, view_->EstimateRows(spec));
  return Remember(key, rows);
}

StatusOr<std::optional<uint64_t>> IndexCounts::Distinct(const store::ScanSpec& spec) {
  const Key key = KeyOf(Question::kDistinct, spec);
  const auto found = known_.find(key);
  uint64_t values = found == known_.end() ? 0 : found->second;
  if (found == known_.end()) {
    QR_ASSIGN_OR_RETURN(const std::optional<uint64_t> estimate, view_->EstimateDistinct(spec));
    values = Remember(key, estimate.value_or(kUnknown));
  }
  return values == kUnknown ? std::optional<uint64_t>() : std::optional<uint64_t>(values);
}

StatusOr<uint64_t> IndexCounts::Subjects(const QuadPattern& quad, store::Permutation permutation,
                                         uint64_t rows) {
  const store::ScanSpec spec = SpecFor(quad, permutation);
  const Key key = KeyOf(Question::kSubjects, spec);
  const auto found = known_.find(key);
  if (found != known_.end()) return found->second;
  QR_ASSIGN_OR_RETURN(const uint64_t subjects, SampleSubjects(quad, spec, rows));
  return Remember(key, subjects);
}

// Not every view has the subjects of a predicate side by side. A few of them tell how many rows
// each has: where the rows are drawn at random, the mean of one over that number is the share of
// different subjects.
StatusOr<uint64_t> IndexCounts::SampleSubjects(const QuadPattern& quad, const store::ScanSpec& spec,
                                               uint64_t rows) {
  const auto columns = store::PermutationColumns(spec.permutation);
  const auto column = static_cast<size_t>(
      std::find(columns.begin(), columns.end(), store::Position::kSubject) - columns.begin());
  store::ColumnBatch batch;
  QR_ASSIGN_OR_RETURN(const size_t found, view_->Scan(spec)->Next(&batch));
  const size_t samples = std::min(found, kSubjectSamples);
  double share = 0;
  for (size_t i = 0; i < samples; ++i) {
    QuadPattern one = quad;
    one.slots[0].id = batch.columns[column - spec.prefix.size()][i * found / samples];
    QR_ASSIGN_OR_RETURN(const uint64_t same,
                        view_->EstimateRows(SpecFor(one, UsablePermutations(one)[0])));
    share += 1 / static_cast<double>(std::max<uint64_t>(same, 1));
  }
  return static_cast<uint64_t>(1 + static_cast<double>(rows) * share /
                                       static_cast<double>(std::max<size_t>(samples, 1)));
}

}  // namespace quadraft::sparql
