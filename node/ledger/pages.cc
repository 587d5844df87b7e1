#include "node/ledger/pages.h"

#include <map>
#include <optional>
#include <vector>

#include "core/ledger/words.h"
#include "node/base/json_text.h"
#include "sparql/protocol/moment.h"

namespace quadraft::node {
namespace {

Json CheckpointJson(const ledger::Checkpoint& checkpoint) {
  return {{"origin", checkpoint.origin},
          {"size", checkpoint.tree.size},
          {"root", ledger::TextOf(checkpoint.tree.root)}};
}

}  // namespace

std::string LedgerJson(const LedgerView& view, const LedgerOrigins& ended, bool with_scope) {
  const LedgerRecord& record = view.record;
  Json out = {{"name", record.name}};
  out["state"] = view.dropped() ? "dropping" : view.follows() ? "following" : "starting";
  out["key"] = record.Key().public_key().Text();
  if (with_scope) {
    out["graph_prefixes"] = record.scope.prefixes;
    out["default_graph"] = record.scope.default_graph;
    out["all_graphs"] = record.scope.all_graphs;
  }
  if (view.head_quad && !view.dropped()) {
    out["tree"] = CheckpointJson({record.OriginIn(view.head.epoch), view.head.Tree()});
    out["timestamp"] = view.position().value();
    out["time"] = sparql::FormatMomentTime(view.head.time);
  }
  out["gaps"] = view.head.gaps;
  std::multimap<uint64_t, Json> by_age;
  for (const auto& [epoch, origin] : ended)
    by_age.emplace(origin.generation, CheckpointJson({record.OriginIn(origin.epoch), origin.tree}));
  out["earlier_origins"] = JsonList(by_age, [](const auto& one) { return one.second; });
  out["cosigned"] = JsonList(record.cosigned, [](const ledger::Note& note) {
    Json row = CheckpointJson(note.checkpoint);
    row["cosigner"] = note.signatures.back().key_name;
    return row;
  });
  return JsonText(out);
}

StatusOr<std::string> CosignerJson(const Cosigner& cosigner) {
  QR_ASSIGN_OR_RETURN(const std::vector<CosignedOrigin> origins, cosigner.Origins());
  Json out;
  if (const auto key = cosigner.Key()) out["key"] = key->public_key().Text();
  out["origins"] = JsonLines(origins, [](const CosignedOrigin& origin) {
    Json row = CheckpointJson(origin.last);
    row["key"] = origin.key;
    return row;
  });
  return JsonText(out);
}

}  // namespace quadraft::node
