#include "node/shard/storage.h"

#include <algorithm>
#include <utility>

#include "core/base/mutant.h"
#include "core/env/replace_file.h"
#include "core/raft/configuration.h"
#include "core/replica/codec.h"
#include "node/shard/format_guard.h"
#include "store/kv/layout.h"
#include "store/log/durable_directory.h"
#include "store/seal/sealed_folder.h"

namespace quadraft::node {
namespace {

constexpr std::string_view kLogFolder = "log", kStateFolder = "state",
                           kDamagedFolder = "state-damaged", kMetaFile = "log/meta",
                           kSuspectedFile = "log/state-suspected";

// That it is there makes the folder a witness's. The first group's has the name that a node with
// one group gives it.
std::string WitnessFile(GroupId group) {
  return group == GroupId{1} ? "log/witness" : StrCat("log/witness-", group);
}

// The mark must not be a valid number file. A misdirected write could otherwise put it in the place
// of `log/shards` or `log/elastic`, where it would pass for a number of shards.
Status WriteDenseMark(Disk& disk) {
  QR_RETURN_IF_ERROR(store::CreateDirectoryDurably(disk, kLogFolder));
  return ReplaceFile(disk, std::string(kLogFolder), std::string(kDenseFile), "is dense").status();
}

}  // namespace

StatusOr<std::unique_ptr<Storage>> Storage::Open(Env& env, Options options) {
  QR_RETURN_IF_ERROR(CheckGuardedFormats(env.disk(), replica::kWireVersion));
  QR_RETURN_IF_ERROR(seal::CheckReadable(env.disk()));
  std::unique_ptr<Storage> storage(new Storage(env, std::move(options)));
  QR_RETURN_IF_ERROR(storage->ChooseLayout());
  QR_RETURN_IF_ERROR(storage->FindShards());
  QR_RETURN_IF_ERROR(storage->OpenOrReplace());
  return storage;
}

bool Storage::IsNew(Disk& disk) {
  return !disk.Exists(kShardsFile) && !disk.Exists(kMetaFile) && !disk.Exists(kIdentityOfSeveral) &&
         !disk.Exists(kIdentityFile) && !disk.Exists(kElasticFile);
}

replica::StateMachine& Storage::Machine(GroupId group) {
  if (const auto witness = witnesses_.find(group); witness != witnesses_.end())
    return *witness->second;
  if (group == meta::MetaData::kMetaGroup) return *meta_;
  return *states_.at(group);
}

// The mark is the first file of a new folder, so a crash cannot make that look like an older
// program's. A folder with a store is not new even if it has no identity, as the oldest have none.
Status Storage::ChooseLayout() {
  Disk& disk = env_.disk();
  bool& dense_if_empty = options_.state.dictionary.dense_if_empty;
  const bool is_new = IsNew(disk) && !disk.Exists(StrCat(kStateFolder, "/CURRENT"));
  if (is_new && options_.dense_if_new && dense_if_empty) {
    QR_RETURN_IF_ERROR(AllowDense());
  } else if (disk.Exists(kDenseFile)) {
    // A node with a full disk must still start. Without the guard, its store keeps its layout.
    const Status allowed = AllowDense();
    if (!absl::IsResourceExhausted(allowed)) QR_RETURN_IF_ERROR(allowed);
  }
  dense_if_empty = dense_if_empty && allows_dense();
  return OkStatus();
}

Status Storage::AllowDense() {
  if (marked_dense_ || options_.held_back) return OkStatus();
  if (!env_.disk().Exists(kDenseFile)) QR_RETURN_IF_ERROR(WriteDenseMark(env_.disk()));
  QR_RETURN_IF_ERROR(GuardDenseLayout(env_.disk()));
  marked_dense_ = true;
  return OkStatus();
}

Status Storage::FindLayout() {
  QR_ASSIGN_OR_RETURN(const store::Layout layout, store::ReadLayout(*kv_));
  dense_ = layout == store::Layout::kDense;
  if (!dense_ || marked_dense_) return OkStatus();
  // A dense store needs the guard even if the folder has lost its mark, or the node is held back.
  const Status guarded = GuardDenseLayout(env_.disk());
  return absl::IsResourceExhausted(guarded) ? OkStatus() : guarded;
}

void Storage::SuspendStates() {
  for (const auto& [group, state] : states_) suspended_.push_back(group);
  states_.clear();
  removed_.clear();
}

Status Storage::ResumeStates() {
  for (const GroupId group : std::exchange(suspended_, {})) QR_RETURN_IF_ERROR(OpenState(group));
  return FindLayout();
}

Status Storage::FindShards() {
  if (options_.elastic && IsNew(env_.disk()))
    QR_RETURN_IF_ERROR(WriteNumberFile(env_.disk(), kElasticFile, options_.shards));
  if (!env_.disk().Exists(kElasticFile)) return FindClassicShards();
  const StatusOr<uint32_t> number = ReadNumberFile(env_.disk(), kElasticFile);
  if (!number.ok()) return number.status();
  // All files of this format pass each other's checksums, so one may have taken another's place.
  if (*number % kFoundedElastic > meta::kShardsMax || *number >= 2 * kFoundedElastic)
    return DataLoss(kElasticFile, " is damaged; copy it from the folder of any other node");
  founding_number_ = *number;
  return UseElasticLayout();
}

Status Storage::UseElasticLayout() {
  elastic_ = true;
  options_.state.stamped = founded_with_several();
  map_ = meta::MetaData();
  return map_.Apply(meta::EncodeFound(1)).status();
}

Status Storage::FindClassicShards() {
  // A classic folder takes no notice of the flags that found an elastic cluster.
  if (options_.elastic) options_.shards = 0;
  StatusOr<uint32_t> found = uint32_t{0};
  const bool known = env_.disk().Exists(kShardsFile);
  if (known) {
    found = ReadNumberFile(env_.disk(), kShardsFile);
    if (absl::IsDataLoss(found.status()))
      found = DataLoss(found.status().message(), "; start the node with --shards and their number");
    if (found.value_or(0) == kShardsOfElasticFolder)
      return DataLoss(kElasticFile, " is missing; copy it from the folder of any other node");
  } else if (env_.disk().Exists(kMetaFile) || env_.disk().Exists(kIdentityOfSeveral)) {
    found = DataLoss(kShardsFile, " is missing; start the node with --shards and their number");
  } else if (env_.disk().Exists(kIdentityFile)) {
    found = uint32_t{1};
  }
  uint32_t shards = std::max<uint32_t>(options_.shards, 1);
  const bool rewrites = absl::IsDataLoss(found.status()) && options_.shards > 1;
  if (!rewrites) {
    QR_RETURN_IF_ERROR(found.status());
    if (*found != 0 && options_.shards != 0 && *found != options_.shards) {
      return FailedPrecondition("the data of node ", options_.id, " is of a cluster with ", *found,
                                *found == 1 ? " shard" : " shards",
                                ", which --shards=", options_.shards,
                                " does not change: omit the flag");
    }
    if (*found != 0) shards = *found;
  }
  QR_RETURN_IF_ERROR(map_.Apply(meta::EncodeFound(shards)).status());
  founding_number_ = shards;
  if (shards == 1) return OkStatus();
  options_.state.stamped = true;
  return known && !rewrites ? OkStatus() : WriteNumberFile(env_.disk(), kShardsFile, shards);
}

Status Storage::BecomeElastic() {
  if (grown_) return OkStatus();
  if (!env_.disk().Exists(kElasticFile))
    QR_RETURN_IF_ERROR(WriteNumberFile(env_.disk(), kElasticFile, founding_number_));
  const StatusOr<uint32_t> shards =
      env_.disk().Exists(kShardsFile) ? ReadNumberFile(env_.disk(), kShardsFile) : uint32_t{0};
  if (shards.value_or(0) != kShardsOfElasticFolder) {
    const Status written = WriteNumberFile(env_.disk(), kShardsFile, kShardsOfElasticFolder);
    // A node with a full disk must still start, and its next start writes the file.
    if (!absl::IsResourceExhausted(written)) QR_RETURN_IF_ERROR(written);
  }
  elastic_ = grown_ = true;
  return OpenStoredReplicas();
}

bool Storage::Holds(GroupId group) const {
  return only_logged_.contains(group) ||
         std::find(groups_.begin(), groups_.end(), group) != groups_.end();
}

StatusOr<store::GraphState*> Storage::OpenReplica(GroupId group) {
  QR_RETURN_IF_ERROR(OpenState(group));
  only_logged_.erase(group);
  if (!Holds(group)) groups_.push_back(group);
  return states_.at(group).get();
}

Status Storage::DeleteReplica(GroupId group) {
  std::erase(groups_, group);
  if (group == meta::MetaData::kMetaGroup) return OkStatus();
  if (const auto open = states_.find(group); open != states_.end()) {
    QR_RETURN_IF_ERROR(open->second->Remove());
    removed_.push_back(std::move(open->second));
    states_.erase(open);
  }
  // The sync would make the targets of a cut durable too, and so hide this planted bug.
  if (QR_MUTANT("child-speaks-before-durable")) return OkStatus();
  return kv_->Sync();
}

void Storage::ConfigureStates(std::function<void(store::GraphState&)> configure) {
  configure_ = std::move(configure);
  for (const auto& [group, state] : states_) configure_(*state);
}

Status Storage::OpenState(GroupId group) {
  if (states_.contains(group)) return OkStatus();
  store::GraphState::Options options = options_.state;
  options.awaits_hold = true;
  options.stamped |= group != meta::MetaData::kFirstGroup;
  QR_ASSIGN_OR_RETURN(auto state, store::GraphState::Open(*kv_, group, options));
  if (configure_) configure_(*state);
  states_.emplace(group, std::move(state));
  return OkStatus();
}

// An empty state is opened too, because it may have a staged snapshot or keys to sweep.
Status Storage::OpenStoredReplicas() {
  QR_ASSIGN_OR_RETURN(const std::vector<GroupId> stored, store::GraphState::GroupsIn(*kv_));
  for (const GroupId group : stored) {
    QR_RETURN_IF_ERROR(OpenState(group));
    if (state(group).applied_index() != LogIndex{}) QR_RETURN_IF_ERROR(OpenReplica(group).status());
  }
  return OkStatus();
}

// A young replica may have entries in the log and nothing in the store. Its state is opened only
// once the directory names it, because the system group may still have to hand that state over.
Status Storage::FindLoggedReplicas() {
  for (const GroupId group : log_->live_groups()) {
    if (Holds(group)) continue;
    if (group == meta::MetaData::kMetaGroup) {
      QR_RETURN_IF_ERROR(OpenMeta());
    } else if (const LogIndex begins_after = log_->recovered_snapshot(group);
               begins_after != LogIndex{}) {
      return DataLoss("group ", group, " has no state, and its log begins after ", begins_after);
    } else {
      only_logged_.insert(group);
    }
  }
  return OkStatus();
}

Status Storage::OpenMeta() {
  QR_ASSIGN_OR_RETURN(
      meta_, meta::MetaState::Open(env_.disk(), std::string(kLogFolder), std::string(kMetaFile)));
  groups_.push_back(meta::MetaData::kMetaGroup);
  return OkStatus();
}

Status Storage::OpenOrReplace() {
  const bool suspected = env_.disk().Exists(kSuspectedFile) && !options_.alone;
  checked_ = suspected;
  Status opened = OpenSound(suspected);
  if (opened.ok()) return suspected ? EndSuspicion() : OkStatus();
  const bool of_log = states_opened_ && log_ == nullptr;
  if (!absl::IsDataLoss(opened) || of_log || !(suspected || OthersSuffice({}))) return opened;
  // A bit that flipped on its way from the disk is not on it.
  const Status again = OpenSound(suspected);
  if (!absl::IsDataLoss(again)) {
    return Unavailable("two readings of the state differ: ", Message(opened),
                       "; then: ", again.ok() ? "nothing wrong" : Message(again));
  }
  QR_RETURN_IF_ERROR(ReplaceStates(again));
  return suspected ? EndSuspicion() : OkStatus();
}

Status Storage::CheckStates() const {
  bool first = true;
  for (const auto& [group, state] : states_) {
    const Status checked =
        std::exchange(first, false) ? state->CheckConsistency() : state->CheckOwnConsistency();
    QR_RETURN_IF_ERROR(Annotate(checked, StrCat("group ", group)));
  }
  return OkStatus();
}

// A state in which something was wrong while the node ran is read as a whole, and nothing in it
// believed.
Status Storage::OpenSound(bool suspected) {
  QR_RETURN_IF_ERROR(OpenAll());
  if (!suspected) return OkStatus();
  QR_RETURN_IF_ERROR(CheckStates());
  // Damage may also lie in values that no state needs. The scrub would find it again and again.
  std::string from;
  return kv_->Verify(&from, UINT64_MAX).status();
}

std::vector<const store::GraphState*> Storage::OpenedStates() const {
  std::vector<const store::GraphState*> states;
  states.reserve(states_.size());
  for (const auto& [group, state] : states_) states.push_back(state.get());
  for (const auto& state : removed_) states.push_back(state.get());
  return states;
}

uint64_t Storage::FileBytes() const {
  uint64_t bytes = 0;
  for (const std::string_view folder : {kLogFolder, kStateFolder, kDamagedFolder}) {
    // LevelDB may remove a file at any moment.
    for (const std::string& name : env_.disk().List(folder).value_or(std::vector<std::string>())) {
      if (!IsFormatGuard(name))
        bytes += env_.disk().FileSize(StrCat(folder, "/", name)).value_or(0);
    }
  }
  return bytes;
}

Status Storage::RemoveDamagedState() {
  const auto names = env_.disk().List(kDamagedFolder);
  if (absl::IsNotFound(names.status())) return OkStatus();
  QR_RETURN_IF_ERROR(names.status());
  for (const std::string& name : *names)
    QR_RETURN_IF_ERROR(env_.disk().Remove(StrCat(kDamagedFolder, "/", name)));
  return names->empty() ? OkStatus() : env_.disk().SyncDirectory(kDamagedFolder);
}

Status Storage::DamageOfStates() const {
  for (const auto& [group, state] : states_) {
    if (absl::IsDataLoss(state->failed())) return state->failed();
  }
  return OkStatus();
}

StatusOr<bool> Storage::SuspectStates(const Status& damage) {
  const bool others_suffice = std::all_of(groups_.begin(), groups_.end(), [this](GroupId group) {
    return OthersSuffice(Machine(group).configuration());
  });
  if (!others_suffice || is_witness()) return false;
  QR_RETURN_IF_ERROR(ReplaceFile(env_.disk(), std::string(kLogFolder), std::string(kSuspectedFile),
                                 Message(damage))
                         .status());
  return true;
}

Status Storage::EndSuspicion() {
  QR_RETURN_IF_ERROR(env_.disk().Remove(kSuspectedFile));
  return env_.disk().SyncDirectory(kLogFolder);
}

Status Storage::OpenAll() {
  witnesses_.clear();
  QR_RETURN_IF_ERROR(OpenStates());
  const bool was_witness = env_.disk().Exists(WitnessFile(groups_.front()));
  if (was_witness) {
    QR_RETURN_IF_ERROR(OpenWitnesses());  // Whatever the flags say.
  } else if (options_.witness && env_.disk().Exists(identity_file())) {
    return FailedPrecondition("the data of node ", options_.id,
                              " is a full member's: a witness begins with an empty folder, and ",
                              "the group must not know its number as another member's");
  }
  options_.log.rebuild_damaged = std::all_of(groups_.begin(), groups_.end(), [this](GroupId group) {
    return OthersSuffice(Machine(group).configuration());
  });
  QR_RETURN_IF_ERROR(OpenLog());
  if (options_.witness && !was_witness) QR_RETURN_IF_ERROR(OpenWitnesses());
  if (elastic_) QR_RETURN_IF_ERROR(FindLoggedReplicas());
  for (const GroupId group : groups_) {
    const LogIndex begins_after = log_->recovered_snapshot(group);
    if (Machine(group).applied_index() >= begins_after) continue;
    return DataLoss("the state ends at ", Machine(group).applied_index(), ", its log begins after ",
                    begins_after);
  }
  return FindOpenPieces();
}

// What the state has applied of a proposal without its end is in the log alone.
Status Storage::FindOpenPieces() const {
  for (const auto& [group, state] : states_) {
    const LogIndex first = state->open_pieces();
    if (witnesses_.contains(group) || first == LogIndex{}) continue;

    const bool all_there = log_->recovered_snapshot(group) < first &&
                           log_->recovered_last(group) >= state->applied_index();
    if (all_there) continue;
    return DataLoss("the log has lost pieces of the proposal that begins at ", first,
                    ", and the state at ", state->applied_index(), " is to have the rest of it");
  }
  return OkStatus();
}

// DataLoss: a state cannot be read, or is behind what the log still has of it (LevelDB has lost the
// end of its own log, or everything).
Status Storage::OpenStates() {
  log_.reset();
  CloseStates();
  QR_ASSIGN_OR_RETURN(kv_, store::KvStore::Open(env_, std::string(kStateFolder), options_.kv));
  QR_RETURN_IF_ERROR(OpenReplica(meta::MetaData::kFirstGroup).status());
  // The node may have stopped before it could mark its folder.
  if (!elastic_ && state(meta::MetaData::kFirstGroup).growth())
    QR_RETURN_IF_ERROR(UseElasticLayout());
  for (const meta::ShardRow& row : map_.shards())
    QR_RETURN_IF_ERROR(OpenReplica(row.group).status());
  if (elastic_) QR_RETURN_IF_ERROR(OpenStoredReplicas());
  if (has_several()) QR_RETURN_IF_ERROR(OpenMeta());
  QR_RETURN_IF_ERROR(FindLayout());
  states_opened_ = true;
  return OkStatus();
}

void Storage::CloseStates() {
  states_opened_ = false;
  groups_.clear();
  only_logged_.clear();
  meta_.reset();
  states_.clear();
  removed_.clear();
  kv_.reset();
}

Status Storage::OpenLog() {
  auto log = store::WriteAheadLog::Open(env_, std::string(kLogFolder), options_.log);
  if (!log.ok()) return Annotate(log.status(), kLogFolder);
  log_ = *std::move(log);
  return OkStatus();
}

Status Storage::OpenWitnesses() {
  for (const GroupId group : groups_) {
    QR_ASSIGN_OR_RETURN(
        witnesses_[group],
        replica::WitnessState::Open(env_.disk(), std::string(kLogFolder), WitnessFile(group)));
  }
  return OkStatus();
}

// The log first: as long as the damaged state is there, the next start comes here again. What is
// damaged is moved out of the way, not destroyed.
Status Storage::ReplaceStates(const Status& damage) {
  log_.reset();
  CloseStates();
  options_.log.rebuild_damaged = true;
  options_.log.state_lost = Message(damage);
  QR_RETURN_IF_ERROR(OpenLog());
  env_.Log(
      LogLevel::kError,
      StrCat(Message(damage), ". The state is fetched from the other nodes; the damaged one is in ",
             kDamagedFolder, "/, which nothing needs"));
  QR_RETURN_IF_ERROR(store::CreateDirectoryDurably(env_.disk(), kDamagedFolder));
  QR_RETURN_IF_ERROR(RemoveDamagedState());
  QR_ASSIGN_OR_RETURN(const auto names, env_.disk().List(kStateFolder));
  for (const std::string& name : names) {
    if (IsFormatGuard(name)) continue;
    QR_RETURN_IF_ERROR(
        env_.disk().Rename(StrCat(kStateFolder, "/", name), StrCat(kDamagedFolder, "/", name)));
  }
  if (env_.disk().Exists(kMetaFile)) {
    QR_RETURN_IF_ERROR(env_.disk().Rename(std::string(kMetaFile), StrCat(kDamagedFolder, "/meta")));
    QR_RETURN_IF_ERROR(env_.disk().SyncDirectory(kLogFolder));
  }
  QR_RETURN_IF_ERROR(env_.disk().SyncDirectory(kDamagedFolder));
  QR_RETURN_IF_ERROR(env_.disk().SyncDirectory(kStateFolder));
  auto log = std::move(log_);
  Status opened = OpenStates();
  log_ = std::move(log);
  return opened.ok() && elastic_ ? FindLoggedReplicas() : opened;
}

// Whether the others can elect a leader without this node, as far as a state knows: then they can
// bring back what its disk has damaged.
bool Storage::OthersSuffice(const raft::AppliedConfiguration& applied) const {
  if (options_.alone) return false;
  raft::Configuration configuration;
  if (applied.index != LogIndex{}) {
    auto decoded = raft::DecodeConfiguration(applied.payload);
    if (decoded.ok()) configuration = *std::move(decoded);
  }
  if (configuration.voters().empty()) {
    if (options_.voters.empty()) return true;  // Others have added it, or nobody has yet.
    configuration = raft::Configuration(options_.voters);
  }
  return configuration.HasQuorumWithout(options_.id);
}

}  // namespace quadraft::node
