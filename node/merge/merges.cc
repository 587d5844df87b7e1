#include "node/merge/merges.h"

#include <algorithm>
#include <utility>

#include "core/base/mutant.h"
#include "core/merge/limits.h"
#include "core/rdf/patch.h"
#include "node/auth/request_scope.h"
#include "node/base/json_text.h"
#include "sparql/own_limit.h"

namespace quadraft::node::merging {
namespace {

Status NoSuchPeer(std::string_view url) {
  return NotFound("this site has not joined the peer ", url,
                  "; `quadraft merge status` lists its peers");
}

Status NoPeer(std::string_view what) {
  return Conflict(StrCat(
      "nothing was done: this site has joined no peer for ", what,
      "; run `quadraft merge join` here, or run the command at a site that has joined this one"));
}

// A site that others have joined has no peer of its own, so any URL may be named.
StatusOr<proto::MergePeer> ChosenPeer(const MergeableGraph& graph, const std::string& url) {
  for (const proto::MergePeer& peer : graph.record.peers()) {
    if (url.empty() || peer.url() == url) return peer;
  }
  if (url.empty()) {
    return Conflict(StrCat(
        "this site has joined no peer for <", graph.iri(),
        ">; name another site with --peer. If it can reach none, export the graph, run `quadraft "
        "merge leave --force` and `quadraft merge create`, and let the visitors push their "
        "copies"));
  }
  proto::MergePeer peer;
  peer.set_url(url);
  return peer;
}

Status Resume(GraphRecord& record) {
  if (record.state() != GraphRecord::PAUSED) return OkStatus();
  record.set_state(GraphRecord::ACTIVE);
  record.clear_reason();
  return OkStatus();
}

void AddUnconfirmed(const MergeableGraph& graph, const std::string& dataset, uint64_t erasures,
                    const std::vector<proto::MergeMeeting>& meetings,
                    std::vector<UnconfirmedSite>* sites) {
  for (const proto::MergePeer& peer : graph.record.peers()) {
    const auto met =
        std::ranges::find_if(meetings, [&](const auto& one) { return one.url() == peer.url(); });
    const uint64_t confirmed = met == meetings.end() ? 0 : met->erasures();
    if (!peer.pull_only() && confirmed < erasures)
      sites->push_back({graph.iri(), peer.url(), "", erasures - confirmed, dataset});
  }
  for (const proto::MergeMeeting& met : meetings) {
    if (met.url().empty() && met.erasures() < erasures)
      sites->push_back(
          {graph.iri(), "", merge::HexOf(met.site()), erasures - met.erasures(), dataset});
  }
}

uint64_t CountStopped(MergeableGraphs& graphs) {
  return static_cast<uint64_t>(std::ranges::count_if(graphs.All(), [](const auto& one) {
    return one.second->record.state() == GraphRecord::STOPPED;
  }));
}

}  // namespace

Task<StatusOr<GraphFacts>> Merges::Describe(GraphPtr graph, bool with_digest) {
  const SiteStore store(context_, graph);
  GraphFacts facts{graph};
  QR_CO_ASSIGN_OR_RETURN(const Timestamp now, co_await store.Now());
  QR_CO_ASSIGN_OR_RETURN(const SiteState state, co_await store.ReadState(now));
  facts.sites = state.vector.CountSites() + 1;
  QR_CO_ASSIGN_OR_RETURN(facts.meetings, co_await meetings_.List(graph));
  if (with_digest) {
    QR_CO_ASSIGN_OR_RETURN(facts.content, co_await DigestOf(store));
  }
  co_return facts;
}

Task<Status> Merges::Join(MergeableName name, proto::MergePeer peer) {
  QR_CO_RETURN_IF_ERROR(merge::Definition::Make(name.iri, merge::Policies()).status());
  QR_CO_RETURN_IF_ERROR(co_await FreshenGraphs(context_));
  Endpoint other(context_, peer.url());
  QR_CO_ASSIGN_OR_RETURN(merge::Policies policies,
                         co_await other.Greet(name.iri, /*only_looks=*/false));
  if (const GraphPtr graph = GraphsOf(context_).Find(name.Stored().value)) {
    QR_CO_RETURN_IF_ERROR(CheckSamePolicies(graph->shared, policies, "the peer"));
    if (graph->site() == other.site()) co_return SameName(graph->site());
    if (graph->record.state() == GraphRecord::STOPPED)
      co_return Conflict(StrCat("nothing was done: this site has stopped merging <", name.iri,
                                ">; run `quadraft merge rejoin` instead"));
  }
  QR_CO_RETURN_IF_ERROR((co_await lifecycle_.Create(name, std::move(policies))).status());
  Lifecycle::Change add = [&peer](GraphRecord& record) {
    for (proto::MergePeer& known : *record.mutable_peers()) {
      if (known.url() != peer.url()) continue;
      known = peer;
      return OkStatus();
    }
    if (static_cast<size_t>(record.peers_size()) >= merge::kPeersMax) {
      return Conflict(StrCat("nothing was done: a site joins at most ", merge::kPeersMax,
                             " peers for one graph; let the others join this site"));
    }
    *record.add_peers() = peer;
    return OkStatus();
  };
  co_return (co_await lifecycle_.Modify(name, std::move(add))).status();
}

Task<StatusOr<std::vector<RoundReport>>> Merges::Sync(MergeableName name, std::string url) {
  QR_CO_RETURN_IF_ERROR(co_await FreshenGraphs(context_));
  QR_CO_ASSIGN_OR_RETURN(const auto graphs, ChosenGraphs(context_, name));
  std::vector<RoundReport> all;
  for (const GraphPtr& chosen : graphs) {
    for (const proto::MergePeer& peer : chosen->record.peers()) {
      if (!url.empty() && peer.url() != url) continue;
      QR_CO_RETURN_IF_ERROR(co_await lifecycle_.Settle(chosen->name));
      Lifecycle::Change resume = Resume;
      QR_CO_ASSIGN_OR_RETURN(GraphPtr graph,
                             co_await lifecycle_.Modify(chosen->name, std::move(resume)));
      const std::vector<RoundReport> rounds = co_await peers_.Sync(std::move(graph), peer);
      all.insert(all.end(), rounds.begin(), rounds.end());
    }
  }
  if (!all.empty()) co_return all;
  co_return url.empty() ? NoPeer(name.iri.empty() ? "any graph" : StrCat("<", name.iri, ">"))
                        : NoSuchPeer(url);
}

Task<Status> Merges::ForgetPeer(MergeableName name, std::string url) {
  Lifecycle::Change remove = [&url](GraphRecord& record) {
    auto& peers = *record.mutable_peers();
    const auto found = std::find_if(peers.begin(), peers.end(),
                                    [&](const auto& peer) { return peer.url() == url; });
    if (found == peers.end()) return NoSuchPeer(url);
    peers.erase(found);
    return peers.empty() ? Resume(record) : OkStatus();
  };
  co_return (co_await lifecycle_.Modify(std::move(name), std::move(remove))).status();
}

Task<Status> Merges::ForgetVisitor(MergeableName name, merge::SiteName visitor) {
  QR_CO_ASSIGN_OR_RETURN(GraphPtr graph, co_await FindFresh(context_, std::move(name)));
  co_return co_await meetings_.ForgetVisitor(std::move(graph), visitor);
}

Task<StatusOr<std::vector<UnconfirmedSite>>> Merges::UnconfirmedSites() {
  std::vector<UnconfirmedSite> sites;
  const MergeableGraphs::Map graphs = GraphsOf(context_).All();
  for (const auto& named : graphs) {
    const SiteStore store(context_, named.second);
    QR_CO_ASSIGN_OR_RETURN(const Timestamp now, co_await store.Now());
    QR_CO_ASSIGN_OR_RETURN(const proto::MergeErasures erasures,
                           co_await SiteErasures::SummaryAt(store, now));
    QR_CO_ASSIGN_OR_RETURN(const auto meetings, co_await meetings_.List(named.second));
    AddUnconfirmed(*named.second, DatasetNameOf(context_, *named.second), erasures.count(),
                   meetings, &sites);
  }
  co_return sites;
}

Task<StatusOr<Timestamp>> Merges::HandOver(GraphPtr graph) {
  const SiteStore store(context_, graph);
  std::string why = "this site pushes to no peer";
  for (const proto::MergePeer& peer : graph->record.peers()) {
    if (peer.pull_only()) continue;
    // A copy for tests must not push unasked.
    if (graph->restored || graph->record.state() == GraphRecord::PAUSED) {
      why = "a restore has paused its rounds";
      break;
    }
    const std::vector<RoundReport> rounds = co_await peers_.Sync(graph, peer);
    if (rounds.back().status.ok()) co_return rounds.back().own_at;
    why = Message(rounds.back().status);
  }
  QR_CO_ASSIGN_OR_RETURN(const Timestamp now, co_await store.Now());
  QR_CO_ASSIGN_OR_RETURN(const auto none,
                         co_await store.ReadFew(SiteStore::AllOf(store.dot_family(), now), 0));
  if (none) co_return now;
  co_return Conflict(StrCat("nothing was done: <", graph->iri(),
                            "> may have writes that no other site has, because ", why,
                            "; with --force this site's copy is removed all the same"));
}

Task<StatusOr<uint64_t>> Merges::Leave(MergeableName name, bool force) {
  if (force) QR_CO_RETURN_IF_ERROR(co_await lifecycle_.AbandonIfDamaged(name));
  StatusOr<uint64_t> removed;
  for (int attempt = 0; attempt < kLeaveAttemptsMax; ++attempt) {
    QR_CO_ASSIGN_OR_RETURN(const GraphPtr graph, co_await FindFresh(context_, name));
    if (QR_MUTANT("leave-spreads")) {
      OptimisticCommit drop;
      drop.set_origin(Origin::kCluster);
      drop.tail.emplace_back().set_update(StrCat("DROP SILENT GRAPH <", name.Stored().value, ">"));
      const SiteStore store(context_, graph);
      (co_await store.Commit(drop)).IgnoreError();
    }
    std::optional<Timestamp> handed_over;
    if (!force && !graph->record.removing()) {
      QR_CO_RETURN_IF_ERROR(co_await lifecycle_.Reopen(name));
      QR_CO_ASSIGN_OR_RETURN(GraphPtr open, co_await FindFresh(context_, name));
      QR_CO_ASSIGN_OR_RETURN(handed_over, co_await HandOver(std::move(open)));
    }
    removed = co_await lifecycle_.Leave(name, handed_over);
    if (!absl::IsAborted(removed.status())) break;
  }
  co_return removed;
}

Task<StatusOr<std::string>> Merges::Differences(MergeableName name, std::string url,
                                                Timestamp* at) {
  QR_CO_RETURN_IF_ERROR(co_await lifecycle_.Settle(name));
  QR_CO_ASSIGN_OR_RETURN(const GraphPtr graph, co_await FindFresh(context_, name));
  QR_CO_ASSIGN_OR_RETURN(const proto::MergePeer peer, ChosenPeer(*graph, url));
  const SiteStore store(context_, graph);
  // The differences were saved before the removal began, and what is left of the copy is worthless.
  if (graph->record.removing()) {
    QR_CO_ASSIGN_OR_RETURN(*at, co_await store.Now());
    co_return StrCat(rdf::kPatchBegin, rdf::kPatchCommit);
  }
  Endpoint own(context_, site_, name.dataset), other(context_, peer.url());
  QR_CO_RETURN_IF_ERROR(co_await Introduce(*graph, own, other, /*only_looks=*/true));
  // A timed round with the same peer must not replace this comparison's surveys.
  own.SetCaller(DrawName(context_), graph->definition.policies);
  other.SetCaller(DrawName(context_), graph->definition.policies);
  QR_CO_ASSIGN_OR_RETURN(std::string patch, co_await PatchOfDifferences(store, own, other));
  *at = own.at();
  co_return patch;
}

Task<StatusOr<std::vector<RoundReport>>> Merges::Rejoin(MergeableName name, std::string url,
                                                        std::optional<Timestamp> unchanged_since) {
  QR_CO_ASSIGN_OR_RETURN(GraphPtr graph, co_await FindFresh(context_, name));
  QR_CO_ASSIGN_OR_RETURN(proto::MergePeer peer, ChosenPeer(*graph, url));
  Endpoint other(context_, peer.url());
  QR_CO_ASSIGN_OR_RETURN(const merge::Policies policies,
                         co_await other.Greet(name.iri, /*only_looks=*/false));
  QR_CO_RETURN_IF_ERROR(CheckSamePolicies(graph->shared, policies, "the peer"));
  // A site that is its own peer would remove the only copy. The original of a clone has the same
  // name too, but the clone has stopped, and a site that has stopped answers no greeting.
  if (other.site() == graph->site() && graph->record.state() != GraphRecord::STOPPED &&
      graph->record.state() != GraphRecord::LEAVING) {
    QR_CO_RETURN_IF_ERROR(co_await CheckIsAnotherSite(graph, other));
  }
  QR_CO_RETURN_IF_ERROR(co_await lifecycle_.StartAnew(name, unchanged_since));
  QR_CO_ASSIGN_OR_RETURN(graph, co_await FindFresh(context_, name));
  // The peer may lack an erasure of this site, and would then send the erased quads back.
  const SiteStore store(context_, graph);
  QR_CO_ASSIGN_OR_RETURN(const Timestamp now, co_await store.Now());
  QR_CO_ASSIGN_OR_RETURN(const proto::MergeErasures erasures,
                         co_await SiteErasures::SummaryAt(store, now));
  if (erasures.count() == 0) peer.set_pull_only(true);
  co_return co_await peers_.Sync(std::move(graph), std::move(peer));
}

// This site refuses greetings while it is closed, so a peer that still answers is another one.
Task<Status> Merges::CheckIsAnotherSite(GraphPtr graph, Endpoint& other) {
  Lifecycle::Change close = Lifecycle::BeginLeaving;
  QR_CO_RETURN_IF_ERROR((co_await lifecycle_.Modify(graph->name, std::move(close))).status());
  if ((co_await other.Greet(graph->iri(), /*only_looks=*/false)).ok()) co_return OkStatus();
  QR_CO_RETURN_IF_ERROR(co_await lifecycle_.Reopen(graph->name));
  co_return Conflict("nothing was done: the peer is this site itself; name another site");
}

Task<StatusOr<Conflicts>> Merges::ConflictsOf(GraphPtr graph, size_t listed_max,
                                              MonotonicTime deadline) {
  const SiteStore store(context_, std::move(graph));
  co_return co_await FindConflicts(store, surveys_, listed_max, deadline);
}

Task<StatusOr<std::vector<rdf::Quad>>> Merges::ConflictTriples(PrincipalPtr by,
                                                               MonotonicTime deadline) {
  QR_CO_RETURN_IF_ERROR(co_await FreshenGraphs(context_));
  std::vector<rdf::Quad> triples;
  size_t values = 0;
  QR_CO_ASSIGN_OR_RETURN(const RequestScope scope, RequestScope::Of(context_.access, by));
  const MergeableName all{std::string(scope.dataset_id()), ""};
  QR_CO_ASSIGN_OR_RETURN(const auto graphs, ChosenGraphs(context_, all));
  for (const GraphPtr& graph : graphs) {
    const rdf::Term& name = graph->shared.graph;
    if (!MayReadGraph(scope.rights().get(), name) || graph->record.removing()) continue;
    QR_CO_ASSIGN_OR_RETURN(const Conflicts conflicts,
                           co_await ConflictsOf(graph, SIZE_MAX, deadline));
    for (const ValuesInConflict& conflict : conflicts.listed) values += conflict.dots.size();
    if (conflicts.listed.size() < conflicts.total || values > kConflictValuesMax) {
      co_return sparql::OverOwnLimit(
          "more than ", kConflictValuesMax,
          " values are in conflict; `quadraft merge conflicts` lists the first ones");
    }
    AppendConflictTriples(name, conflicts, &triples);
  }
  co_return triples;
}

void Merges::ForgetErased() {
  surveys_.Clear();
  peers_.ForgetHints();
}

void Merges::AddGauges(std::vector<Gauge>* out) const {
  const WallTime now = context_.WallNow();
  double lag = 0;
  for (const auto& [key, graph] : GraphsOf(context_).All()) {
    for (const proto::MergePeer& peer : graph->record.peers()) {
      const proto::MergeMeeting* const met = meetings_.Recent(*graph, peer.url());
      if (met != nullptr && context_.system.leads())
        lag = std::max(lag, LagOf(*met, peer.pull_only(), now).value_or(0));
    }
  }
  out->push_back(GaugeOf("quadraft_merge_rounds_total",
                         "Pulls and pushes of mergeable graphs that this node has driven.",
                         static_cast<double>(peers_.rounds())));
  out->push_back(GaugeOf("quadraft_merge_rounds_failed_total",
                         "Pulls and pushes that this node has driven and that have failed.",
                         static_cast<double>(peers_.failed_rounds())));
  out->push_back(GaugeOf("quadraft_merge_lag_seconds",
                         "On the leader, the longest lag of a peer that it has tried to reach.",
                         lag));
  out->push_back(GaugeOf("quadraft_merge_graphs_stopped",
                         "Mergeable graphs that wait for `quadraft merge rejoin`.",
                         static_cast<double>(CountStopped(GraphsOf(context_)))));
}

void Merges::AddStatus(JsonObject* status) const {
  MergeableGraphs& graphs = GraphsOf(context_);
  if (graphs.All().empty()) return;
  AddMembers(status,
             {{"merges", {{"graphs", graphs.All().size()}, {"stopped", CountStopped(graphs)}}}});
}

}  // namespace quadraft::node::merging
