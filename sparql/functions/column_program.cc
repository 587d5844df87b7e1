#include "sparql/functions/column_program.h"

#include <algorithm>
#include <array>
#include <numeric>
#include <utility>

#include "sparql/functions/annotation_step.h"
#include "sparql/functions/expression_node.h"
#include "store/read/id_vectors.h"

namespace quadraft::sparql {
namespace {

using store::IdTag;

constexpr size_t kProgramStepsMax = 256;
// All steps of a program together hold at most so many bytes of terms, and one more block each.
constexpr size_t kProgramTermBytesMax = 4u << 20;
// After a batch with mostly unknown rows, so many batches are evaluated row by row.
constexpr size_t kPausedBatches = 16;
// This is the work of one step for one row (ExecContext::CountWork).
constexpr size_t kCellWork = 2;

constexpr auto kAllRows = [] {
  std::array<uint32_t, kBatchRows> rows{};
  std::iota(rows.begin(), rows.end(), 0u);
  return rows;
}();

bool IsComparison(ExpressionKind kind) {
  return kind >= ExpressionKind::kEqual && kind <= ExpressionKind::kGreaterEqual;
}

bool AreNames(const store::IdBounds& bounds) {
  return store::TagOf(bounds.lowest) >= IdTag::kIri &&
         store::TagOf(bounds.highest) <= IdTag::kBlank;
}

template <typename Passes>
void KeepRows(std::vector<uint32_t>* rows, Passes passes) {
  size_t kept = 0;
  uint32_t* const out = rows->data();
  for (const uint32_t row : *rows) {
    out[kept] = row;
    kept += passes(row) ? 1 : 0;
  }
  rows->resize(kept);
}

}  // namespace

class ColumnCompiler {
 public:
  using Node = BoundExpression::Node;

  explicit ColumnCompiler(ColumnProgram* program)
      : program_(program), expression_(program->expression_), env_(expression_.env_) {}

  bool Run(bool reads_iris) {
    const Node& root = *expression_.root_;
    size_t nodes = 0;
    if (!IsPure(root, &nodes)) return false;
    program_->root_ = Compile(root, {.reads_iris = reads_iris, .is_root = true});
    const size_t bytes = program_->steps_ * kChunkRows * sizeof(Cell) + memos_ * kMemoBytes +
                         annotation_steps_ * kAnnotationStepBytes;
    CacheBudget& budget = *env_->context().caches();
    if (program_->root_ == nullptr || !budget.Take(bytes)) return false;
    program_->cache_bytes_ = bytes;
    program_->term_bytes_max_ =
        std::min(kProgramTermBytesMax, budget.bytes_max()) / std::max<size_t>(loads_, 1);
    FindComparison(root);
    return true;
  }

 private:
  struct Place {
    bool reads_iris = false;
    bool is_root = false;
    bool in_memo = false;
    // The general evaluator may skip the node, so the program must not call it for the node.
    bool is_lazy = false;
  };

  static bool IsPure(const Node& node, size_t* nodes) {
    if (node.exists != nullptr || (node.function != nullptr && !node.function->deterministic))
      return false;
    return ++*nodes <= kProgramStepsMax &&
           std::ranges::all_of(node.args, [nodes](const auto& arg) { return IsPure(*arg, nodes); });
  }

  static bool TestsOnlyTheId(const Node& node) {
    const bool tests =
        node.special == SpecialFunction::kBound || node.special >= SpecialFunction::kIsIri;
    return tests && node.args[0]->column >= 0;
  }

  static bool HasCallOfStr(const Node& node) {
    return (node.function != nullptr && node.function->name == "STR") ||
           std::ranges::any_of(node.args, [](const auto& arg) { return HasCallOfStr(*arg); });
  }

  static bool YieldsNumber(const Node& node) {
    if (node.function == nullptr)
      return node.kind >= ExpressionKind::kAdd && node.kind <= ExpressionKind::kDivide;
    constexpr std::string_view kNames[] = {rdf::kXsdInteger, rdf::kXsdDecimal, rdf::kXsdFloat,
                                           rdf::kXsdDouble,  "STRLEN",         "ABS",
                                           "ROUND",          "FLOOR",          "CEIL"};
    return std::ranges::count(kNames, node.function->name) > 0;
  }

  static void AddColumns(const Node& node, std::vector<int>* columns) {
    if (node.column >= 0 && std::ranges::count(*columns, node.column) == 0)
      columns->push_back(node.column);
    for (const auto& arg : node.args) AddColumns(*arg, columns);
  }

  // Returns true for casts, sums and differences of short constants and NOW(). None of these can
  // end the query, so they may be evaluated even where the general evaluator would skip them.
  static bool IsFoldable(const Node& node) {
    if (node.kind == ExpressionKind::kTerm) return node.constant.text.size() <= kCellTextBytesMax;
    const std::string_view name = node.function == nullptr ? "" : node.function->name;
    const bool folds = node.kind == ExpressionKind::kAdd ||
                       node.kind == ExpressionKind::kSubtract || name == "NOW" ||
                       name.starts_with(rdf::kXsd);
    return folds &&
           std::ranges::all_of(node.args, [](const auto& arg) { return IsFoldable(*arg); });
  }

  // Returns null unless the node is a constant time or date, such as xsd:dateTime("...").
  StepPtr CompileConstantTime(const Node& node) {
    if (!IsFoldable(node)) return nullptr;
    Value value = expression_.Evaluate(node, Batch(), 0);
    if (value.kind != ValueKind::kDateTime && value.kind != ValueKind::kDate) return nullptr;
    value.id = env_->IdOf(value);
    const Cell cell = CellOfValue(value);
    return cell.kind == CellKind::kUnknown ? nullptr : ConstantStep(cell);
  }

  // Returns true if the node sees only the languages and datatypes of its variables. Such a node
  // cannot end the query, so it may be evaluated even where the general evaluator would skip it.
  static bool ReadsOnlyAnnotations(const Node& node) {
    if (node.kind == ExpressionKind::kTerm) return true;
    const std::string_view name = node.function == nullptr ? "" : node.function->name;
    if (name == "LANG" || name == "DATATYPE" || name == "LANGDIR" || name == "HASLANG" ||
        name == "HASLANGDIR")
      return node.args[0]->column >= 0;
    const bool is_test = IsComparison(node.kind) || node.kind == ExpressionKind::kOr ||
                         node.kind == ExpressionKind::kAnd || node.kind == ExpressionKind::kNot ||
                         node.kind == ExpressionKind::kIn || node.kind == ExpressionKind::kNotIn ||
                         name == "LANGMATCHES";
    return is_test && std::ranges::all_of(
                          node.args, [](const auto& arg) { return ReadsOnlyAnnotations(*arg); });
  }

  RowEvaluator GeneralEvaluatorOf(const Node& node) const {
    return [expression = &expression_, &node](const Batch& batch, size_t row) {
      return expression->Evaluate(node, batch, row);
    };
  }

  // The largest parts that read only the annotation of one variable are evaluated once for each.
  StepPtr Compile(const Node& node, Place place) {
    std::vector<int> columns;
    if (!in_annotation_step_ && ReadsOnlyAnnotations(node)) AddColumns(node, &columns);
    if (columns.size() != 1) return CompileByTerm(node, place);
    ++annotation_steps_;
    ++program_->steps_;
    in_annotation_step_ = true;
    StepPtr fallback = CompileByTerm(node, place);
    in_annotation_step_ = false;
    return AnnotationStep(env_, static_cast<size_t>(columns[0]), GeneralEvaluatorOf(node),
                          std::move(fallback));
  }

  // The largest parts that read one variable are evaluated once for each of its terms.
  StepPtr CompileByTerm(const Node& node, Place place) {
    ++program_->steps_;
    std::vector<int> columns;
    if (!place.in_memo) AddColumns(node, &columns);
    if (columns.size() != 1 || TestsOnlyTheId(node)) return CompileNode(node, place);
    place.in_memo = true;
    StepPtr inner = CompileNode(node, place);
    // The general evaluator remembers its own results, and better than a memo can remember texts.
    if (inner == nullptr && (place.is_lazy || (place.is_root && !YieldsNumber(node))))
      return nullptr;
    RowEvaluator general;
    if (!place.is_lazy && !node.args.empty()) general = GeneralEvaluatorOf(node);
    ++memos_;
    ++program_->steps_;
    return MemoStep(static_cast<size_t>(columns[0]), place.reads_iris || HasCallOfStr(node),
                    std::move(inner), std::move(general), env_->context().caches());
  }

  StepPtr CompileNode(const Node& node, Place place) {
    if (node.kind == ExpressionKind::kTerm) return ConstantStep(CellOfValue(node.constant));
    if (node.kind == ExpressionKind::kVariable) {
      if (node.column < 0) return ConstantStep(ErrorCell());
      ++loads_;
      return LoadStep(env_, static_cast<size_t>(node.column), place.reads_iris,
                      &program_->term_bytes_max_);
    }
    if (TestsOnlyTheId(node)) return CompileIdTest(node);
    if (StepPtr time = CompileConstantTime(node)) return time;
    if (node.function != nullptr && node.function->name == "REGEX")
      return CompileRegex(node, place);
    const bool is_list = node.kind == ExpressionKind::kIn || node.kind == ExpressionKind::kNotIn;
    if (is_list && node.args.size() < 2) return nullptr;
    const bool skips = is_list || node.kind == ExpressionKind::kOr ||
                       node.kind == ExpressionKind::kAnd || node.kind == ExpressionKind::kFunction;
    Steps arguments;
    for (const auto& arg : node.args) {
      const Place inner{.reads_iris = node.function != nullptr && node.function->name == "STR",
                        .in_memo = place.in_memo,
                        .is_lazy = place.is_lazy || (skips && !arguments.empty())};
      if (arguments.emplace_back(Compile(*arg, inner)) == nullptr) return nullptr;
    }
    if (node.function == nullptr) return OperatorStep(node.kind, std::move(arguments));
    if (node.special == SpecialFunction::kIf) return IfStep(std::move(arguments));
    if (node.special == SpecialFunction::kCoalesce) return CoalesceStep(std::move(arguments));
    const CellKernel kernel = FindCellKernel(node.function->name, arguments.size());
    return kernel == nullptr ? nullptr : KernelStep(kernel, std::move(arguments));
  }

  static StepPtr CompileIdTest(const Node& node) {
    const auto column = static_cast<size_t>(node.args[0]->column);
    if (node.special == SpecialFunction::kBound)
      return TagStep(column, UINT32_MAX, BooleanCell(false));
    constexpr uint32_t kIris = 1u << static_cast<int>(IdTag::kIri);
    constexpr uint32_t kBlanks = 1u << static_cast<int>(IdTag::kBlank);
    constexpr uint32_t kLiterals = ~(kIris | kBlanks | 1u << static_cast<int>(IdTag::kTriple));
    if (node.special == SpecialFunction::kIsLiteral) return TagStep(column, kLiterals, ErrorCell());
    return TagStep(column, node.special == SpecialFunction::kIsIri ? kIris : kBlanks, ErrorCell());
  }

  StepPtr CompileRegex(const Node& node, Place place) {
    const auto is_text = [](const auto& arg) { return arg->constant.kind == ValueKind::kString; };
    if (!std::all_of(node.args.begin() + 1, node.args.end(), is_text)) return nullptr;
    StepPtr text = Compile(*node.args[0], {.in_memo = place.in_memo, .is_lazy = place.is_lazy});
    if (text == nullptr) return nullptr;
    return RegexStep(env_, std::move(text), node.args[1]->constant.text,
                     node.args.size() > 2 ? node.args[2]->constant.text : "");
  }

  void FindComparison(const Node& root) {
    if (!IsComparison(root.kind)) return;
    const Node &left = *root.args[0], &right = *root.args[1];
    const bool turned = left.column < 0;
    const Node &variable = turned ? right : left, &other = turned ? left : right;
    if (variable.column < 0) return;
    ColumnProgram::IdComparison comparison{root.kind, static_cast<size_t>(variable.column)};
    if (other.column >= 0) comparison.other_column = static_cast<size_t>(other.column);
    const bool equates =
        root.kind == ExpressionKind::kEqual || root.kind == ExpressionKind::kNotEqual;
    if (equates && other.kind == ExpressionKind::kTerm && other.constant.kind == ValueKind::kIri)
      comparison.iri = other.constant.id;
    if (other.column >= 0 || comparison.iri != kNoTerm ||
        comparison.range.AddComparison(root.kind, other.constant, turned))
      program_->comparison_ = std::move(comparison);
  }

  ColumnProgram* const program_;
  const BoundExpression& expression_;
  EvaluationEnvironment* const env_;
  size_t memos_ = 0, loads_ = 0, annotation_steps_ = 0;
  bool in_annotation_step_ = false;
};

std::unique_ptr<ColumnProgram> ColumnProgram::Compile(const BoundExpression& expression,
                                                      bool reads_iris) {
  std::unique_ptr<ColumnProgram> program(new ColumnProgram(expression));
  if (!ColumnCompiler(program.get()).Run(reads_iris)) program = nullptr;
  return program;
}

ColumnProgram::~ColumnProgram() { expression_.env_->context().caches()->Give(cache_bytes_); }

bool ColumnProgram::Pays() {
  if (paused_batches_ == 0) return true;
  --paused_batches_;
  return false;
}

std::span<const Cell> ColumnProgram::RunChunk(const Batch& batch, std::span<const uint32_t> rows) {
  expression_.env_->CountWork(rows.size() * steps_ * kCellWork);
  return {root_->Run(batch, rows), rows.size()};
}

void ColumnProgram::EndBatch(size_t rows, size_t unknown_rows) {
  root_->Release();
  if (rows >= kColumnRowsMin && unknown_rows > rows - rows / 4) paused_batches_ = kPausedBatches;
}

bool ColumnProgram::SelectByRange(const Batch& batch, IdComparison* comparison,
                                  std::vector<uint32_t>* rows) {
  const std::vector<TermId>& ids = batch.columns[comparison->column];
  const store::IdKernels& kernels = store::FastestIdKernels();
  const store::IdBounds bounds = kernels.bounds(ids);
  const ValueRanges::Class& all = comparison->range.Around(bounds.lowest);
  if (!all.decided || !all.Has(bounds.highest)) return false;
  const TermId first = std::max(all.first_passing, bounds.lowest);
  const TermId last = std::min(all.last_passing, bounds.highest);
  if (first > last) {
    rows->clear();
  } else if (first == bounds.lowest && last == bounds.highest) {
    return true;
  } else if (rows->size() == ids.size()) {
    rows->resize(kernels.select_range(ids, first, last, rows->data()));
  } else {
    const uint64_t width = last.value() - first.value();
    KeepRows(rows, [&](uint32_t row) { return ids[row].value() - first.value() <= width; });
  }
  return true;
}

bool ColumnProgram::SelectByIds(const Batch& batch, const IdComparison& comparison,
                                size_t other_column, std::vector<uint32_t>* rows) {
  const std::vector<TermId>&left = batch.columns[comparison.column],
        &right = batch.columns[other_column];
  const store::IdBounds a = store::FastestIdKernels().bounds(left);
  const store::IdBounds b = store::FastestIdKernels().bounds(right);
  const IdTag tag = store::TagOf(std::min(a.lowest, b.lowest));
  const bool ascend = (tag == IdTag::kInteger || tag == IdTag::kDate) &&
                      tag == store::TagOf(std::max(a.highest, b.highest));
  const ExpressionKind kind = comparison.kind;
  const bool equates = kind == ExpressionKind::kEqual || kind == ExpressionKind::kNotEqual;
  // An IRI or a blank node equals only itself, whatever the other term is.
  const bool names = equates && tag != IdTag::kSpecial && (AreNames(a) || AreNames(b));
  if (!ascend && !names) return false;
  const bool below = Compares(kind, 0, 1), equal = Compares(kind, 0, 0),
             above = Compares(kind, 1, 0);
  const std::array<bool, 3> passes = {below, equal, above};
  KeepRows(rows, [&](uint32_t row) {
    return passes[size_t{left[row] >= right[row]} + size_t{left[row] > right[row]}];
  });
  return true;
}

// An IRI equals only itself, whatever the other term is.
void ColumnProgram::SelectByIri(const Batch& batch, const IdComparison& comparison,
                                std::vector<uint32_t>* rows) {
  const TermId* const ids = batch.columns[comparison.column].data();
  const TermId iri = comparison.iri;
  const bool equal = comparison.kind == ExpressionKind::kEqual;
  KeepRows(rows, [=](uint32_t row) { return ids[row] != kNoTerm && (ids[row] == iri) == equal; });
}

void ColumnProgram::Select(const Batch& batch, std::vector<uint32_t>* rows,
                           std::vector<bool>* undecided) {
  if (comparison_ && !rows->empty()) {
    if (comparison_->iri != kNoTerm) return SelectByIri(batch, *comparison_, rows);
    const std::optional<size_t> other = comparison_->other_column;
    if (other ? SelectByIds(batch, *comparison_, *other, rows)
              : SelectByRange(batch, &*comparison_, rows))
      return;
  }
  const std::span<uint32_t> all(*rows);
  size_t kept = 0, unknown = 0;
  for (size_t first = 0; first < all.size() && expression_.env_->status().ok();
       first += kChunkRows) {
    const auto chunk = all.subspan(first, std::min(kChunkRows, all.size() - first));
    const std::span<const Cell> cells = RunChunk(batch, chunk);
    for (size_t i = 0; i < chunk.size(); ++i) {
      const uint32_t row = chunk[i];
      all[kept] = row;
      if (cells[i].kind == CellKind::kBoolean) {
        kept += static_cast<size_t>(cells[i].number);
      } else if (cells[i].kind != CellKind::kUnknown) {
        kept += static_cast<size_t>(TruthOfCell(cells[i]).number);
      } else {
        undecided->resize(batch.rows);
        (*undecided)[row] = true;
        ++kept;
        ++unknown;
      }
    }
  }
  EndBatch(all.size(), unknown);
  rows->resize(kept);
}

Status ColumnProgram::Evaluate(
    const Batch& batch, absl::FunctionRef<Status(size_t first, std::span<const Cell> cells)> take) {
  size_t unknown = 0;
  for (size_t first = 0; first < batch.rows; first += kChunkRows) {
    const size_t count = std::min(kChunkRows, batch.rows - first);
    const std::span<const Cell> cells = RunChunk(batch, std::span(kAllRows).subspan(first, count));
    QR_RETURN_IF_ERROR(expression_.env_->status());
    QR_RETURN_IF_ERROR(take(first, cells));
    // The first and the last cell are a sample of the chunk.
    if (cells.front().kind == CellKind::kUnknown && cells.back().kind == CellKind::kUnknown)
      unknown += count;
  }
  EndBatch(batch.rows, unknown);
  return OkStatus();
}

TermId ColumnProgram::IdOfComputed(const Cell& cell, TermId input) const {
  if (input == kNoTerm) return expression_.env_->IdOf(ValueOfCell(cell));
  if (const TermId* const known = expression_.ids_.Find(input)) return *known;
  return expression_.ids_.Put(input, expression_.env_->IdOf(ValueOfCell(cell)));
}

void ColumnProgram::EvaluateIds(const Batch& batch, std::vector<TermId>* ids) {
  if (const std::optional<size_t> column = expression_.column()) {
    *ids = batch.columns[*column];
    return;
  }
  ids->resize(batch.rows);
  const auto take = [&](size_t first, std::span<const Cell> cells) {
    for (size_t i = 0; i < cells.size(); ++i) {
      const Cell& cell = cells[i];
      TermId id = cell.id != kNoTerm ? cell.id : InlineIdOfCell(cell);
      if (cell.kind == CellKind::kUnknown) {
        id = expression_.EvaluateId(batch, first + i);
      } else if (id == kNoTerm && cell.kind != CellKind::kError) {
        id = IdOfComputed(cell, expression_.RememberedBy(batch, first + i));
      }
      (*ids)[first + i] = id;
    }
    return OkStatus();
  };
  Evaluate(batch, take).IgnoreError();  // The environment has the error.
}

}  // namespace quadraft::sparql
