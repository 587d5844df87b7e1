#include "sim/workloads/log_workload.h"

#include <algorithm>
#include <set>
#include <utility>

#include "core/meta/meta_state.h"
#include "node/txn/oracle.h"
#include "sim/cluster/vouched.h"

namespace quadraft::sim {
namespace {

constexpr Duration kSupervisorDelay = milliseconds(500);
constexpr Duration kSlowPace = milliseconds(100);
constexpr Duration kStaleMax = milliseconds(1500);
constexpr char kRead[] = "read", kPropose[] = "propose";
constexpr Duration kGrantTimeout = seconds(3);
constexpr GroupId kOracleGroup = meta::MetaData::kMetaGroup;
constexpr uint64_t kLogSegments = 4;  // That a log with several groups may have before they let go of it.

// Of the first group as it was when there was only one.
std::string FileOf(std::string_view name, GroupId group) {
  return group == LogWorkload::kGroup ? std::string(name) : StrCat(name, "-", group);
}

}  // namespace

class LogWorkload::Server : public Program {
 public:
  Server(Env& env, LogWorkload* workload, NodeId id) : env_(env), workload_(*workload), id_(id) {
    const Status started = Begin();
    if (!started.ok()) {
      env_.Log(LogLevel::kError, StrCat("start failed: ", ToString(started)));
      host_.reset();
      workload_.OnStopped(id_, started);
    }
  }
  ~Server() override {
    tasks_.DestroyAll();
    if (host_) host_->Stop();
  }

  bool up() const { return host_ != nullptr; }
  replica::ReplicaHost& host() const { return *host_; }
  const ListMachine& machine(GroupId group) const { return *members_.at(group).machine; }
  // Nothing that a group could let go of makes the log long. One whose last entries were replaced by fewer needs its next one for that.
  bool log_is_short() const {
    const replica::LogPins pins = log_->Pins();
    return log_bytes_max_ == 0 || pins.bytes <= log_bytes_max_ ||
           std::all_of(pins.groups.begin(), pins.groups.end(),
                       [this](const auto& pin) { return pin.mark > host_->last_index(pin.group); });
  }
  int under_way() const { return under_way_; }

 private:
  Status Begin() {
    for (const GroupId group : workload_.groups()) {
      QR_ASSIGN_OR_RETURN(members_[group].machine, ListMachine::Open(env_.disk(), FileOf("list", group)));
    }
    const auto own = workload_.configured_.find(id_);
    const bool configured = own != workload_.configured_.end();
    const uint64_t segment_bytes =
        configured ? own->second.second : workload_.options_.segment_bytes;
    QR_ASSIGN_OR_RETURN(log_,
                        store::WriteAheadLog::Open(env_, "log",
                                                   {.segment_bytes = segment_bytes,
                                                    .rebuild_damaged = true}));
    replica::Options options = configured ? own->second.first : workload_.options_.replica;
    options.on_fatal = [this](const Status& status) {
      env_.Log(LogLevel::kError, StrCat("cannot go on: ", ToString(status)));
      workload_.OnStopped(id_, status);
    };
    options.identity_path = "log/identity";
    options.address = ServerSet::PeerAddress(id_);
    if (workload_.witness() != NodeId{}) {
      options.founding_witness = workload_.witness();
      options.wire_version = replica::kWireVersion;  // Older programs cannot be members of such a group.
    }
    if (id_ == workload_.witness()) {
      for (auto& [group, member] : members_) {
        QR_ASSIGN_OR_RETURN(member.witness, replica::WitnessState::Open(env_.disk(), "log", FileOf("log/witness", group)));
      }
      // Whoever comes back may have nobody else to get the log from.
      options.retained_entries_max = replica::Options().retained_entries_max;
      options.retained_bytes_max = replica::Options().retained_bytes_max;
    }
    workload_.servers_.GiveFlags(id_, env_.network());
    const bool founds = workload_.servers_.IsFounder(id_);
    const std::vector<NodeId> founders = founds ? workload_.servers_.founders() : std::vector<NodeId>();
    if (workload_.all_groups().size() > 1) options.log_bytes_max = log_bytes_max_ = kLogSegments * segment_bytes;
    host_ = std::make_unique<replica::ReplicaHost>(env_, id_, *log_, options);
    for (auto& [group, member] : members_) {
      replica::StateMachine* const state = member.witness ? static_cast<replica::StateMachine*>(member.witness.get()) : member.machine.get();
      QR_RETURN_IF_ERROR(host_->AddGroup(group, founders, state));
    }
    if (workload_.options_.oracle) QR_RETURN_IF_ERROR(BeginOracle(founders));
    host_->Start();
    Next();
    return OkStatus();
  }

  Status BeginOracle(const std::vector<NodeId>& founders) {
    QR_ASSIGN_OR_RETURN(meta_, meta::MetaState::Open(env_.disk(), "log", "log/meta"));
    replica::StateMachine* state = meta_.get();
    if (id_ == workload_.witness()) {
      QR_ASSIGN_OR_RETURN(meta_witness_, replica::WitnessState::Open(env_.disk(), "log", "log/meta-witness"));
      state = meta_witness_.get();
    }
    QR_RETURN_IF_ERROR(host_->AddGroup(kOracleGroup, founders, state));
    rpc_ = std::make_unique<node::RpcEndpoint>(env_, workload_.servers_.all());
    oracle_ = std::make_unique<node::Oracle>(env_, id_, *host_, *meta_, *rpc_, tasks_);
    return OkStatus();
  }

  void Next() {
    const std::optional<Operation> next = workload_.operations_.Next(
        static_cast<int>(id_.value()) - 1, workload_.world_->now(),
        [this](Random& random, Operation* operation) {
          operation->kind = random.OneIn(4) ? kRead : kPropose;
          const bool slow = workload_.next_item_ > workload_.options_.items_full_speed;
          return (slow ? kSlowPace : Duration(0)) +
                 Duration(random.Between(0, workload_.options_.gap_max.count()));
        });
    const Duration gap = next ? next->WaitFrom(workload_.world_->now()) : kNoOperationPause;
    env_.executor().RunAfter(gap, [this, next] {
      if (next && workload_.issuing_) next->kind == kRead ? Read(next->seed) : Propose(next->seed);
      Next();
    });
  }

  void Propose(uint64_t seed) {
    Random random(seed, kPropose);
    const GroupId group = workload_.PickGroup(seed);
    if (!host_->is_leader(group) && !random.OneIn(50)) return;
    std::string payload = StrCat("item ", workload_.next_item_++, " ");
    payload.append(random.Below(workload_.options_.payload_bytes_max), 'x');
    ++under_way_;
    const auto promised = std::make_shared<LogIndex>();
    const int64_t operation =
        workload_.Invoke(id_, "propose ", payload.substr(0, payload.rfind(' ')));
    *promised = host_->Propose(
        group, payload,
        [this, group, payload, promised, operation](StatusOr<replica::ProposalResult> result) {
          --under_way_;
          workload_.Complete(operation, id_, result.status(),
                             result.ok() ? result->index : LogIndex{});
          workload_.OnProposed(group, payload, *promised, result);
        });
  }

  Task<void> Grant() {
    ++under_way_;
    const Timestamp before = workload_.highest_granted_;
    const int64_t operation = workload_.Invoke(id_, "grant, above ", before);
    const StatusOr<Timestamp> granted = co_await oracle_->AllocateTimestamp(env_.clock().Now() + kGrantTimeout);
    --under_way_;
    workload_.Complete(operation, id_, granted.status(), granted.ok() ? LogIndex(granted->value()) : LogIndex{});
    if (granted.ok()) workload_.OnGranted(id_, before, *granted);
  }

  void Read(uint64_t seed) {
    if (oracle_ != nullptr && Random(seed, "grant").OneIn(2)) return tasks_.Spawn(Grant());
    Random random(seed, kRead);
    Duration behind{0};
    if (workload_.options_.stale_reads && random.OneIn(2)) {
      behind = milliseconds(random.Between(1, kStaleMax / milliseconds(1)));
    }
    ++under_way_;
    const GroupId group = workload_.PickGroup(seed);
    const LogIndex must = workload_.records_[group].AcknowledgedBefore(workload_.world_->now() - behind);
    const int64_t operation = workload_.Invoke(
        id_, "read", behind > Duration(0) ? StrCat(", up to ", behind / milliseconds(1), " ms behind") : "",
        ", must see index ", must);
    auto done = [this, group, must, operation](Status status) {
      --under_way_;
      workload_.Complete(operation, id_, status, machine(group).state().index);
      if (status.ok()) workload_.CheckRead(id_, group, must);
    };
    if (behind > Duration(0)) {
      host_->ReadStale(group, behind, std::move(done));
    } else {
      host_->ReadBarrier(group, std::move(done));
    }
  }

  Env& env_;
  LogWorkload& workload_;
  const NodeId id_;
  struct Member {
    std::unique_ptr<ListMachine> machine;
    std::unique_ptr<replica::WitnessState> witness;  // Null: a full member.
  };
  std::map<GroupId, Member> members_;
  uint64_t log_bytes_max_ = 0;  // Zero: one group has the log for itself.
  std::unique_ptr<store::WriteAheadLog> log_;
  std::unique_ptr<meta::MetaState> meta_;  // The oracle's, as the next ones.
  std::unique_ptr<replica::WitnessState> meta_witness_;
  std::unique_ptr<replica::ReplicaHost> host_;
  std::unique_ptr<node::RpcEndpoint> rpc_;
  std::unique_ptr<node::Oracle> oracle_;
  int under_way_ = 0;
  TaskScope tasks_;
};

LogWorkload::LogWorkload(World* world, OperationTape* operations, LogOptions options)
    : world_(world),
      operations_(*operations),
      options_(std::move(options)),
      servers_(options_.nodes),
      reads_(servers_.all().size()) {
  for (const NodeId id : servers_.all()) {
    world_->AddProcess(id, StrCat("n", id), [this, id](Env& env) -> std::unique_ptr<Program> {
      Process& process = world_->process(id);
      if (process.broken() && !HarmIsNoticed(process.disk())) {
        process.Retire();
        process.Crash(CrashKind::kKill);
        return nullptr;
      }
      return std::make_unique<Server>(env, this, id);
    }).set_peer_address(ServerSet::PeerAddress(id));
  }
}

LogWorkload::~LogWorkload() {
  for (const NodeId id : servers_.all()) world_->process(id).Crash(CrashKind::kKill);
}

void LogWorkload::Start() {
  issuing_ = true;
  for (const NodeId id : servers_.founders()) world_->process(id).Start();
}

LogWorkload::Server* LogWorkload::server(NodeId node) const {
  if (!servers_.Has(node)) return nullptr;
  auto* server = static_cast<Server*>(world_->process(node).program());
  return server != nullptr && server->up() ? server : nullptr;
}

std::vector<GroupId> LogWorkload::groups() const {
  std::vector<GroupId> groups = {kGroup};
  while (groups.size() < static_cast<size_t>(options_.groups)) groups.push_back(GroupId{kOracleGroup.value() + groups.size()});
  return groups;
}

std::vector<GroupId> LogWorkload::all_groups() const {
  std::vector<GroupId> all = groups();
  if (options_.oracle) all.push_back(kOracleGroup);
  return all;
}

GroupId LogWorkload::PickGroup(uint64_t seed) const {
  Random random(seed, "group");
  if (options_.groups == 1 || !random.OneIn(20)) return kGroup;
  return GroupId{kOracleGroup.value() + 1 + random.Below(static_cast<uint64_t>(options_.groups) - 1)};
}

const raft::Raft* LogWorkload::raft(NodeId node, GroupId group) const {
  const Server* const found = server(node);
  if (found == nullptr || found->host().waiting() || world_->process(node).lost_disk()) return nullptr;
  return &found->host().raft(group);
}

replica::ReplicaHost* LogWorkload::host(NodeId node) const {
  const Server* const found = server(node);
  return found == nullptr ? nullptr : &found->host();
}

const ListMachine* LogWorkload::machine(NodeId node) const {
  const Server* const found = server(node);
  return found == nullptr ? nullptr : &found->machine(kGroup);
}

NodeId LogWorkload::Leader(GroupId group) const {
  NodeId leader;
  RaftTerm highest;
  for (const NodeId id : servers_.all()) {
    const raft::Raft* const candidate = raft(id, group);
    if (candidate == nullptr || candidate->role() != raft::Role::kLeader ||
        candidate->term() < highest)
      continue;
    leader = id;
    highest = candidate->term();
  }
  return leader;
}

void LogWorkload::Complete(int64_t operation, NodeId node, const Status& status, LogIndex index) {
  Observer* const watching = world_->observer();
  if (watching == nullptr) return;
  const OperationOutcome outcome = status.ok()                        ? OperationOutcome::kOk
                                   : absl::IsDeadlineExceeded(status) ? OperationOutcome::kUnknown
                                                                      : OperationOutcome::kFail;
  watching->OnComplete(operation, node, outcome,
                       status.ok() ? StrCat("at index ", index) : Message(status));
}

bool LogWorkload::Idle(const std::vector<NodeId>& nodes) const {
  return std::all_of(nodes.begin(), nodes.end(), [&](NodeId id) {
    const Server* const found = server(id);
    return found == nullptr || found->under_way() == 0;
  });
}

bool LogWorkload::Settled(const std::vector<NodeId>& nodes) const {
  if (std::any_of(nodes.begin(), nodes.end(), [&](NodeId id) { return server(id) == nullptr; }))
    return false;
  for (const GroupId group : all_groups()) {
    const LogIndex first = server(nodes[0])->host().last_index(group);
    for (const NodeId id : nodes) {
      const auto& host = server(id)->host();
      if (host.applied_index(group) != first || host.last_index(group) != first) return false;
    }
  }
  return std::all_of(nodes.begin(), nodes.end(), [&](NodeId id) { return id == witness() || server(id)->log_is_short(); });
}

void LogWorkload::OnStopped(NodeId node, const Status& why) {
  const bool damage = absl::IsDataLoss(why) && world_->process(node).broken();
  const bool lie = absl::IsDataLoss(why) && world_->process(node).disk().lied();
  if (damage) world_->process(node).Retire();
  if (!damage && !lie && !absl::IsUnavailable(why) && !absl::IsResourceExhausted(why)) {
    Fail(Annotate(why, StrCat("node ", node, " stopped itself")));
  }
  // After an I/O error half of the machines are power-cycled: whatever a failed sync left in doubt
  // may be gone. On the others the new process reads what the page cache made of it.
  const bool power = absl::IsUnavailable(why) && world_->random("sim/supervisor").OneIn(2);
  world_->process(node).Crash(power ? CrashKind::kPower : CrashKind::kKill);
  world_->process(node).StartAfter(kSupervisorDelay);
}

void LogWorkload::OnProposed(GroupId group, const std::string& payload, LogIndex promised,
                             const StatusOr<replica::ProposalResult>& result) {
  Record& record = records_[group];
  if (result.ok()) {
    ++acknowledged_count_;
    if (result->index != promised && promised != LogIndex{}) {  // Zero: it waited its turn.
      Fail(Internal(payload, " was promised index ", promised, " and acknowledged at ",
                    result->index));
    }
    const auto [at, added] = record.acknowledged.emplace(result->index, payload);
    if (record.acknowledged_at.empty() || record.acknowledged_at.back().second < result->index) {
      record.acknowledged_at.emplace_back(world_->now(), result->index);
    }
    while (record.acknowledged_at.size() > 1 && record.acknowledged_at[1].first < world_->now() - 2 * kStaleMax) {
      record.acknowledged_at.pop_front();
    }
    if (!added)
      Fail(Internal("index ", result->index, " was acknowledged twice: ", payload, " and ",
                    at->second));
  } else if (absl::IsDeadlineExceeded(result.status())) {
    ++unknown_count_;
  } else {
    ++refused_count_;
    record.refused[payload] = true;
  }
  world_->Fold(EventKind::kWorld, NodeId{},
               static_cast<uint64_t>(result.status().code()) << 32 | promised.value());
}

LogIndex LogWorkload::Record::AcknowledgedBefore(Duration time) const {
  for (auto at = acknowledged_at.rbegin(); at != acknowledged_at.rend(); ++at) {
    if (at->first <= time) return at->second;
  }
  return LogIndex{};
}

void LogWorkload::CheckRead(NodeId node, GroupId group, LogIndex must_hold) {
  // A barrier that is passed while its process ends answers nobody.
  if (server(node) == nullptr) return;
  ++reads_[node.value() - 1];
  const LogIndex applied = server(node)->machine(group).state().index;
  if (applied < must_hold) {
    Fail(Internal("stale read: node ", node, " read at index ", applied, " after index ", must_hold,
                  " had been acknowledged"));
  }
}

// `before` had been granted to somebody when this one was asked for.
void LogWorkload::OnGranted(NodeId node, Timestamp before, Timestamp granted) {
  if (granted <= before) {
    Fail(Internal("timestamps: node ", node, " was given ", granted, " after ", before, " had been given to another"));
  }
  highest_granted_ = std::max(highest_granted_, granted);
}

Status LogWorkload::CheckFinalState(const std::vector<NodeId>& settled) const {
  std::vector<NodeId> nodes = settled;
  std::erase(nodes, options_.witness);
  for (const GroupId group : groups()) QR_RETURN_IF_ERROR(Annotate(CheckFinalState(group, nodes), StrCat("group ", group)));
  return OkStatus();
}

Status LogWorkload::CheckFinalState(GroupId group, const std::vector<NodeId>& nodes) const {
  const ListMachine::State& first = server(nodes[0])->machine(group).state();
  for (const NodeId id : nodes) {
    const ListMachine::State& other = server(id)->machine(group).state();
    if (other.index != first.index || other.digest.value() != first.digest.value()) {
      return Internal("state machine safety: nodes ", nodes[0], " and ", id, " differ at index ",
                      first.index);
    }
  }
  const auto record = records_.find(group);
  if (record == records_.end()) return OkStatus();
  std::map<LogIndex, std::string_view> held;
  std::set<std::string_view> items;
  for (const auto& [index, payload] : first.items) {
    held.emplace(index, payload);
    if (!items.insert(payload).second) return Internal("an item is there twice: ", payload);
    if (record->second.refused.contains(payload)) return Internal("a refused item happened: ", payload);
  }
  for (const auto& [index, payload] : record->second.acknowledged) {
    const auto found = held.find(index);
    if (found == held.end() || found->second != payload) {
      return Internal("acknowledged write lost: index ", index, ", ", payload);
    }
  }
  return OkStatus();
}

std::string LogWorkload::Summary() const {
  uint64_t reads = 0;
  for (const uint64_t n : reads_) reads += n;
  return StrCat("ok ", acknowledged_count_, ", fail ", refused_count_, ", unknown ", unknown_count_,
                ", reads ", reads);
}

}  // namespace quadraft::sim
