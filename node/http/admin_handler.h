// The paths with which operators run a cluster: members, shards, settings, upgrades, drains,
// backups.
#ifndef QUADRAFT_NODE_HTTP_ADMIN_HANDLER_H_
#define QUADRAFT_NODE_HTTP_ADMIN_HANDLER_H_

#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/task.h"
#include "core/env/env.h"
#include "net/http/server.h"
#include "node/auth/access.h"
#include "node/backup/backups.h"
#include "node/cluster/cluster_metadata.h"
#include "node/cluster/draining.h"
#include "node/cluster/live_settings.h"
#include "node/cluster/members.h"
#include "node/cluster/upgrade.h"
#include "node/placement/controller.h"
#include "node/shard/shards.h"
#include "node/shard/storage.h"

namespace quadraft::node {

class Queries;
class ReadSnapshots;

class AdminHandler {
 public:
  struct Parts {
    Env& env;
    TaskScope& tasks;
    LiveSettings& settings;
    Storage& storage;
    replica::ReplicaHost& replicas;
    Shards& shards;
    Access& access;
    ClusterMetadata& metadata;
    Members& members;
    Upgrade& upgrade;
    Draining& draining;
    Backups& backups;
    // How long a request waits for a leader.
    Duration leader_timeout;
    // Reads the settings file anew and reports what has changed. May be null.
    std::function<StatusOr<std::string>()> reload;
    // Describes the shards of an elastic cluster. Without it, only the local ones are listed.
    PlacementController* placement = nullptr;
    // Without these, an upgrade is finalized whatever graphs there are.
    ReadSnapshots* snapshots = nullptr;
    Queries* queries = nullptr;
  };
  explicit AdminHandler(Parts parts) : parts_(std::move(parts)) {}

  void MembersPage(http::Request request, http::ResponseWriter writer);
  void ShardsPage(http::Request request, http::ResponseWriter writer);
  void PartitionerPage(http::Request request, http::ResponseWriter writer);
  void SettingsPage(http::Request request, http::ResponseWriter writer);
  void ReloadSettings(http::Request request, http::ResponseWriter writer);
  void UpgradePage(http::Request request, http::ResponseWriter writer);
  void BackupPage(http::Request request, http::ResponseWriter writer);
  void DrainPage(http::Request request, http::ResponseWriter writer);
  void BackupDone(http::Request request, http::ResponseWriter writer);

  // Returns the body of GET /shards.
  Task<std::string> AllShardsJson();

  // A check is asked before each change of a cluster setting, and its error refuses the change.
  using SettingCheck = std::function<Task<Status>(txn::RecordChange)>;
  void AddSettingCheck(SettingCheck check) { setting_checks_.push_back(std::move(check)); }

 private:
  Task<void> ChangeMembers(MembersRequest request, std::string accept, http::ResponseWriter writer);
  Task<void> ChangeSetting(txn::RecordChange change, bool dry_run, std::string accept,
                           http::ResponseWriter writer);
  Task<void> ListShards(http::ResponseWriter writer);
  Task<void> FinalizeUpgrade(bool dry_run, std::string accept, http::ResponseWriter writer);
  Task<void> ReportUpgrade(http::ResponseWriter writer);
  Task<void> NoteBackup(std::string accept, http::ResponseWriter writer);

  const Parts parts_;
  std::vector<SettingCheck> setting_checks_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_HTTP_ADMIN_HANDLER_H_
