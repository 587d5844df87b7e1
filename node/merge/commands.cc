#include "node/merge/commands.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <nlohmann/json.hpp>

#include "absl/strings/str_split.h"
#include "net/http/percent.h"
#include "node/base/small_json.h"
#include "node/merge/endpoint.h"

namespace quadraft::node::merging {
namespace {

std::string_view MembersOf(std::string_view command) {
  if (command == "create") return "graph, last, sum";
  if (command == "join") return "graph, peer, every_seconds, pull_only";
  if (command == "leave") return "graph, peer, visitor, force";
  return command == "rejoin" ? "graph, peer, unchanged_since" : "graph, peer";
}

Status ReadIris(const std::string& key, const nlohmann::json& value,
                std::vector<std::string>* iris) {
  const auto is_text = [](const nlohmann::json& one) { return one.is_string(); };
  if (!value.is_array() || !std::all_of(value.begin(), value.end(), is_text))
    return InvalidArgument(key, " must be a list of IRIs");
  for (const nlohmann::json& iri : value) iris->push_back(iri.get<std::string>());
  return OkStatus();
}

Status ReadInterval(const nlohmann::json& value, uint64_t* every_ms) {
  const double ms = value.is_number() ? std::round(value.get<double>() * 1000) : -1;
  const bool is_zero = value.is_number() && value.get<double>() == 0;
  if (!is_zero && !(ms >= kEveryMsMin && ms <= kEveryMsMax))
    return InvalidArgument("every_seconds must be 0, or a number from 0.1 up to ",
                           kEveryMsMax / 1000);
  *every_ms = static_cast<uint64_t>(ms);
  return OkStatus();
}

Status ReadMember(const std::string& key, const nlohmann::json& value, Command* command) {
  if (key == "last" || key == "sum")
    return ReadIris(key, value, key == "last" ? &command->last : &command->sum);
  if (key == "every_seconds") return ReadInterval(value, &command->every_ms);
  if (key == "unchanged_since") {
    if (!value.is_number_unsigned()) return InvalidArgument(key, " must be a timestamp");
    command->unchanged_since = Timestamp(value.get<uint64_t>());
  } else if (key == "pull_only" || key == "force") {
    if (!value.is_boolean()) return InvalidArgument(key, " must be true or false");
    (key == "force" ? command->force : command->pull_only) = value.get<bool>();
  } else if (!value.is_string() || value.get<std::string>().empty()) {
    return InvalidArgument(key, " must be a text that is not empty");
  } else if (key == "visitor") {
    const std::string name = value.get<std::string>();
    std::from_chars(name.data(), name.data() + name.size(), command->visitor, 16);
    if (command->visitor == 0 || merge::HexOf(command->visitor) != name)
      return InvalidArgument("visitor must be the name of a site, which has 16 hexadecimal digits");
  } else if (key == "graph") {
    command->graph = value.get<std::string>();
  } else {
    QR_ASSIGN_OR_RETURN(command->peer, CheckedPeerUrl(value.get<std::string>()));
  }
  return OkStatus();
}

}  // namespace

StatusOr<Command> ParseCommand(std::string_view name, std::string_view body) {
  QR_ASSIGN_OR_RETURN(const nlohmann::json object, ReadSmallObject(body));
  const std::vector<std::string> members = absl::StrSplit(std::string(MembersOf(name)), ", ");
  Command command;
  for (const auto& member : object.items()) {
    if (std::ranges::count(members, member.key()) == 0)
      return InvalidArgument("the body has no member ", http::PercentEncode(member.key()),
                             "; its members are ", MembersOf(name));
    QR_RETURN_IF_ERROR(ReadMember(member.key(), member.value(), &command));
  }
  if (command.graph.empty() && name != "sync")
    return InvalidArgument("the body must name the graph");
  if (command.peer.empty() && name == "join") return InvalidArgument("the body must name the peer");
  if (!command.peer.empty() && command.visitor != 0)
    return InvalidArgument("name either a peer or a visitor");
  return command;
}

}  // namespace quadraft::node::merging
