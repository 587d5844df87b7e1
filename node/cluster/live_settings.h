// The rules that hold now: the node's own, and above them what the cluster has set for all of its nodes (`quadraft config set`), which
// stands in the records of its state. A change counts for requests that begin once it is applied here.
//
//   const Rules& rules = live.Now();
#ifndef QUADRAFT_NODE_CLUSTER_LIVE_SETTINGS_H_
#define QUADRAFT_NODE_CLUSTER_LIVE_SETTINGS_H_

#include <functional>
#include <string>
#include <string_view>
#include <utility>

#include "core/env/env.h"
#include "node/cluster/runtime_settings.h"
#include "sparql/federation/allow_list.h"
#include "store/state/graph_state.h"

namespace quadraft::node {

// Records of the cluster's settings have this before the setting's name.
inline constexpr std::string_view kSettingRecords = "setting/";
std::string EncodeSettingValue(const SettingValue& value);
StatusOr<SettingValue> DecodeSettingValue(std::string_view bytes);  // DataLoss.
// What CheckSetting cannot know: whether allow lists can be read.
Status CheckRule(std::string_view name, const SettingValue& value);

class LiveSettings {
 public:
  // `state`: of the first shard. `changed`: told the new rules, for those who do not ask for them each time.
  LiveSettings(Env& env, const store::GraphState& state,
               std::function<void(const RuntimeSettings&)> changed)
      : env_(env), state_(state), changed_(std::move(changed)) {}

  // The node's own, at its start and when they are read anew. InvalidArgument: an allow list; nothing has changed then.
  Status SetOwn(RuntimeSettings rules, SettingsInForce settings);

  const RuntimeSettings& Now();
  const sparql::AllowList& services() { return Now(), services_; }
  const sparql::AllowList& documents() { return Now(), documents_; }
  const RuntimeSettings& own() const { return own_; }
  // Of every setting the value that counts, for people.
  SettingsInForce InForce();

 private:
  void Refresh();

  Env& env_;
  const store::GraphState& state_;
  const std::function<void(const RuntimeSettings&)> changed_;
  RuntimeSettings own_, rules_;
  SettingsInForce settings_;
  sparql::AllowList services_, documents_;
  txn::RecordSummary seen_;  // Of the records that rules_ are made of.
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_CLUSTER_LIVE_SETTINGS_H_
