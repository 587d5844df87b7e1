#include "node/txn/remote_shards.h"

#include <algorithm>
#include <utility>

#include "core/base/mutant.h"
#include "core/base/sim_points.h"
#include "core/base/task_group.h"
#include "core/replica/codec.h"
#include "node/base/parallel_steps.h"
#include "node/shard/content_tag.h"
#include "node/shard/side_table_proposal.h"
#include "node/txn/awaited_shard.h"
#include "node/txn/changes.h"
#include "node/txn/remote_read_state.h"
#include "sparql/fragment/protocol.h"

namespace quadraft::node {
namespace {

// Replicas that refuse nothing may only be busy, so a request goes on this many times as long.
constexpr int kSlowRetryFactor = 2;
// A shard that is reported to have no majority gets one attempt of this length, in case it is back.
constexpr Duration kWithoutMajorityTimeout = milliseconds(250);

// Raise this with every change to the value of an expression or an aggregate.
constexpr uint32_t kWireVersionOfFragments = replica::kWireVersionWideNumbers;

bool IsFromOlderProgram(const proto::ShardReadAnswer& answer) {
  return answer.wire_version() < kWireVersionOfFragments;
}

proto::ShardRead ReadOfKind(proto::ShardRead::Kind kind) {
  proto::ShardRead read;
  read.set_kind(kind);
  return read;
}

ShardSummary SummaryIn(const proto::ShardReadAnswer& answer) {
  return {.digest = {answer.digest_high(), answer.digest_low()},
          .quads = answer.quads(),
          .exact = answer.exact(),
          .written = Timestamp(answer.written()),
          .sessions = answer.session_count(),
          .outcomes = answer.outcome_count()};
}

Status NoReplicaRead(ShardId shard, const Status& last) {
  return Unavailable("no replica of shard ", shard, " could be read (", last.message(), ")");
}

Task<Status> NoteSuccess(Task<StatusOr<proto::ShardReadAnswer>> request,
                         std::shared_ptr<bool> succeeded) {
  const StatusOr<proto::ShardReadAnswer> answer = co_await std::move(request);
  *succeeded |= answer.ok();
  co_return answer.status();
}

}  // namespace

// The errors of one round over the replicas of a shard.
struct RemoteShards::ReplicaFailures {
  void Add(const Status& error) {
    ++count;
    too_old += absl::IsFailedPrecondition(error) ? 1 : 0;
    slow += absl::IsDeadlineExceeded(error) || absl::IsResourceExhausted(error) ? 1 : 0;
    if (const std::optional<Timestamp> left = OldestLeft(error))
      oldest_left = std::min(*left, oldest_left.value_or(*left));
  }

  size_t count = 0, too_old = 0, slow = 0;
  std::optional<Timestamp> oldest_left;
};

RemoteShards::RemoteShards(Env& env, NodeId self, Shards& shards, Transactions& transactions,
                           RpcEndpoint& rpc, TaskScope& tasks)
    : env_(env),
      self_(self),
      shards_(shards),
      transactions_(transactions),
      rpc_(rpc),
      tasks_(tasks),
      random_(env.random("read/reading")),
      service_(env, self, shards, transactions, rpc, tasks, signatures_) {
  // The reader of the join holds the leases, so these requests belong to no reading of this node.
  service_.SetPageFetcher(
      [this](NodeId node, proto::ShardRead read, sparql::ShardSource::Done done) {
        tasks_.Spawn(
            DeliverToSite(std::make_shared<RemoteRead>(), node, std::move(read), std::move(done)));
      });
}

void RemoteShards::Address(const Addressee& to, Timestamp at, proto::ShardRead* read) const {
  read->set_shard(to.ref.id.value());
  read->set_epoch(to.ref.epoch);
  read->set_first_bucket(to.buckets.begin);
  read->set_end_bucket(to.buckets.end);
  const GroupId group = shards_.OfBucket(to.buckets.begin).shard->group();
  if (const LogIndex mark = transactions_.QuietIndex(group, at); mark != LogIndex()) {
    read->set_quiet_group(group.value());
    read->set_quiet_index(mark.value());
  }
}

RemoteShards::RemoteReadPtr RemoteShards::Begin(Timestamp at,
                                                const std::vector<txn::ReadPattern>& read_set,
                                                const std::vector<size_t>& positions) {
  auto reading =
      std::make_shared<RemoteRead>(RemoteRead{.number = random_.Next() | 1,
                                              .at = at,
                                              .under_open_access = !signatures_.required(),
                                              .map = shards_.map(),
                                              .positions = positions});
  reading->refs.reserve(positions.size());
  for (const size_t position : positions) reading->refs.push_back(shards_.part(position).ref());
  for (const txn::ReadPattern& pattern : read_set) {
    if (!pattern.subject) {
      reading->subjects.clear();
      break;
    }
    for (const size_t position : shards_.map().PositionsOf(pattern))
      reading->subjects[shards_.part(position).id].push_back(rdf::EncodeTerm(*pattern.subject));
  }
  return reading;
}

bool RemoteShards::may_have_older_replicas() const {
  return shards_.system().formats() < kWireVersionOfFragments;
}

bool RemoteShards::HasOlderReplica(const RemoteRead& reading) { return reading.has_older_replica; }

void RemoteShards::SetOptions(RemoteRead& reading, ReadOptions options) {
  reading.options = std::move(options);
}

Task<bool> RemoteShards::CloseOnReplicas(ShardRef shard, Timestamp at) {
  if (!shards_.Find(shard).ok()) co_return false;
  const Addressee to{shard, shards_.BucketsOf(shard)};
  // The replicas keep no view for a read without a number.
  proto::ShardRead read = ReadOfKind(proto::ShardRead::OPEN);
  Address(to, at, &read);
  read.set_timestamp(at.value());
  const auto closed = std::make_shared<bool>(false);
  ParallelSteps openings(env_, tasks_);
  for (const NodeId node : ReplicasToAsk(RemoteRead(), to))
    openings.Add(NoteSuccess(AskNode(node, read, kFirstAttemptTimeout), closed));
  (co_await openings.AwaitAll(kFirstAttemptTimeout)).IgnoreError();
  co_return *closed;
}

Task<StatusOr<ShardSummary>> RemoteShards::OpenAll(RemoteReadPtr reading,
                                                   std::vector<ShardRef> shards) {
  struct Opening {
    ShardSummary sum;
    // The error of the shard with the shortest history, if any has lost the timestamp.
    Status gone;
    TaskGroup requests;
  };
  for (const ShardRef shard : shards) QR_CO_RETURN_IF_ERROR(shards_.Find(shard).status());
  const auto opening = std::make_shared<Opening>();
  opening->requests.Add(shards.size());
  const auto add = [opening, reading](const Answer& answer) {
    if (answer.ok()) reading->has_older_replica |= IsFromOlderProgram(*answer);
    if (answer.ok()) opening->sum.Add(SummaryIn(*answer));
    if (OldestLeft(answer.status()) > OldestLeft(opening->gone)) opening->gone = answer.status();
    opening->requests.Finish(answer.status());
  };
  for (const ShardRef shard : shards) {
    const Addressee to{shard, shards_.BucketsOf(shard)};
    tasks_.Spawn(Deliver(reading, to, ReadOfKind(proto::ShardRead::OPEN), add));
  }
  co_await opening->requests.Wait();
  QR_CO_RETURN_IF_ERROR(opening->gone);
  QR_CO_RETURN_IF_ERROR(opening->requests.status());
  co_return opening->sum;
}

Task<StatusOr<std::optional<txn::SessionResult>>> RemoteShards::KnownAnswer(
    txn::SessionCommand update, Timestamp at) {
  proto::ShardRead read = ReadOfKind(proto::ShardRead::SESSION_ANSWER);
  read.set_body(txn::EncodeSessionCommand(update));
  const auto once = std::make_shared<RemoteRead>(RemoteRead{.at = at});
  const Addressee home = Addressee::Of(shards_.HomeOf(update.session));
  QR_CO_ASSIGN_OR_RETURN(const auto answer, co_await Ask(once, home, std::move(read)));
  std::optional<txn::SessionResult> known;
  if (answer.body().empty()) co_return known;
  QR_CO_ASSIGN_OR_RETURN(known, txn::DecodeSessionResult(answer.body()));
  co_return known;
}

Task<StatusOr<txn::SessionTable>> RemoteShards::Sessions(Timestamp at) {
  QR_CO_ASSIGN_OR_RETURN(store::SideTables tables, co_await Tables(at));
  co_return std::move(tables.sessions());
}

Task<StatusOr<store::SideTables>> RemoteShards::Tables(Timestamp at) {
  for (int attempt = 1;; ++attempt) {
    const uint64_t generation = shards_.generation();
    std::vector<Addressee> homes;
    for (const Shards::Part& part : shards_.all()) homes.push_back(Addressee::Of(part));
    store::SideTables all = shards_.system().state().tables().Emptied();
    Status status;
    for (size_t i = 0; i < homes.size() && status.ok(); ++i) {
      status = co_await AddSessions(homes[i], at, &all.sessions());
      if (status.ok()) status = co_await AddKeyedRows(homes[i], at, &all);
    }
    if (status.ok()) co_return all;
    if (shards_.generation() == generation || attempt == kSessionsAttemptsMax) co_return status;
  }
}

Task<Status> RemoteShards::AddSessions(Addressee of, Timestamp at, txn::SessionTable* all) {
  const auto once = std::make_shared<RemoteRead>(RemoteRead{.at = at});
  proto::ShardRead read = ReadOfKind(proto::ShardRead::SESSIONS);
  do {
    QR_CO_ASSIGN_OR_RETURN(const auto answer, co_await Ask(once, of, read));
    txn::SessionTable page;
    for (const std::string& encoded : answer.sessions())
      QR_CO_RETURN_IF_ERROR(page.Restore(encoded));
    page.SetClock(answer.session_clock_ms());
    QR_CO_RETURN_IF_ERROR(all->Merge(page));
    read.set_next_session(answer.next_session());
  } while (read.next_session() != 0);
  co_return OkStatus();
}

Task<Status> RemoteShards::AddKeyedRows(Addressee of, Timestamp at, store::SideTables* all) {
  // No such row can exist yet, and an older program would refuse the request.
  if (shards_.system().formats() < kWireVersionKeyedTables) co_return OkStatus();
  const auto once = std::make_shared<RemoteRead>(RemoteRead{.at = at});
  proto::ShardRead read = ReadOfKind(proto::ShardRead::KEYED_ROWS);
  for (const store::KeyedTableKind& kind : all->kinds()) {
    const std::string table(1, static_cast<char>(kind.id));
    read.set_body(table);
    while (true) {
      QR_CO_ASSIGN_OR_RETURN(const auto answer, co_await Ask(once, of, read));
      if (answer.keyed_rows().empty()) break;
      for (const std::string& row : answer.keyed_rows())
        QR_CO_RETURN_IF_ERROR(all->keyed(kind.id)->RestoreFromBackup(row));
      read.set_body(table + *answer.keyed_rows().rbegin());
    }
  }
  co_return OkStatus();
}

// Ask may end without a wait, and `done` must not run inside the call that asked.
Task<void> RemoteShards::Deliver(RemoteReadPtr reading, Addressee to, proto::ShardRead read,
                                 absl::AnyInvocable<void(Answer)> done) {
  Answer answer = co_await Ask(std::move(reading), to, std::move(read));
  co_await Sleep(env_.executor(), Duration(0));
  done(std::move(answer));
}

Task<RemoteShards::Answer> RemoteShards::Ask(RemoteReadPtr reading, Addressee to,
                                             proto::ShardRead read) {
  const ShardRef ref = to.ref;
  MonotonicTime begun = env_.clock().Now();
  reading->retries.erase(ref.id);
  read.set_reading(reading->number);
  Address(to, reading->at, &read);
  read.set_timestamp(reading->at.value());
  read.set_generation((reading->map ? *reading->map : shards_.map()).partitioner().generation());
  if (const auto named = reading->subjects.find(ref.id); named != reading->subjects.end())
    read.mutable_subjects()->Add(named->second.begin(), named->second.end());
  Status last = Unavailable("no node holds all of it");
  std::map<NodeId, Duration> timeouts;
  while (true) {
    if (read.kind() != proto::ShardRead::QUESTION)
      QR_CO_RETURN_IF_ERROR(shards_.Find(ref).status());
    // Only a node that has the view open can still serve a shard of an earlier partitioner.
    if (!reading->served_by.contains(ref.id) && !QR_MUTANT("read-ignores-generation"))
      QR_CO_RETURN_IF_ERROR(shards_.CheckGeneration(read.generation()));
    const uint64_t reroutes = shards_.reroutes();
    const std::vector<NodeId> nodes = ReplicasToAsk(*reading, to);
    for (const NodeId node : nodes) ProbeIfAvoided(node);
    ReplicaFailures failed;
    for (const NodeId node : nodes) {
      NoteUse(reading, node);
      Duration& timeout = timeouts.try_emplace(node, kFirstAttemptTimeout).first->second;
      // One replica suffices for a read without a timestamp.
      const Status majority =
          reading->at == Timestamp{} ? OkStatus() : shards_.CheckMajority(ref.id);
      const Duration allowed = majority.ok() ? timeout : kWithoutMajorityTimeout;
      Answer answer = co_await AskNode(node, read, allowed);
      // An empty answer says that the replica is still working.
      while (read.kind() == proto::ShardRead::QUESTION && answer.ok() && answer->body().empty() &&
             !reading->abandoned()) {
        begun = env_.clock().Now();
        answer = co_await AskNode(node, read, timeout);
      }
      if (reading->abandoned()) co_return Cancelled("the reader has gone");
      if (answer.ok()) {
        reading->served_by[ref.id] = node;
        co_return Accept(*reading, std::move(answer));
      }
      SIM_SOMETIMES(true, "remote-read-retried");
      ++reading->retries[ref.id];
      if (QR_MUTANT("retry-at-new-timestamp")) read.set_timestamp(0);
      last = std::move(answer).status();
      if (AwaitsLostShard(last)) co_return last;
      failed.Add(last);
      // A node that still had the view would have used it.
      if (const auto open = reading->served_by.find(ref.id);
          open != reading->served_by.end() && open->second == node && absl::IsUnavailable(last)) {
        reading->served_by.erase(open);
      }
      shards_.OfBucket(to.buckets.begin).shard->DoubtLeader();
      // Any single replica may have closed a past timestamp.
      if (!reading->options.past) QR_CO_RETURN_IF_ERROR(majority);
      if (!absl::IsDeadlineExceeded(last)) continue;
      avoided_until_[node] = env_.clock().Now() + kAvoidedFor;
      timeout *= 2;
    }
    QR_CO_RETURN_IF_ERROR(CheckMayRetry(*reading, ref.id, failed, last, begun));
    co_await shards_.AwaitReroute(reroutes, kRetryDelay);
  }
}

RemoteShards::Answer RemoteShards::Accept(const RemoteRead& reading, Answer answer) const {
  if (!answer.ok()) return answer;
  // Replicas that require logins refuse a node that does not, but that node may catch up and sign
  // its retry. A reading without a timestamp would then show what was written since.
  if (reading.at == Timestamp{} && reading.under_open_access && signatures_.required())
    return Unavailable("this node has just learned that the cluster requires logins");
  if (const std::shared_ptr<ReadMoment>& moment = reading.options.moment; moment != nullptr)
    moment->highest = std::max(moment->highest, Timestamp(answer->written()));
  return answer;
}

Status RemoteShards::CheckMayRetry(const RemoteRead& reading, ShardId shard,
                                   const ReplicaFailures& failed, const Status& last,
                                   MonotonicTime begun) {
  const ReadOptions& options = reading.options;
  // A read of the past does not wait for a minority that might still keep the timestamp.
  if (2 * failed.too_old > failed.count && (options.past || failed.too_old == failed.count)) {
    refused_as_old_ = std::max(refused_as_old_, reading.at);
    if (!options.past) return NoReplicaRead(shard, last);
    // An older program does not say what it has left.
    return HistoryGone(reading.at, failed.oldest_left.value_or(reading.at.Next()));
  }
  if (options.past) QR_RETURN_IF_ERROR(shards_.CheckMajority(shard));
  Duration allowed = kRetryTimeout;
  if (failed.slow == failed.count) {
    // The client of a stale read is better off at another node than waiting for silent replicas.
    allowed = options.stale ? kFirstAttemptTimeout : kSlowRetryFactor * kRetryTimeout;
    // A local read is for clients that prefer any answer soon. A node without a quorum has little
    // hope of a replica that has not answered so far.
    if (reading.at == Timestamp{} && !shards_.system().leader()) allowed = Duration(0);
  }
  const bool retries = failed.count > 0 && env_.clock().Now() < begun + allowed;
  return retries ? OkStatus() : NoReplicaRead(shard, last);
}

Task<RemoteShards::Answer> RemoteShards::AskNode(NodeId node, proto::ShardRead read,
                                                 Duration timeout) {
  if (node == self_) co_return co_await service_.Answer(self_, std::move(read));
  std::string text = SignedTextOf(read);
  QR_CO_ASSIGN_OR_RETURN(*read.mutable_signature(),
                         co_await signatures_.sign(std::move(text), env_.clock().Now() + timeout));
  const RpcMethod method =
      read.kind() == proto::ShardRead::COPY ? RpcMethod::kCopyQuads : RpcMethod::kReadShard;
  auto call = [&](auto done) {
    rpc_.Call(node, method, read.SerializeAsString(), timeout, std::move(done));
  };
  ++open_questions_[node];
  const auto bytes = co_await Callback<StatusOr<std::string>>(std::move(call));
  if (--open_questions_[node] == 0) open_questions_.erase(node);
  QR_CO_RETURN_IF_ERROR(bytes.status());
  proto::ShardReadAnswer answer;
  if (!answer.ParseFromString(*bytes))
    co_return DataLoss("the answer of node ", node, " could not be decoded");
  // A retry may reach an older replica although the one that opened the shard was upgraded.
  if (IsFromOlderProgram(answer) &&
      (read.kind() == proto::ShardRead::SITE_QUESTION ||
       (read.kind() == proto::ShardRead::QUESTION && sparql::IsFragmentRequest(read.body())))) {
    co_return FailedPrecondition("node ", node, " runs an older program: upgrade it");
  }
  co_return answer;
}

void RemoteShards::NoteUse(const RemoteReadPtr& reading, NodeId node) {
  if (reading->number == 0) return;
  const auto [lease, fresh] = leases_.try_emplace(reading->number);
  if (fresh) {
    lease->second = {.reading = reading,
                     .renewed = env_.clock().Now(),
                     .brief = shards_.has_many_nodes() && !reading->subjects.empty()};
  }
  lease->second.nodes.insert(node);
  if (!std::exchange(keeps_leases_, true)) tasks_.Spawn(KeepLeases());
}

Task<void> RemoteShards::KeepLeases() {
  do {
    co_await Sleep(env_.executor(), kReleaseInterval);
    const MonotonicTime now = env_.clock().Now();
    std::map<NodeId, proto::ShardRead> messages;
    for (auto it = leases_.begin(); it != leases_.end();) {
      auto& [number, lease] = *it;
      if (const RemoteReadPtr reading = lease.reading.lock();
          reading == nullptr || reading->abandoned()) {
        if (lease.brief) lease.nodes.clear();
        for (const NodeId node : lease.nodes) messages[node].add_released(number);
        it = leases_.erase(it);
        continue;
      }
      if (now >=
          lease.renewed + (lease.brief ? ShardReadService::kBriefIdleMax / 4 : kRenewInterval)) {
        lease.renewed = now;
        for (const NodeId node : lease.nodes) messages[node].add_renewed(number);
      }
      ++it;
    }
    for (auto& [node, message] : messages) {
      message.set_kind(proto::ShardRead::RENEW);
      if (node == self_) {
        service_.Renew(self_, message);
        continue;
      }
      rpc_.Call(node, RpcMethod::kReadShard, message.SerializeAsString(), kRenewInterval,
                [](const StatusOr<std::string>&) {});
    }
  } while (!leases_.empty());
  keeps_leases_ = false;
}

}  // namespace quadraft::node
