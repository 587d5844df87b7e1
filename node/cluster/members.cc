#include "node/cluster/members.h"

#include <algorithm>
#include <charconv>
#include <set>
#include <utility>

#include "core/env/executor.h"
#include "node/base/json.h"
#include "sparql/protocol/form.h"

namespace quadraft::node {
namespace {

using raft::ChangeKind;

constexpr Duration kLook = milliseconds(20);

StatusOr<NodeId> ParseNode(std::string_view name, std::string_view text) {
  uint64_t id = 0;
  const auto parsed = std::from_chars(text.data(), text.data() + text.size(), id);
  if (parsed.ec != std::errc() || parsed.ptr != text.data() + text.size() || id == 0) {
    return InvalidArgument(name, "=", text, ": expected the number of a node, from 1");
  }
  return NodeId{id};
}

// "4@HOST:PORT". Without '@': no address.
StatusOr<std::pair<NodeId, std::string>> ParsePlace(std::string_view name, std::string_view text) {
  const size_t at = std::min(text.find('@'), text.size());
  QR_ASSIGN_OR_RETURN(const NodeId node, ParseNode(name, text.substr(0, at)));
  if (at == text.size()) return std::pair(node, std::string());
  const std::string_view address = text.substr(at + 1);
  if (const Status status = raft::CheckAddress(address); !status.ok()) {
    return InvalidArgument("node ", node, ": ", Message(status));
  }
  return std::pair(node, std::string(address));
}

// A node may listen on all of its addresses, which tells the others none of them.
bool IsReachableAddress(std::string_view address) {
  return raft::CheckAddress(address).ok() && !address.starts_with("0.0.0.0:") && !address.starts_with("[::]:");
}

constexpr std::string_view kVerbs = "add, witness, update, promote, demote, remove or transfer";

Status AddField(std::string_view name, std::string_view value, MembersRequest* request) {
  raft::ConfigurationChange& change = request->change;
  QR_ASSIGN_OR_RETURN(const auto place, ParsePlace(name, value));
  const auto& [node, address] = place;
  const bool placed = name == "add" || name == "witness" || name == "update";
  if (!address.empty() && !placed) return InvalidArgument(name, "=", value, ": an address goes with add, witness and update");
  if (!address.empty()) change.contacts[node].address = address;
  if (name == "transfer") {
    request->transfer_to = node;
  } else if (name == "vacate") {
    request->vacating = node;
  } else if (name == "add") {
    request->added.push_back(node);
    change.changes.push_back({ChangeKind::kAddLearner, node});
  } else if (name == "witness") {
    request->added.push_back(node);
    change.changes.push_back({ChangeKind::kAddWitness, node});
  } else if (name == "update") {
    if (address.empty()) return InvalidArgument("update=", value, ": expected NODE@HOST:PORT");
  } else if (name == "demote") {
    change.changes.push_back({ChangeKind::kAddLearner, node});
  } else if (name == "promote") {
    change.changes.push_back({ChangeKind::kAddVoter, node});
  } else if (name == "remove") {
    change.changes.push_back({ChangeKind::kRemove, node});
  } else {
    return InvalidArgument("parameter '", name, "': expected ", kVerbs);
  }
  return OkStatus();
}

}  // namespace

StatusOr<MembersRequest> DecodeMembersRequest(std::string_view query) {
  QR_ASSIGN_OR_RETURN(const sparql::FormFields fields, sparql::DecodeForm(query));
  MembersRequest request;
  request.query = query;
  std::set<std::string_view> named;
  for (const auto& [name, value] : fields) {
    QR_RETURN_IF_ERROR(AddField(name, value, &request));
    const std::string_view node = std::string_view(value).substr(0, value.find('@'));
    if (!named.insert(node).second) return InvalidArgument("node ", node, " is named twice");
  }
  if (fields.empty()) return InvalidArgument("nothing is asked for: ", kVerbs, ", each =NODE");
  if (request.transfer_to != NodeId{} && fields.size() > 1) {
    return InvalidArgument("transfer cannot be combined with other changes");
  }
  if (request.vacating != NodeId{} && request.added.empty()) return InvalidArgument("vacate goes with add or witness");
  return request;
}

std::string Members::Json() const {
  const replica::GroupStatus status = replicas_.status(group_);
  JsonObject out;
  out.Add("node", self_.value());
  if (status.leader != NodeId{}) out.Add("leader", status.leader.value());
  out.Add("index", status.configuration_index.value());
  out.AddRaw("committed", status.configuration_index <= status.commit ? "true" : "false");
  out.AddRaw("joint", status.configuration.joint() ? "true" : "false");
  out.AddRaw("removed", status.removed ? "true" : "false");
  std::string rows;
  for (const NodeId node : status.configuration.Members()) {
    JsonObject row;
    row.Add("id", node.value());
    row.AddRaw("votes", status.configuration.IsVoter(node) ? "true" : "false");
    if (status.configuration.IsWitness(node)) row.AddRaw("witness", "true");
    if (const auto& address = status.configuration.ContactOf(node).address; !address.empty()) row.Add("address", address);
    if (node == self_) row.Add("match", status.last.value());
    for (const replica::PeerStatus& peer : status.peers) {
      if (peer.node != node) continue;
      row.Add("match", peer.match.value());
      row.Add("silent_ms", static_cast<uint64_t>(std::max<int64_t>(0, peer.silent_for / milliseconds(1))));
    }
    StrAppend(&rows, rows.empty() ? "" : ", ", row.Text());
  }
  out.AddRaw("members", StrCat("[", rows, "]"));
  return out.Text();
}

Status Members::NotLeading() const {
  const auto leader = replicas_.leader(group_);
  return leader ? Unavailable("node ", self_, " does not lead: ask node ", *leader)
                : Unavailable("node ", self_, " knows no leader: ask again");
}

Status Members::SettleAddresses(MembersRequest* request) const {
  const raft::Configuration& members = replicas_.raft(group_).configuration();
  std::map<NodeId, raft::Contact>& contacts = request->change.contacts;
  // A node that was recovered or restored may run anywhere, so its configuration has no address.
  const bool alone = members.Members().nodes().size() == 1;
  if (alone && !request->added.empty() && members.ContactOf(self_).address.empty() && IsReachableAddress(address_))
    contacts.try_emplace(self_, raft::Contact{.address = address_});
  if (request->vacating == NodeId{}) return OkStatus();
  if (request->vacating == self_) return FailedPrecondition("node ", self_, " runs and leads, so it cannot give up its address");
  const std::string& vacated = members.ContactOf(request->vacating).address;
  if (contacts.size() != 1 || contacts.begin()->second.address != vacated)
    return FailedPrecondition("vacate=", request->vacating, ": expected one new node at the address of that member");
  request->change.takes_addresses = true;
  return OkStatus();
}

Status Members::CheckAreNew(const std::vector<NodeId>& nodes) const {
  for (const NodeId node : nodes) {
    if (!replicas_.raft(group_).configuration().IsMember(node)) continue;
    return FailedPrecondition("node ", node, " is a member already: nothing would change; update changes its address, demote "
                              "makes a learner of a voter");
  }
  return OkStatus();
}

Task<Status> Members::Run(MembersRequest request, MonotonicTime deadline) {
  if (!replicas_.is_leader(group_) && delegate_.forwards && delegate_.forwards())
    co_return co_await delegate_.forward(std::move(request.query), deadline);
  if (!replicas_.is_leader(group_)) co_return NotLeading();
  if (request.transfer_to != NodeId{}) co_return co_await Transfer(request.transfer_to, deadline);
  QR_CO_RETURN_IF_ERROR(CheckAreNew(request.added));
  QR_CO_RETURN_IF_ERROR(SettleAddresses(&request));
  if (check_) QR_CO_RETURN_IF_ERROR(co_await check_(request));
  // Another request may have added one of them during the check.
  QR_CO_RETURN_IF_ERROR(CheckAreNew(request.added));
  if (request.expected_index != LogIndex{} && request.expected_index != replicas_.raft(group_).configuration_index())
    co_return Aborted("nothing was done: the members have just changed; look at them, and ask again");
  if (is_delegated()) co_return co_await delegate_.run(std::move(request), deadline);
  co_return co_await Change(std::move(request.change), deadline);
}

Task<Status> Members::Change(raft::ConfigurationChange change, MonotonicTime deadline) {
  const raft::Configuration before = replicas_.raft(group_).configuration();
  auto start = [this, change](Callback<StatusOr<replica::ProposalResult>>::Done done) mutable {
    replicas_.ChangeMembership(group_, std::move(change), std::move(done));
  };
  const auto changed = co_await Callback<StatusOr<replica::ProposalResult>>(std::move(start));
  if (!changed.ok()) co_return changed.status();
  if (note_) co_await note_(before, change, changed->index);
  // A joint configuration is left by whoever leads.
  while (replicas_.raft(group_).configuration().joint()) {
    if (env_.clock().Now() >= deadline) {
      co_return DeadlineExceeded("the change is committed at ", changed->index, " and the joint configuration not left yet");
    }
    co_await Sleep(env_.executor(), kLook);
  }
  while (same_ != nullptr) {
    const bool followed = co_await same_->AllHaveFollowed(changed->index);
    if (followed) break;
    if (env_.clock().Now() >= deadline) {
      co_return DeadlineExceeded("the change is committed at ", changed->index,
                                 "; the groups of some shards have not followed yet, and will: `quadraft shard list` shows them");
    }
    co_await Sleep(env_.executor(), kLook);
  }
  co_return OkStatus();
}

Task<Status> Members::Transfer(NodeId to, MonotonicTime deadline) {
  const Status begun = replicas_.TransferLeadership(group_, to);
  if (!begun.ok()) co_return begun;
  while (replicas_.leader(group_) != to) {
    // Until it has given up we lead and take no proposals; then nothing has changed.
    if (replicas_.is_leader(group_) && replicas_.raft(group_).leader_state()->transferee == NodeId{}) {
      co_return Aborted("node ", to, " did not take over in time: node ", self_, " is still the leader");
    }
    if (env_.clock().Now() >= deadline) co_return DeadlineExceeded("node ", to, " has not taken over yet");
    co_await Sleep(env_.executor(), kLook);
  }
  co_return OkStatus();
}

}  // namespace quadraft::node
