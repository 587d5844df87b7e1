#include "node/merge/pages.h"

#include <algorithm>
#include <chrono>
#include <cmath>

#include "core/auth/grants.h"
#include "core/rdf/portable_labels.h"
#include "core/rdf/syntax.h"
#include "node/base/json_text.h"

namespace quadraft::node::merging {
namespace {

constexpr int64_t kMicrosPerSecond = 1'000'000;

Json SecondsJson(double seconds) {
  const auto ms = static_cast<uint64_t>(std::llround(seconds * 1000));
  return RawJson(StrCat(ms / 1000, ".", ms / 100 % 10, ms / 10 % 10, ms % 10));
}

double SecondsSince(int64_t unix_us, WallTime now) {
  return static_cast<double>(std::max<int64_t>(now.unix_us - unix_us, 0)) / kMicrosPerSecond;
}

void AddMeeting(const proto::MergeMeeting& meeting, bool pull_only, WallTime now, Json& to) {
  if (meeting.site() != 0) to["site"] = merge::HexOf(meeting.site());
  if (!meeting.user().empty()) to["user"] = meeting.user();
  if (meeting.pulled_us() != 0)
    to["pulled_seconds_ago"] = SecondsJson(SecondsSince(meeting.pulled_us(), now));
  if (meeting.pushed_us() != 0)
    to["pushed_seconds_ago"] = SecondsJson(SecondsSince(meeting.pushed_us(), now));
  if (const std::optional<double> lag = LagOf(meeting, pull_only, now))
    to["lag_seconds"] = SecondsJson(*lag);
  if (!meeting.error().empty()) to["error"] = meeting.error();
}

Json PeersJson(const GraphFacts& facts, WallTime now) {
  Json rows = Json::array();
  for (const proto::MergePeer& peer : facts.graph->record.peers()) {
    Json& row = rows.emplace_back();
    row["url"] = peer.url();
    row["every_seconds"] = SecondsJson(static_cast<double>(peer.every_ms()) / 1000);
    row["pull_only"] = peer.pull_only();
    const auto met = std::ranges::find_if(facts.meetings,
                                          [&](const auto& one) { return one.url() == peer.url(); });
    if (met != facts.meetings.end()) AddMeeting(*met, peer.pull_only(), now, row);
  }
  return rows;
}

Json VisitorsJson(const GraphFacts& facts, WallTime now) {
  Json rows = Json::array();
  for (proto::MergeMeeting meeting : facts.meetings) {
    if (!meeting.url().empty() || meeting.site() == 0) continue;
    Json& row = rows.emplace_back();
    if (meeting.pulled_us() == 0) meeting.set_pulled_us(meeting.pushed_us());
    AddMeeting(meeting, /*pull_only=*/meeting.pushed_us() == 0, now, row);
  }
  return rows;
}

std::string TextOfTerm(rdf::Term term) {
  rdf::MakeLabelsPortable(&term);
  std::string text;
  rdf::AppendNTerm(&text, term);
  return text;
}

Json RoundJson(const RoundReport& round) {
  Json row = {{"graph", round.graph},
              {"peer", round.peer},
              {"direction", round.pushes ? "push" : "pull"},
              {"method", round.counts.by_history ? "history" : "tree"},
              {"subjects", round.counts.subjects},
              {"dots", round.counts.dots},
              {"inserted", round.counts.inserted},
              {"deleted", round.counts.deleted},
              {"transactions", round.counts.transactions},
              {"bytes", round.bytes},
              {"seconds", SecondsJson(std::chrono::duration<double>(round.took).count())}};
  if (!round.status.ok()) row["error"] = Message(round.status);
  return row;
}

Json ConflictJson(const ValuesInConflict& conflict) {
  const auto describe = [&conflict](const merge::Dot& dot) {
    Json value = {{"object", TextOfTerm(dot.object)},
                  {"site", merge::HexOf(dot.site)},
                  {"shown", conflict.Shows(dot)}};
    if (dot.wall_us != 0) value["time"] = auth::UtcText(dot.wall_us / kMicrosPerSecond);
    return value;
  };
  return {{"subject", TextOfTerm(conflict.dots.front().subject)},
          {"predicate", TextOfTerm(conflict.dots.front().predicate)},
          {"policy", conflict.policy == merge::Policy::kLast ? "last" : "all"},
          {"values", JsonList(conflict.dots, describe)}};
}

}  // namespace

std::string_view StateNameOf(const MergeableGraph& graph) {
  const GraphRecord::State state = graph.record.state();
  if (state == GraphRecord::LEAVING) return "leaving";
  if (state == GraphRecord::STARTING || graph.restored) return "starting";
  if (state == GraphRecord::STOPPED) return "stopped";
  return state == GraphRecord::PAUSED ? "paused" : "active";
}

std::optional<double> LagOf(const proto::MergeMeeting& meeting, bool pull_only, WallTime now) {
  const int64_t older =
      pull_only ? meeting.pulled_us() : std::min(meeting.pulled_us(), meeting.pushed_us());
  return older == 0 ? std::nullopt : std::optional(SecondsSince(older, now));
}

std::string GraphJson(const GraphFacts& facts, WallTime now) {
  const MergeableGraph& graph = *facts.graph;
  Json page;
  page["graph"] = graph.iri();
  page["site"] = merge::HexOf(graph.site());
  page["last"] = graph.definition.policies.last();
  page["sum"] = graph.definition.policies.sum();
  page["state"] = StateNameOf(graph);
  if (!graph.record.reason().empty()) page["reason"] = graph.record.reason();
  page["sites"] = facts.sites;
  page["peers"] = facts.shows_peers ? PeersJson(facts, now) : Json::array();
  page["visitors"] = facts.shows_peers ? VisitorsJson(facts, now) : Json::array();
  if (facts.content) {
    page["quads"] = facts.content->quads;
    page["digest"] = facts.content->digest.ToHex();
    page["dots"] = facts.content->dots;
    page["root"] = facts.content->root.ToHex();
  }
  return JsonText(page);
}

std::string RoundsJson(const std::vector<RoundReport>& rounds) {
  const bool ok = std::ranges::all_of(rounds, &Status::ok, &RoundReport::status);
  return JsonText({{"ok", ok}, {"rounds", JsonLines(rounds, RoundJson)}});
}

std::string ConflictsJson(const Conflicts& conflicts) {
  return JsonText(
      {{"total", conflicts.total}, {"conflicts", JsonLines(conflicts.listed, ConflictJson)}});
}

}  // namespace quadraft::node::merging
