// Evaluates the pattern of LATERAL for many calls in each query. A hidden column tells to which
// call a row belongs.
//
// If the calls cannot disturb each other, one copy of the pattern is bound to a table of their
// parameters. Otherwise the query is a UNION with one copy for each call.
#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "sparql/algebra/clone.h"
#include "sparql/algebra/pre_binding.h"
#include "sparql/algebra/walk.h"
#include "sparql/exec/extension_tasks.h"
#include "sparql/planner/variables.h"
#include "store/read/term_id.h"

namespace quadraft::sparql {
namespace {

// One query serves so many calls with a table, or with copies. Planning a copy takes about as long
// as joining a few hundred rows.
constexpr size_t kCallsPerTableMax = 16'384, kCallsPerUnionMax = 32;

class LateralTask : public ProcedureTask {
 public:
  LateralTask(const ProcedureCall& call, ProcedureHost* host)
      : call_(call), host_(host), charge_(&host->context()) {}

  StatusOr<std::vector<Query>> Step(const std::vector<RowsPtr>& answers) override {
    for (const RowsPtr& rows : answers) QR_RETURN_IF_ERROR(Emit(*rows));
    std::vector<Query> queries;
    if (end_ == host_->call_count()) return queries;
    QR_ASSIGN_OR_RETURN(Query plain, host_->PlainPatternOf(0));
    const bool uses_tables = PrepareForTables(plain.pattern->children.data());
    begin_ = end_;
    end_ = std::min(host_->call_count(),
                    begin_ + (uses_tables ? kCallsPerTableMax : kCallsPerUnionMax));
    seen_.assign(end_ - begin_, 0);
    QR_ASSIGN_OR_RETURN(const std::vector<Pattern> tables,
                        Parameters(plain.projection.back(), uses_tables));
    if (uses_tables) {
      for (const Pattern& table : tables) {
        queries.push_back(CloneQuery(plain));
        PreBind(table, queries.back().pattern->children.data());
      }
      return queries;
    }
    auto copies = std::make_unique<Pattern>(Pattern{.kind = PatternKind::kUnion});
    for (const Pattern& table : tables)
      PreBind(table, &copies->children.emplace_back(ClonePattern(*plain.pattern->children[0])));
    plain.pattern->children[0] = std::move(tables.size() == 1 ? copies->children[0] : copies);
    queries.push_back(std::move(plain));
    return queries;
  }

 private:
  // Returns true if a table can serve the pattern. If its outermost LIMIT is all that prevents
  // this, Emit takes that over. A few calls keep it, so that each reads only its first rows.
  bool PrepareForTables(std::unique_ptr<Pattern>* pattern) {
    const VarSet parameters = MakeSet(call_.parameters);
    const auto mixes_calls = [&parameters](const Pattern& part) {
      if (SeesAllRows(part))
        return !IsDeterministic(part) || !Intersection(Mentioned(part), parameters).empty();
      // A right operand may be evaluated once for the whole table, and so share its random values.
      return part.kind != PatternKind::kUnion && part.children.size() > 1 &&
             !IsDeterministic(*part.children[1]);
    };
    if (!AnyPattern(**pattern, mixes_calls)) return true;
    if ((*pattern)->kind != PatternKind::kSlice || host_->call_count() <= kCallsPerUnionMax ||
        AnyPattern(*(*pattern)->children[0], mixes_calls))
      return false;
    offset_ = (*pattern)->offset;
    limit_ = (*pattern)->limit;
    *pattern = std::unique_ptr<Pattern>(std::move((*pattern)->children[0]));
    return true;
  }

  // Returns VALUES with the parameters and the numbers of the present calls. Calls that bind the
  // same parameters share one if `shared` is set.
  StatusOr<std::vector<Pattern>> Parameters(Var number, bool shared) {
    std::vector<Pattern> tables;
    std::map<std::vector<Var>, size_t> table_of;
    QR_RETURN_IF_ERROR(charge_.Set(0));
    for (size_t call = begin_; call < end_; ++call) {
      QR_ASSIGN_OR_RETURN(Pattern values, host_->ParametersOf(call));
      values.value_variables.push_back(number);
      auto& row = values.value_rows.front();
      row.emplace_back(rdf::Term::Literal(StrCat(call - begin_), rdf::kXsdInteger));
      for (const auto& term : row) QR_RETURN_IF_ERROR(charge_.Add(BytesInValues(*term)));
      const auto [found, is_new] = table_of.try_emplace(values.value_variables, tables.size());
      if (is_new || !shared) {
        tables.push_back(std::move(values));
      } else {
        tables[found->second].value_rows.push_back(std::move(row));
      }
    }
    return tables;
  }

  Status Emit(const ChargedRows& rows) {
    std::vector<TermId> result(rows.width() - 1);
    for (size_t row = 0; row < rows.size(); ++row) {
      const size_t number = store::IdValueOf(rows.column(result.size())[row]) - store::kInlineBias;
      const uint64_t rank = seen_.at(number)++;
      if (rank < offset_ || (limit_ && rank - offset_ >= *limit_)) continue;
      for (size_t i = 0; i < result.size(); ++i) result[i] = rows.column(i)[row];
      QR_RETURN_IF_ERROR(host_->Emit(begin_ + number, result));
    }
    return OkStatus();
  }

  const ProcedureCall& call_;
  ProcedureHost* const host_;
  MemoryCharge charge_;
  // The last queries serve the calls from `begin_` up to `end_`.
  size_t begin_ = 0, end_ = 0;
  // For each of these calls, this is the number of its rows so far.
  std::vector<uint64_t> seen_;
  uint64_t offset_ = 0;
  std::optional<uint64_t> limit_;
};

}  // namespace

std::unique_ptr<ProcedureTask> StartLateral(const ProcedureCall& call, ProcedureHost* host) {
  return std::make_unique<LateralTask>(call, host);
}

}  // namespace quadraft::sparql
