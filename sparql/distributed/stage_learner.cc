#include "sparql/distributed/stage_learner.h"

#include <algorithm>
#include <vector>

#include "sparql/planner/row_signature.h"

namespace quadraft::sparql {
namespace {

// A key may match far less than one row, which the memory would round up.
constexpr double kObservedKeys = 1024;

double RowsOfObservedKeys(const StageEstimate& estimate, size_t column) {
  return kObservedKeys * estimate.rows / std::max(1.0, estimate.distinct[column]);
}

}  // namespace

double StageLearner::Predict(uint64_t key, double estimate, double otherwise) const {
  const Observations* const seen = learned_ == nullptr ? nullptr : learned_->Find(key);
  return seen == nullptr ? otherwise : seen->Predict(traits_.instance, estimate, otherwise);
}

void StageLearner::Correct(StageRun* run) {
  StageEstimate& estimate = run->estimate.value();
  const uint64_t key =
      MixHash(TraitsOfQuery(*run->stage->pattern, {}).shape, run->stage->links.size());
  const StageEstimate& original = (stages_[run->stage] = {key, estimate}).original;
  estimate.rows = std::max(1.0, Predict(key, original.rows, original.rows));
  for (size_t column = 0; column < estimate.distinct.size(); ++column) {
    const double rows = Predict(MixHash(key, column), RowsOfObservedKeys(original, column), 0);
    if (rows > 0) estimate.distinct[column] = kObservedKeys * estimate.rows / rows;
  }
}

void StageLearner::Observe(const StageRun& run, const KeyChoice& choice) {
  std::vector<size_t> keyed = choice.filtered;
  if (choice.listed) keyed.push_back(*choice.listed);
  const auto found = stages_.find(run.stage);
  if (found == stages_.end() || keyed.size() > 1 || run.stage->enough_rows) return;
  auto [key, original] = found->second;
  double expected = original.rows, rows = run.table->ExpectedRows();
  for (const size_t column : keyed) {
    const double keys = run.keys.at(run.columns()[column]).count;
    if (keys < 1) return;
    key = MixHash(key, column);
    expected = RowsOfObservedKeys(original, column);
    rows *= kObservedKeys / keys;
  }
  const ObservedRows seen{
      key, {traits_.instance, static_cast<float>(expected), static_cast<float>(rows)}};
  memory_->Learn(traits_.shape, {&seen, 1}, std::nullopt);
}

}  // namespace quadraft::sparql
