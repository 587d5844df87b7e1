#include "node/privacy/pages.h"

#include <algorithm>
#include <cstdint>

#include "absl/strings/strip.h"
#include "node/base/json_text.h"
#include "sparql/protocol/moment.h"
#include "sparql/protocol/shape_refusal.h"

namespace quadraft::node {
namespace {

std::string ErasureTimeText(uint64_t unix_ms) {
  // This is the end of the year 9999.
  constexpr uint64_t kUnixMsMax = 253'402'300'799'000;
  return sparql::FormatMomentTime({static_cast<int64_t>(std::min(unix_ms, kUnixMsMax)) * 1000});
}

Json ErasureJson(const privacy::Erasure& erasure, const ErasureProgress& progress) {
  Json out = {{"number", erasure.number}, {"kind", privacy::NameOf(erasure.kind)}};
  if (!erasure.only_in.empty()) out["from_peer"] = true;
  if (erasure.dataset) out["dataset"] = erasure.dataset->name;
  out["hash"] = erasure.terms.front().ToHex();
  out["time"] = ErasureTimeText(erasure.unix_ms);
  out["quads"] = erasure.quads;
  out["done"] = progress.done();
  out["nodes_done"] = progress.nodes_done;
  out["unconfirmed"] = JsonList(progress.unconfirmed, &PlaceReport::name);
  out["holding"] = JsonList(progress.holding, &PlaceReport::name);
  return out;
}

// These count the erasures that a place has not confirmed, and those whose text it holds.
struct PlaceDebts {
  uint64_t unconfirmed = 0, holds = 0;
};

Json PlaceJson(const PlaceReport& place, const PlaceDebts& debts, bool foreign) {
  Json out = {{"name", place.name},
              {"foreign", foreign},
              {"unconfirmed", debts.unconfirmed},
              {"holds", debts.holds}};
  if (place.oldest_backup != 0) out["oldest_backup"] = place.oldest_backup;
  if (place.oldest_unix_ms != 0) out["oldest_time"] = ErasureTimeText(place.oldest_unix_ms);
  return out;
}

Json UnconfirmedSiteJson(const UnconfirmedSite& site) {
  Json out = {{"graph", site.graph}};
  if (!site.url.empty()) out["url"] = site.url;
  if (!site.site.empty()) out["site"] = site.site;
  out["unconfirmed"] = site.erasures;
  if (!site.dataset.empty()) out["dataset"] = site.dataset;
  return out;
}

Json JsonOfExpiryRule(const ExpiryRule& rule) {
  return {{"graph", rule.graph},
          {"expires", sparql::FormatMomentTime(rule.due)},
          {"erase", rule.erase}};
}

}  // namespace

std::string ErasuresJson(const StoredErasures& stored, const std::vector<PlaceReport>& places,
                         const std::string& cluster, const std::vector<UnconfirmedSite>& sites) {
  const ErasureJudge judge(stored, places, cluster);
  std::vector<PlaceDebts> debts(places.size());
  const auto debts_of = [&](const PlaceReport* place) -> PlaceDebts& {
    return debts[static_cast<size_t>(place - places.data())];
  };
  uint64_t unfinished = 0, on_nodes = 0;
  Json listed = Json::array();
  for (size_t i = 0; i < stored.list.size(); ++i) {
    const ErasureProgress progress = judge.ProgressOf(stored.list[i]);
    for (const PlaceReport* const place : progress.unconfirmed) ++debts_of(place).unconfirmed;
    for (const PlaceReport* const place : progress.holding) ++debts_of(place).holds;
    if (!progress.nodes_done) ++on_nodes;
    const bool among_oldest = !progress.done() && ++unfinished <= kListedErasuresMax;
    if (among_oldest || i + kListedErasuresMax >= stored.list.size())
      listed.push_back(ErasureJson(stored.list[i], progress));
  }
  const uint64_t count = stored.list.size();
  Json out = {{"count", count},
              {"lost", stored.last_number() - std::min(count, stored.last_number())},
              {"unfinished", unfinished},
              {"on_nodes", on_nodes},
              {"erasures", listed}};
  out["places"] = JsonList(places, [&](const PlaceReport& place) {
    return PlaceJson(place, debts_of(&place), place.cluster != cluster);
  });
  if (!sites.empty()) out["sites"] = JsonList(sites, UnconfirmedSiteJson);
  return JsonText(out);
}

std::string EraseOutcomeJson(const EraseOutcome& outcome) {
  Json out;
  if (outcome.entry.number != 0) {
    out["number"] = outcome.entry.number;
    out["hash"] = outcome.entry.terms.front().ToHex();
    out["log_index"] = outcome.committed.value();
  }
  out["quads"] = outcome.quads;
  if (outcome.in_graph != 0) out["in_graph"] = outcome.in_graph;
  out["blank_nodes"] = outcome.blank_nodes;
  out["sagas"] = outcome.sagas;
  if (!outcome.prefixes.empty()) out["prefixes"] = outcome.prefixes;
  if (!outcome.losses.empty()) out["losses"] = outcome.losses;
  for (const auto& [dataset, refusal] : outcome.violations) {
    out["violations"].push_back(
        {{"dataset", dataset},
         {"message", Std(absl::StripPrefix(refusal.message(), "nothing was done: "))},
         {"report", sparql::ReportOfRefusal(refusal)}});
  }
  return JsonText(out);
}

std::string ExpiryRuleJson(const ExpiryRule& rule) { return JsonText(JsonOfExpiryRule(rule)); }

std::string ExpiryRulesJson(const std::vector<ExpiryRule>& rules) {
  return JsonText({{"rules", JsonList(rules, JsonOfExpiryRule)}});
}

}  // namespace quadraft::node
