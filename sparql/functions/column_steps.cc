#include "sparql/functions/column_steps.h"

#include <re2/re2.h>

#include <algorithm>
#include <array>
#include <bit>
#include <utility>

#include "sparql/functions/literal_summary.h"
#include "store/read/read_view.h"

namespace quadraft::sparql {
namespace {

using store::IdTag;

// A step that has its own cells, and computes them from those of its arguments.
class StepOverArguments : public ColumnStep {
 public:
  explicit StepOverArguments(Steps arguments)
      : arguments_(std::move(arguments)), inputs_(arguments_.size()) {}

  const Cell* Run(const Batch& batch, std::span<const uint32_t> rows) final {
    for (size_t i = 0; i < arguments_.size(); ++i) inputs_[i] = arguments_[i]->Run(batch, rows);
    if (cells_.size() < rows.size()) cells_.resize(rows.size());
    Compute(inputs_, std::span(cells_).first(rows.size()));
    return cells_.data();
  }

  void Release() final {
    for (const StepPtr& argument : arguments_) argument->Release();
  }

 protected:
  virtual void Compute(std::span<const Cell* const> arguments, std::span<Cell> out) = 0;

 private:
  const Steps arguments_;
  std::vector<const Cell*> inputs_;
  std::vector<Cell> cells_;
};

class CallsKernel : public StepOverArguments {
 public:
  CallsKernel(CellKernel kernel, Steps arguments)
      : StepOverArguments(std::move(arguments)), kernel_(kernel) {}

 protected:
  void Compute(std::span<const Cell* const> arguments, std::span<Cell> out) override {
    kernel_(arguments, out);
  }

 private:
  const CellKernel kernel_;
};

class MatchesRegex : public StepOverArguments {
 public:
  MatchesRegex(EvaluationEnvironment* env, Steps text, std::string pattern, std::string flags)
      : StepOverArguments(std::move(text)),
        env_(env),
        pattern_(std::move(pattern)),
        flags_(std::move(flags)) {}

 protected:
  void Compute(std::span<const Cell* const> arguments, std::span<Cell> out) override {
    const re2::RE2* const regex = env_->Regex(pattern_, flags_);
    for (size_t row = 0; row < out.size(); ++row) {
      const Cell& cell = arguments[0][row];
      if (regex == nullptr || !cell.is_string() || !env_->status().ok()) {
        out[row] = cell.kind == CellKind::kUnknown ? Cell() : ErrorCell();
        continue;
      }
      env_->CountWork(cell.text_size);
      const re2::StringPiece text(cell.text_size == 0 ? "" : cell.text_data, cell.text_size);
      out[row] = BooleanCell(regex->Match(text, 0, text.size(), re2::RE2::UNANCHORED, nullptr, 0));
    }
  }

 private:
  EvaluationEnvironment* const env_;
  const std::string pattern_, flags_;
};

class RepeatsConstant : public ColumnStep {
 public:
  explicit RepeatsConstant(const Cell& constant) : constant_(constant) {}

  const Cell* Run(const Batch& batch, std::span<const uint32_t> rows) override {
    if (cells_.size() < rows.size()) cells_.resize(rows.size(), constant_);
    return cells_.data();
  }
  void Release() override {}

 private:
  const Cell constant_;
  std::vector<Cell> cells_;
};

class TestsTags : public ColumnStep {
 public:
  TestsTags(size_t column, uint32_t tags, const Cell& unbound)
      : column_(column), unbound_(unbound) {
    for (size_t tag = 0; tag < by_tag_.size(); ++tag)
      by_tag_[tag] = BooleanCell((tags >> tag & 1) != 0);
    // Only BOUND, which accepts all tags, can judge these two.
    if (tags != UINT32_MAX) by_tag_.front() = by_tag_.back() = Cell();
  }

  const Cell* Run(const Batch& batch, std::span<const uint32_t> rows) override {
    if (cells_.size() < rows.size()) cells_.resize(rows.size());
    const TermId* const ids = batch.columns[column_].data();
    for (size_t i = 0; i < rows.size(); ++i) {
      const TermId id = ids[rows[i]];
      cells_[i] = id == kNoTerm ? unbound_ : by_tag_[static_cast<size_t>(store::TagOf(id))];
    }
    return cells_.data();
  }
  void Release() override {}

 private:
  const size_t column_;
  const Cell unbound_;
  std::array<Cell, 16> by_tag_;
  std::vector<Cell> cells_;
};

class LoadsVariable : public ColumnStep {
 public:
  LoadsVariable(EvaluationEnvironment* env, size_t column, bool reads_iris, const size_t* bytes_max)
      : env_(env), column_(column), reads_iris_(reads_iris), bytes_max_(bytes_max) {}

  const Cell* Run(const Batch& batch, std::span<const uint32_t> rows) override {
    if (cells_.size() < rows.size()) cells_.resize(rows.size());
    const TermId* const ids = batch.columns[column_].data();
    Cell* const cells = cells_.data();
    stored_.clear();
    places_.clear();
    for (size_t i = 0; i < rows.size(); ++i) {
      const TermId id = ids[rows[i]];
      cells[i] = CellOfInline(id);
      if (cells[i].kind == CellKind::kUnknown || (reads_iris_ && store::TagOf(id) == IdTag::kIri))
        LoadOther(id, i);
    }
    if (stored_.empty()) return cells;
    const Cell& sample = cells[places_[0]];
    if (expects_values_) LoadSummarized();
    if (!stored_.empty() && env_->status().ok()) LoadStored();
    expects_values_ = sample.is_exact() || sample.is_time() || sample.is_date();
    return cells;
  }
  void Release() override { terms_.Clear(); }

 private:
  void LoadOther(TermId id, size_t place) {
    const IdTag tag = store::TagOf(id);
    cells_[place] = Cell();
    if (tag == IdTag::kIri || tag == IdTag::kLiteral) {
      stored_.push_back(id);
      places_.push_back(static_cast<uint32_t>(place));
    } else if (tag == IdTag::kLocal) {
      cells_[place] = CellOfTerm(rdf::TermView::Of(*env_->context().FindTerm(id)), id);
    } else if (tag == IdTag::kString) {
      // The id has the length and then the bytes, from its high end on.
      short_texts_.resize(kChunkRows);
      short_texts_[place] = __builtin_bswap64(id.value() << 8);
      const size_t size = store::IdValueOf(id) >> 56 & 7;
      cells_[place] = StringCell({reinterpret_cast<const char*>(&short_texts_[place]), size});
      cells_[place].id = id;
    }
  }

  // Takes values from their summaries, and leaves the other ids in stored_. The first id
  // is a sample, which spares a column of texts the summaries that cannot help it.
  void LoadSummarized() {
    ReadSummaries(env_, std::span(stored_).first(1), &summaries_);
    if (!SummaryHasValue(summaries_[0])) return;
    ReadSummaries(env_, stored_, &summaries_);
    size_t left = 0;
    for (size_t i = 0; i < stored_.size(); ++i) {
      if (SummaryHasValue(summaries_[i])) {
        cells_[places_[i]] = CellOfSummary(summaries_[i], stored_[i]);
      } else {
        stored_[left] = stored_[i];
        places_[left++] = places_[i];
      }
    }
    stored_.resize(left);
    places_.resize(left);
  }

  void LoadStored() {
    terms_.bytes_max = *bytes_max_;
    Status status = env_->context().view().LookupAll(stored_, &terms_);
    size_t bytes = 0;
    rdf::TermView term;
    for (size_t i = 0; i < terms_.terms.size() && status.ok(); ++i) {
      status = rdf::DecodeTermView(terms_.terms[i], &term);
      cells_[places_[i]] = CellOfTerm(term, stored_[i]);
      bytes += term.value.size();
    }
    if (!status.ok()) env_->Fail(std::move(status));
    env_->CountWork(bytes);
  }

  EvaluationEnvironment* const env_;
  const size_t column_;
  const bool reads_iris_;
  const size_t* const bytes_max_;
  std::vector<Cell> cells_;
  std::vector<uint64_t> short_texts_;
  // These are the ids that the dictionary must look up, their places in cells_, and their terms.
  std::vector<TermId> stored_;
  std::vector<uint32_t> places_;
  store::EncodedTerms terms_;
  bool expects_values_ = true;
  std::vector<uint64_t> summaries_;
};

class Remembers : public ColumnStep {
 public:
  Remembers(CacheBudget* budget, size_t column, bool reads_iris, StepPtr inner,
            RowEvaluator general)
      : budget_(budget),
        column_(column),
        costly_tags_(1u << static_cast<int>(IdTag::kLiteral) |
                     1u << static_cast<int>(IdTag::kLocal) |
                     (reads_iris ? 1u << static_cast<int>(IdTag::kIri) : 0)),
        inner_(std::move(inner)),
        general_(std::move(general)) {}
  Remembers(const Remembers&) = delete;
  ~Remembers() override {
    if (grown_bytes_ > 0) budget_->Give(grown_bytes_);
  }

  const Cell* Run(const Batch& batch, std::span<const uint32_t> rows) override {
    if (bypassed_chunks_ > 0) {
      --bypassed_chunks_;
      return inner_->Run(batch, rows);
    }
    const TermId* const ids = batch.columns[column_].data();
    uint32_t tags = 0;
    for (const uint32_t row : rows) tags |= 1u << static_cast<int>(store::TagOf(ids[row]));
    if (inner_ != nullptr && (tags & costly_tags_) == 0) {
      const Cell* const cells = inner_->Run(batch, rows);
      // The first and the last cell are a sample. Ids that need the general evaluator are costly.
      if (general_ == nullptr || rows.empty() || cells[0].kind != CellKind::kUnknown ||
          cells[rows.size() - 1].kind != CellKind::kUnknown)
        return cells;
      costly_tags_ |= 1u << static_cast<int>(store::TagOf(ids[rows[0]]));
    }

    if (cells_.size() < rows.size()) cells_.resize(rows.size());
    if (slots_.empty()) slots_.resize(kMemoSlots);
    if (costly_misses_ > slots_.size()) Grow();
    missed_rows_.clear();
    missed_places_.clear();
    for (size_t i = 0; i < rows.size(); ++i) {
      const TermId id = ids[rows[i]];
      if (i > 0 && id == ids[rows[i - 1]]) continue;
      if (const Slot& slot = SlotOf(id); slot.id == id && id != kNoTerm) {
        cells_[i] = slot.cell;
      } else {
        missed_rows_.push_back(rows[i]);
        missed_places_.push_back(static_cast<uint32_t>(i));
      }
    }
    const bool futile = missed_rows_.size() > rows.size() - rows.size() / kRowsPerUsefulHit;
    futile_rows_ = futile && inner_ != nullptr ? futile_rows_ + rows.size() : 0;
    if (!missed_rows_.empty()) ComputeMissed(batch);
    if (futile_rows_ >= kMemoSlots) bypassed_chunks_ = kBypassedChunks;
    for (size_t i = 1; i < rows.size(); ++i) {
      if (ids[rows[i]] == ids[rows[i - 1]]) cells_[i] = cells_[i - 1];
    }
    return cells_.data();
  }

  void Release() override {
    if (inner_ != nullptr) inner_->Release();
  }

 private:
  // If the memo has had the time to fill, and still fewer than one in so many rows hit, it is
  // bypassed for so many chunks.
  static constexpr size_t kRowsPerUsefulHit = 8, kBypassedChunks = 16;
  // A join may repeat terms only after many others. The memo therefore grows when the general
  // evaluator has computed as many results as it has slots, which costs more than the new slots.
  static constexpr size_t kMemoGrowth = 4, kMemoSlotsMax = 64 * kMemoSlots;

  struct Slot {
    TermId id;
    Cell cell;
  };

  // Only the highest bits of the product depend on all bits of the id, and short strings and
  // doubles differ only in high ones.
  Slot& SlotOf(TermId id) { return slots_[id.value() * 0x9e3779b97f4a7c15u >> hash_shift_]; }

  void Grow() {
    costly_misses_ = 0;
    const size_t bytes = (kMemoGrowth - 1) * slots_.size() * sizeof(Slot);
    if (budget_ == nullptr || slots_.size() >= kMemoSlotsMax || !budget_->Take(bytes)) return;
    grown_bytes_ += bytes;
    std::vector<Slot> old(kMemoGrowth * slots_.size());
    old.swap(slots_);
    hash_shift_ = std::countl_zero(slots_.size() - 1);
    for (const Slot& slot : old) SlotOf(slot.id) = slot;
  }

  void ComputeMissed(const Batch& batch) {
    const Cell* const computed = inner_ == nullptr ? nullptr : inner_->Run(batch, missed_rows_);
    for (size_t i = 0; i < missed_rows_.size(); ++i) {
      const TermId id = batch.columns[column_][missed_rows_[i]];
      Cell cell = computed == nullptr ? Cell() : computed[i];
      if (cell.kind == CellKind::kUnknown && general_ != nullptr) {
        futile_rows_ = 0;
        cell = CellOfValue(general_(batch, missed_rows_[i]));
        if (cell.has_text()) cell = Cell();  // Its text has gone with the value.
        costly_misses_ += cell.kind == CellKind::kUnknown ? 0 : 1;
      }
      cells_[missed_places_[i]] = cell;
      if (!cell.has_text()) SlotOf(id) = {id, cell};
    }
  }

  CacheBudget* const budget_;
  const size_t column_;
  uint32_t costly_tags_;
  const StepPtr inner_;
  const RowEvaluator general_;
  std::vector<Cell> cells_;
  std::vector<Slot> slots_;
  int hash_shift_ = std::countl_zero(kMemoSlots - 1);
  std::vector<uint32_t> missed_rows_, missed_places_;
  size_t futile_rows_ = 0, bypassed_chunks_ = 0, costly_misses_ = 0, grown_bytes_ = 0;
};

Cell QuickTruth(const Cell& cell) {
  return cell.kind == CellKind::kBoolean ? cell : TruthOfCell(cell);
}

// Folds a truth into an OR, which true decides, or into an AND, which false decides. Where nothing
// decides, an unknown truth outweighs an error, because it may turn out to decide.
template <bool kDeciding>
void FoldTruth(const Cell& truth, Cell* result) {
  if (truth.kind == CellKind::kBoolean) {
    if ((truth.number != 0) == kDeciding) *result = BooleanCell(kDeciding);
  } else if (result->kind == CellKind::kError ||
             (result->kind == CellKind::kBoolean && (result->number != 0) != kDeciding)) {
    *result = truth;
  }
}

template <bool kDeciding>
void ConnectCells(std::span<const Cell* const> arguments, std::span<Cell> out) {
  std::ranges::fill(out, BooleanCell(!kDeciding));
  for (const Cell* const argument : arguments) {
    for (size_t row = 0; row < out.size(); ++row)
      FoldTruth<kDeciding>(QuickTruth(argument[row]), &out[row]);
  }
}

Cell Negated(const Cell& truth) {
  return truth.kind == CellKind::kBoolean ? BooleanCell(truth.number == 0) : truth;
}

void NegateCells(std::span<const Cell* const> arguments, std::span<Cell> out) {
  for (size_t row = 0; row < out.size(); ++row) out[row] = Negated(QuickTruth(arguments[0][row]));
}

template <bool kNegated>
void FindCellsInList(std::span<const Cell* const> arguments, std::span<Cell> out) {
  std::ranges::fill(out, BooleanCell(false));
  for (const Cell* const item : arguments.subspan(1)) {
    for (size_t row = 0; row < out.size(); ++row)
      FoldTruth<true>(CompareCells(ExpressionKind::kEqual, arguments[0][row], item[row]),
                      &out[row]);
  }
  for (size_t row = 0; kNegated && row < out.size(); ++row) out[row] = Negated(out[row]);
}

template <Cell (*kOperator)(ExpressionKind, const Cell&, const Cell&), ExpressionKind kKind>
[[gnu::flatten]] void ApplyOperator(std::span<const Cell* const> arguments, std::span<Cell> out) {
  const Cell *const left = arguments[0], *const right = arguments[1];
  for (size_t row = 0; row < out.size(); ++row) out[row] = kOperator(kKind, left[row], right[row]);
}

void ChooseCells(std::span<const Cell* const> arguments, std::span<Cell> out) {
  for (size_t row = 0; row < out.size(); ++row) {
    const Cell truth = QuickTruth(arguments[0][row]);
    out[row] = truth.kind == CellKind::kBoolean ? arguments[truth.number != 0 ? 1 : 2][row] : truth;
  }
}

void CoalesceCells(std::span<const Cell* const> arguments, std::span<Cell> out) {
  std::ranges::fill(out, ErrorCell());
  for (const Cell* const argument : arguments) {
    for (size_t row = 0; row < out.size(); ++row) {
      if (out[row].kind == CellKind::kError) out[row] = argument[row];
    }
  }
}

template <ExpressionKind kKind>
constexpr std::pair<ExpressionKind, CellKernel> kComparing = {kKind,
                                                              ApplyOperator<CompareCells, kKind>};
template <ExpressionKind kKind>
constexpr std::pair<ExpressionKind, CellKernel> kComputing = {kKind,
                                                              ApplyOperator<CellArithmetic, kKind>};

constexpr std::pair<ExpressionKind, CellKernel> kOperatorKernels[] = {
    {ExpressionKind::kOr, ConnectCells<true>},
    {ExpressionKind::kAnd, ConnectCells<false>},
    {ExpressionKind::kNot, NegateCells},
    {ExpressionKind::kIn, FindCellsInList<false>},
    {ExpressionKind::kNotIn, FindCellsInList<true>},
    kComparing<ExpressionKind::kEqual>,
    kComparing<ExpressionKind::kNotEqual>,
    kComparing<ExpressionKind::kLess>,
    kComparing<ExpressionKind::kGreater>,
    kComparing<ExpressionKind::kLessEqual>,
    kComparing<ExpressionKind::kGreaterEqual>,
    kComputing<ExpressionKind::kAdd>,
    kComputing<ExpressionKind::kSubtract>,
    kComputing<ExpressionKind::kMultiply>,
    kComputing<ExpressionKind::kDivide>,
};

}  // namespace

StepPtr ConstantStep(const Cell& constant) { return std::make_unique<RepeatsConstant>(constant); }

StepPtr LoadStep(EvaluationEnvironment* env, size_t column, bool reads_iris,
                 const size_t* bytes_max) {
  return std::make_unique<LoadsVariable>(env, column, reads_iris, bytes_max);
}

StepPtr TagStep(size_t column, uint32_t tags, const Cell& unbound) {
  return std::make_unique<TestsTags>(column, tags, unbound);
}

StepPtr KernelStep(CellKernel kernel, Steps arguments) {
  return std::make_unique<CallsKernel>(kernel, std::move(arguments));
}

StepPtr OperatorStep(ExpressionKind kind, Steps arguments) {
  const auto* const row =
      std::ranges::find(kOperatorKernels, kind, &std::pair<ExpressionKind, CellKernel>::first);
  return row == std::end(kOperatorKernels) ? nullptr
                                           : KernelStep(row->second, std::move(arguments));
}

StepPtr IfStep(Steps arguments) { return KernelStep(ChooseCells, std::move(arguments)); }

StepPtr CoalesceStep(Steps arguments) { return KernelStep(CoalesceCells, std::move(arguments)); }

StepPtr RegexStep(EvaluationEnvironment* env, StepPtr text, std::string pattern,
                  std::string flags) {
  Steps arguments;
  arguments.push_back(std::move(text));
  return std::make_unique<MatchesRegex>(env, std::move(arguments), std::move(pattern),
                                        std::move(flags));
}

StepPtr MemoStep(size_t column, bool reads_iris, StepPtr inner, RowEvaluator general,
                 CacheBudget* budget) {
  return std::make_unique<Remembers>(budget, column, reads_iris, std::move(inner),
                                     std::move(general));
}

}  // namespace quadraft::sparql
