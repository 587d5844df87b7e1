#include "node/merge/pages.h"

#include <algorithm>
#include <chrono>
#include <cmath>

#include "core/auth/grants.h"
#include "core/rdf/portable_labels.h"
#include "core/rdf/syntax.h"
#include "node/base/json.h"

namespace quadraft::node::merging {
namespace {

constexpr int64_t kMicrosPerSecond = 1'000'000;

void AddFlag(std::string_view key, bool value, JsonObject* to) {
  to->AddRaw(key, value ? "true" : "false");
}

void AddSeconds(std::string_view key, double seconds, JsonObject* to) {
  const auto ms = static_cast<uint64_t>(std::llround(seconds * 1000));
  to->AddRaw(key, StrCat(ms / 1000, ".", ms / 100 % 10, ms / 10 % 10, ms % 10));
}

double SecondsSince(int64_t unix_us, WallTime now) {
  return static_cast<double>(std::max<int64_t>(now.unix_us - unix_us, 0)) / kMicrosPerSecond;
}

void AddMeeting(const proto::MergeMeeting& meeting, bool pull_only, WallTime now, JsonObject* to) {
  if (meeting.site() != 0) to->Add("site", merge::HexOf(meeting.site()));
  if (!meeting.user().empty()) to->Add("user", meeting.user());
  if (meeting.pulled_us() != 0)
    AddSeconds("pulled_seconds_ago", SecondsSince(meeting.pulled_us(), now), to);
  if (meeting.pushed_us() != 0)
    AddSeconds("pushed_seconds_ago", SecondsSince(meeting.pushed_us(), now), to);
  if (const std::optional<double> lag = LagOf(meeting, pull_only, now))
    AddSeconds("lag_seconds", *lag, to);
  if (!meeting.error().empty()) to->Add("error", meeting.error());
}

std::string PeersJson(const GraphFacts& facts, WallTime now) {
  std::vector<std::string> rows;
  for (const proto::MergePeer& peer : facts.graph->record.peers()) {
    JsonObject row;
    row.Add("url", peer.url());
    AddSeconds("every_seconds", static_cast<double>(peer.every_ms()) / 1000, &row);
    AddFlag("pull_only", peer.pull_only(), &row);
    const auto met = std::ranges::find_if(facts.meetings,
                                          [&](const auto& one) { return one.url() == peer.url(); });
    if (met != facts.meetings.end()) AddMeeting(*met, peer.pull_only(), now, &row);
    rows.push_back(row.Text());
  }
  return JsonRows(rows, ", ");
}

std::string VisitorsJson(const GraphFacts& facts, WallTime now) {
  std::vector<std::string> rows;
  for (proto::MergeMeeting meeting : facts.meetings) {
    if (!meeting.url().empty() || meeting.site() == 0) continue;
    JsonObject row;
    if (meeting.pulled_us() == 0) meeting.set_pulled_us(meeting.pushed_us());
    AddMeeting(meeting, /*pull_only=*/meeting.pushed_us() == 0, now, &row);
    rows.push_back(row.Text());
  }
  return JsonRows(rows, ", ");
}

std::string TextOfTerm(rdf::Term term) {
  rdf::MakeLabelsPortable(&term);
  std::string text;
  rdf::AppendNTerm(&text, term);
  return text;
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
  JsonObject page;
  page.Add("graph", graph.iri());
  page.Add("site", merge::HexOf(graph.site()));
  page.AddRaw("last", JsonStrings(graph.definition.policies.last()));
  page.AddRaw("sum", JsonStrings(graph.definition.policies.sum()));
  page.Add("state", StateNameOf(graph));
  if (!graph.record.reason().empty()) page.Add("reason", graph.record.reason());
  page.Add("sites", facts.sites);
  page.AddRaw("peers", facts.shows_peers ? PeersJson(facts, now) : "[]");
  page.AddRaw("visitors", facts.shows_peers ? VisitorsJson(facts, now) : "[]");
  if (facts.content) {
    page.Add("quads", facts.content->quads);
    page.Add("digest", facts.content->digest.ToHex());
    page.Add("dots", facts.content->dots);
    page.Add("root", facts.content->root.ToHex());
  }
  return page.Text();
}

std::string RoundsJson(const std::vector<RoundReport>& rounds) {
  std::vector<std::string> rows;
  for (const RoundReport& round : rounds) {
    JsonObject row;
    row.Add("graph", round.graph);
    row.Add("peer", round.peer);
    row.Add("direction", round.pushes ? "push" : "pull");
    row.Add("method", round.counts.by_history ? "history" : "tree");
    row.Add("subjects", round.counts.subjects);
    row.Add("dots", round.counts.dots);
    row.Add("inserted", round.counts.inserted);
    row.Add("deleted", round.counts.deleted);
    row.Add("transactions", round.counts.transactions);
    row.Add("bytes", round.bytes);
    AddSeconds("seconds", std::chrono::duration<double>(round.took).count(), &row);
    if (!round.status.ok()) row.Add("error", Message(round.status));
    rows.push_back(row.Text());
  }
  JsonObject page;
  AddFlag("ok",
          std::ranges::all_of(rounds, [](const RoundReport& round) { return round.status.ok(); }),
          &page);
  page.AddRaw("rounds", JsonRows(rows));
  return page.Text();
}

std::string ConflictsJson(const Conflicts& conflicts) {
  std::vector<std::string> rows;
  for (const ValuesInConflict& conflict : conflicts.listed) {
    std::vector<std::string> values;
    for (const merge::Dot& dot : conflict.dots) {
      JsonObject value;
      value.Add("object", TextOfTerm(dot.object));
      value.Add("site", merge::HexOf(dot.site));
      AddFlag("shown", conflict.Shows(dot), &value);
      if (dot.wall_us != 0) value.Add("time", auth::UtcText(dot.wall_us / kMicrosPerSecond));
      values.push_back(value.Text());
    }
    JsonObject row;
    row.Add("subject", TextOfTerm(conflict.dots.front().subject));
    row.Add("predicate", TextOfTerm(conflict.dots.front().predicate));
    row.Add("policy", conflict.policy == merge::Policy::kLast ? "last" : "all");
    row.AddRaw("values", JsonRows(values, ", "));
    rows.push_back(row.Text());
  }
  JsonObject page;
  page.Add("total", conflicts.total);
  page.AddRaw("conflicts", JsonRows(rows));
  return page.Text();
}

}  // namespace quadraft::node::merging
