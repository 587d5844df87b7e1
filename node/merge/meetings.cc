#include "node/merge/meetings.h"

#include <algorithm>
#include <utility>

#include "absl/strings/escaping.h"
#include "core/merge/limits.h"

namespace quadraft::node::merging {
namespace {

// A site keeps this many meetings for each graph, and a new one replaces the oldest. Nodes that
// store at the same time can exceed the bound a little.
constexpr size_t kMeetingsMax = merge::kSitesMax, kMeetingsReadMax = 2 * kMeetingsMax;

rdf::Term SubjectOfMeeting(merge::SiteName own, const proto::MergeMeeting& meeting) {
  const bool peer = !meeting.url().empty();
  return SiteStore::NameAt(
      own, StrCat(peer ? "peer/" : "visitor/",
                  merge::HexOf(peer ? Fingerprint64(meeting.url()) : meeting.site())));
}

txn::ReadPattern PatternOfMeetings(const SiteStore& store) {
  return {.predicate = SiteStore::NameAt(store.graph()->site(), "met"),
          .graph = store.StateGraph()};
}

// A damaged meeting counts as an empty one, because it only informs.
proto::MergeMeeting MeetingIn(const rdf::Quad& quad) {
  proto::MergeMeeting meeting;
  std::string bytes;
  if (!absl::Base64Unescape(quad.object.value, &bytes) || !meeting.ParseFromString(bytes))
    meeting.Clear();
  return meeting;
}

proto::MergeMeeting Combined(proto::MergeMeeting a, proto::MergeMeeting b) {
  if (a.ended_us() > b.ended_us()) std::swap(a, b);
  if (b.site() == 0) b.set_site(a.site());
  // A failed round confirms nothing, and takes nothing back.
  if (!b.error().empty()) b.set_erasures(a.erasures());
  b.set_pulled_us(std::max(a.pulled_us(), b.pulled_us()));
  b.set_pushed_us(std::max(a.pushed_us(), b.pushed_us()));
  return b;
}

}  // namespace

const proto::MergeMeeting* Meetings::Recent(const MergeableGraph& graph,
                                            const std::string& url) const {
  proto::MergeMeeting peer;
  peer.set_url(url);
  const auto found = known_.find(SubjectOfMeeting(graph.site(), peer).value);
  return found == known_.end() ? nullptr : &found->second.meeting;
}

Task<void> Meetings::Note(GraphPtr graph, proto::MergeMeeting news, bool at_once) {
  const Clock& clock = context_.env.clock();
  news.set_ended_us(clock.WallNow().unix_us);
  if (known_.size() >= kMeetingsReadMax) known_.clear();
  const auto [entry, is_new] = known_.try_emplace(SubjectOfMeeting(graph->site(), news).value);
  Known& known = entry->second;
  const bool first_push = known.meeting.pushed_us() == 0 && news.pushed_us() != 0;
  at_once |= is_new || first_push || known.meeting.error().empty() != news.error().empty();
  at_once |= news.error().empty() && news.erasures() != known.meeting.erasures();
  // The wall clock may have been set back, and the news count all the same.
  known.meeting.set_ended_us(0);
  known.meeting = Combined(std::move(known.meeting), std::move(news));
  if (!at_once && clock.Now() < known.store_from) co_return;
  known.store_from = clock.Now() + kStoreEvery;
  (co_await Store(std::move(graph), known.meeting)).IgnoreError();
}

Task<Status> Meetings::Store(GraphPtr graph, proto::MergeMeeting meeting) {
  const SiteStore store(context_, graph);
  OptimisticCommit commit = store.NewCommit();
  QR_CO_ASSIGN_OR_RETURN(commit.snapshot, co_await store.Now());
  txn::ReadPattern& own = commit.reads.emplace_back(PatternOfMeetings(store));
  rdf::Quad quad{SubjectOfMeeting(graph->site(), meeting), own.predicate.value_or(rdf::Term()),
                 rdf::Term(), store.StateGraph()};
  own.subject = quad.subject;
  std::vector<rdf::Quad>& replaced = commit.internal_writes.deletes;
  QR_CO_ASSIGN_OR_RETURN(replaced, co_await store.Read(own, commit.snapshot, kMeetingsReadMax));
  for (const rdf::Quad& old : replaced) meeting = Combined(MeetingIn(old), std::move(meeting));
  if (replaced.empty()) {
    QR_CO_ASSIGN_OR_RETURN(const auto all, co_await store.Read(PatternOfMeetings(store),
                                                               commit.snapshot, kMeetingsReadMax));
    const auto ended = [](const rdf::Quad& one) { return MeetingIn(one).ended_us(); };
    if (all.size() >= kMeetingsMax) replaced.push_back(*std::ranges::min_element(all, {}, ended));
  }
  quad.object = rdf::Term::Literal(absl::Base64Escape(meeting.SerializeAsString()));
  commit.internal_writes.inserts.push_back(std::move(quad));
  co_return (co_await store.Commit(commit)).status();
}

Task<Status> Meetings::ForgetVisitor(GraphPtr graph, merge::SiteName visitor) {
  const SiteStore store(context_, graph);
  proto::MergeMeeting meeting;
  meeting.set_site(visitor);
  txn::ReadPattern pattern = PatternOfMeetings(store);
  pattern.subject = SubjectOfMeeting(graph->site(), meeting);
  known_.erase(SubjectOfMeeting(graph->site(), meeting).value);
  OptimisticCommit commit = store.NewCommit();
  QR_CO_ASSIGN_OR_RETURN(commit.snapshot, co_await store.Now());
  QR_CO_ASSIGN_OR_RETURN(commit.internal_writes.deletes,
                         co_await store.Read(pattern, commit.snapshot, kMeetingsReadMax));
  if (commit.internal_writes.empty())
    co_return NotFound("the graph has no visitor ", merge::HexOf(visitor),
                       "; `quadraft merge status` lists them");
  co_return (co_await store.Commit(commit)).status();
}

Task<StatusOr<std::vector<proto::MergeMeeting>>> Meetings::List(GraphPtr graph) {
  const SiteStore store(context_, graph);
  QR_CO_ASSIGN_OR_RETURN(const auto quads,
                         co_await store.ReadNow(PatternOfMeetings(store), kMeetingsReadMax));
  std::map<std::string, proto::MergeMeeting> all;
  for (const rdf::Quad& quad : quads) all[quad.subject.value] = MeetingIn(quad);
  const std::string prefix = SiteStore::NameAt(graph->site(), "").value;
  for (auto one = known_.lower_bound(prefix); one != known_.end() && one->first.starts_with(prefix);
       ++one) {
    // Another node may have forgotten a visitor.
    if (all.contains(one->first) || !one->second.meeting.url().empty())
      all[one->first] = Combined(all[one->first], one->second.meeting);
  }
  std::vector<proto::MergeMeeting> meetings;
  meetings.reserve(all.size());
  for (auto& [subject, meeting] : all) meetings.push_back(std::move(meeting));
  co_return meetings;
}

}  // namespace quadraft::node::merging
