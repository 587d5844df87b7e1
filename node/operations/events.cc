#include "node/operations/events.h"

#include <algorithm>
#include <map>
#include <ranges>
#include <utility>
#include <vector>

namespace quadraft::node {
namespace {

struct SeenEvent {
  const proto::ClusterEvent* event = nullptr;
  // The nodes that have recorded it.
  std::set<NodeId> nodes;
};

// Returns each event once, with the earliest of its times, and the oldest event first.
std::vector<SeenEvent> MergedEvents(const MemberCalls::Replies& replies) {
  std::vector<std::pair<const proto::ClusterEvent*, NodeId>> all;
  for (const auto& [node, reply] : replies) {
    if (!reply.ok()) continue;
    for (const proto::ClusterEvent& event : reply->events() | std::views::reverse)
      all.emplace_back(&event, node);
  }
  std::ranges::stable_sort(all, {}, [](const auto& one) { return one.first->unix_ms(); });
  std::vector<SeenEvent> merged;
  std::map<std::string_view, size_t> last_of_text;
  for (const auto& [event, node] : all) {
    if (const auto last = last_of_text.find(event->text()); last != last_of_text.end()) {
      SeenEvent& same = merged[last->second];
      if (event->unix_ms() - same.event->unix_ms() <= Events::kSameEventMs &&
          same.nodes.insert(node).second) {
        continue;
      }
    }
    last_of_text[event->text()] = merged.size();
    merged.push_back({event, {node}});
  }
  return merged;
}

}  // namespace

Events::Events(const OperationsContext& context, MemberCalls& calls, LocalHistory& history)
    : context_(context), calls_(calls), history_(history) {
  calls.Serve(MemberCalls::Request::EVENTS,
              [this](const MemberCalls::Request& request) { return OwnEvents(request); });
}

void Events::Look() {
  LookAtSelf();
  if (context_.system().IsVoter()) LookForOutage();
  const replica::GroupStatus status = context_.replicas.status(kSystemGroup);
  LookAtMembers(status);
  // A node that replays its log would see old changes again.
  if (!context_.system().IsVoter() || status.witness || !status.caught_up) return picture_.reset();
  ClusterPicture now = PictureOf(context_);
  if (picture_) {
    if (now.leader == NodeId()) now.leader = picture_->leader;
    for (ClusterChange& change : ChangesBetween(*picture_, now))
      history_.AddEvent(change.kind, std::move(change.text));
  }
  picture_ = std::move(now);
}

void Events::LookAtSelf() {
  const NodeId self = context_.id;
  if (const bool on = context_.draining.on(); std::exchange(draining_, on) != on)
    history_.AddEvent("node", StrCat("Node ", self, on ? " is drained." : " is back in service."));
  if (const bool on = context_.disk_guard.read_only(); std::exchange(read_only_, on) != on) {
    history_.AddEvent("disk", StrCat("The disk of node ", self,
                                     on ? " is too full to take more data." : " has room again."));
  }
}

// Without a leader nothing is committed, so an outage shows in no picture of the cluster.
void Events::LookForOutage() {
  if (context_.replicas.leader(kSystemGroup)) leader_seen_ = context_.Now();
  if (const bool lacks = context_.Now() - leader_seen_ > kSilentAfter;
      std::exchange(lacks_leader_, lacks) != lacks) {
    history_.AddEvent(
        "leader",
        StrCat("Node ", context_.id,
               lacks ? " knows no leader: the cluster has no quorum, or the node is cut off."
                     : " knows a leader again."));
  }
  const PlacementSummary& summary = context_.placement.summary();
  const uint64_t lost = summary.shards_without_majority;
  if (summary.shards == 0 || std::exchange(lost_shards_, lost) == lost) return;
  history_.AddEvent("shard",
                    lost == 0 ? "Every shard has a majority of live replicas again."
                              : StrCat("Shards without a majority of live replicas: ", lost, "."));
}

void Events::LookAtMembers(const replica::GroupStatus& status) {
  if (status.peers.empty()) silent_.clear();
  for (const replica::PeerStatus& peer : status.peers) {
    // The learners of a large cluster are heard only now and then.
    if (status.configuration.has_many_learners() && !status.configuration.IsVoter(peer.node))
      continue;
    if (peer.silent_for <= kSilentAfter) {
      if (silent_.contains(peer.node)) context_.tasks.Spawn(CheckReturn(peer.node));
    } else if (silent_.insert(peer.node).second) {
      history_.AddEvent("node", StrCat("Node ", peer.node, " is silent."));
    }
  }
}

// A group that wakes up counts every silence from zero, so only an answer shows a return.
Task<void> Events::CheckReturn(NodeId node) {
  MemberCalls::Request ping = MemberCalls::RequestOf(MemberCalls::Request::PING);
  const MemberCalls::Reply reply =
      co_await calls_.Ask(node, std::move(ping), MemberCalls::kTimeout);
  if (!absl::IsDeadlineExceeded(reply.status()) && silent_.erase(node) > 0)
    history_.AddEvent("node", StrCat("Node ", node, " answers again."));
}

MemberCalls::Reply Events::OwnEvents(const MemberCalls::Request& request) const {
  proto::OperationsReply reply;
  for (const proto::ClusterEvent& event : history_.events() | std::views::reverse) {
    if (request.before_unix_ms() != 0 && event.unix_ms() >= request.before_unix_ms()) continue;
    if (std::cmp_less(reply.events_size(), request.limit())) {
      *reply.add_events() = event;
    } else {
      reply.set_omitted(reply.omitted() + 1);
    }
  }
  return reply;
}

Task<StatusOr<std::string>> Events::Page(uint32_t limit, int64_t before_unix_ms) {
  MemberCalls::Request request = MemberCalls::RequestOf(MemberCalls::Request::EVENTS);
  // A page ends between two times, which may take a few more events than its limit.
  request.set_limit(2 * limit);
  request.set_before_unix_ms(before_unix_ms);
  QR_CO_ASSIGN_OR_RETURN(const MemberCalls::Replies replies,
                         co_await calls_.AskAll(std::move(request)));
  const std::vector<SeenEvent> merged = MergedEvents(replies);
  Json rows;
  int64_t oldest = 0;
  for (const SeenEvent& seen : merged | std::views::reverse) {
    if (rows.size() >= limit && seen.event->unix_ms() != oldest) break;
    oldest = seen.event->unix_ms();
    rows.push_back(
        {{"unix_ms", oldest}, {"kind", seen.event->kind()}, {"text", seen.event->text()}});
  }
  const bool has_more =
      rows.size() < merged.size() ||
      std::ranges::any_of(
          replies,
          [](const auto& entry) { return entry.second.ok() && entry.second->omitted() > 0; });
  Json out = {{"events", JsonLines(rows)}};
  if (has_more) out["next_before"] = oldest;
  out["unknown"] = UnknownNodeRows(replies);
  co_return JsonText(out);
}

}  // namespace quadraft::node
