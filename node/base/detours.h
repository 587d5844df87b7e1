// Carries the messages for a peer through a third node while the link to that peer is broken
// (docs/adr/0030-detours.md). It wraps the node's network, so Raft, snapshots and all requests take
// the detour without knowing of it.
//
//   DetourEnv wrapped(env, self, {.contains = ..., .list = ...});
//   RpcEndpoint rpc(wrapped, peers);
//
// 1. A peer is in doubt when the node goes on sending to it and hears nothing from it. A link on
//    which messages are answered costs no message and no timer.
// 2. The node then pings the peer directly and through a few other members. If only a relayed ping
//    is answered, that relay carries all further messages. The pings make the peer test its own
//    direction too.
// 3. The node keeps pinging both ways. The detour ends when a direct ping is answered, or when the
//    relayed ones no longer are.
//
// A detour has one relay, which keeps no state. Messages may be lost, late or reordered when their
// way changes, as Network allows. No layer above sees a ping, so a dead node is noticed no later.
// Use this on the event loop only.
#ifndef QUADRAFT_NODE_BASE_DETOURS_H_
#define QUADRAFT_NODE_BASE_DETOURS_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/env/env.h"
#include "node/base/detour_frame.h"

namespace quadraft::node {

class Detours : public Network {
 public:
  // A peer is in doubt when a message follows one that has been unanswered for this long.
  static constexpr Duration kSilence = milliseconds(200);
  // The direct link gets this much more time before a search, and again before a detour begins.
  static constexpr Duration kGrace = milliseconds(100);
  // The pause between two searches for a way to the same peer doubles from kSilence up to this.
  static constexpr Duration kSearchPauseMax = milliseconds(1600);
  // A search tries so many relays. Successive searches go through the kRelayCandidatesMax members
  // that were heard last, so the cost does not grow with the cluster.
  static constexpr size_t kRelaysPerSearch = 3, kRelayCandidatesMax = 12;
  // A detour is tested this often, and given up after so many unanswered pings in a row.
  static constexpr Duration kCheckInterval = milliseconds(500);
  static constexpr int kMissedChecksMax = 2;
  // After a direct pong, the peer's relayed frames cause no search for this long. The peer may not
  // have noticed yet that the link works.
  static constexpr Duration kTrustedFor = seconds(1);
  // A ping waits behind a message of at least this size, which may travel as slowly as 40 Mbit/s.
  // Until it must have arrived, the node takes a detour only if the peer is silent for
  // kBusySilence. A peer that hears nothing pings three times in that period.
  static constexpr size_t kLargeMessageBytes = size_t{4} << 20, kSlowLinkBytesPerMs = 5000;
  static constexpr Duration kBusySilence = 3 * kCheckInterval;
  // Relayed frames from further unknown nodes are dropped once so many peers are known.
  static constexpr size_t kKnownPeersMax = 4096;

  // The members of the cluster as this node knows them now. Only members are used as relays, and a
  // relay serves only members.
  struct Members {
    std::function<bool(NodeId)> contains;
    std::function<std::vector<NodeId>()> list;
  };

  // This wraps the network of `env`, which must outlive it.
  Detours(Env& env, NodeId self, Members members);
  Detours(const Detours&) = delete;
  Detours& operator=(const Detours&) = delete;
  ~Detours() override;

  // Returns the relay of each peer that is reached through one.
  std::map<NodeId, NodeId> Relays() const;

  void Send(NodeId to, Channel channel, std::string payload) override;
  void OnMessage(Channel channel, MessageHandler handler) override;
  // For a peer that is reached through a relay, this speaks of the link to the relay.
  Status CheckPeer(NodeId peer) const override;

  // Every other method of Network must be passed on, even one that has a default.
  void SetClusterId(std::string_view id) override { direct_.SetClusterId(id); }
  void SetAddress(NodeId node, std::string_view address) override {
    direct_.SetAddress(node, address);
  }
  StatusOr<std::unique_ptr<Listener>> Listen(std::string_view address,
                                             AcceptHandler on_accept) override {
    return direct_.Listen(address, std::move(on_accept));
  }
  void Connect(std::string_view address, ConnectHandler done) override {
    direct_.Connect(address, std::move(done));
  }
  bool StartTls(std::unique_ptr<Stream> plain, ConnectHandler done) override {
    return direct_.StartTls(std::move(plain), std::move(done));
  }
  size_t accepted_streams_max() const override { return direct_.accepted_streams_max(); }

 private:
  struct Peer {
    // The number of the last message that came directly from the peer, among those of all peers.
    uint64_t heard = 0;
    // When the first message was sent since then.
    std::optional<MonotonicTime> unanswered_since;
    // The number of searches since then, and the time of the last one.
    size_t searches = 0;
    MonotonicTime searched_at;
    // No direct pong has come since the last search.
    bool awaits_pong = false;
    MonotonicTime trusted_until;
    // A large message to the peer may be in transit until then.
    MonotonicTime busy_until;
    // `offered` is the first relay that has brought a pong, and becomes `relay` after kGrace.
    NodeId offered, relay;
    int missed_checks = 0;
    TimerId timer;
  };

  void Receive(NodeId from, Channel channel, std::string_view bytes, MessageHandler& deliver);
  void ReceiveDirect(const DetourFrame& frame, Peer& peer);
  void ReceiveRelayed(const DetourFrame& frame, NodeId relay, MessageHandler& deliver);
  // Sends a ping or a pong to `via`, which is the target itself or a relay.
  void SendProbe(DetourFrame::Kind kind, NodeId target, NodeId via);
  void SetTimer(NodeId node, Peer& peer, Duration delay);
  bool IsMerelyBusy(const Peer& peer) const;
  void OnTimer(NodeId node, Peer& peer);
  void Search(NodeId node, Peer& peer, const std::vector<NodeId>& relays);
  std::vector<NodeId> ChooseRelays(NodeId target, size_t searches) const;
  void CheckDetour(NodeId node, Peer& peer);

  Env& env_;
  Network& direct_;
  const NodeId self_;
  const Members members_;
  // No entry is ever erased, so timers may refer to them.
  std::map<NodeId, Peer> peers_;
  uint64_t received_ = 0;
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

// An Env that differs from the given one only in that its network takes detours.
class DetourEnv : public Env {
 public:
  DetourEnv(Env& env, NodeId self, Detours::Members members)
      : env_(env), detours_(env, self, std::move(members)) {}

  Clock& clock() override { return env_.clock(); }
  Executor& executor() override { return env_.executor(); }
  Detours& network() override { return detours_; }
  Disk& disk() override { return env_.disk(); }
  Random& random(std::string_view name) override { return env_.random(name); }
  std::string Secret(size_t bytes) override { return env_.Secret(bytes); }
  void Log(LogLevel level, std::string_view line) override { env_.Log(level, line); }

 private:
  Env& env_;
  Detours detours_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_BASE_DETOURS_H_
