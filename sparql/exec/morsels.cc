#include "sparql/exec/morsels.h"

#include <algorithm>
#include <utility>

#include "sparql/exec/builder.h"
#include "sparql/exec/shared_work.h"
#include "sparql/planner/parallel_plans.h"
#include "store/read/id_vectors.h"

namespace quadraft::sparql {
namespace {

// A scan of fewer rows has too few fences to say where the work of a join lies.
constexpr double kSampledRowsMin = 16'000;
// Each shard passes over all sorted rows. So many of them cost as much as merging the shards costs
// for one row of a scan.
constexpr double kPassedRowsPerMergedRow = 2;
// No term has this id or a higher one.
constexpr TermId kLastBoundary{UINT64_MAX - 1};

class TableSlice : public Operator {
 public:
  TableSlice(ExecContext* context, const Plan& sort, const RowTable* rows, const ScanPart& part)
      : Operator(context, sort.vars),
        rows_(rows),
        keys_(rows->column(static_cast<size_t>(ColumnOf(sort.vars, sort.order[0]))).data()),
        end_(part.end == kNoTerm ? rows->rows()
                                 : store::GallopTo(keys_, 0, rows->rows(), part.end)),
        next_(store::GallopTo(keys_, 0, end_, part.begin)) {}

  Status SkipTo(TermId value) override {
    next_ = store::GallopTo(keys_, next_, end_, value);
    return OkStatus();
  }

 protected:
  Status Produce(Batch* out) override {
    out->rows = std::min(kBatchRows, end_ - next_);
    for (size_t c = 0; c < out->columns.size(); ++c) {
      const TermId* const first = rows_->column(c).data() + next_;
      out->columns[c].assign(first, first + out->rows);
    }
    next_ += out->rows;
    return OkStatus();
  }

 private:
  const RowTable* const rows_;
  const TermId* const keys_;
  const size_t end_;
  size_t next_;
};

// Returns the leaf whose keys lie where the work is, or null at a union. An inner join works where
// its shorter side has rows.
const Plan* LeadingLeaf(const Plan& plan) {
  if (plan.kind == PlanKind::kScan || plan.kind == PlanKind::kSort) return &plan;
  if (plan.kind == PlanKind::kUnion) return nullptr;
  const Plan* const left = LeadingLeaf(*plan.children[0]);
  if (plan.kind != PlanKind::kMergeJoin || (plan.optional && !plan.semi)) return left;
  const Plan* const right = LeadingLeaf(*plan.children[1]);
  const auto [shorter, longer] =
      left->rows <= right->rows ? std::pair(left, right) : std::pair(right, left);
  return shorter->kind == PlanKind::kSort || shorter->rows >= kSampledRowsMin ? shorter : longer;
}

}  // namespace

StatusOr<std::unique_ptr<Morsels>> Morsels::Prepare(QueryRun* run, const Plan& plan, bool ordered,
                                                    PlanMeasures* measures) {
  std::unique_ptr<Morsels> morsels(new Morsels(run, measures));
  morsels->tied_.push_back({plan.children[0].get()});
  QR_ASSIGN_OR_RETURN(const bool fits, morsels->Collect(*plan.children[0], 0));
  if (!fits) return std::unique_ptr<Morsels>();
  if (!ordered && RunsShardByShard(*plan.children[0]))
    morsels->shards_ = run->context().view().Parts();
  const double passed_rows = morsels->sorted_rows_ * static_cast<double>(morsels->shards_.size());
  if (passed_rows > kPassedRowsPerMergedRow * morsels->scanned_rows_) morsels->shards_.clear();
  const size_t slices = (plan.morsels - 1) / std::max<size_t>(1, morsels->shards_.size()) + 1;
  for (Tied& tied : morsels->tied_) {
    tied.boundaries = morsels->BoundariesOf(*tied.top, slices);
    morsels->slices_ = std::max(morsels->slices_, tied.boundaries.size() + 1);
  }
  return morsels;
}

StatusOr<bool> Morsels::Collect(const Plan& plan, size_t tied) {
  if (plan.kind == PlanKind::kScan || plan.kind == PlanKind::kSort) leaves_[&plan] = tied;
  if (plan.kind == PlanKind::kScan) scanned_rows_ += plan.rows;
  for (size_t i = 0; i < plan.children.size(); ++i) {
    const Plan& child = *plan.children[i];
    if (plan.kind == PlanKind::kUnion) {
      tied = tied_.size();
      tied_.push_back({&child});
    }
    QR_ASSIGN_OR_RETURN(const bool fits, IsSharedInput(plan, i) ? EvaluateShared(plan, child)
                                                                : Collect(child, tied));
    if (!fits) return false;
  }
  return true;
}

StatusOr<bool> Morsels::ReadInto(const Plan& input, RowTable* table) {
  QR_ASSIGN_OR_RETURN(const OperatorPtr root, run_->BuildMeasured(input, measures_));
  table->Expect(input.rows);
  Batch batch;
  while (true) {
    QR_ASSIGN_OR_RETURN(const size_t rows, root->Next(&batch));
    if (rows == 0) return true;
    const size_t more_bytes =
        table->BytesToAppend(rows) + JoinIndex::BytesFor(table->rows() + rows);
    if (run_->context().ShouldSpill(table->bytes(), more_bytes)) return false;
    QR_RETURN_IF_ERROR(table->Append(batch));
  }
}

StatusOr<bool> Morsels::EvaluateShared(const Plan& plan, const Plan& input) {
  ExecContext& context = run_->context();
  JoinTable& table = *(tables_[&plan] = std::make_unique<JoinTable>(&context, input.vars.size()));
  QR_ASSIGN_OR_RETURN(const bool fits, ReadInto(input, &table.rows));
  if (!fits) return false;
  if (plan.kind == PlanKind::kSort) {
    sorted_rows_ += static_cast<double>(table.rows.rows());
    std::vector<uint32_t> order;
    const auto key = static_cast<size_t>(ColumnOf(input.vars, plan.order[0]));
    QR_RETURN_IF_ERROR(OrderByIdsTogether(&context, table.rows.column(key), &order));
    QR_RETURN_IF_ERROR(table.rows.Rearrange(order));
    return true;
  }
  std::vector<size_t> keys;
  for (const Var var : plan.children[0]->vars) {
    if (const int column = ColumnOf(input.vars, var); column >= 0)
      keys.push_back(static_cast<size_t>(column));
  }
  QR_RETURN_IF_ERROR(table.index.BuildToLocate(&table.rows, std::move(keys)));
  return true;
}

std::vector<TermId> Morsels::BoundariesOf(const Plan& top, size_t slices) const {
  const Plan* const leaf = LeadingLeaf(top);
  std::vector<TermId> boundaries;
  if (leaf != nullptr && leaf->kind == PlanKind::kScan) {
    boundaries =
        run_->context().view().SampleKeys(SpecFor(leaf->quad, leaf->permutation), slices - 1);
  } else if (leaf != nullptr) {
    const auto& keys =
        TableOf(*leaf)->rows.column(static_cast<size_t>(ColumnOf(leaf->vars, leaf->order[0])));
    for (size_t i = 1; i < slices && !keys.empty(); ++i)
      boundaries.push_back(keys[i * keys.size() / slices]);
  }
  boundaries.erase(std::unique(boundaries.begin(), boundaries.end()), boundaries.end());
  return boundaries;
}

ScanPart Morsels::PartOf(const Plan& leaf, size_t morsel) const {
  const std::vector<TermId>& boundaries = tied_[leaves_.at(&leaf)].boundaries;
  const size_t slice = morsel % slices_;
  ScanPart part{.view = shards_.empty() ? nullptr : shards_[morsel / slices_]};
  if (slice > boundaries.size()) return {part.view, kLastBoundary, kLastBoundary};
  if (slice > 0) part.begin = boundaries[slice - 1];
  if (slice < boundaries.size()) part.end = boundaries[slice];
  return part;
}

OperatorPtr Morsels::ReadSorted(ExecContext* context, const Plan& sort, size_t morsel) const {
  return std::make_unique<TableSlice>(context, sort, &TableOf(sort)->rows, PartOf(sort, morsel));
}

}  // namespace quadraft::sparql
