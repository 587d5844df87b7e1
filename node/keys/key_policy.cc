#include "node/keys/key_policy.h"

#include <algorithm>
#include <utility>

#include "absl/strings/numbers.h"
#include "node/base/service.h"
#include "node/cluster/node_calls.h"
#include "node/shard/shards.h"
#include "node/shard/storage.h"

namespace quadraft::node {

using proto::KeysPolicy;

Task<StatusOr<std::string>> CallKeys(RpcEndpoint& rpc, NodeId node, proto::KeysRequest::Kind kind,
                                     Duration timeout) {
  proto::KeysRequest request;
  request.set_kind(kind);
  return CallNode(rpc, node, RpcMethod::kKeys, request.SerializeAsString(), timeout);
}

std::string OwnEncryptionSetting(const SettingsInForce& settings) {
  const auto own = settings.find("encryption");
  return own == settings.end() || own->second.origin == "default" ? "" : own->second.value.front();
}

KeyPolicy::KeyPolicy(const FeatureContext& context)
    : context_(context),
      witness_(context.storage.is_witness()),
      started_off_(OwnEncryptionSetting(context.services.Get<SettingsInForce>()) == "off") {}

KeysPolicy KeyPolicy::InRecords() const {
  const txn::RecordTable& records = context_.records();
  KeysPolicy policy;
  if (const std::string* const mode = records.Find(kEncryptionRecord)) {
    if (*mode == EncodeSettingValue({"on"})) policy.set_mode(KeysPolicy::ON);
    if (*mode == EncodeSettingValue({"off"})) policy.set_mode(KeysPolicy::OFF);
  }
  const std::string* const text = records.Find(kRotationRecord);
  uint64_t rotation = 0;
  if (text != nullptr && absl::SimpleAtoi(*text, &rotation)) policy.set_rotation(rotation);
  policy.set_finalized(context_.replicas.formats() >= kFormatsWithApplications);
  return policy;
}

// A flag that was left out by mistake must not decrypt a folder, so the default does not mean OFF.
KeysPolicy KeyPolicy::WithOwnSetting(KeysPolicy policy) const {
  const bool unset = policy.mode() == KeysPolicy::UNSET;
  // A full member's settings already follow the record, unless the strict profile overrules it.
  if (!unset && witness_) return policy;
  if (context_.settings.Value("encryption").front() == "on") {
    policy.set_mode(KeysPolicy::ON);
  } else if (unset && started_off_) {
    policy.set_mode(KeysPolicy::OFF);
  }
  return policy;
}

KeysPolicy KeyPolicy::Hint() const { return WithOwnSetting(witness_ ? heard_ : InRecords()); }

bool KeyPolicy::HasSettingForCluster() const {
  if (witness_) return false;
  const KeysPolicy policy = InRecords();
  return policy.finalized() && policy.mode() == KeysPolicy::UNSET &&
         WithOwnSetting(policy).mode() == KeysPolicy::ON;
}

Task<StatusOr<KeysPolicy>> KeyPolicy::ReadRecords() {
  if (witness_) co_return Unavailable("node ", context_.self, " is a witness");
  QR_CO_RETURN_IF_ERROR(co_await context_.system.Freshen(context_.Now() + kKeysCallTimeout));
  co_return InRecords();
}

Task<StatusOr<KeysPolicy>> KeyPolicy::AskFullMember() {
  const raft::Configuration members = context_.replicas.raft(kSystemGroup).configuration();
  Status failure = Unavailable("this witness knows no full member yet");
  for (const NodeId node : members.voters()) {
    if (members.IsWitness(node) || node == context_.self) continue;
    const auto answer =
        co_await CallKeys(context_.rpc, node, proto::KeysRequest::POLICY, kKeysCallTimeout);
    // No cluster with an older program is encrypted.
    KeysPolicy policy;
    if (absl::IsUnimplemented(answer.status()) || (answer.ok() && policy.ParseFromString(*answer)))
      co_return policy;
    failure = Unavailable("node ", node, " does not say whether the cluster is encrypted");
  }
  co_return failure;
}

Task<StatusOr<KeysPolicy>> KeyPolicy::Confirm() {
  if (!witness_) {
    QR_CO_ASSIGN_OR_RETURN(const KeysPolicy policy, co_await ReadRecords());
    co_return WithOwnSetting(policy);
  }
  const uint64_t changes = changes_;
  QR_CO_ASSIGN_OR_RETURN(const KeysPolicy policy, co_await AskFullMember());
  // A later question may have been answered first.
  if (changes >= confirmed_changes_) {
    heard_ = policy;
    confirmed_changes_ = changes;
  }
  co_return WithOwnSetting(policy);
}

void KeyPolicy::OnRecordsChanged() {
  if (witness_) return;
  const KeysPolicy policy = InRecords();
  const bool used = policy.rotation() > 0 || WithOwnSetting(policy).mode() != KeysPolicy::UNSET;
  if (!used || !policy.finalized()) return;
  std::string encoded = policy.SerializeAsString();
  if (encoded == seen_) return;
  seen_ = std::move(encoded);
  if (!std::exchange(telling_, true)) context_.tasks.Spawn(TellWitnesses());
}

Task<void> KeyPolicy::TellWitnesses() {
  std::string told;
  for (Duration delay(0); told != seen_;) {
    co_await Sleep(context_.env.executor(), delay);
    delay = std::clamp(delay * 2, kKeysRetryDelayMin, kKeysRetryDelayMax);
    const std::string telling = seen_;
    const raft::NodeSet witnesses =
        context_.replicas.raft(kSystemGroup).configuration().state().witnesses;
    bool all_heard = true;
    for (const NodeId node : witnesses) {
      const auto answer = co_await CallKeys(context_.rpc, node, proto::KeysRequest::POLICY_CHANGED,
                                            kKeysCallTimeout);
      all_heard = all_heard && answer.ok();
    }
    if (all_heard) told = telling;
  }
  telling_ = false;
}

}  // namespace quadraft::node
