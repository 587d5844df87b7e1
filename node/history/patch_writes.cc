#include "node/history/patch_writes.h"

#include <algorithm>
#include <cstddef>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "core/rdf/patch.h"

namespace quadraft::node {

StatusOr<txn::WriteSet> WritesOfPatch(std::string_view patch) {
  using Kind = rdf::PatchRow::Kind;
  // Each quad comes with whether it is added.
  std::vector<std::pair<rdf::Quad, bool>> rows;
  size_t before_transaction = 0;
  rdf::PatchReader reader([&](rdf::PatchRow&& row) {
    if (row.kind == Kind::kBegin) before_transaction = rows.size();
    if (row.kind == Kind::kAbort) rows.resize(before_transaction);
    if (row.kind == Kind::kAdd || row.kind == Kind::kDelete)
      rows.emplace_back(std::move(row.quad), row.kind == Kind::kAdd);
    return OkStatus();
  });
  QR_RETURN_IF_ERROR(reader.Feed(patch));
  QR_RETURN_IF_ERROR(reader.Finish());
  txn::WriteSet writes;
  absl::flat_hash_set<Hash128> decided;
  for (auto row = rows.rbegin(); row != rows.rend(); ++row) {
    if (decided.insert(rdf::QuadFingerprint(row->first)).second)
      (row->second ? writes.inserts : writes.deletes).push_back(std::move(row->first));
  }
  std::ranges::reverse(writes.deletes);
  std::ranges::reverse(writes.inserts);
  return writes;
}

}  // namespace quadraft::node
