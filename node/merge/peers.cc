#include "node/merge/peers.h"

#include <algorithm>

#include "core/audit/graph_set.h"

namespace quadraft::node::merging {
namespace {

// The key begins with that of the graph. It has the interval, so a new one takes effect at once.
std::string KeyOfRounds(const MergeableGraph& graph, const proto::MergePeer& peer) {
  return StrCat(graph.definition.graph.value, " with ", peer.url(), " every ", peer.every_ms(),
                " ms");
}

std::vector<JobWork> TimedRounds(MergeableGraphs& graphs) {
  std::vector<JobWork> work;
  for (const auto& [key, graph] : graphs.All()) {
    if (graph->record.state() != GraphRecord::ACTIVE || Lifecycle::IsUnsettled(*graph)) continue;
    for (const proto::MergePeer& peer : graph->record.peers()) {
      if (peer.every_ms() != 0) work.push_back({KeyOfRounds(*graph, peer)});
    }
  }
  return work;
}

std::vector<JobWork> UnsettledGraphs(MergeableGraphs& graphs) {
  std::vector<JobWork> work;
  for (const auto& [key, graph] : graphs.All()) {
    if (Lifecycle::IsUnsettled(*graph)) work.push_back({key});
  }
  // These fail in every step, which raises the alert for stalled jobs.
  for (const auto& [key, error] : graphs.Damaged()) work.push_back({key});
  return work;
}

void TurnAround(std::optional<Hint>* hint) {
  if (*hint) std::swap((*hint)->sender_at, (*hint)->receiver_at);
}

}  // namespace

Peers::Peers(const FeatureContext& context, Site& site, Lifecycle& lifecycle, Meetings& meetings)
    : context_(context), site_(site), lifecycle_(lifecycle), meetings_(meetings) {
  context.jobs.Add({.name = "merge-starts",
                    .what = "starts mergeable graphs",
                    .work = [this] { return UnsettledGraphs(GraphsOf(context_)); },
                    .step = [this](JobRun& run) { return Settle(run); },
                    .retry_max = kRetryPause,
                    .woken_by_records = true});
  context.jobs.Add({.name = "merge-rounds",
                    .what = "merges graphs with their peers",
                    .work = [this] { return TimedRounds(GraphsOf(context_)); },
                    .step = [this](JobRun& run) { return SyncByTimer(run); },
                    .retry_min = kRetryPause,
                    .retry_max = kRetryPause});
}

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
  const MonotonicTime begun = context_.Now();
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
  report->unreachable = peer.is_unreachable();
  report->own_at = own.at();
  report->bytes = peer.bytes() - bytes;
  report->took = context_.Now() - begun;
  ++rounds_;
  if (!report->status.ok()) ++failed_rounds_;
  Audit(*graph, *report);
}

// The peer's audit log has the requests. This site's log has the rounds that moved any subject.
void Peers::Audit(const MergeableGraph& graph, const RoundReport& report) {
  if (report.counts.subjects == 0) return;
  audit::GraphSet graphs;
  graphs.Add(report.graph);
  audit::Record record;
  record.by.dataset = DatasetNameOf(context_, graph);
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
  context_.Audit(std::move(record));
}

Task<void> Peers::Note(GraphPtr graph, merge::SiteName peer,
                       const std::vector<RoundReport>& reports) {
  proto::MergeMeeting meeting;
  meeting.set_url(reports.front().peer);
  meeting.set_site(peer);
  const int64_t now = context_.WallNow().unix_us;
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
  const LinkPtr link = LinkOf(graph->definition.graph.value, peer.url());
  if (!co_await link->lock.Acquire()) {
    reports.back().status =
        ResourceExhausted(FifoLock::kWaitingMax, " rounds with that peer are waiting");
    co_return reports;
  }
  Endpoint own(context_, site_, graph->name.dataset), other(context_, peer.url());
  co_await RunRound(graph, *link, own, other, &reports.back());
  if (reports.back().status.ok() && !peer.pull_only()) {
    reports.push_back({graph->iri(), peer.url(), true});
    co_await RunRound(graph, *link, own, other, &reports.back());
  }
  link->lock.Release();
  co_await Note(graph, other.site(), reports);
  co_return reports;
}

void Peers::ForgetFormerPeers() {
  std::erase_if(links_, [this](const auto& one) {
    const GraphPtr graph = GraphsOf(context_).Find(one.first.first);
    const auto is_it = [&](const proto::MergePeer& peer) { return peer.url() == one.first.second; };
    return graph == nullptr || std::ranges::none_of(graph->record.peers(), is_it);
  });
}

Task<StatusOr<Duration>> Peers::SyncByTimer(JobRun& run) {
  // The peer's interval also holds after a failure, when the runner comes back sooner.
  MonotonicTime& due = run.State<MonotonicTime>(context_.Now() + kTick);
  while (run.goes_on() && context_.Now() < due)
    co_await Sleep(context_.env.executor(), std::min<Duration>(kRetryPause, due - context_.Now()));
  const GraphPtr graph = GraphsOf(context_).Find(run.key().substr(0, run.key().find(' ')));
  if (!run.goes_on() || graph == nullptr || !context_.shards.CheckServesData().ok())
    co_return kTick;
  for (const proto::MergePeer& peer : graph->record.peers()) {
    if (KeyOfRounds(*graph, peer) != run.key()) continue;
    run.BeginPart(JobRun::kLongPartTime);
    const std::vector<RoundReport> reports = co_await Sync(graph, peer);
    // A peer may be offline for any time, but one that keeps refusing needs an operator.
    if (reports.back().unreachable) run.ExcuseFailure();
    const Duration pause = milliseconds(peer.every_ms());
    due = context_.Now() + pause;
    QR_CO_RETURN_IF_ERROR(reports.back().status);
    co_return pause;
  }
  co_return kTick;
}

Task<StatusOr<Duration>> Peers::Settle(JobRun& run) {
  co_await Sleep(context_.env.executor(), kTick);
  if (!run.goes_on() || !context_.shards.CheckServesData().ok()) co_return Duration(0);
  MergeableGraphs& graphs = GraphsOf(context_);
  if (graphs.Damaged().contains(run.key())) co_return graphs.Damaged().at(run.key());
  const GraphPtr graph = graphs.Find(run.key());
  run.BeginPart(JobRun::kLongPartTime);
  if (graph != nullptr) QR_CO_RETURN_IF_ERROR(co_await lifecycle_.Settle(graph->name));
  co_return kUntilWoken;
}

}  // namespace quadraft::node::merging
