#include "node/txn/transactions.h"

#include <algorithm>
#include <optional>

#include "core/base/bytes.h"
#include "core/base/mutant.h"
#include "core/base/sim_points.h"
#include "core/txn/recovery.h"

namespace quadraft::node {
namespace {

Status NoLeaderError(ShardId shard) { return Unavailable("shard ", shard, " has no leader now"); }

Task<StatusOr<txn::ShardAnswer>> NotStamped() {
  co_return Unavailable("this node has not heard yet that the cluster is elastic");
}

Task<StatusOr<txn::ShardAnswer>> AnswerWithConflict(txn::ShardRequest request) {
  co_return txn::ShardAnswer{txn::ShardAnswer::Kind::kConflict, request.to, request.id, {}};
}

// A returning node may order a decision, or call a commit settled, because of what the lost group
// of a recovered shard has told it. So a leader ends a transaction from before that only when its
// own recovery of the transaction says so.
bool MayRestOnLostGroup(const txn::ShardRequest& request, const Shards& shards) {
  const bool settles = request.kind == txn::ShardRequest::Kind::kSettle;
  if ((request.kind != txn::ShardRequest::Kind::kDecide && !settles) || !shards.elastic() ||
      request.id.snapshot >= LastRecoveryIn(shards.system().state().records())) {
    return false;
  }
  const Shard& shard = *shards.OfBucket(request.to.begin).shard;
  if (settles || !shard.is_local()) return settles;
  const txn::TransactionFact fact = shard.state().transactions().Find(request.id);
  return request.commit ? !fact.decided() : fact.status == txn::TransactionStatus::kPrepared;
}

// Returns zero if the prepares are small enough to go as single requests.
size_t ChunkBytesFor(const txn::TransactionPlan& plan) {
  if (QR_MUTANT("large-prepare-resent-whole")) return 0;
  size_t bytes = 0;
  for (const auto& prepare : plan.prepares) bytes += prepare->writes.size();
  if (bytes > Transactions::kLargeBytes) return PrepareSender::kChunkBytes;
  constexpr size_t kFewChunks = 8, kTinyChunkBytes = 32;
  return SIM_MAYBE("prepare-in-chunks") ? std::max(bytes / kFewChunks, kTinyChunkBytes) : 0;
}

// Returns true if a coordinator with these open requests still waits for its prepares.
bool IsPreparing(const std::vector<txn::ShardRequest>& open) {
  return !open.empty() && open.front().kind == txn::ShardRequest::Kind::kPrepare;
}

bool IsAbort(const txn::ShardRequest& request) {
  return request.kind == txn::ShardRequest::Kind::kDecide && !request.commit;
}

bool Says(const txn::ShardAnswer& answer, txn::TransactionStatus status) {
  return answer.kind == txn::ShardAnswer::Kind::kLog && answer.fact.status == status;
}

// A transaction commits in all of its participants or in none, so any of them can rule it out.
bool RulesOutCommit(const txn::ShardAnswer& answer) {
  return Says(answer, txn::TransactionStatus::kAborted) ||
         Says(answer, txn::TransactionStatus::kRefused);
}

}  // namespace

Transactions::Transactions(Env& env, NodeId self, Shards& shards,
                           const replica::ReplicaHost& replicas, Oracle& oracle, RpcEndpoint& rpc,
                           TaskScope& tasks, const TransactionOptions& options)
    : env_(env),
      self_(self),
      shards_(shards),
      oracle_(oracle),
      rpc_(rpc),
      tasks_(tasks),
      options_(options),
      incarnation_(env.random("transaction/incarnation").Next()),
      sender_(env, rpc, tasks),
      receiver_(env, shards, rpc, tasks,
                [this](txn::ShardRequest request) { return AnswerHere(std::move(request)); }),
      read_indexes_({env, self, shards, replicas, rpc, tasks},
                    [this](GroupId group) { return LeaderOf(group); }) {
  FollowShards();
  rpc_.Handle(RpcMethod::kTransaction,
              [this](NodeId, std::string_view bytes, RpcEndpoint::Reply reply) {
                OnRequest(bytes, std::move(reply));
              });
  rpc_.Handle(RpcMethod::kKeepAlive,
              [this](NodeId, std::string_view bytes, RpcEndpoint::Reply reply) {
                OnKeepAlive(bytes, std::move(reply));
              });
}

void Transactions::FollowShards() {
  if (!shards_.stamped()) return;
  std::erase_if(leaders_by_group_,
                [this](const auto& row) { return shards_.OfGroup(row.first) == nullptr; });
  for (const Shard* const retired : shards_.Retired()) {
    if (ShardLeader* const leader = LeaderOf(retired->group())) leader->Retire();
  }
  leaders_.clear();
  for (const Shards::Part& part : shards_.all()) {
    std::unique_ptr<ShardLeader>& leader = leaders_by_group_[part.shard->group()];
    if (leader == nullptr) {
      leader = std::make_unique<ShardLeader>(
          env_, *part.shard, oracle_, tasks_, options_,
          [this](const txn::TransactionHead& head) { Recover(head); }, &shards_.system());
      if (options_.gather_unless_leading) part.shard->GatherUnlessLeading();
    }
    leaders_[part.id] = leader.get();
  }
}

ShardLeader* Transactions::LeaderOf(GroupId group) const {
  const auto found = leaders_by_group_.find(group);
  return found == leaders_by_group_.end() ? nullptr : found->second.get();
}

Task<txn::TransactionFact> Transactions::Commit(txn::TransactionPlan plan, MonotonicTime deadline) {
  const auto run = std::make_shared<Run>(env_);
  run->chunk_bytes = ChunkBytesFor(plan);
  run->progressed = env_.clock().Now();
  txn::TransactionHead head = plan.prepares[plan.AnchorPosition()]->head;
  const auto machine = std::make_shared<txn::Coordinator>(std::move(plan));
  run->requests = [machine] { return machine->Requests(); };
  const auto ruled_out = std::make_shared<bool>(false);
  run->receive = [machine, ruled_out](const txn::ShardAnswer& answer) {
    *ruled_out |= RulesOutCommit(answer);
    machine->Receive(answer);
  };
  run->done = [machine] { return machine->done(); };
  committing_.insert(machine.get());
  if (run->chunk_bytes > 0) tasks_.Spawn(KeepAlive(run, machine, std::move(head), deadline));
  tasks_.Spawn(Drive(run, deadline + kClearingUpMax));
  // An anchor says "forgotten" of every old snapshot, even if it has never seen the transaction.
  // The answers that are still to come may then show that the transaction did not commit.
  const auto forgotten = [&] {
    return machine->outcome().status == txn::TransactionStatus::kForgotten;
  };
  const auto unknown = [&] {
    if (forgotten()) return !*ruled_out && !(machine->done() && run->asked.empty());
    return machine->outcome().status == txn::TransactionStatus::kUnknown;
  };
  while (unknown() && env_.clock().Now() < deadline)
    co_await run->news.After(run->news.count(), deadline);
  if (unknown()) {
    SIM_SOMETIMES(true, "transaction-given-up");
    machine->GiveUp();
    run->news.Notify();
  }
  const MonotonicTime last = deadline + kOutcomeTimeout;
  while (unknown() && env_.clock().Now() < last) co_await run->news.After(run->news.count(), last);
  committing_.erase(machine.get());
  if (forgotten() && *ruled_out) {
    SIM_SOMETIMES(true, "transaction-too-old");
    co_return txn::TransactionFact{txn::TransactionStatus::kAborted, {}};
  }
  co_return machine->outcome();
}

Task<Status> Transactions::CheckShardsAnswer(const txn::TransactionPlan& plan,
                                             MonotonicTime deadline) {
  if (QR_MUTANT("prepared-beside-lost-shard")) co_return OkStatus();
  const MonotonicTime until = std::min(deadline, env_.clock().Now() + kRequestTimeout);
  const Timestamp snapshot = plan.prepares.front()->head.id.snapshot;
  while (true) {
    std::vector<ShardRef> doubted;
    for (const auto* parts : {&plan.prepares, &plan.confirms}) {
      for (const auto& part : *parts) {
        const Shards::Part& holder = shards_.OfBucket(part->range.begin);
        if (!holder.shard->leader() || !shards_.CheckMajority(holder.id).ok())
          doubted.push_back(holder.ref());
      }
    }
    if (doubted.empty()) co_return OkStatus();
    const uint64_t reroutes = shards_.reroutes();
    // Only a leader that a majority confirms names a read index.
    const auto indexes = co_await read_indexes_.Ask(doubted, snapshot, until);
    if (indexes.ok()) co_return OkStatus();
    for (const ShardRef shard : doubted) QR_CO_RETURN_IF_ERROR(shards_.CheckMajority(shard.id));
    if (env_.clock().Now() >= until) co_return indexes.status();
    co_await shards_.AwaitReroute(reroutes, kRetryDelay);
  }
}

bool Transactions::IsCommitting() const {
  return std::any_of(committing_.begin(), committing_.end(),
                     [](const txn::Coordinator* one) { return one->halfway(); });
}

Task<void> Transactions::Drive(RunPtr run, MonotonicTime until) {
  while (!run->done() && env_.clock().Now() < until) {
    const uint64_t seen = run->news.count();
    for (txn::ShardRequest& request : run->requests()) {
      if (run->asked.emplace(request.kind, request.to).second)
        tasks_.Spawn(Ask(run, std::move(request)));
    }
    co_await run->news.After(seen, until);  // Some may have been answered at once.
  }
}

Task<void> Transactions::Ask(RunPtr run, txn::ShardRequest request) {
  const bool prepares = request.kind == txn::ShardRequest::Kind::kPrepare;
  // Drive resends all other requests. A prepare is resent here, to know which copy is the first.
  for (bool first = true; first || (prepares && IsPreparing(run->requests())); first = false) {
    const uint64_t reroutes = shards_.reroutes();
    const Timestamp recovered = LastRecoveryIn(shards_.system().state().records());
    // A leader does not log the abort of a transaction that it has not prepared. A prepare that
    // still waits there, or arrives later, would then hold its locks until a recovery. So while the
    // prepare is unanswered, an inquiry goes first, which logs a refusal.
    const bool inquires =
        IsAbort(request) && run->asked.contains({txn::ShardRequest::Kind::kPrepare, request.to});
    const txn::ShardRequest inquiry{
        .kind = txn::ShardRequest::Kind::kInquire, .to = request.to, .id = request.id};
    StatusOr<txn::ShardAnswer> answer;
    if (inquires) answer = co_await Send(run, inquiry);
    if (!inquires || (answer.ok() && Says(*answer, txn::TransactionStatus::kPrepared)))
      answer = co_await Send(run, request);
    // A late answer may come from the lost group of a shard that was recovered during the call.
    const bool current = recovered == LastRecoveryIn(shards_.system().state().records()) ||
                         QR_MUTANT("late-answer-of-lost-group");
    // A recovered shard turns away the commit of a prepare that it has lost. The request is
    // repeated after a pause, because a local answer would otherwise keep the event loop busy for
    // ever.
    const bool turned_away = answer.ok() && request.prepare == nullptr &&
                             answer->kind == txn::ShardAnswer::Kind::kConflict;
    if (answer.ok() && current && !turned_away) {
      // A call runs at most once. If the only copy of a prepare is too old for the shard, then the
      // shard has never prepared the transaction, and never will.
      if (prepares && first && Says(*answer, txn::TransactionStatus::kForgotten))
        answer->fact.status = txn::TransactionStatus::kRefused;
      run->receive(*answer);
      break;
    }
    shards_.OfBucket(request.to.begin).shard->DoubtLeader();
    co_await shards_.AwaitReroute(reroutes, kRetryDelay);
  }
  run->asked.erase({request.kind, request.to});
  run->news.Notify();
}

Task<StatusOr<txn::ShardAnswer>> Transactions::Send(RunPtr run, const txn::ShardRequest& request) {
  const Shard& shard = *shards_.OfBucket(request.to.begin).shard;
  const std::optional<NodeId> leader = shard.leader();
  if (!leader) co_return NoLeaderError(shards_.OfBucket(request.to.begin).id);
  if (leader == self_) {
    auto answer = co_await AnswerHere(request);
    run->progressed = env_.clock().Now();
    co_return answer;
  }
  if (run->chunk_bytes > 0 && request.kind == txn::ShardRequest::Kind::kPrepare) {
    PrepareSender::Job job{.request = request, .chunk_bytes = run->chunk_bytes};
    job.wanted = [run] { return IsPreparing(run->requests()); };
    job.progressed = [this, run] { run->progressed = env_.clock().Now(); };
    co_return co_await sender_.Send(shard, *leader, std::move(job));
  }
  const auto answer = co_await Callback<StatusOr<std::string>>([&](auto done) {
    rpc_.Call(*leader, RpcMethod::kTransaction, txn::EncodeShardRequest(request), kRequestTimeout,
              std::move(done));
  });
  if (!answer.ok()) co_return answer.status();
  shards_.OfBucket(request.to.begin).shard->TrustLeader(*leader);
  co_return txn::DecodeShardAnswer(*answer);
}

Task<StatusOr<txn::ShardAnswer>> Transactions::AnswerHere(txn::ShardRequest request) {
  if (!shards_.stamped()) return NotStamped();
  // A transaction from before a shard's recovery may have read or prepared in its lost group.
  if (request.prepare != nullptr &&
      request.id.snapshot < LastRecoveryIn(shards_.system().state().records())) {
    return AnswerWithConflict(std::move(request));
  }
  if (request.prepare != nullptr &&
      request.prepare->generation != shards_.partitioner().generation() &&
      !QR_MUTANT("prepare-ignores-generation")) {
    SIM_SOMETIMES(true, "prepare-of-other-generation");
    return AnswerWithConflict(std::move(request));
  }
  ShardLeader& addressed = leader(shards_.OfBucket(request.to.begin).id);
  return addressed.Answer(std::move(request), env_.clock().Now() + kRequestTimeout);
}

void Transactions::OnRequest(std::string_view bytes, RpcEndpoint::Reply reply) {
  auto request = txn::DecodeShardRequest(bytes);
  if (!request.ok()) return reply(request.status());
  if (MayRestOnLostGroup(*request, shards_)) {
    if (request->kind == txn::ShardRequest::Kind::kSettle)
      return reply(
          txn::EncodeShardAnswer({txn::ShardAnswer::Kind::kNoted, request->to, request->id, {}}));
    return reply(Unavailable("a shard was recovered, so this leader ends the transaction itself"));
  }
  tasks_.Spawn(
      [](Transactions& self, txn::ShardRequest request, RpcEndpoint::Reply reply) -> Task<void> {
        const auto answer = co_await self.AnswerHere(std::move(request));
        if (answer.ok()) {
          reply(txn::EncodeShardAnswer(*answer));
        } else {
          reply(answer.status());
        }
      }(*this, *std::move(request), std::move(reply)));
}

Task<void> Transactions::KeepAlive(RunPtr run, std::shared_ptr<const txn::Coordinator> machine,
                                   txn::TransactionHead head, MonotonicTime deadline) {
  std::string id;
  txn::PutTransactionId(&id, head.id);
  while (machine->outcome().status == txn::TransactionStatus::kUnknown &&
         env_.clock().Now() < deadline) {
    std::set<NodeId> leaders;
    for (const BucketRange& range : head.participants) {
      const std::optional<NodeId> leader = shards_.OfBucket(range.begin).shard->leader();
      if (leader) leaders.insert(*leader);
    }
    if (env_.clock().Now() >= run->progressed + kStalledAfter) leaders.clear();
    for (const NodeId leader : leaders) {
      if (leader == self_) {
        DeferRecovery(head.id);
      } else {
        rpc_.Call(leader, RpcMethod::kKeepAlive, id, kKeepAliveInterval,
                  [](const StatusOr<std::string>&) {});
      }
    }
    co_await Sleep(env_.executor(), kKeepAliveInterval);
  }
}

void Transactions::OnKeepAlive(std::string_view bytes, RpcEndpoint::Reply reply) {
  txn::TransactionId id;
  if (!txn::GetTransactionId(&bytes, &id))
    return reply(DataLoss("the keep-alive of a transaction could not be decoded"));
  DeferRecovery(id);
  reply(std::string());
}

void Transactions::DeferRecovery(const txn::TransactionId& id) {
  const MonotonicTime now = env_.clock().Now();
  std::erase_if(kept_alive_until_, [now](const auto& row) { return row.second <= now; });
  if (kept_alive_until_.size() < kKeptAliveMax || kept_alive_until_.contains(id))
    kept_alive_until_[id] = now + kKeepAliveLease;
}

void Transactions::Recover(const txn::TransactionHead& head) {
  const auto kept = kept_alive_until_.find(head.id);
  if (kept != kept_alive_until_.end() && env_.clock().Now() < kept->second) return;
  if (recovering_.size() >= kRecoveriesMax || !recovering_.insert(head.id).second) return;
  tasks_.Spawn(RunRecovery(head));
}

Task<void> Transactions::RunRecovery(txn::TransactionHead head) {
  const txn::TransactionId id = head.id;
  const auto machine = std::make_shared<txn::Recovery>(std::move(head));
  const auto run = std::make_shared<Run>(env_);
  run->requests = [machine] { return machine->Requests(); };
  run->receive = [machine](const txn::ShardAnswer& answer) { machine->Receive(answer); };
  run->done = [machine] { return machine->done(); };
  co_await Drive(run, env_.clock().Now() + kClearingUpMax);
  recovering_.erase(id);
}

}  // namespace quadraft::node
