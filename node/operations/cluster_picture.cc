#include "node/operations/cluster_picture.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "core/diagnosis/texts.h"
#include "core/placement/placer.h"
#include "node/alerts/saved.h"
#include "node/shard/restore_mark.h"

namespace quadraft::node {
namespace {

using ClusterChanges = std::vector<ClusterChange>;

template <typename Set>
std::vector<typename Set::value_type> OnlyInFirst(const Set& first, const Set& second) {
  std::vector<typename Set::value_type> only;
  std::ranges::set_difference(first, second, std::back_inserter(only));
  return only;
}

void AddMemberChanges(const ClusterPicture& before, const ClusterPicture& after,
                      ClusterChanges* out) {
  for (const auto& [node, role] : after.members) {
    const auto was = before.members.find(node);
    if (was == before.members.end()) {
      out->push_back({"member", StrCat("Node ", node, " has been added to the cluster.")});
    } else if (was->second != role) {
      out->push_back({"member", StrCat("Node ", node, " is now ", role, " of the system group.")});
    }
  }
  for (const auto& [node, role] : before.members) {
    if (!after.members.contains(node))
      out->push_back({"member", StrCat("Node ", node, " has left the cluster.")});
  }
  for (const auto& [node, address] : after.addresses) {
    const auto was = before.addresses.find(node);
    if (was != before.addresses.end() && !was->second.empty() && was->second != address)
      out->push_back({"member", StrCat("Node ", node, " has a new address.")});
  }
  for (const auto& [node, row] : after.directory.nodes) {
    const auto was = before.directory.nodes.find(node);
    if (was == before.directory.nodes.end() || was->second.decommissioning == row.decommissioning)
      continue;
    out->push_back({"member", StrCat("Node ", node,
                                     row.decommissioning ? " is being decommissioned."
                                                         : " stays in the cluster after all.")});
  }
}

std::string MoveText(const placement::ShardRow& was, const placement::ShardRow& row) {
  const std::vector<NodeId> from = OnlyInFirst(was.voters, row.voters),
                            to = OnlyInFirst(row.voters, was.voters);
  std::string text = StrCat("Shard ", row.id, " has ");
  if (from.empty()) {
    StrAppend(&text, "a new copy on ", diagnosis::NodesText(to));
  } else if (to.empty()) {
    StrAppend(&text, "dropped its copy on ", diagnosis::NodesText(from));
  } else {
    StrAppend(&text, "moved from ", diagnosis::NodesText(from), " to ", diagnosis::NodesText(to));
  }
  return text + ".";
}

void AddShardChanges(const placement::Directory& before, const placement::Directory& after,
                     ClusterChanges* out) {
  if (before.shards.empty() && !after.shards.empty())
    return out->push_back({"shard", "The cluster is elastic from now on."});
  if (before.generation != after.generation && !after.shards.empty()) {
    return out->push_back(
        {"shard", StrCat("The partitioner has been changed, and the first of the new shards is ",
                         after.shards.front().id, ".")});
  }
  if (before.repartition.has_value() != after.repartition.has_value()) {
    out->push_back({"shard", after.repartition
                                 ? "A change of the partitioner has begun."
                                 : "A change of the partitioner has been cancelled."});
  }
  auto was = before.shards.begin();
  for (const placement::ShardRow& row : after.shards) {
    while (was != before.shards.end() && was->buckets.end <= row.buckets.begin) ++was;
    if (was == before.shards.end()) return;
    if (was->group == row.group) {
      if (was->voters != row.voters) out->push_back({"shard", MoveText(*was, row)});
    } else if (was->buckets.begin != row.buckets.begin) {
      out->push_back({"shard", StrCat("Shard ", row.id, " has been split off shard ", was->id,
                                      " at bucket ", row.buckets.begin, ".")});
    } else if (was->buckets.end < row.buckets.end) {
      out->push_back({"shard", StrCat("Shard ", std::next(was)->id, " has been merged into shard ",
                                      row.id, ".")});
    } else if (was->buckets.end == row.buckets.end) {
      out->push_back({"shard", StrCat("Shard ", row.id, " has been recovered.")});
    }
  }
}

void AddPauseChanges(const placement::Directory& before, const placement::Directory& after,
                     ClusterChanges* out) {
  const auto add = [out](const std::vector<placement::Reason>& reasons, std::string_view what) {
    std::string names;
    for (const placement::Reason reason : reasons)
      StrAppend(&names, names.empty() ? "" : ", ", placement::NameOf(reason));
    if (!names.empty())
      out->push_back({"shard", StrCat("Balancing is ", what, " for: ", names, ".")});
  };
  add(OnlyInFirst(after.paused, before.paused), "paused");
  add(OnlyInFirst(before.paused, after.paused), "resumed");
}

void AddSettingChanges(const ClusterPicture& before, const ClusterPicture& after,
                       ClusterChanges* out) {
  for (const auto& [name, bytes] : OnlyInFirst(after.settings, before.settings)) {
    const Setting* const setting = FindSetting(name);
    const StatusOr<SettingValue> value = DecodeSettingValue(bytes);
    const bool plain = setting != nullptr && value.ok() && value->size() == 1 &&
                       (setting->type == SettingType::kNumber ||
                        setting->type == SettingType::kSwitch || !setting->choices.empty());
    out->push_back(
        {"setting", StrCat("The setting ", name,
                           plain ? StrCat(" is now ", value->front()) : " has changed", ".")});
  }
  for (const auto& [name, bytes] : before.settings) {
    if (!after.settings.contains(name))
      out->push_back({"setting", StrCat("Each node uses its own value of ", name, " again.")});
  }
}

}  // namespace

ClusterPicture PictureOf(const OperationsContext& context) {
  const txn::RecordTable& table = context.records();
  ClusterPicture picture{.leader = context.replicas.leader(kSystemGroup).value_or(NodeId()),
                         .directory = context.shards.directory(),
                         .formats = context.replicas.formats(),
                         .restoring = table.Find(kRestoringRecord) != nullptr};
  const raft::Configuration& members = context.system().configuration();
  for (const NodeId node : members.Members()) {
    picture.members[node] = members.IsVoter(node) ? "a voter" : "a learner";
    picture.addresses[node] = members.ContactOf(node).address;
  }
  for (auto it = table.records().lower_bound(kSettingRecords);
       it != table.records().end() && it->first.starts_with(kSettingRecords); ++it) {
    picture.settings[it->first.substr(kSettingRecords.size())] = it->second;
  }
  for (const alerts::Alert& alert : alerts::SavedAlerts(table, context.cluster_name)) {
    const std::string_view instance = promql::ValueOf(alert.labels, "instance");
    if (alert.firing())
      picture.alerts.insert(StrCat(alert.name(), instance.empty() ? "" : " of ", instance));
  }
  if (const std::string* const backup = table.Find(kLastBackupRecord))
    picture.last_backup = *backup;
  return picture;
}

std::vector<ClusterChange> ChangesBetween(const ClusterPicture& before,
                                          const ClusterPicture& after) {
  ClusterChanges out;
  if (after.leader != before.leader && after.leader != NodeId())
    out.push_back({"leader", StrCat("Node ", after.leader, " leads the system group.")});
  AddMemberChanges(before, after, &out);
  AddShardChanges(before.directory, after.directory, &out);
  AddPauseChanges(before.directory, after.directory, &out);
  AddSettingChanges(before, after, &out);
  for (const std::string& alert : OnlyInFirst(after.alerts, before.alerts))
    out.push_back({"alert", StrCat("The alert ", alert, " fires.")});
  for (const std::string& alert : OnlyInFirst(before.alerts, after.alerts))
    out.push_back({"alert", StrCat("The alert ", alert, " is resolved.")});
  if (after.formats > before.formats)
    out.push_back(
        {"upgrade", StrCat("The cluster writes the formats of version ", after.formats, ".")});
  if (after.last_backup != before.last_backup)
    out.push_back({"backup", "A backup has been stored."});
  if (after.restoring != before.restoring) {
    out.push_back({"backup", after.restoring ? "A restore has closed the cluster."
                                             : "The restore has ended, and the cluster is open."});
  }
  return out;
}

}  // namespace quadraft::node
