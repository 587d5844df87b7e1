#include "sparql/functions/annotation_step.h"

#include <array>
#include <bit>
#include <forward_list>
#include <string>
#include <utility>

#include "sparql/functions/literal_summary.h"

namespace quadraft::sparql {
namespace {

// Returns zero if the annotation is unknown. The tag of an id decides it for all but two kinds of
// terms, and no annotation of a summary has the highest bit.
uint64_t AnnotationOf(TermId id, uint64_t summary) {
  const store::IdTag tag = store::TagOf(id);
  if (tag == store::IdTag::kLiteral) return AnnotationOfSummary(summary);
  return tag == store::IdTag::kLocal ? 0 : ~static_cast<uint64_t>(tag);
}

class RemembersAnnotations : public ColumnStep {
 public:
  RemembersAnnotations(EvaluationEnvironment* env, size_t column, RowEvaluator general,
                       StepPtr fallback)
      : env_(env), column_(column), general_(std::move(general)), fallback_(std::move(fallback)) {}

  const Cell* Run(const Batch& batch, std::span<const uint32_t> rows) override {
    if (cells_.size() < rows.size()) cells_.resize(rows.size());
    Summarize(batch, rows);
    missed_rows_.clear();
    missed_places_.clear();
    for (size_t i = 0; i < rows.size(); ++i) {
      const uint64_t annotation = AnnotationOf(ids_[i], summaries_[i]);
      uint16_t& slot = SlotOf(annotation);
      if (slot == 0 && annotation != 0 && results_.size() < kAnnotationsMax) {
        results_.push_back({annotation, Evaluate(batch, rows[i])});
        slot = static_cast<uint16_t>(results_.size());
      }
      if (slot != 0) {
        cells_[i] = results_[slot - 1].cell;
      } else {
        missed_rows_.push_back(rows[i]);
        missed_places_.push_back(static_cast<uint32_t>(i));
      }
    }
    if (missed_rows_.empty()) return cells_.data();
    const Cell* const missed = fallback_ == nullptr ? nullptr : fallback_->Run(batch, missed_rows_);
    for (size_t i = 0; i < missed_places_.size(); ++i)
      cells_[missed_places_[i]] = missed == nullptr ? Cell() : missed[i];
    return cells_.data();
  }

  void Release() override {
    if (fallback_ != nullptr) fallback_->Release();
  }

 private:
  static constexpr size_t kSlots = 2 * kAnnotationsMax;

  struct Result {
    uint64_t annotation;
    Cell cell;
  };

  void Summarize(const Batch& batch, std::span<const uint32_t> rows) {
    ids_.resize(rows.size());
    const TermId* const column = batch.columns[column_].data();
    for (size_t i = 0; i < rows.size(); ++i) ids_[i] = column[rows[i]];
    ReadSummaries(env_, ids_, &summaries_);
  }

  // Returns the slot that has the annotation, or the empty one where it belongs.
  uint16_t& SlotOf(uint64_t annotation) {
    size_t at = annotation * 0x9e3779b97f4a7c15u >> std::countl_zero(kSlots - 1);
    while (slots_[at] != 0 && results_[slots_[at] - 1].annotation != annotation)
      at = (at + 1) % kSlots;
    return slots_[at];
  }

  Cell Evaluate(const Batch& batch, size_t row) {
    Value value = general_(batch, row);
    value.id = env_->IdOf(value);
    Cell cell = CellOfValue(value);
    if (cell.has_text()) cell.text_data = texts_.emplace_front(cell.text()).data();
    return cell;
  }

  EvaluationEnvironment* const env_;
  const size_t column_;
  const RowEvaluator general_;
  const StepPtr fallback_;
  // This hash table holds indexes into results_ plus one. The results point into texts_.
  std::array<uint16_t, kSlots> slots_{};
  std::vector<Result> results_;
  std::forward_list<std::string> texts_;
  // These belong to one call.
  std::vector<TermId> ids_;
  std::vector<uint64_t> summaries_;
  std::vector<Cell> cells_;
  std::vector<uint32_t> missed_rows_, missed_places_;
};

}  // namespace

StepPtr AnnotationStep(EvaluationEnvironment* env, size_t column, RowEvaluator general,
                       StepPtr fallback) {
  return std::make_unique<RemembersAnnotations>(env, column, std::move(general),
                                                std::move(fallback));
}

}  // namespace quadraft::sparql
