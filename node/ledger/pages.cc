#include "node/ledger/pages.h"

#include <map>
#include <optional>
#include <vector>

#include "core/ledger/words.h"
#include "node/base/json.h"
#include "sparql/protocol/moment.h"

namespace quadraft::node {
namespace {

JsonObject CheckpointJson(const ledger::Checkpoint& checkpoint) {
  JsonObject out;
  out.Add("origin", checkpoint.origin);
  out.Add("size", checkpoint.tree.size);
  out.Add("root", ledger::TextOf(checkpoint.tree.root));
  return out;
}

std::string OriginsJson(const LedgerRecord& record, const LedgerOrigins& ended) {
  std::multimap<uint64_t, const LedgerOrigin*> by_age;
  for (const auto& [epoch, origin] : ended) by_age.emplace(origin.generation, &origin);
  std::vector<std::string> rows;
  for (const auto& [generation, origin] : by_age)
    rows.push_back(CheckpointJson({record.OriginIn(origin->epoch), origin->tree}).Text());
  return JsonRows(rows, ", ");
}

}  // namespace

std::string LedgerJson(const LedgerView& view, const LedgerOrigins& ended, bool with_scope) {
  const LedgerRecord& record = view.record;
  JsonObject out;
  out.Add("name", record.name);
  out.Add("state", view.dropped() ? "dropping" : view.follows() ? "following" : "starting");
  out.Add("key", record.Key().public_key().Text());
  if (with_scope) {
    out.AddRaw("graph_prefixes", JsonStrings(record.scope.prefixes));
    out.AddRaw("default_graph", StrCat(record.scope.default_graph));
    out.AddRaw("all_graphs", StrCat(record.scope.all_graphs));
  }
  if (view.head_quad && !view.dropped()) {
    out.AddRaw("tree", CheckpointJson({record.OriginIn(view.head.epoch), view.head.Tree()}).Text());
    out.Add("timestamp", view.position().value());
    out.Add("time", sparql::FormatMomentTime(view.head.time));
  }
  out.Add("gaps", view.head.gaps);
  out.AddRaw("earlier_origins", OriginsJson(record, ended));
  std::vector<std::string> cosigned;
  for (const ledger::Note& note : record.cosigned) {
    JsonObject row = CheckpointJson(note.checkpoint);
    row.Add("cosigner", note.signatures.back().key_name);
    cosigned.push_back(row.Text());
  }
  out.AddRaw("cosigned", JsonRows(cosigned, ", "));
  return out.Text();
}

StatusOr<std::string> CosignerJson(const Cosigner& cosigner) {
  QR_ASSIGN_OR_RETURN(const std::vector<CosignedOrigin> origins, cosigner.Origins());
  std::vector<std::string> rows;
  for (const CosignedOrigin& origin : origins) {
    JsonObject row = CheckpointJson(origin.last);
    row.Add("key", origin.key);
    rows.push_back(row.Text());
  }
  JsonObject out;
  if (const std::optional<ledger::PrivateKey> key = cosigner.Key())
    out.Add("key", key->public_key().Text());
  out.AddRaw("origins", JsonRows(rows));
  return out.Text();
}

}  // namespace quadraft::node
