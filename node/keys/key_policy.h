// Tells a node what its cluster wants of its folder: whether to encrypt it, and how many rotations
// were asked for.
//
// A node that replays its log, or has lost its state, sees old values for a while. Hint() therefore
// only says whether there may be work, and the node acts on the result of Confirm().
//
// A witness has no cluster metadata. It asks a full member when it starts, and again whenever one
// tells it that the policy has changed.
#ifndef QUADRAFT_NODE_KEYS_KEY_POLICY_H_
#define QUADRAFT_NODE_KEYS_KEY_POLICY_H_

#include <cstdint>
#include <string>
#include <string_view>

#include "core/proto/keys.pb.h"
#include "node/base/rpc.h"
#include "node/cluster/live_settings.h"
#include "node/feature/context.h"
#include "node/shard/shard.h"

namespace quadraft::node {

inline constexpr std::string_view kEncryptionRecord = "setting/encryption";
// This record holds KeysPolicy.rotation as a decimal number.
inline constexpr std::string_view kRotationRecord = "keys/rotation";

// How long a node waits for an answer that needs no key provider.
inline constexpr Duration kKeysCallTimeout = seconds(3);
// A step that has failed is tried again after a delay that doubles between these two.
inline constexpr Duration kKeysRetryDelayMin = milliseconds(250), kKeysRetryDelayMax = seconds(30);

Task<StatusOr<std::string>> CallKeys(RpcEndpoint& rpc, NodeId node, proto::KeysRequest::Kind kind,
                                     Duration timeout);

// Returns "on", "off", or nothing if the node was not given the setting.
std::string OwnEncryptionSetting(const SettingsInForce& settings);

class KeyPolicy {
 public:
  explicit KeyPolicy(const FeatureContext& context);

  bool witness() const { return witness_; }

  // These two include the node's own setting. Confirm fails while the cluster has no leader.
  proto::KeysPolicy Hint() const;
  Task<StatusOr<proto::KeysPolicy>> Confirm();

  // Returns true if this full member was started with encryption on, and its finalized cluster has
  // no such setting yet.
  bool HasSettingForCluster() const;

  // Returns the current policy of the cluster alone. A witness cannot answer.
  Task<StatusOr<proto::KeysPolicy>> ReadRecords();

  // A witness's hint is outdated from this call until its next confirmation.
  void MarkOutdated() { ++changes_; }
  bool outdated() const { return confirmed_changes_ != changes_; }

  // A full member calls this when its records may have changed, and then tells the witnesses.
  void OnRecordsChanged();

 private:
  proto::KeysPolicy InRecords() const;
  proto::KeysPolicy WithOwnSetting(proto::KeysPolicy policy) const;
  Task<StatusOr<proto::KeysPolicy>> AskFullMember();
  Task<void> TellWitnesses();

  const FeatureContext& context_;
  const bool witness_;
  // The node was started with `encryption` explicitly off.
  const bool started_off_;
  // What a witness has last heard.
  proto::KeysPolicy heard_;
  uint64_t changes_ = 0, confirmed_changes_ = 0;
  // The encoded policy that a full member has last seen, and whether it is still announcing it.
  std::string seen_;
  bool telling_ = false;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_KEYS_KEY_POLICY_H_
