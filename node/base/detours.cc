#include "node/base/detours.h"

#include <algorithm>

#include "core/base/mutant.h"
#include "core/base/sim_points.h"
#include "core/base/strings.h"

namespace quadraft::node {
namespace {

// Returns the time that must pass after the last of `searches` fruitless searches.
Duration PauseAfterSearches(size_t searches) {
  Duration pause = Detours::kSilence;
  for (size_t i = 1; i < searches && pause < Detours::kSearchPauseMax; ++i) pause *= 2;
  return pause;
}

}  // namespace

Detours::Detours(Env& env, NodeId self, Members members)
    : env_(env), direct_(env.network()), self_(self), members_(std::move(members)) {}

Detours::~Detours() {
  for (const auto& [node, peer] : peers_) {
    if (peer.timer != TimerId{}) env_.executor().Cancel(peer.timer);
  }
}

std::map<NodeId, NodeId> Detours::Relays() const {
  std::map<NodeId, NodeId> relays;
  for (const auto& [node, peer] : peers_) {
    if (peer.relay != NodeId{}) relays.emplace(node, peer.relay);
  }
  return relays;
}

Status Detours::CheckPeer(NodeId peer) const {
  const auto known = peers_.find(peer);
  const bool relayed = known != peers_.end() && known->second.relay != NodeId{};
  return direct_.CheckPeer(relayed ? known->second.relay : peer);
}

void Detours::Send(NodeId to, Channel channel, std::string payload) {
  Peer& peer = peers_[to];
  if (peer.relay != NodeId{} &&
      payload.size() + DetourFrame::kOverheadBytesMax <= kMessageBytesMax) {
    return direct_.Send(peer.relay, channel,
                        EncodeDetourFrame({DetourFrame::Kind::kMessage, self_, to, payload}));
  }
  const MonotonicTime now = env_.clock().Now();
  // Only a message ahead of the ping delays it. Later ones must not put off a detour for ever.
  if (payload.size() >= kLargeMessageBytes && !peer.awaits_pong) {
    peer.busy_until =
        std::max(peer.busy_until, now + milliseconds(payload.size() / kSlowLinkBytesPerMs));
  }
  direct_.Send(to, channel, std::move(payload));
  if (!peer.unanswered_since) {
    peer.unanswered_since = now;
  } else if (peer.timer == TimerId{} && now - *peer.unanswered_since >= kSilence) {
    // The earlier message may have needed no answer, so this one gets the time for its own.
    const Duration pause = peer.searched_at + PauseAfterSearches(peer.searches) - now;
    SetTimer(to, peer, std::max(kGrace, pause));
  }
}

void Detours::OnMessage(Channel channel, MessageHandler handler) {
  if (!handler) return direct_.OnMessage(channel, nullptr);
  direct_.OnMessage(channel,
                    [this, channel, handler = std::move(handler), alive = std::weak_ptr(alive_)](
                        NodeId from, std::string_view bytes) mutable {
                      if (!alive.expired()) Receive(from, channel, bytes, handler);
                    });
}

void Detours::Receive(NodeId from, Channel channel, std::string_view bytes,
                      MessageHandler& deliver) {
  Peer& sender = peers_[from];
  sender.heard = ++received_;
  sender.unanswered_since.reset();
  sender.searches = 0;
  const std::optional<DetourFrame> frame = DecodeDetourFrame(bytes);
  if (!frame) return deliver(from, bytes);
  if (frame->target == self_ && frame->origin == from) return ReceiveDirect(*frame, sender);
  if (!members_.contains(from)) return;
  // The relay vouches for the origin, which may have joined while this node was cut off.
  if (frame->target == self_) return ReceiveRelayed(*frame, from, deliver);
  // A frame is passed on only by the first node that it reaches, so it cannot circle.
  if (frame->origin == from && members_.contains(frame->target))
    direct_.Send(frame->target, channel, std::string(bytes));
}

void Detours::ReceiveDirect(const DetourFrame& frame, Peer& peer) {
  const NodeId node = frame.origin;
  if (frame.kind == DetourFrame::Kind::kPing) SendProbe(DetourFrame::Kind::kPong, node, node);
  if (frame.kind != DetourFrame::Kind::kPong) return;
  // Only a pong shows that both directions work.
  peer.awaits_pong = false;
  peer.trusted_until = env_.clock().Now() + kTrustedFor;
  peer.offered = NodeId{};
  if (std::exchange(peer.relay, NodeId{}) != NodeId{})
    env_.Log(LogLevel::kInfo, StrCat("the link to node ", node, " works again"));
}

void Detours::ReceiveRelayed(const DetourFrame& frame, NodeId relay, MessageHandler& deliver) {
  const NodeId node = frame.origin;
  if (peers_.size() >= kKnownPeersMax && !peers_.contains(node)) return;
  Peer& peer = peers_[node];
  const bool has_way = peer.relay != NodeId{} || peer.offered != NodeId{};
  if (frame.kind == DetourFrame::Kind::kPong) {
    if (relay == peer.relay) peer.missed_checks = 0;
    if (has_way || !peer.awaits_pong) return;
    peer.offered = relay;
    return SetTimer(node, peer, kGrace);
  }
  // If only the direction to the peer is broken, this node still hears the peer, and has no other
  // reason to doubt the link.
  const MonotonicTime now = env_.clock().Now();
  if (!has_way && now >= peer.trusted_until && now >= peer.searched_at + kSilence)
    Search(node, peer, {relay});
  if (frame.kind == DetourFrame::Kind::kPing)
    return SendProbe(DetourFrame::Kind::kPong, node, relay);
  deliver(node, frame.payload);
}

void Detours::SendProbe(DetourFrame::Kind kind, NodeId target, NodeId via) {
  direct_.Send(via, Channel::kRpc, EncodeDetourFrame({kind, self_, target, {}}));
}

void Detours::SetTimer(NodeId node, Peer& peer, Duration delay) {
  if (peer.timer != TimerId{}) env_.executor().Cancel(peer.timer);
  peer.timer = env_.executor().RunAfter(delay, [this, node, &peer] {
    peer.timer = TimerId{};
    OnTimer(node, peer);
  });
}

bool Detours::IsMerelyBusy(const Peer& peer) const {
  const MonotonicTime now = env_.clock().Now();
  return now < peer.busy_until && now - peer.unanswered_since.value_or(now) < kBusySilence;
}

// A fruitless search sets no timer. The next message does, so a peer that nothing is sent to costs
// nothing.
void Detours::OnTimer(NodeId node, Peer& peer) {
  // A detour would carry the large message a second time.
  if (IsMerelyBusy(peer)) peer.offered = NodeId{};
  if (peer.offered != NodeId{} && !QR_MUTANT("broken-link-not-bypassed")) {
    SIM_SOMETIMES(true, "detour-taken");
    peer.relay = std::exchange(peer.offered, NodeId{});
    peer.missed_checks = 0;
    env_.Log(LogLevel::kWarning,
             StrCat("the link to node ", node, " is broken, so its messages go through node ",
                    peer.relay, "; check the network between the two"));
  }
  if (peer.relay != NodeId{}) return CheckDetour(node, peer);
  if (peer.unanswered_since && env_.clock().Now() - *peer.unanswered_since >= kSilence)
    Search(node, peer, ChooseRelays(node, peer.searches));
}

void Detours::Search(NodeId node, Peer& peer, const std::vector<NodeId>& relays) {
  ++peer.searches;
  peer.searched_at = env_.clock().Now();
  // A node of another cluster refuses the link on purpose, and no relay may get round that.
  if (relays.empty() || absl::IsFailedPrecondition(direct_.CheckPeer(node))) return;
  peer.awaits_pong = true;
  SendProbe(DetourFrame::Kind::kPing, node, node);
  for (const NodeId relay : relays) SendProbe(DetourFrame::Kind::kPing, node, relay);
}

std::vector<NodeId> Detours::ChooseRelays(NodeId target, size_t searches) const {
  if (!members_.contains(target)) return {};
  // Each candidate is paired with the number of its last message.
  std::vector<std::pair<uint64_t, NodeId>> candidates;
  for (const NodeId node : members_.list()) {
    if (node == self_ || node == target) continue;
    const auto known = peers_.find(node);
    if (known != peers_.end() && known->second.relay != NodeId{}) continue;
    candidates.emplace_back(known == peers_.end() ? 0 : known->second.heard, node);
  }
  std::ranges::sort(candidates, std::greater<>());
  candidates.resize(std::min(candidates.size(), kRelayCandidatesMax));
  // After the first search the candidates take turns in an order that traffic does not change.
  if (searches > 0) std::ranges::sort(candidates, {}, &std::pair<uint64_t, NodeId>::second);
  std::vector<NodeId> relays(std::min(candidates.size(), kRelaysPerSearch));
  for (size_t i = 0; i < relays.size(); ++i)
    relays[i] = candidates[(searches * kRelaysPerSearch + i) % candidates.size()].second;
  return relays;
}

void Detours::CheckDetour(NodeId node, Peer& peer) {
  if (peer.missed_checks++ < kMissedChecksMax) {
    SendProbe(DetourFrame::Kind::kPing, node, node);
    SendProbe(DetourFrame::Kind::kPing, node, peer.relay);
    return SetTimer(node, peer, kCheckInterval);
  }
  SIM_SOMETIMES(true, "detour-given-up");
  env_.Log(LogLevel::kWarning,
           StrCat("node ", node, " no longer answers through node ", peer.relay));
  peer.relay = NodeId{};
  peer.searches = 0;
  Search(node, peer, ChooseRelays(node, peer.searches));
}

}  // namespace quadraft::node
