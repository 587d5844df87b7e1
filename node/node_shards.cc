// The part of Node that wires its shards, its transactions and its placement.
#include <set>

#include "core/placement/regions.h"
#include "core/settings/shard_numbers.h"
#include "node/cluster/cluster_identity.h"
#include "node/node.h"
#include "node/placement/local_replicas.h"

namespace quadraft::node {
namespace {

// Returns the numbers of a setting for the groups of this node's shards, and ignores the others.
std::map<GroupId, uint64_t> NumbersByGroup(LiveSettings& settings, std::string_view name,
                                           const Shards* shards) {
  const ShardNumbers numbers =
      ParseShardNumbers(*FindSetting(name), settings.Value(name)).value_or(ShardNumbers());
  std::map<GroupId, uint64_t> by_group;
  if (numbers.empty() || shards == nullptr) return by_group;
  for (const Shards::Part& part : shards->all()) {
    const auto found = numbers.find(part.id.value());
    if (found != numbers.end() && part.shard->is_local())
      by_group[part.shard->group()] = found->second;
  }
  return by_group;
}

void SetBudgets(LiveSettings& settings, const Shards* shards, store::KvStore& kv) {
  kv.budget()->SetLimits(
      {.percent = settings.Number("background-percent"),
       .threads = std::max<uint64_t>(kv.options().background_workers, 1),
       .percent_of_group = NumbersByGroup(settings, "shard-background-percent", shards)});
  std::map<GroupId, uint64_t> bytes = NumbersByGroup(settings, "shard-cache-mb", shards);
  for (auto& [group, size] : bytes) size <<= 20;
  kv.cache()->SetAside(bytes);
}

}  // namespace
namespace {

constexpr Duration kTimedHistoryMax = seconds(300);

}  // namespace

void Node::MakeShards() {
  std::vector<Shards::Part> parts;
  for (const meta::ShardRow& row : storage_->shards()) {
    auto shard = std::make_unique<Shard>(env_, options_.id, row.group, *replicas_,
                                         storage_->state(row.group), *rpc_, options_.sessions);
    parts.push_back({row.id, row.buckets, row.epoch, std::move(shard)});
  }
  shards_ = std::make_unique<Shards>(std::move(parts), options_.state.dictionary.fingerprint);
  if (storage_->elastic()) shards_->AwaitDirectory();
  AnswerLeaderLookups(*rpc_, *replicas_);
  if (shards_->several())
    same_members_ =
        std::make_unique<SameMembers>(env_, options_.id, *replicas_, *rpc_, kSystemGroup);
}

void Node::MakeTransactions() {
  const meta::MetaState* const meta = storage_->has_meta() ? &storage_->meta() : nullptr;
  oracle_ = std::make_unique<Oracle>(env_, options_.id, *replicas_, meta, *rpc_, tasks_);
  oracle_->StayAbove([this] { return shards_->system().state().newest(); });
  oracle_->UseRelaysFrom(options_.transactions.relays_from_nodes);
  oracle_->GiveUpIf([this] { return shards_->has_left(); });
  transactions_ = std::make_unique<Transactions>(env_, options_.id, *shards_, *replicas_, *oracle_,
                                                 *rpc_, tasks_, options_.transactions);
  remote_shards_ =
      std::make_unique<RemoteShards>(env_, options_.id, *shards_, *transactions_, *rpc_, tasks_);
  cross_shard_snapshots_ = std::make_unique<CrossShardSnapshots>(
      env_, *shards_, *oracle_, *transactions_, *remote_shards_, tasks_,
      options_.replica.raft.clock_drift_ppm_max);
}

Status Node::MakePlacement() {
  const auto make_shard = [this](GroupId group) {
    return std::make_unique<Shard>(env_, options_.id, group, *replicas_, *rpc_, options_.sessions);
  };
  local_replicas_ = std::make_unique<LocalReplicas>(
      LocalReplicas::Parts{.env = env_,
                           .self = options_.id,
                           .tasks = tasks_,
                           .storage = *storage_,
                           .replicas = *replicas_,
                           .shards = *shards_,
                           .make_shard = make_shard,
                           .followed = [this] { FollowDirectory(); },
                           .fatal = [this](const Status& status) { Fatal(status); }});
  const uint32_t founding = storage_->founding_number();
  placement_ = std::make_unique<PlacementController>(PlacementController::Parts{
      .env = env_,
      .self = options_.id,
      .tasks = tasks_,
      .replicas = *replicas_,
      .rpc = *rpc_,
      .storage = *storage_,
      .shards = *shards_,
      .metadata = *metadata_,
      .settings = *live_settings_,
      .disk_guard = *disk_guard_,
      .draining = *draining_,
      .oracle = *oracle_,
      .transactions = *transactions_,
      .jobs = *jobs_,
      .options = options_.placement,
      .founding_shards = founding < kFoundedElastic ? 0 : founding - kFoundedElastic,
      .peer_address = options_.peer_address});
  return local_replicas_->Start();
}

void Node::FollowDirectory() {
  const store::GraphState& system = shards_->system().state();
  if (const auto asked = std::exchange(options_.placement.partitioner, std::nullopt);
      asked && shards_->partitioner().generation() == 0 &&
      !asked->PlacesLike(shards_->partitioner())) {
    env_.Log(LogLevel::kWarning,
             "--partitioner has no effect, because the cluster was founded with another one: "
             "`quadraft partition apply` changes it");
  }
  // Log indexes were the timestamps of a cluster with one shard, and the numbers of all sessions.
  const LogIndex grown_at = system.growth().value_or(store::GraphState::Growth()).index;
  oracle_->MoveTo(kSystemGroup, system.records(), Timestamp(grown_at.value()));
  std::set<GroupId> serving;
  for (const Shards::Part& part : shards_->all()) serving.insert(part.shard->group());
  oracle_->FollowGroups(std::move(serving));
  transactions_->FollowShards();
  cross_shard_snapshots_->FollowShards();
  if (same_members_ != nullptr) same_members_->Stop();
  replicas_->BalanceLeadersByCount(false);
  disk_guard_->HandOverPromptly();
  ConfigureStates();
  placement_->OnRecordsChanged();
  for (const auto& service : services_.hooks()) service->OnShardsChanged();
}

void Node::FollowFormats() {
  if (storage_->is_witness()) return;
  upgrade_->Follow();
  ConfigureStates();
  // New formats and new settings both come as records.
  const store::GraphState& system = shards_->system().state();
  const auto without_marks = [&system] {
    Hash128 digest = system.records().summary().digest;
    digest.Subtract(system.records().SummaryOf("history/").digest);
    return digest;
  };
  shards_->system().OnChange([this, &system, without_marks, seen = system.records().summary(),
                              others = without_marks()]() mutable {
    if (std::exchange(seen, system.records().summary()) == system.records().summary()) return;
    // A mark comes every second under writes, and concerns only the holds.
    if (std::exchange(others, without_marks()) == without_marks()) return ConfigureStates();
    upgrade_->Follow();
    identity_->Follow();
    for (const auto& service : services_.hooks()) service->OnRecordsChanged();
    ConfigureStates();
    placement_->OnRecordsChanged();
  });
}

void Node::ConfigureStates() {
  const bool elastic = shards_ != nullptr && shards_->elastic();
  const uint64_t retention = live_settings_->Now().retention;
  Duration history = elastic ? seconds(live_settings_->Number("history")) : Duration(0);
  // The marks hold a longer history. This timer would keep everything for as long after each start.
  if (replicas_->formats() >= kFormatsWithApplications)
    history = std::min<Duration>(history, kTimedHistoryMax);
  const bool timestamped = replicas_->formats() >= replica::kWireVersionElastic;
  const bool lasting = replicas_->formats() >= kFormatsWithApplications;
  const std::optional<Timestamp> held = HeldFrom();
  storage_->ConfigureStates([=](store::GraphState& state) {
    state.SetRetention(retention);
    state.HoldVersionsFrom(held);
    state.KeepVersionsFor(history);
    state.AllowTimestampedSnapshots(timestamped);
    state.AllowLastingHistory(lasting);
  });
  replicas_->throttle().SetRate(live_settings_->Number("move-mb") << 20);
  SetBudgets(*live_settings_, shards_.get(), storage_->kv());
  // A stopping node keeps the priority zero that ShutDown gives it.
  if (lifecycle_.leaving) return;
  uint32_t priority = placement::PriorityInRegion(options_.replica.raft.priority,
                                                  options_.placement.locality.region,
                                                  live_settings_->Value("preferred-regions"));
  // A node that is being decommissioned must give up the system group, and must not get it back,
  // even if no other node has a priority.
  if (elastic) {
    const auto own = shards_->directory().nodes.find(options_.id);
    if (own != shards_->directory().nodes.end() && own->second.decommissioning) priority = 0;
  }
  replicas_->SetPriority(priority);
}

}  // namespace quadraft::node
