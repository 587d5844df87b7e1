// Drops rows that cannot be among the first of a sort by distance or similarity. The best rows of
// the whole input are among the best of each part, so the operator may work in parts of any size.
#include <algorithm>
#include <deque>
#include <utility>

#include "sparql/exec/search.h"
#include "sparql/search/searcher.h"
#include "store/read/companion_request.h"

namespace quadraft::sparql {
namespace {

// It costs less to read the texts of fewer rows than to read the companions.
constexpr size_t kRankedRowsMin = 256;

class RankOperator final : public Operator {
 public:
  RankOperator(ExecContext* context, const Plan& plan, OperatorPtr child)
      : Operator(context, child->vars()),
        planned_(plan.search),
        child_(std::move(child)),
        searcher_(context, *planned_),
        charge_(context) {}

 private:
  Status Produce(Batch* out) override {
    while (part_.empty() && !ended_) {
      QR_RETURN_IF_ERROR(ReadPart());
      QR_RETURN_IF_ERROR(DropFarRows());
    }
    if (part_.empty()) return OkStatus();
    *out = std::move(part_.front());
    part_.pop_front();
    return OkStatus();
  }

  Status ReadPart() {
    QR_RETURN_IF_ERROR(charge_.Set(0));
    for (size_t bytes = 0; context().HasRoomFor(bytes) || part_.empty();) {
      Batch batch;
      QR_ASSIGN_OR_RETURN(const size_t rows, child_->Next(&batch));
      ended_ = rows == 0;
      if (ended_) break;
      bytes = batch.bytes() + rows * sizeof(SearchedQuad);
      QR_RETURN_IF_ERROR(charge_.Add(bytes));
      part_.push_back(std::move(batch));
    }
    return OkStatus();
  }

  // Returns the value that a slot has in all rows, or kNoTerm.
  TermId OnlyValueOf(const QuadSlot& slot) const {
    const int column = slot.var ? ColumnOf(vars(), *slot.var) : -1;
    if (column < 0) return slot.id;
    const TermId first = part_.front().columns[static_cast<size_t>(column)].front();
    const bool same = std::ranges::all_of(part_, [&](const Batch& batch) {
      const std::vector<TermId>& ids = batch.columns[static_cast<size_t>(column)];
      return std::ranges::count(ids, first) == std::ssize(ids);
    });
    return same ? first : kNoTerm;
  }

  Status DropFarRows() {
    const std::optional<Var> ranked = planned_->outputs[kFoundLiteral].var;
    const int found = ranked ? ColumnOf(vars(), *ranked) : -1;
    if (found < 0 || part_.empty()) return OkStatus();
    const auto column = static_cast<size_t>(found);
    Searcher::Probe probe;
    for (const QuadSlot& argument : planned_->arguments) probe.push_back(OnlyValueOf(argument));
    std::vector<SearchedQuad> rows;
    rows.reserve(part_.size() * kBatchRows);
    for (const Batch& batch : part_) {
      for (const TermId id : batch.columns[column]) rows.push_back({kNoTerm, kNoTerm, id, kNoTerm});
    }
    const bool pays = rows.size() >= kRankedRowsMin || context().limits().fast_paths.eager;
    if (!pays || std::ranges::count(probe, kNoTerm) > 0) return OkStatus();
    QR_ASSIGN_OR_RETURN(const auto best, searcher_.BestLiterals(probe, std::move(rows)));
    if (!best) return OkStatus();
    std::vector<uint32_t> kept;
    for (Batch& batch : part_) {
      kept.clear();
      for (uint32_t row = 0; row < batch.rows; ++row) {
        // The sort decides where the error for any other term stands.
        const TermId id = batch.columns[column][row];
        if (!store::IsLiteralId(id) || std::ranges::binary_search(*best, id)) kept.push_back(row);
      }
      batch.Keep(kept);
    }
    std::erase_if(part_, [](const Batch& batch) { return batch.rows == 0; });
    return OkStatus();
  }

  const std::shared_ptr<const PlannedSearch> planned_;
  const OperatorPtr child_;
  Searcher searcher_;
  MemoryCharge charge_;
  std::deque<Batch> part_;
  bool ended_ = false;
};

}  // namespace

OperatorPtr NewRankOperator(ExecContext* context, const Plan& plan, OperatorPtr child) {
  return std::make_unique<RankOperator>(context, plan, std::move(child));
}

}  // namespace quadraft::sparql
