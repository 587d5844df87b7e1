// The messages of multicast DNS (RFC 6762) with which a node is an instance of the service
// _quadraft._tcp.local (RFC 6763). Nothing here uses the network.
#ifndef QUADRAFT_TOOLS_CLI_DISCOVERY_MDNS_MESSAGE_H_
#define QUADRAFT_TOOLS_CLI_DISCOVERY_MDNS_MESSAGE_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace quadraft::cli {

inline constexpr std::string_view kMdnsService = "_quadraft._tcp.local";
inline constexpr uint32_t kMdnsTtlSeconds = 120;
// A string of a TXT record has at most this many bytes.
inline constexpr size_t kMdnsTextBytesMax = 255;

// What a node publishes.
struct MdnsInstance {
  // This is one label of letters, digits and hyphens. It also names the host of the SRV record.
  std::string label;
  uint16_t port = 0;
  // The host's IPv4 address is in network byte order.
  uint32_t ipv4 = 0;
  // Each string of the TXT record has the form KEY=VALUE.
  std::vector<std::string> texts;
};

// A node that another machine has published.
struct MdnsPeer {
  std::string instance;
  // The cluster is empty if the instance does not name one.
  std::string cluster;
  // The address is empty if the time to live is zero, which says that the instance has gone.
  std::string address;
  uint32_t ttl_s = 0;
};

struct MdnsMessage {
  struct Question {
    std::string name;
    uint16_t type = 0;
  };

  uint16_t id = 0;
  // Only a query has questions, and only a response has peers.
  std::vector<Question> questions;
  std::vector<MdnsPeer> peers;
  // A query lists the instances that its sender knows for at least half of their time to live.
  std::vector<std::string> known;

  // Returns nothing for a malformed message. Names are returned in lower case.
  static std::optional<MdnsMessage> Parse(std::string_view bytes);
  bool AsksForService() const;
};

std::string MdnsQuery();
// Returns all records of the instance. A time to live of zero withdraws them.
std::string MdnsAnnouncement(const MdnsInstance& own, uint32_t ttl_s);
// Returns the answer to `query`, or an empty string if the instance has none. A `legacy` answer
// goes to an ordinary resolver, so it repeats the questions and is valid for a short time.
std::string MdnsAnswer(const MdnsMessage& query, const MdnsInstance& own, bool legacy);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_DISCOVERY_MDNS_MESSAGE_H_
