#include "sparql/update/size_forecast.h"

#include <algorithm>
#include <array>
#include <optional>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "core/base/hash.h"
#include "sparql/algebra/graph_sets.h"
#include "sparql/update/templates.h"
#include "store/read/gathered_ids.h"

namespace quadraft::sparql {
namespace {

// An operation is counted once it has this part of the quads that fit.
constexpr size_t kForecastPart = 16, kForecastRowsMin = 1024;
// An update that fits loses at most this much time.
constexpr Duration kForecastTimeMax = seconds(2);

// A position of a template has either a column of the solutions or the id of a constant.
struct CountedPosition {
  std::optional<size_t> column;
  TermId id;
};
using CountedTemplate = std::array<CountedPosition, 4>;

// Returns nothing for a template whose quads are hard to count.
std::optional<CountedTemplate> CountedTemplateOf(const QuadTemplate& quad,
                                                 const std::vector<Var>& columns,
                                                 ExecContext& context) {
  const VarOrTerm* const parts[] = {&quad.subject, &quad.predicate, &quad.object, &quad.graph};
  CountedTemplate counted;
  for (size_t i = 0; i < counted.size(); ++i) {
    if (const Var* const variable = std::get_if<Var>(parts[i])) {
      counted[i].column =
          static_cast<size_t>(std::ranges::find(columns, *variable) - columns.begin());
      continue;
    }
    const auto& term = std::get<rdf::Term>(*parts[i]);
    const bool fits = i == static_cast<size_t>(store::Position::kObject) || term.is_iri() ||
                      term.is_default_graph();
    counted[i].id = context.IdOf(term).value_or(store::kNoTerm);
    if (!fits || IsEveryGraph(term) || counted[i].id == store::kNoTerm) return std::nullopt;
  }
  return counted;
}

// Returns the hash of the quad, or nothing if the template might leave it out.
std::optional<uint64_t> HashOfInstance(const CountedTemplate& counted, const Batch& batch,
                                       size_t row) {
  std::array<TermId, 4> ids;
  for (size_t i = 0; i < ids.size(); ++i) {
    const std::optional<size_t> column = counted[i].column;
    ids[i] = column ? batch.columns[*column][row] : counted[i].id;
    if (!column) continue;
    const auto position = static_cast<store::Position>(i);
    const store::IdTag tag = store::TagOf(ids[i]);
    const bool fits = position == store::Position::kObject || tag == store::IdTag::kIri ||
                      (position == store::Position::kSubject && tag == store::IdTag::kBlank);
    if (!fits || ids[i] == store::kNoTerm || store::IsUnconfirmedId(ids[i])) return std::nullopt;
  }
  return Fingerprint64({reinterpret_cast<const char*>(ids.data()), sizeof(ids)});
}

}  // namespace

// Counting over remote shards would fetch their quads.
bool SizeForecast::IsDueAfter(size_t rows) {
  rows_ += rows;
  if (rows_ < kForecastRowsMin) return false;
  const size_t due = std::max(writes_.quads_max() / kForecastPart, kForecastRowsMin);
  return rows_ >= due && rows_ - rows < due && !view_.is_gathered();
}

// The evaluation itself reports any error.
Status SizeForecast::CheckSolutions(const UpdateOperation& operation, Open open,
                                    QueryLimits limits) const {
  limits.progress = nullptr;
  if (limits.clock != nullptr)
    limits.deadline = std::min(limits.deadline, limits.clock->Now() + kForecastTimeMax);
  const StatusOr<std::unique_ptr<Solutions>> solutions = open(limits);
  if (!solutions.ok()) return OkStatus();
  ExecContext& context = (*solutions)->context();
  const std::vector<Var> columns = VariablesOf(operation.deletes, operation.inserts);
  std::vector<CountedTemplate> templates;
  for (const auto* quads : {&operation.deletes, &operation.inserts}) {
    for (const QuadTemplate& quad : *quads) {
      if (const auto counted = CountedTemplateOf(quad, columns, context))
        templates.push_back(*counted);
    }
  }
  const size_t quads_max = writes_.quads_max();
  // The set is never iterated.
  absl::flat_hash_set<uint64_t> hashes;
  for (Batch batch; (*solutions)->Next(&batch).value_or(0) > 0;) {
    for (const CountedTemplate& counted : templates) {
      for (size_t row = 0; row < batch.rows; ++row) {
        if (const auto hash = HashOfInstance(counted, batch, row)) hashes.insert(*hash);
      }
      if (hashes.size() > quads_max) return writes_.TooLarge();
      if (!context.CountWork(batch.rows).ok()) return OkStatus();
    }
  }
  return OkStatus();
}

Status SizeForecast::CheckScan(const store::ScanSpec& spec) const {
  const auto scan = view_.Scan(spec);
  store::ColumnBatch batch;
  for (size_t quads = 0; quads <= writes_.quads_max();) {
    const size_t rows = scan->Next(&batch).value_or(0);
    if (rows == 0) return OkStatus();
    quads += rows;
  }
  return writes_.TooLarge();
}

}  // namespace quadraft::sparql
