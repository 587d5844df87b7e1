#include "node/merge/peers.h"

#include <algorithm>

#include "core/audit/graph_set.h"
#include "node/audit/audit_log.h"
#include "node/shard/shards.h"

namespace quadraft::node::merging {
namespace {

bool HasTimedPeer(const MergeableGraph& graph) {
  return graph.record.state() == GraphRecord::ACTIVE &&
         std::ranges::any_of(graph.record.peers(),
                             [](const auto& peer) { return peer.every_ms() != 0; });
}

void TurnAround(std::optional<Hint>* hint) {
  if (*hint) std::swap((*hint)->sender_at, (*hint)->receiver_at);
}

}  // namespace

Peers::LinkPtr Peers::LinkOf(const std::string& graph, const std::string& url) {
  LinkPtr& link = links_[{graph, url}];
  if (link == nullptr) link = std::make_shared<Link>(context_.env.executor());
  return link;
}

void Peers::ForgetHints() {
  for (auto& [key, link] : links_) link->hint.reset();
}

Task<void> Peers::RunRound(const GraphPtr& graph, Link& link, Endpoint& own, Endpoint& peer,
                           RoundReport* report) {
  const MonotonicTime begun = context_.env.clock().Now();
  const uint64_t bytes = peer.bytes();
  if (!report->pushes) report->status = co_await Introduce(*graph, own, peer, /*only_looks=*/false);
  if (report->status.ok()) {
    const std::pair sites(own.site(), peer.site());
    if (std::exchange(link.sites, sites) != sites) link.hint.reset();
    // An erasure may drop the link's hint during the round.
    std::optional<Hint> hint = link.hint;
    if (report->pushes) TurnAround(&hint);
    Round round(SiteStore(context_, graph), report->pushes ? own : peer,
                report->pushes ? peer : own, report->pull_only);
    report->status = co_await round.Run(&hint);
    if (report->pushes) TurnAround(&hint);
    link.hint = std::move(hint);
    report->counts = round.counts();
  }
  report->own_at = own.at();
  report->bytes = peer.bytes() - bytes;
  report->took = context_.env.clock().Now() - begun;
  ++rounds_;
  if (!report->status.ok()) ++failed_rounds_;
  Audit(*report);
}

// The peer's audit log has the requests. This site's log has the rounds that moved any subject.
void Peers::Audit(const RoundReport& report) {
  if (context_.audit == nullptr || report.counts.subjects == 0) return;
  audit::GraphSet graphs;
  graphs.Add(report.graph);
  audit::Record record;
  record.time = context_.env.clock().WallNow();
  record.node = context_.self;
  record.from = "node";
  record.method = "POST";
  record.path = kRoundPath;
  record.right = report.pushes ? "read" : "insert,delete";
  record.graphs.push_back(report.graph);
  const std::string text = StrCat(report.pushes ? "push to " : "pull from ", report.peer);
  record.SetText(text, text.size());
  record.rows = report.counts.inserted + report.counts.deleted;
  record.status = 200;
  if (!report.pushes) record.index = LogIndex(report.counts.committed.value());
  record.read = report.pushes ? graphs.Text() : "";
  record.written = report.pushes ? "" : graphs.Text();
  context_.audit->Write(record);
}

Task<void> Peers::Note(GraphPtr graph, merge::SiteName peer,
                       const std::vector<RoundReport>& reports) {
  proto::MergeMeeting meeting;
  meeting.set_url(reports.front().peer);
  meeting.set_site(peer);
  const int64_t now = context_.env.clock().WallNow().unix_us;
  bool moved = false;
  for (const RoundReport& report : reports) {
    moved |= report.counts.subjects > 0;
    meeting.set_error(Message(report.status));
    meeting.set_erasures(report.counts.erasures);
    if (report.status.ok()) report.pushes ? meeting.set_pushed_us(now) : meeting.set_pulled_us(now);
  }
  const proto::MergeMeeting* const before = meetings_.Recent(*graph, meeting.url());
  if (!meeting.error().empty() && (before == nullptr || before->error().empty()))
    context_.env.Log(LogLevel::kWarning,
                     StrCat("<", graph->iri(), "> was not merged: ", meeting.error()));
  co_await meetings_.Note(std::move(graph), std::move(meeting), moved);
}

Task<std::vector<RoundReport>> Peers::Sync(GraphPtr graph, proto::MergePeer peer) {
  std::vector<RoundReport> reports(1, {graph->iri(), peer.url(), false, peer.pull_only()});
  const LinkPtr link = LinkOf(graph->iri(), peer.url());
  if (!co_await link->lock.Acquire()) {
    reports.back().status =
        ResourceExhausted(FifoLock::kWaitingMax, " rounds with that peer are waiting");
    co_return reports;
  }
  Endpoint own(context_, site_), other(context_, peer.url());
  co_await RunRound(graph, *link, own, other, &reports.back());
  if (reports.back().status.ok() && !peer.pull_only()) {
    reports.push_back({graph->iri(), peer.url(), true});
    co_await RunRound(graph, *link, own, other, &reports.back());
  }
  link->lock.Release();
  co_await Note(graph, other.site(), reports);
  co_return reports;
}

bool Peers::NeedsTimer() {
  return std::ranges::any_of(context_.graphs.All(), [](const auto& one) {
    return HasTimedPeer(*one.second) || Lifecycle::IsUnsettled(*one.second);
  });
}

void Peers::Review() {
  std::erase_if(links_, [this](const auto& one) {
    const GraphPtr graph = context_.graphs.Find(one.first.first);
    const auto is_it = [&](const proto::MergePeer& peer) { return peer.url() == one.first.second; };
    return graph == nullptr || std::ranges::none_of(graph->record.peers(), is_it);
  });
  if (NeedsTimer() && !std::exchange(looping_, true)) context_.tasks.Spawn(Loop());
}

Task<void> Peers::Loop() {
  do {
    co_await Sleep(context_.env.executor(), kTick);
    if (context_.shards.system().leads() && context_.shards.CheckServesData().ok()) StartDueWork();
  } while (NeedsTimer());
  looping_ = false;
}

void Peers::StartDueWork() {
  // A task that starts here may change the records before it first waits.
  const MergeableGraphs::Map graphs = context_.graphs.All();
  for (const auto& [iri, graph] : graphs) {
    if (Lifecycle::IsUnsettled(*graph)) {
      if (settling_.insert(iri).second) context_.tasks.Spawn(Settle(iri));
      continue;
    }
    if (!HasTimedPeer(*graph)) continue;
    for (const proto::MergePeer& peer : graph->record.peers()) {
      const LinkPtr link = LinkOf(iri, peer.url());
      const Duration pause = std::max<Duration>(milliseconds(peer.every_ms()),
                                                link->failed ? kRetryPause : Duration(0));
      if (peer.every_ms() == 0 ||
          (link->ended && context_.env.clock().Now() < *link->ended + pause))
        continue;
      if (std::exchange(link->runs_by_timer, true)) continue;
      context_.tasks.Spawn(SyncByTimer(graph, peer, link));
    }
  }
}

Task<void> Peers::SyncByTimer(GraphPtr graph, proto::MergePeer peer, LinkPtr link) {
  const std::vector<RoundReport> reports = co_await Sync(std::move(graph), std::move(peer));
  link->failed = !reports.back().status.ok();
  link->ended = context_.env.clock().Now();
  link->runs_by_timer = false;
}

Task<void> Peers::Settle(std::string iri) {
  const Status settled = co_await lifecycle_.Settle(iri);
  if (std::exchange(settle_error_, Message(settled)) != Message(settled) && !settled.ok())
    context_.env.Log(LogLevel::kWarning, StrCat("the mergeable graph <", iri,
                                                "> cannot start now: ", settled.message()));
  if (!settled.ok()) co_await Sleep(context_.env.executor(), kRetryPause);
  settling_.erase(iri);
}

}  // namespace quadraft::node::merging
