#include "sparql/fragment/shape_memory.h"

#include <utility>

#include "sparql/planner/row_signature.h"

namespace quadraft::sparql {

ShapeMemory::ShapeMemory(std::shared_ptr<PlanMemory> memory, const Query& query)
    : memory_(std::move(memory)),
      traits_(TraitsOfQuery(*query.pattern, query.dataset)),
      rows_(memory_->RowsOf(traits_.shape)) {}

uint64_t ShapeMemory::KeyOf(const Stage& stage) {
  return MixHash(TraitsOfQuery(*stage.pattern, {}).shape, stage.links.size());
}

std::optional<double> ShapeMemory::PredictRows(uint64_t key, double estimate) const {
  const Observations* const seen = rows_ == nullptr ? nullptr : rows_->Find(key);
  const double rows = seen == nullptr ? 0 : seen->Predict(traits_.instance, estimate, 0);
  return rows > 0 ? std::optional(rows) : std::nullopt;
}

void ShapeMemory::LearnRows(uint64_t key, double estimate, double rows) const {
  const ObservedRows seen{
      key, {traits_.instance, static_cast<float>(estimate), static_cast<float>(rows)}};
  memory_->Learn(traits_.shape, {&seen, 1}, std::nullopt);
}

std::optional<Duration> ShapeMemory::PredictTime() const {
  const double time = memory_->TimesOf(traits_.shape).Predict(traits_.instance, 1, 0);
  return time > 0 ? std::optional(Duration(static_cast<int64_t>(time))) : std::nullopt;
}

void ShapeMemory::LearnTime(Duration time) const {
  const Observation seen{.instance = traits_.instance, .value = static_cast<float>(time.count())};
  memory_->Learn(traits_.shape, {}, seen);
}

}  // namespace quadraft::sparql
