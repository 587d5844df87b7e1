// The list of the product's features, and the part of Node that installs them.
#include <memory>

#include "node/batched/batched_updates.h"
#include "node/compliance/compliance.h"
#include "node/datasets/datasets.h"
#include "node/feature/context.h"
#include "node/feature/feature.h"
#include "node/feature/placement_terms.h"
#include "node/feature/write_hints.h"
#include "node/feed/feeds.h"
#include "node/history/history.h"
#include "node/indexes/indexes.h"
#include "node/interactive/feature.h"
#include "node/keys/keys.h"
#include "node/ledger/ledgers.h"
#include "node/merge/merge_api.h"
#include "node/node.h"
#include "node/operations/operations.h"
#include "node/privacy/privacy.h"
#include "node/saga/sagas.h"

namespace quadraft::node {

std::vector<const Feature*> ProductFeaturesAnd(std::span<const Feature* const> further) {
  // A feature may use the services of those before it while it is installed.
  std::vector all = {&kHistoryFeature,       &kInteractiveFeature, &kFeedFeature,
                     &kSagaFeature,          &kLedgerFeature,      &kKeysFeature,
                     &kPrivacyFeature,       &kComplianceFeature,  &kOperationsFeature,
                     &kIndexFeature,         &kDatasetsFeature,    &kMergeFeature,
                     &kBatchedUpdatesFeature};
  all.insert(all.end(), further.begin(), further.end());
  return all;
}

void Node::InstallFeatures() {
  context_ = std::make_unique<FeatureContext>(
      FeatureContext{.env = env_,
                     .self = options_.id,
                     .tasks = tasks_,
                     .services = services_,
                     .jobs = *jobs_,
                     .rpc = *rpc_,
                     .replicas = *replicas_,
                     .storage = *storage_,
                     .shards = *shards_,
                     .system = shards_->system(),
                     .snapshots = *snapshots_,
                     .changes = *changes_,
                     .holds = *holds_,
                     .metadata = *metadata_,
                     .settings = *live_settings_,
                     .compaction = *compaction_,
                     .draining = *draining_,
                     .access = *access_,
                     .queries = *queries_,
                     .resources = resources_,
                     .mutations = *mutations_,
                     .logins = options_.remote.logins,
                     .audit = audit_ == nullptr ? nullptr : &audit_->log(),
                     .leader_timeout = options_.leader_timeout,
                     .holds_changed = [this] { ConfigureStates(); },
                     .on_fatal = [this](const Status& status) { Fatal(status); }});
  services_.Lend(*context_);
  services_.Add<PlacementTerms>(*context_, *placement_);
  services_.Add<WriteHints>(env_, tasks_, *rpc_, *shards_);
  services_.Lend(*placement_);
  services_.Lend(*logins_);
  services_.Lend(*account_records_);
  services_.Lend(*signer_);
  services_.Lend(options_.settings);
  LendFront();
  services_.Lend(*authorizer_);
  services_.Lend(*oracle_);
  services_.Lend(*backups_);
  services_.Lend(*http_);
  if (sealed_env_ != nullptr) services_.Lend(*sealed_env_);

  for (const Feature* feature : ProductFeaturesAnd(options_.further_features))
    feature->install(*context_);
}

}  // namespace quadraft::node
