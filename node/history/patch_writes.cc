#include "node/history/patch_writes.h"

#include <cstddef>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "core/rdf/patch.h"
#include "core/txn/write_set_builder.h"

namespace quadraft::node {

StatusOr<std::string> EncodedWritesOfPatch(std::string_view patch, const rdf::ReadLimits& limits,
                                           sparql::Vendor vendor) {
  using Kind = rdf::PatchRow::Kind;
  using Numbers = txn::WriteSetBuilder::Numbers;
  txn::WriteSetBuilder terms;
  // Each quad comes with whether it is added.
  std::vector<std::pair<Numbers, bool>> rows;
  size_t before_transaction = 0;
  rdf::ReadBudget budget(patch.size(), limits);
  rdf::PatchReader reader([&](rdf::PatchRow&& row) -> Status {
    if (row.kind == Kind::kBegin) before_transaction = rows.size();
    if (row.kind == Kind::kAbort) rows.resize(before_transaction);
    if (row.kind != Kind::kAdd && row.kind != Kind::kDelete) return OkStatus();
    const auto use = row.kind == Kind::kAdd ? sparql::GraphUse::kInsert : sparql::GraphUse::kDelete;
    QR_RETURN_IF_ERROR(sparql::TranslateGraphName(vendor, use, &row.quad.graph).status());
    rows.emplace_back(terms.AddTerms(row.quad), row.kind == Kind::kAdd);
    return budget.CountWritten(row.quad, rows.size(), terms.term_count(),
                               terms.memory_bytes() + rows.capacity() * sizeof(rows.front()));
  });
  QR_RETURN_IF_ERROR(reader.Feed(patch));
  QR_RETURN_IF_ERROR(reader.Finish());
  absl::flat_hash_map<Numbers, size_t> last_row;
  for (size_t i = 0; i < rows.size(); ++i) last_row[rows[i].first] = i;
  // A second builder leaves out the terms of aborted rows.
  txn::WriteSetBuilder writes;
  for (size_t i = 0; i < rows.size(); ++i) {
    auto [quad, added] = rows[i];
    if (last_row[quad] != i) continue;
    for (uint32_t& term : quad) term = writes.AddTermOf(terms, term);
    added ? writes.Insert(quad) : writes.Delete(quad);
  }
  return writes.Encode();
}

StatusOr<txn::WriteSet> WritesOfPatch(std::string_view patch) {
  QR_ASSIGN_OR_RETURN(const std::string encoded, EncodedWritesOfPatch(patch, {}));
  return txn::DecodeWriteSet(encoded);
}

}  // namespace quadraft::node
