#include "node/privacy/pages.h"

#include <algorithm>
#include <cstdint>

#include "absl/strings/strip.h"
#include "node/base/json.h"
#include "node/saga/json_value.h"
#include "sparql/protocol/moment.h"
#include "sparql/protocol/shape_refusal.h"

namespace quadraft::node {
namespace {

std::string ErasureTimeText(uint64_t unix_ms) {
  // This is the end of the year 9999.
  constexpr uint64_t kUnixMsMax = 253'402'300'799'000;
  return sparql::FormatMomentTime({static_cast<int64_t>(std::min(unix_ms, kUnixMsMax)) * 1000});
}

std::string PlaceNamesJson(const std::vector<const PlaceReport*>& places) {
  std::vector<std::string> names;
  names.reserve(places.size());
  for (const PlaceReport* const place : places) names.push_back(saga::JsonString(place->name));
  return saga::JsonArray(names);
}

std::string ErasureJson(const privacy::Erasure& erasure, const ErasureProgress& progress) {
  JsonObject out;
  out.Add("number", erasure.number);
  out.Add("kind", privacy::NameOf(erasure.kind));
  if (!erasure.only_in.empty()) out.AddRaw("from_peer", "true");
  if (erasure.dataset) out.Add("dataset", erasure.dataset->name);
  out.Add("hash", erasure.terms.front().ToHex());
  out.Add("time", ErasureTimeText(erasure.unix_ms));
  out.Add("quads", erasure.quads);
  out.AddRaw("done", StrCat(progress.done()));
  out.AddRaw("nodes_done", StrCat(progress.nodes_done));
  out.AddRaw("unconfirmed", PlaceNamesJson(progress.unconfirmed));
  out.AddRaw("holding", PlaceNamesJson(progress.holding));
  return out.Text();
}

// These count the erasures that a place has not confirmed, and those whose text it holds.
struct PlaceDebts {
  uint64_t unconfirmed = 0, holds = 0;
};

std::string PlaceJson(const PlaceReport& place, const PlaceDebts& debts, bool foreign) {
  JsonObject out;
  out.Add("name", place.name);
  out.AddRaw("foreign", StrCat(foreign));
  out.Add("unconfirmed", debts.unconfirmed);
  out.Add("holds", debts.holds);
  if (place.oldest_backup != 0) out.Add("oldest_backup", place.oldest_backup);
  if (place.oldest_unix_ms != 0) out.Add("oldest_time", ErasureTimeText(place.oldest_unix_ms));
  return out.Text();
}

std::string UnconfirmedSitesJson(const std::vector<UnconfirmedSite>& sites) {
  std::vector<std::string> rows;
  for (const UnconfirmedSite& site : sites) {
    JsonObject out;
    out.Add("graph", site.graph);
    if (!site.url.empty()) out.Add("url", site.url);
    if (!site.site.empty()) out.Add("site", site.site);
    out.Add("unconfirmed", site.erasures);
    rows.push_back(out.Text());
  }
  return saga::JsonArray(rows);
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
  std::vector<std::string> listed;
  for (size_t i = 0; i < stored.list.size(); ++i) {
    const ErasureProgress progress = judge.ProgressOf(stored.list[i]);
    for (const PlaceReport* const place : progress.unconfirmed) ++debts_of(place).unconfirmed;
    for (const PlaceReport* const place : progress.holding) ++debts_of(place).holds;
    if (!progress.nodes_done) ++on_nodes;
    const bool among_oldest = !progress.done() && ++unfinished <= kListedErasuresMax;
    if (among_oldest || i + kListedErasuresMax >= stored.list.size())
      listed.push_back(ErasureJson(stored.list[i], progress));
  }
  std::vector<std::string> rows;
  rows.reserve(places.size());
  for (const PlaceReport& place : places)
    rows.push_back(PlaceJson(place, debts_of(&place), place.cluster != cluster));
  JsonObject out;
  out.Add("count", uint64_t{stored.list.size()});
  out.Add("lost",
          stored.last_number() - std::min<uint64_t>(stored.list.size(), stored.last_number()));
  out.Add("unfinished", unfinished);
  out.Add("on_nodes", on_nodes);
  out.AddRaw("erasures", saga::JsonArray(listed));
  out.AddRaw("places", saga::JsonArray(rows));
  if (!sites.empty()) out.AddRaw("sites", UnconfirmedSitesJson(sites));
  return out.Text();
}

std::string EraseOutcomeJson(const EraseOutcome& outcome) {
  JsonObject out;
  if (outcome.entry.number != 0) {
    out.Add("number", outcome.entry.number);
    out.Add("hash", outcome.entry.terms.front().ToHex());
    out.Add("log_index", outcome.committed.value());
  }
  out.Add("quads", outcome.quads);
  out.Add("blank_nodes", outcome.blank_nodes);
  out.Add("sagas", outcome.sagas);
  std::string rows;
  for (const auto& [dataset, refusal] : outcome.violations) {
    JsonObject row;
    row.Add("dataset", dataset);
    row.Add("message", Std(absl::StripPrefix(refusal.message(), "nothing was done: ")));
    row.Add("report", sparql::ReportOfRefusal(refusal));
    StrAppend(&rows, rows.empty() ? "" : ", ", row.Text());
  }
  if (!rows.empty()) out.AddRaw("violations", StrCat("[", rows, "]"));
  return out.Text();
}

std::string ExpiryRuleJson(const ExpiryRule& rule) {
  JsonObject out;
  out.Add("graph", rule.graph);
  out.Add("expires", sparql::FormatMomentTime(rule.due));
  out.AddRaw("erase", StrCat(rule.erase));
  return out.Text();
}

std::string ExpiryRulesJson(const std::vector<ExpiryRule>& rules) {
  std::vector<std::string> rows;
  rows.reserve(rules.size());
  for (const ExpiryRule& rule : rules) rows.push_back(ExpiryRuleJson(rule));
  JsonObject out;
  out.AddRaw("rules", saga::JsonArray(rows));
  return out.Text();
}

}  // namespace quadraft::node
