#include "tools/cli/discovery/lookups.h"

#include <arpa/inet.h>
#include <arpa/nameser.h>
#include <netdb.h>
#include <resolv.h>

#include <algorithm>
#include <chrono>

#include "core/raft/configuration.h"
#include "net/env/subprocess.h"

namespace quadraft::cli {
namespace {

constexpr size_t kOutputBytesMax = 256u << 10;
constexpr auto kProgramTimeout = std::chrono::seconds(10);

std::string TextOf(const sockaddr* address, std::string_view port) {
  char text[INET6_ADDRSTRLEN] = {};
  if (address->sa_family == AF_INET6) {
    inet_ntop(AF_INET6, &reinterpret_cast<const sockaddr_in6*>(address)->sin6_addr, text,
              sizeof(text));
    return StrCat("[", text, "]:", port);
  }
  inet_ntop(AF_INET, &reinterpret_cast<const sockaddr_in*>(address)->sin_addr, text, sizeof(text));
  return StrCat(text, ":", port);
}

}  // namespace

StatusOr<std::vector<std::string>> LookUpAddresses(std::string_view name_and_port) {
  const size_t colon = name_and_port.rfind(':');
  const std::string name(name_and_port.substr(0, colon)), port(name_and_port.substr(colon + 1));
  addrinfo hints = {}, *found = nullptr;
  hints.ai_socktype = SOCK_STREAM;
  if (const int error = getaddrinfo(name.c_str(), nullptr, &hints, &found); error != 0)
    return Unavailable(name, ": ", gai_strerror(error));
  std::vector<std::string> addresses;
  for (const addrinfo* one = found; one != nullptr && addresses.size() < kDiscoveredMax;
       one = one->ai_next)
    addresses.push_back(TextOf(one->ai_addr, port));
  freeaddrinfo(found);
  return addresses;
}

StatusOr<std::vector<std::string>> LookUpServices(const std::string& name) {
  struct __res_state resolver = {};
  if (res_ninit(&resolver) != 0) return Unavailable("the resolver cannot be set up");
  std::vector<unsigned char> answer(64u << 10);
  const int length = res_nquery(&resolver, name.c_str(), ns_c_in, ns_t_srv, answer.data(),
                                static_cast<int>(answer.size()));
  const int error = resolver.res_h_errno;
  res_nclose(&resolver);
  ns_msg message;
  if (length < 0 || ns_initparse(answer.data(), length, &message) != 0)
    return Unavailable(name, ": ", hstrerror(error));
  std::vector<std::string> addresses;
  for (int i = 0; i < ns_msg_count(message, ns_s_an) && addresses.size() < kDiscoveredMax; ++i) {
    ns_rr record;
    constexpr int kPortAt = 4, kTargetAt = 6;  // Behind priority and weight (RFC 2782).
    if (ns_parserr(&message, ns_s_an, i, &record) != 0 || ns_rr_type(record) != ns_t_srv ||
        ns_rr_rdlen(record) <= kTargetAt)
      continue;
    char target[NS_MAXDNAME];
    if (dn_expand(ns_msg_base(message), ns_msg_end(message), ns_rr_rdata(record) + kTargetAt,
                  target, sizeof(target)) < 0)
      continue;
    addresses.push_back(StrCat(target, ":", ns_get16(ns_rr_rdata(record) + kPortAt)));
  }
  return addresses;
}

StatusOr<std::vector<std::string>> LookUpByProgram(const std::string& command, NodeId node,
                                                   const std::string& address) {
  const net::Command program = {
      .command = StrCat("exec ", command),
      .variables = {StrCat("QUADRAFT_NODE=", node), StrCat("QUADRAFT_ADVERTISE=", address)},
      .timeout = kProgramTimeout,
      .output_bytes_max = kOutputBytesMax,
      .shares_errors = true};
  QR_ASSIGN_OR_RETURN(const net::CommandResult result, net::RunCommand(program));
  if (result.exit_code != 0) return Unavailable("it ended with code ", result.exit_code);
  std::vector<std::string> addresses;
  for (std::string_view rest = result.output; !rest.empty() && addresses.size() < kDiscoveredMax;) {
    const size_t end = std::min(rest.find('\n'), rest.size());
    const std::string found(rest.substr(0, end));
    rest.remove_prefix(std::min(end + 1, rest.size()));
    if (found.empty()) continue;
    QR_RETURN_IF_ERROR(
        Annotate(raft::CheckAddress(found), "it printed a line that is not HOST:PORT"));
    addresses.push_back(found);
  }
  return addresses;
}

}  // namespace quadraft::cli
