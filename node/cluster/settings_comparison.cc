#include "node/cluster/settings_comparison.h"

#include <algorithm>
#include <utility>

#include "core/base/bytes.h"
#include "core/base/hash.h"
#include "node/base/json_text.h"
#include "node/cluster/node_calls.h"

namespace quadraft::node {
namespace {

constexpr size_t kSettingsMax = 256;  // That another node may name.

}  // namespace

SettingsComparison::SettingsComparison(Env& env, NodeId self, GroupId group,
                                       const replica::ReplicaHost& replicas, RpcEndpoint& rpc,
                                       TaskScope& tasks, const Values& own)
    : env_(env), self_(self), group_(group), replicas_(replicas), rpc_(rpc), tasks_(tasks) {
  SetOwn(own);
  rpc_.Handle(RpcMethod::kSettings,
              [this](NodeId from, std::string_view theirs, RpcEndpoint::Reply reply) {
                OnSettings(from, theirs);
                reply(Encode(own_));
              });
}

void SettingsComparison::SetOwn(const Values& own) {
  for (const auto& [name, value] : own) own_[name] = Fingerprint64(value);
}

std::string SettingsComparison::Encode(const Fingerprints& fingerprints) {
  std::string bytes;
  for (const auto& [name, fingerprint] : fingerprints) {
    PutLengthPrefixed(&bytes, name);
    PutFixed<uint64_t>(&bytes, fingerprint);
  }
  return bytes;
}

bool SettingsComparison::Decode(std::string_view bytes, Fingerprints* fingerprints) {
  while (!bytes.empty() && fingerprints->size() < kSettingsMax) {
    std::string_view name;
    uint64_t fingerprint = 0;
    if (!GetLengthPrefixed(&bytes, &name) || !GetFixed(&bytes, &fingerprint)) return false;
    fingerprints->emplace(name, fingerprint);
  }
  return bytes.empty();
}

raft::NodeSet SettingsComparison::MembersToAsk() const {
  const raft::Configuration& members = replicas_.raft(group_).configuration();
  if (!members.has_many_learners() || members.IsVoter(self_)) return members.Members();
  raft::NodeSet nodes(members.voters());
  for (const auto& [node, names] : different_) {
    if (members.IsMember(node)) nodes.Insert(node);
  }
  return nodes;
}

// Until each has answered, or is too old to know the question.
Task<void> SettingsComparison::AskMembers() {
  std::set<NodeId> answered = {self_};
  while (true) {
    const raft::NodeSet members = MembersToAsk();
    bool all = !members.empty();
    for (const NodeId node : members) {
      if (answered.contains(node)) continue;
      const auto theirs =
          co_await CallNode(rpc_, node, RpcMethod::kSettings, Encode(own_), kAskTimeout);
      if (theirs.ok()) OnSettings(node, *theirs);
      if (theirs.ok() || absl::IsUnimplemented(theirs.status())) {
        answered.insert(node);
      } else {
        all = false;
      }
    }
    if (all) co_return;
    co_await Sleep(env_.executor(), kAskPause);
  }
}

void SettingsComparison::OnSettings(NodeId from, std::string_view bytes) {
  Fingerprints theirs;
  if (!Decode(bytes, &theirs)) return;
  std::vector<std::string> names;
  for (const auto& [name, fingerprint] : own_) {
    const auto found = theirs.find(name);  // Another version may not have it.
    if (found != theirs.end() && found->second != fingerprint)
      names.push_back(name.substr(0, name.find(kVariant)));
  }
  const auto known = different_.find(from);
  if (known == different_.end() ? names.empty() : known->second == names) return;
  if (names.empty()) {
    env_.Log(LogLevel::kInfo, StrCat("node ", from, " has the same settings as this one now"));
    different_.erase(known);
    return;
  }
  std::string list;
  for (const std::string& name : names) StrAppend(&list, list.empty() ? "--" : ", --", name);
  env_.Log(
      LogLevel::kWarning,
      StrCat("node ", from, " was started with another ", list,
             " than this one: the same query may have another answer there, or alerts may differ"));
  different_[from] = std::move(names);
}

size_t SettingsComparison::MembersThatDiffer() const {
  return static_cast<size_t>(
      std::ranges::count_if(different_, [this](const auto& row) { return IsCompared(row.first); }));
}

// A difference between two learners of a large cluster may have ended without a message.
bool SettingsComparison::IsCompared(NodeId node) const {
  const raft::Configuration& members = replicas_.raft(group_).configuration();
  return members.IsMember(node) &&
         (!members.has_many_learners() || members.IsVoter(self_) || members.IsVoter(node));
}

std::string SettingsComparison::Json() const {
  node::Json rows = node::Json::array();
  for (const auto& [id, names] : different_) rows.push_back({{"node", id}, {"settings", names}});
  return JsonText(rows);
}

}  // namespace quadraft::node
