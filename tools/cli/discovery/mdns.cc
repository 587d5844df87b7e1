#include "tools/cli/discovery/mdns.h"

#include <arpa/inet.h>
#include <net/if.h>
#include <sys/epoll.h>
#include <sys/ioctl.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <map>
#include <optional>
#include <utility>

#include "core/base/hash.h"
#include "core/raft/configuration.h"
#include "net/env/address.h"
#include "net/env/fd.h"
#include "net/http/percent.h"
#include "tools/cli/discovery/mdns_message.h"

namespace quadraft::cli {
namespace {

constexpr uint16_t kMdnsPort = 5353;
constexpr uint32_t kMdnsGroup = 0xE00000FB;  // 224.0.0.251
constexpr size_t kMdnsDatagramBytesMax = 9000;
constexpr size_t kMdnsInterfacesMax = 256;
// The loop serves its other work after this many datagrams.
constexpr int kMdnsDatagramsAtOnce = 64;
// RFC 6762 sets these: the least time between two answers on a link, the random delay of an answer
// that many nodes give, and the number of announcements after a start.
constexpr Duration kMdnsAnswerPause = seconds(1);
constexpr int kMdnsDelayMsMin = 20, kMdnsDelayMsMax = 120;
constexpr int kMdnsAnnouncements = 2;
// The time between two questions doubles up to this, which is below the time to live.
constexpr Duration kMdnsQuestionPauseMax = seconds(50);

sockaddr_in MdnsGroupAddress() {
  return {.sin_family = AF_INET, .sin_port = htons(kMdnsPort), .sin_addr = {htonl(kMdnsGroup)}};
}

// Returns an IPv4 address of each usable interface by its index. getifaddrs() would need a netlink
// socket, which the packaged unit forbids.
std::map<int, uint32_t> MdnsInterfaces(const std::string& only) {
  const net::Fd any(socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  std::vector<ifreq> rows(kMdnsInterfacesMax);
  ifconf list = {};
  list.ifc_len = static_cast<int>(rows.size() * sizeof(ifreq));
  list.ifc_req = rows.data();
  rows.resize(ioctl(any.get(), SIOCGIFCONF, &list) == 0 ? list.ifc_len / sizeof(ifreq) : 0);
  std::map<int, uint32_t> interfaces;
  for (ifreq& row : rows) {
    sockaddr_in address = {};
    std::memcpy(&address, &row.ifr_addr, sizeof(address));
    if (ioctl(any.get(), SIOCGIFFLAGS, &row) != 0 || (row.ifr_flags & IFF_UP) == 0) continue;
    const bool is_wanted = only.empty()
                               ? (row.ifr_flags & (IFF_MULTICAST | IFF_LOOPBACK)) == IFF_MULTICAST
                               : only == row.ifr_name;
    if (is_wanted && ioctl(any.get(), SIOCGIFINDEX, &row) == 0)
      interfaces.emplace(row.ifr_ifindex, address.sin_addr.s_addr);
  }
  return interfaces;
}

// The socket is bound to the group, so it gets no datagram from beyond its link, and takes none
// that is sent to a daemon on this machine alone.
StatusOr<net::Fd> OpenMdnsSocket(int index, uint32_t address) {
  net::Fd fd(socket(AF_INET, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  const sockaddr_in group = MdnsGroupAddress();
  const ip_mreqn link = {group.sin_addr, {address}, index};
  const auto set = [&fd](int level, int name, const auto& value) {
    return setsockopt(fd.get(), level, name, &value, sizeof(value)) == 0;
  };
  constexpr int kHops = 255;
  if (fd.valid() && set(SOL_SOCKET, SO_REUSEADDR, 1) && set(IPPROTO_IP, IP_MULTICAST_ALL, 0) &&
      bind(fd.get(), reinterpret_cast<const sockaddr*>(&group), sizeof(group)) == 0 &&
      set(IPPROTO_IP, IP_ADD_MEMBERSHIP, link) && set(IPPROTO_IP, IP_MULTICAST_IF, link) &&
      set(IPPROTO_IP, IP_MULTICAST_TTL, kHops) && set(IPPROTO_IP, IP_TTL, kHops)) {
    return fd;
  }
  return Unavailable("the node cannot listen at UDP port ", kMdnsPort, ": ", std::strerror(errno));
}

class MdnsSource : public DiscoverySource {
 public:
  // If `own` has no IPv4 address, each link publishes that of its interface.
  MdnsSource(net::EpollEnv& env, std::string interface, std::string cluster, MdnsInstance own)
      : env_(env),
        interface_(std::move(interface)),
        cluster_(std::move(cluster)),
        own_(std::move(own)) {}

  Task<Found> Find() override {
    QR_CO_RETURN_IF_ERROR(FollowInterfaces());
    const MonotonicTime now = env_.clock().Now();
    for (const auto& [index, link] : links_) {
      if (now < link->next_question) continue;
      Send(*link, MdnsQuery(), MdnsGroupAddress());
      link->next_question = now + link->question_pause;
      link->question_pause = std::min(2 * link->question_pause, kMdnsQuestionPauseMax);
    }
    // The answers to the question arrive within this time.
    co_await Sleep(env_.executor(), milliseconds(2 * kMdnsDelayMsMax));
    std::erase_if(peers_, [now](const auto& entry) { return entry.second.expires <= now; });
    std::vector<std::string> addresses;
    addresses.reserve(peers_.size());
    for (const auto& [instance, peer] : peers_) addresses.push_back(peer.address);
    co_return addresses;
  }

  Task<Status> Announce() override {
    for (const auto& [index, link] : links_) {
      if (link->announcements == kMdnsAnnouncements) continue;
      ++link->announcements;
      Send(*link, MdnsAnnouncement(link->own, kMdnsTtlSeconds), MdnsGroupAddress());
    }
    co_return OkStatus();
  }

  Task<Status> Withdraw() override {
    for (const auto& [index, link] : links_)
      Send(*link, MdnsAnnouncement(link->own, 0), MdnsGroupAddress());
    links_.clear();
    co_return OkStatus();
  }

 private:
  struct Link {
    uint32_t address = 0;
    MdnsInstance own;
    net::Fd socket;
    std::unique_ptr<net::EventLoop::Watch> watch;
    int announcements = 0;
    Duration question_pause = seconds(1);
    MonotonicTime next_question, next_answer;
    // At most one answer waits for its delay.
    TaskScope answering;
  };
  struct Peer {
    std::string address;
    MonotonicTime expires;
  };

  // Interfaces may come up, go down and change their addresses while the node runs.
  Status FollowInterfaces() {
    const std::map<int, uint32_t> interfaces = MdnsInterfaces(interface_);
    std::erase_if(links_, [&interfaces](const auto& entry) {
      const auto found = interfaces.find(entry.first);
      return found == interfaces.end() || found->second != entry.second->address;
    });
    Status failure = Unavailable(
        interface_.empty() ? "no interface with multicast" : StrCat("no interface ", interface_),
        " is up and has an IPv4 address");
    for (const auto& [index, address] : interfaces) {
      if (const Status opened = Open(index, address); !opened.ok()) failure = opened;
    }
    return links_.empty() ? failure : OkStatus();
  }

  Status Open(int index, uint32_t address) {
    if (links_.contains(index)) return OkStatus();
    auto link = std::make_unique<Link>();
    QR_ASSIGN_OR_RETURN(link->socket, OpenMdnsSocket(index, address));
    link->address = address;
    link->own = own_;
    if (own_.ipv4 == 0) link->own.ipv4 = address;
    link->watch = env_.loop().WatchFd(link->socket.get(), EPOLLIN,
                                      [this, at = link.get()](uint32_t) { Receive(*at); });
    links_[index] = std::move(link);
    return OkStatus();
  }

  // A datagram that cannot be sent is lost like any other, and questions are repeated.
  static void Send(const Link& link, std::string_view bytes, const sockaddr_in& to) {
    sendto(link.socket.get(), bytes.data(), bytes.size(), 0, reinterpret_cast<const sockaddr*>(&to),
           sizeof(to));
  }

  void Receive(Link& link) {
    std::array<char, kMdnsDatagramBytesMax> buffer;
    for (int i = 0; i < kMdnsDatagramsAtOnce; ++i) {
      sockaddr_in from = {};
      socklen_t from_size = sizeof(from);
      const ssize_t size = recvfrom(link.socket.get(), buffer.data(), buffer.size(), 0,
                                    reinterpret_cast<sockaddr*>(&from), &from_size);
      if (size < 0) return;
      const std::optional<MdnsMessage> message =
          MdnsMessage::Parse({buffer.data(), static_cast<size_t>(size)});
      if (!message) continue;
      if (ntohs(from.sin_port) == kMdnsPort) {
        Handle(link, *message);
      } else if (const std::string answer = MdnsAnswer(*message, link.own, /*legacy=*/true);
                 !answer.empty()) {
        Send(link, answer, from);
      }
    }
  }

  void Handle(Link& link, const MdnsMessage& message) {
    const MonotonicTime now = env_.clock().Now();
    for (const MdnsPeer& peer : message.peers) {
      peers_.erase(peer.instance);
      if ((!peer.cluster.empty() && peer.cluster != cluster_) ||
          !raft::CheckAddress(peer.address).ok() || peers_.size() == kDiscoveredMax) {
        continue;
      }
      peers_[peer.instance] = {peer.address, now + seconds(std::min(peer.ttl_s, kMdnsTtlSeconds))};
    }
    // All nodes hear the answers to this question, so it stands for this node's next one.
    if (message.AsksForService() && message.known.empty())
      link.next_question = std::max(link.next_question, now + link.question_pause / 2);
    std::string answer = MdnsAnswer(message, link.own, /*legacy=*/false);
    if (!answer.empty() && link.answering.size() == 0) link.answering.Spawn(AnswerLater(link));
  }

  // One announcement answers all questions that arrive in the meantime.
  Task<void> AnswerLater(Link& link) {
    const int64_t delay_ms = env_.random("mdns").Between(kMdnsDelayMsMin, kMdnsDelayMsMax);
    const Duration allowed = link.next_answer - env_.clock().Now();
    co_await Sleep(env_.executor(), std::max<Duration>(milliseconds(delay_ms), allowed));
    Send(link, MdnsAnnouncement(link.own, kMdnsTtlSeconds), MdnsGroupAddress());
    link.next_answer = env_.clock().Now() + kMdnsAnswerPause;
  }

  net::EpollEnv& env_;
  const std::string interface_, cluster_;
  const MdnsInstance own_;
  std::map<int, std::unique_ptr<Link>> links_;
  std::map<std::string, Peer> peers_;
};

}  // namespace

Status CheckMdnsSource(std::string_view interface) {
  if (interface.size() < IFNAMSIZ) return OkStatus();
  return InvalidArgument("expected mdns or mdns:INTERFACE, such as mdns:eth0");
}

MadeSource MakeMdnsSource(net::EpollEnv& env, std::string_view interface,
                          const DiscoverySelf& self) {
  QR_ASSIGN_OR_RETURN(const net::HostPort peer, net::ParseHostPort(self.peer_address));
  // The hash makes the name unique on the link, so that the node need not probe for it.
  const auto unique = static_cast<uint32_t>(Fingerprint64(self.cluster + self.peer_address));
  MdnsInstance own{.label = StrCat("quadraft-", self.node, "-", unique), .port = peer.port};
  inet_pton(AF_INET, peer.host.c_str(), &own.ipv4);
  own.texts = {StrCat("cluster=", self.cluster), StrCat("node=", self.node),
               StrCat("peer=", self.peer_address), StrCat("url=", http::UrlOf(self.http_address))};
  for (const std::string& text : own.texts) {
    if (text.size() > kMdnsTextBytesMax)
      return InvalidArgument("\"", text, "\" has more than the ", kMdnsTextBytesMax,
                             " bytes of mDNS");
  }
  return std::unique_ptr<DiscoverySource>(
      std::make_unique<MdnsSource>(env, std::string(interface), self.cluster, std::move(own)));
}

}  // namespace quadraft::cli
