// The runtime settings that are in force now. They are the node's own, overridden by those that
// `quadraft config set` has stored in the cluster metadata for all nodes. A change affects the
// requests that begin after this node has applied it.
//
//   const RuntimeSettings& settings = live.Now();
//   const uint64_t most = live.Number("max-queries");
#ifndef QUADRAFT_NODE_CLUSTER_LIVE_SETTINGS_H_
#define QUADRAFT_NODE_CLUSTER_LIVE_SETTINGS_H_

#include <functional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "core/env/env.h"
#include "node/cluster/runtime_settings.h"
#include "sparql/federation/allow_list.h"
#include "store/state/graph_state.h"

namespace quadraft::node {

// The record of a cluster setting is named by this prefix and the setting's name.
inline constexpr std::string_view kSettingRecords = "setting/";
std::string EncodeSettingValue(const SettingValue& value);
// Returns DataLoss if `bytes` is malformed.
StatusOr<SettingValue> DecodeSettingValue(std::string_view bytes);
// Checks that an allow list can be parsed, which CheckSetting cannot know.
Status CheckRule(std::string_view name, const SettingValue& value);

class LiveSettings {
 public:
  // `state` is the state of the system shard. `changed` is called with the new settings, for the
  // parts that do not read them each time.
  LiveSettings(Env& env, const store::GraphState& state,
               std::function<void(const RuntimeSettings&)> changed)
      : env_(env), state_(state), changed_(std::move(changed)) {}

  // Sets the node's own settings, at its start and on a reload. Returns InvalidArgument and changes
  // nothing if an allow list is invalid, or if the settings break their profile (strict_profile.h).
  Status SetOwn(RuntimeSettings rules, SettingsInForce settings);

  const RuntimeSettings& Now();
  // These return the effective value of any setting by its name, which must be in the table of
  // core/settings with that type. A setting that is read this way needs no field anywhere.
  uint64_t Number(std::string_view name);
  bool Switch(std::string_view name) { return Value(name).front() == "true"; }
  // A list has any number of texts, and every other setting has one. The result is valid until the
  // next call of this class.
  const SettingValue& Value(std::string_view name);

  const sparql::AllowList& services() { return Now(), services_; }
  const sparql::AllowList& documents() { return Now(), documents_; }
  const RuntimeSettings& own() const { return own_; }
  // Returns the effective value of every setting, for display.
  SettingsInForce InForce();

 private:
  void Refresh();

  Env& env_;
  const store::GraphState& state_;
  const std::function<void(const RuntimeSettings&)> changed_;
  RuntimeSettings own_, effective_;
  SettingsInForce settings_;
  // The effective value of every setting, by its name in the table.
  absl::flat_hash_map<std::string_view, SettingValue> values_;
  sparql::AllowList services_, documents_;
  // The summary of the cluster metadata that `effective_` was computed from.
  txn::RecordSummary seen_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_CLUSTER_LIVE_SETTINGS_H_
