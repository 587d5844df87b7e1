// Runs the steps of a plan that belong to the asking node.
#include <algorithm>
#include <set>
#include <utility>

#include "core/base/mutant.h"
#include "sparql/algebra/clone.h"
#include "sparql/algebra/walk.h"
#include "sparql/distributed/central_evaluation.h"
#include "sparql/distributed/distributed_run.h"
#include "sparql/distributed/join_keys.h"
#include "sparql/distributed/step_reads.h"
#include "sparql/fragment/summary.h"

namespace quadraft::sparql {
namespace {

// One thread encodes the rows of a unit, so the shards of a larger fragment run on their own.
constexpr double kSiteUnitRowsMax = 65'536;

// Returns true if a triple with the keys' variable may matter even if it has another value there.
// A subquery may hide the variable, and an OPTIONAL decides whether it is bound at all.
bool ReadsBeyondKeys(const Pattern& fragment) {
  int projections = 0;
  return AnyPattern(fragment, [&projections](const Pattern& part) {
    return part.kind == PatternKind::kLeftJoin ||
           (part.kind == PatternKind::kProject && ++projections > 1);
  });
}

Status CopyValues(const Pattern& values, const VarSet& columns, GatheredTerms* terms,
                  StageTable* table) {
  Batch one;
  for (const auto& row : values.value_rows) {
    one.Reset(columns.size());
    one.rows = 1;
    for (size_t column = 0; column < columns.size(); ++column) {
      const auto& term = row[std::ranges::find(values.value_variables, columns[column]) -
                             values.value_variables.begin()];
      QR_ASSIGN_OR_RETURN(one.columns[column].emplace_back(),
                          term ? terms->Intern(*term, /*assumed=*/true) : kNoTerm);
    }
    QR_RETURN_IF_ERROR(table->AddBatch(one));
  }
  return OkStatus();
}

}  // namespace

void DistributedRun::NewTable(const JoinStep& step, std::string name, std::string_view details) {
  table_ = std::make_shared<StageTable>(budget_, step.columns.size(), std::move(name),
                                        StrCat(summary_, details));
  table_->Expect(step.expected.rows);
  if (options_.limits.estimate_only) table_->Pretend(step.expected);
}

Status DistributedRun::BeginStep(const JoinStep& step) {
  summary_ = SummaryOf(*step.pattern, attempt_->plan().variables);
  rows_given_up_ = 0;
  if (step.kind == JoinStep::Kind::kFetch) return BeginFetch(step);
  if (step.kind == JoinStep::Kind::kEvaluate) return Evaluate(step);
  KeyChoice choice;
  for (const auto& [variable, source] : step.keys)
    choice.listed = std::ranges::find(step.columns, variable) - step.columns.begin();
  summary_ += TextOfKeys(step.columns, step.keys, choice, attempt_->plan().variables);
  const bool gathers = step.kind == JoinStep::Kind::kGather;
  const bool searches =
      AnyPattern(*step.pattern, [](const Pattern& part) { return part.search != nullptr; });
  NewTable(step, !gathers ? "closure" : searches ? "gathered search" : "gathered path");
  if (options_.limits.estimate_only) return OkStatus();
  if (!gathers) return closure_.emplace(task_, step).Begin();
  need_ = Need::kQuads;
  return OkStatus();
}

Status DistributedRun::BeginFetch(const JoinStep& step) {
  const ShardSource& shards = *options_.shards;
  const bool pretends = options_.limits.estimate_only;
  // A fragment that may stop early asks one shard first.
  std::span<const uint64_t> nodes;
  if (!step.enough_rows && step.expected.rows <= kSiteUnitRowsMax)
    nodes = gatherer_->link().nodes();
  const JoinKeys encoder(shards, *task_.terms, budget_, nodes);
  KeySources keys;
  for (const auto& [variable, source] : step.keys) {
    QR_ASSIGN_OR_RETURN(const bool exact,
                        source.by_value ? encoder.EqualOnlyThemselves(source) : true);
    if (exact) keys[variable] = source;
  }
  const bool by_node = !nodes.empty() && std::ranges::count(nodes, 0) == 0;
  const Stage stage = LocatedStageOf(shards, *step.pattern);
  const KeyChoice choice =
      ChooseKeysToSend(step.columns, stage.center, step.rows_without_keys, keys,
                       by_node ? std::set(nodes.begin(), nodes.end()).size() : shards.shard_count(),
                       options_.limits.fast_paths.eager);
  has_keys_ = choice.listed || !choice.filtered.empty();
  NewTable(step, "fragment",
           stage.subjects && stage.subjects->empty()
               ? ", sent to no shard"
               : TextOfKeys(step.columns, keys, choice, attempt_->plan().variables));
  if (pretends) return OkStatus();
  Fragment fragment{.variables = attempt_->plan().variables,
                    .dataset = task_.query.dataset,
                    .grants = options_.grants,
                    .pattern = ClonePattern(*step.pattern),
                    .columns = step.columns,
                    .now = options_.limits.now};
  QR_ASSIGN_OR_RETURN(const FragmentTargets targets,
                      encoder.AttachTo(stage, step.columns, keys, choice, &fragment));
  reads_ = {};
  if (RecordsReads(options_)) {
    reads_.subjects = stage.subjects;
    if (const std::optional<size_t> column = fragment.key_column;
        column && (step.columns[*column] == stage.center || !ReadsBeyondKeys(*step.pattern)))
      reads_.keys = *keys.find(step.columns[*column]);
  }
  exchange_.emplace(options_, budget_, fragment, targets, step.enough_rows.has_value(), nodes);
  return OkStatus();
}

Status DistributedRun::TakeUnits() {
  Exchange& exchange = exchange_.value();
  const JoinStep* const step = table_ == nullptr ? nullptr : &attempt_->next_step();
  // Estimates do not count as the rows and units of fragments.
  GatherCounts uncounted;
  QR_RETURN_IF_ERROR(
      exchange.TakeReplies(std::exchange(messages_, {}), step == nullptr ? &uncounted : &counts_));
  bool enough = false;
  while (!enough) {
    const std::optional<Exchange::Unit> unit = exchange.TakeUnit();
    if (!unit) break;
    if (step == nullptr || closure_) {
      QR_RETURN_IF_ERROR(closure_ ? closure_->AddUnit(*unit) : estimates_.value().Add(*unit));
      continue;
    }
    QR_RETURN_IF_ERROR(table_->AddUnit(*unit, task_.terms));
    // Different shards may have sent equal rows.
    const uint64_t rows = step->distinct_rows ? unit->rows : table_->rows();
    enough = rows >= step->enough_rows.value_or(kAllRows);
  }
  if (enough || exchange.ended()) {
    if (step == nullptr) estimates_.value().Finish();
    if (closure_) ++counts_.rounds;
    exchange_.reset();
  } else if (step != nullptr) {
    const auto rows = static_cast<double>(table_->rows() + exchange.SpooledRows());
    if (rows <= step->rows_max) return OkStatus();
    rows_given_up_ = rows;
    exchange_.reset();
  }
  return OkStatus();
}

// The table replaces the pattern, since a second evaluation might choose other rows.
Status DistributedRun::Evaluate(const JoinStep& step) {
  const Pattern& input = *step.pattern->children[0];
  const bool copies = step.pattern->kind == PatternKind::kProject &&
                      input.kind == PatternKind::kValues && !options_.limits.estimate_only;
  NewTable(step, "subquery rows");
  if (copies) return CopyValues(input, step.columns, task_.terms, table_.get());
  CentralEvaluation evaluation(*options_.shards, *budget_, task_.terms);
  if (explains_) evaluation.Measure();
  QR_RETURN_IF_ERROR(evaluation.Open(*step.pattern, attempt_->plan().variables, step.columns));
  lines_.push_back(
      {.name = "subquery", .details = summary_, .estimated = options_.limits.estimate_only});
  return evaluation.FillTable(table_.get(), &lines_.back());
}

// The gatherer fetches the quads that a run misses, and the edges behind them (gather/frontier.h).
Status DistributedRun::Gather(const GatherRun& run) {
  const JoinStep& step = attempt_->next_step();
  OwnedPattern pattern = ClonePattern(*step.pattern);
  for (const auto& [variable, source] : step.keys) {
    QR_ASSIGN_OR_RETURN(std::vector<rdf::Term> keys,
                        JoinKeys(*options_.shards, *task_.terms, budget_).TermsOf(source));
    JoinWithKeys(variable, std::move(keys), &pattern);
  }
  CentralEvaluation evaluation(*options_.shards, *budget_, task_.terms);
  QR_RETURN_IF_ERROR(evaluation.OpenIn(run, *pattern, attempt_->plan().variables,
                                       task_.query.dataset, step.columns));
  ReportedOperator unused;
  return evaluation.FillTable(table_.get(), &unused);
}

Status DistributedRun::EndStep(const JoinStep& step) {
  if (closure_) {
    table_->AddDetails(StrCat(", rounds ", closure_->rounds()));
    QR_RETURN_IF_ERROR(closure_->Finish(table_.get()));
    closure_.reset();
  }
  QR_RETURN_IF_ERROR(table_->Finish());
  if (step.kind == JoinStep::Kind::kFetch &&
      (table_->rows() > 0 ||
       !(QR_MUTANT("empty-scan-not-locked") || QR_MUTANT("empty-scan-not-recorded"))))
    QR_RETURN_IF_ERROR(RecordReads(task_, *step.pattern, reads_));
  if (step.position) QR_RETURN_IF_ERROR(NumberValues(step));
  StepResult result{.rows = table_->ExpectedRows(), .table = std::exchange(table_, nullptr)};
  if (rows_given_up_ > 0) {
    result.table->AddDetails(", given up: the sites join so many rows faster");
    lines_.push_back(result.table->Report());
    result = {.rows = rows_given_up_};
  }
  // Only a projection of a star has the rows of that star.
  if (step.kind == JoinStep::Kind::kFetch && step.pattern->kind == PatternKind::kProject &&
      !has_keys_ && !options_.limits.estimate_only)
    estimates_.value().Observe(*step.pattern->children[0], result.rows);
  attempt_->AddResult(std::move(result));
  return OkStatus();
}

// Replaces the table by its first different values, each with its negated position.
Status DistributedRun::NumberValues(const JoinStep& step) {
  lines_.push_back(table_->Report());
  auto numbered = std::make_shared<StageTable>(budget_, 2, "first subjects", summary_);
  if (options_.limits.estimate_only) numbered->Pretend(step.expected);
  Numbering<TermId> seen;
  Batch batch, added;
  for (size_t number = 0; number < table_->batch_count(); ++number) {
    QR_RETURN_IF_ERROR(table_->ReadBatch(number, &batch));
    added.Reset(2);
    for (const TermId id : batch.columns[0]) {
      if (seen.size() == step.enough_rows || !seen.Add(id).second) continue;
      added.columns[0].push_back(id);
      added.columns[1].push_back(
          store::MakeTermId(store::IdTag::kInteger, store::kInlineBias - seen.size()));
      ++added.rows;
    }
    QR_RETURN_IF_ERROR(numbered->AddBatch(added));
  }
  table_ = std::move(numbered);
  return table_->Finish();
}

}  // namespace quadraft::sparql
