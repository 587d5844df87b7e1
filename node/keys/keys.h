// The service for encryption at rest (docs/encryption.md). It owns the keeper of the node's folder,
// answers the other nodes, and serves the operator's commands for the whole cluster.
#ifndef QUADRAFT_NODE_KEYS_KEYS_H_
#define QUADRAFT_NODE_KEYS_KEYS_H_

#include <map>
#include <string>
#include <vector>

#include "core/txn/records.h"
#include "node/base/service.h"
#include "node/cluster/cluster_metadata.h"
#include "node/cluster/node_calls.h"
#include "node/feature/feature.h"
#include "node/keys/folder_keeper.h"
#include "node/keys/key_policy.h"
#include "node/keys/master_key_watch.h"

namespace quadraft::node {

extern const Feature kKeysFeature;

// Answers whether the master key works, for a node that waits to be added and has no Keys yet.
// `folder` is null without a master key.
void AnswerKeyTrials(Env& env, TaskScope& tasks, RpcEndpoint& rpc, seal::SealedFolder* folder);

class Keys : public Service {
 public:
  // `folder` is null if the node has no master key.
  Keys(const FeatureContext& context, seal::SealedFolder* folder);

  void Start() override;
  void OnRecordsChanged() override;
  void AddGauges(std::vector<Gauge>* out) const override;
  void AddStatus(JsonObject* status) const override;

  // Refuses to turn encryption on before the upgrade is finalized, or unless the master key of
  // every member works. Any other change of a setting passes.
  Task<Status> CheckSetting(txn::RecordChange change);
  // Refuses to add `nodes` to an encrypted cluster unless their master keys work.
  Task<Status> CheckNewMembers(std::vector<NodeId> nodes);

  // Asks all nodes to rotate their data keys, and returns once the request is committed.
  Task<Status> RequestRotation(MonotonicTime deadline);
  // Returns the body of GET /keys, even if some members do not answer.
  Task<std::string> Report();
  // Returns those of `nodes` that say that they could not start again, each with its provider's
  // error. A node without a master key asks no other.
  Task<std::map<NodeId, std::string>> FailingMasterKeys(std::vector<NodeId> nodes);

 private:
  Task<StatusOr<std::string>> Answer(proto::KeysRequest::Kind kind);
  Task<NodeAnswers> AskAll(std::vector<NodeId> nodes, proto::KeysRequest::Kind kind,
                           Duration timeout);
  Task<Status> TryMasterKeys(std::vector<NodeId> nodes);
  Task<void> SetForCluster();
  proto::KeysReport OwnReport() const;
  std::vector<NodeId> Members() const;

  const FeatureContext& context_;
  seal::SealedFolder* const folder_;
  Env& env_;
  KeyPolicy policy_;
  FolderKeeper keeper_;
  MasterKeyWatch watch_;
  bool started_ = false;
  // SetForCluster is running, and this member without a working key is in its way.
  bool setting_for_cluster_ = false;
  Status obstacle_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_KEYS_KEYS_H_
